using ActorBroker.Log;
using ActorBroker.Objects;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Storage;
using ActorBroker.Storage.Disposal;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>What one node can read of a partition in the trash: removed segments, then the last local log, and the object store.</summary>
/// <remarks>Owner: <see cref="TrashReader"/>. Each method uses the disk only before its first await.</remarks>
/// <param name="Removed">The directory of removed segments; null for data that was set aside.</param>
/// <param name="Log">The directory of the log, which exists only if the topic is deleted.</param>
/// <param name="Objects">Null if the topic was not tiered.</param>
internal sealed record TrashedPartition(NodeStorage Storage, string? Removed, string Log, TrashedObjects? Objects)
{
    /// <summary>The offsets are −1 where this node has no evidence of them.</summary>
    /// <param name="wasShortened">Whether the trash holds records from before the log start.</param>
    public async Task<TrashPartitionData> DescribeAsync(bool wasShortened, CancellationToken ct)
    {
        var (copy, trash) = (new TrashPartitionData { StartOffset = -1, EndOffset = -1 }, Storage.Disposal.Trash);
        try
        {
            copy.StartOffset = DescribeLog(copy) ?? -1;
            long[] removed = Removed is null ? []
                : [.. trash.OffsetsIn(Removed, TrashFolder.StartSuffix), .. trash.OffsetsIn(Removed, TrashFolder.SegmentSuffix)];
            var remoteStart = Objects is not null && wasShortened ? await Objects.FindStartAsync(ct) : null;
            copy.RemovedFrom = new[] { removed is [var first, ..] ? first : null, remoteStart }.Min() ?? -1;
        }
        catch (Exception cause) when (cause is LogIOException or ObjectStoreException)
        {
            (copy.EndOffset, copy.Problem) = (-1, cause.Message);
        }

        return copy;
    }

    /// <summary>Whole batches from the offset on, or the next ones that this node has; empty if there are none.</summary>
    public async Task<ReadOnlyMemory<byte>> ReadAsync(SegmentFileReader reader, long offset, Memory<byte> buffer, CancellationToken ct)
    {
        var local = Removed is null ? default : reader.Read(Removed, offset, buffer);
        local = local.IsEmpty ? reader.Read(Log, offset, buffer) : local;

        // The object store comes first, because a restored log has only placeholders for the uploaded records.
        var remote = Objects is null ? default : await Objects.ReadAsync(offset, ct);
        return StartOf(remote) <= Math.Max(offset, StartOf(local)) ? remote : local;
    }

    private static long StartOf(ReadOnlyMemory<byte> batches) =>
        BatchView.ReadHeader(batches.Span, int.MaxValue, out var first) == BatchError.None ? first.BaseOffset.Value : long.MaxValue;

    /// <summary>The deletion did not close the log, so it is recovered as after a crash.</summary>
    /// <returns>The log start; null if there is no log.</returns>
    private long? DescribeLog(TrashPartitionData copy)
    {
        if (!Storage.Files.FolderExists(Log))
        {
            return null;
        }

        // Records that were copied out of a log have only their segment, and nothing is missing before it.
        var isExcerpt = FolderTopic.Read(Storage.Files, Log) is null;
        var first = new Offset(isExcerpt ? Storage.Disposal.Trash.OffsetsIn(Log, TrashFolder.SegmentSuffix).FirstOrDefault() : 0);
        using var log = PartitionLog.Open(
            Storage.Files, Log, LogSettings.Default, Storage.Clock, new(HasKeptPower: isExcerpt) { KnownStart = (first, first) });
        var root = Storage.Files.ReadAll(Path.Combine(Log, TieredLog.FileName)) is not { } stored ? null
            : RootFile.Decode(stored) ?? throw new LogIOException($"{TieredLog.FileName} in {Log} is damaged", Log);
        var start = root?.StartWith(log.Offsets.Start) ?? log.Offsets.Start;
        (copy.EndOffset, copy.LeaderEpoch) = (Math.Max(log.Offsets.End.Value, root?.End.Value ?? 0), log.LastEpoch.Value);
        log.Close();
        return start.Value;
    }
}
