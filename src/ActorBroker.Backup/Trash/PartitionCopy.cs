using System.Numerics;
using System.Runtime.InteropServices;
using ActorBroker.Client;
using ActorBroker.Client.Links;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Backup.Trash;

/// <summary>Copies one partition from the trash into the restored topic, from where an earlier attempt has ended.</summary>
/// <param name="giveUp">Called with each loss. It throws unless the user accepts losses.</param>
internal sealed class PartitionCopy(BrokerAdmin admin, TrashItem item, TopicPartition name, RestoreRange source, Action<string> giveUp)
{
    /// <summary>A segment reaches the trash a moment after the log start has passed it.</summary>
    private const int Attempts = 4;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);

    private readonly CopyTarget _target = new(admin, name, TrashNames.TokenOf(item.Entry.EntryId));
    private readonly List<NodeId> _nodes = [.. source.Nodes];

    /// <summary>The memory of a response whose batches are written, for the next read. A read that fails never gives it back.</summary>
    private byte[]? _spare;

    /// <summary>Where the restored partition ends so far.</summary>
    public long End { get; private set; }

    public long OffsetsCopied => Math.Clamp(End, source.Start, source.End) - source.Start;

    public long BytesCopied { get; private set; }

    /// <returns>The number of transactions that were still open, and are aborted.</returns>
    public async Task<long> RunAsync(Action progress, CancellationToken ct)
    {
        End = await _target.WriteAsync(CopySlice.None, 0, ct);
        await SendAsync(default, source.Start, ct);
        for (var (batches, next) = await ReadAsync(End, ct); End < source.End; progress())
        {
            var reading = ReadAsync(next, ct);
            await Task.WhenAll(SendAsync(batches, next, ct), reading);
            BytesCopied += batches.Length;
            _spare = MemoryMarshal.TryGetArray(batches, out var written) ? written.Array : null;
            (batches, next) = await reading;
        }

        _spare = null;
        await _target.WriteAsync(CopySlice.None, source.Start, ct);
        var copied = End;
        End = await _target.AbortOpenAsync(End, long.MaxValue, ct);
        return End - copied;
    }

    private static List<(long First, long Next, LeaderEpoch Epoch, bool IsInternal)> HeadersOf(ReadOnlySpan<byte> batches)
    {
        List<(long, long, LeaderEpoch, bool)> headers = [];
        while (BatchView.ReadHeader(batches, int.MaxValue, out var batch) == BatchError.None && batch.IsWhole)
        {
            headers.Add(
                (batch.BaseOffset.Value, batch.NextOffset.Value, batch.Epoch, batch is { IsControl: true, IsTransactional: false }));
            batches = batches[batch.SizeInBytes..];
        }

        return headers;
    }

    private async Task<(ReadOnlyMemory<byte> Batches, long Next)> ReadAsync(long offset, CancellationToken ct)
    {
        var (resumesAt, reason) = (source.End, "no node that responds has them");
        for (var attempt = 0; offset < source.End && attempt < Attempts; attempt++)
        {
            if (attempt > 0) await Task.Delay(RetryDelay, admin.Options.Clock, ct);
            foreach (var node in _nodes.Concat(item.Entry.Kind == TrashNames.Retention ? [NodeId.None] : []).ToArray())
            {
                try
                {
                    var batches = await ReadAsync(node, offset, ct);
                    if (HeadersOf(batches.Span) is not [var first, ..] headers) continue;
                    if (first.First <= offset) return (batches, headers[^1].Next);
                    resumesAt = Math.Min(resumesAt, first.First);
                }
                catch (OffsetOutOfRangeException)
                {
                    var original = new TopicPartition(item.Entry.Topic, name.Partition);
                    var start = (await admin.OffsetsAsync([original], OffsetSpec.Earliest, ct: ct))[original].Offset.Value;
                    resumesAt = start > offset ? Math.Min(resumesAt, start) : resumesAt;
                }
                catch (BrokerException failure) when (node != NodeId.None)
                {
                    reason = failure.Message.TrimEnd('.');
                    _nodes.Remove(node);
                }
            }
        }

        if (offset < resumesAt) giveUp($"offsets {offset} to {resumesAt - 1} of partition {name.Partition} are missing: {reason}");
        return (default, resumesAt);
    }

    /// <param name="node"><see cref="NodeId.None"/> for the topic itself, which has what its retention has not removed.</param>
    private async Task<ReadOnlyMemory<byte>> ReadAsync(NodeId node, long offset, CancellationToken ct)
    {
        if (node == NodeId.None)
        {
            var log =
                new PartitionBatches(admin, new(item.Entry.Topic, name.Partition)) { IsolationLevel = IsolationLevel.ReadUncommitted };
            return (await log.FetchAsync(new Offset(offset), 4 * ByteSizes.MiB, LinkNames.WithDelayed, ct: ct)).Records ?? default;
        }

        var stored = await ReadStoredAsync(node, offset, ct);
        var headers = HeadersOf(stored.Span);
        if (!headers.Exists(batch => batch.IsInternal))
        {
            return stored;
        }

        // A batch of delayed records may count only together with the next one, which can be in the next segment.
        headers.AddRange(headers[^1].IsInternal ? HeadersOf((await ReadStoredAsync(node, headers[^1].Next, ct)).Span).Take(1) : []);
        var epochs = headers.ToDictionary(batch => batch.First, batch => batch.Epoch);
        var lease = BatchLease.Rent(stored.Length);
        stored.CopyTo(lease.Bytes);
        using var copy =
            CopiedBatches.WithDelayed(lease, new Offset(long.MaxValue), at => epochs.GetValueOrDefault(at.Value, LeaderEpoch.None));
        return copy!.Bytes.ToArray();
    }

    private async Task<ReadOnlyMemory<byte>> ReadStoredAsync(NodeId node, long offset, CancellationToken ct)
    {
        var request = new ReadTrashEntryRequest
        {
            EntryId = item.Entry.EntryId,
            Topic = item.Entry.Topic,
            PartitionIndex = name.Partition,
            Offset = offset,
        };
        return (await admin.AskAsync<ReadTrashEntryResponse>(node, request, timeout: null, ct, TakeBuffer)).Records ?? default;
    }

    private byte[] TakeBuffer(int bytes) => Interlocked.Exchange(ref _spare, null) is { } spare && spare.Length >= bytes
        ? spare
        : GC.AllocateUninitializedArray<byte>((int)BitOperations.RoundUpToPowerOf2((uint)bytes));

    private async Task SendAsync(ReadOnlyMemory<byte> batches, long emptyUntil, CancellationToken ct)
    {
        while (CopySlice.Of(batches, End, emptyUntil) is var slice && slice.End > End)
        {
            var end = await _target.WriteAsync(slice, 0, ct);
            End = end >= End
                ? end
                : throw new BackupException($"{name} has lost restored records: repeat the restore");
        }
    }
}
