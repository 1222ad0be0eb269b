using System.Collections.Immutable;
using System.Text.Json;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Storage;

namespace ActorBroker.Controller.Replication;

/// <summary>This node's metadata on disk: an ordinary partition log, and a snapshot that replaces the records before its start.</summary>
/// <remarks>Owner: the controller. Every method throws <see cref="LogIOException"/> on a disk error. The durable state is then unknown, and
/// the controller restarts.</remarks>
internal sealed class MetadataStore : IDisposable
{
    private static readonly LogSettings Settings = LogSettings.Default with
    {
        SegmentBytes = 256 * ByteSizes.MiB,
        BatchBytesMax = MetadataRecords.BytesMax,
        IndexIntervalBytes = 4 * ByteSizes.KiB,
        DefersCheckpoints = true,    // an fsync in the controller would delay its heartbeats
        TracksWrittenEnd = true,
    };

    private readonly NodeStorage _storage;
    private readonly string _snapshotPath;

    private MetadataStore(NodeStorage storage, PartitionLog log, string snapshotPath, MetadataSnapshot? snapshot) =>
        (_storage, Log, _snapshotPath, Snapshot) = (storage, log, snapshotPath, snapshot);

    public PartitionLog Log { get; }

    /// <summary>Replaces the records before the log start; null while the log is complete.</summary>
    public MetadataSnapshot? Snapshot { get; private set; }

    /// <summary>Flushed records are missing, or recovery has truncated invalid bytes that do not look like an interrupted write. So the log
    /// may lack acknowledged records at its end.</summary>
    public bool MayLackTail => Log.Recovery.MayLackTail;

    public long Start => Log.Offsets.Start.Value;

    public long End => Log.Offsets.End.Value;

    /// <exception cref="LogCorruptException">Log or snapshot are damaged.</exception>
    public static MetadataStore Open(NodeStorage storage)
    {
        var folder = storage.MetadataFolder;
        storage.Files.CreateFolder(folder);
        var path = Path.Combine(folder, MetadataSnapshot.FileName);
        var snapshot = storage.Files.ReadAll(path) is { } bytes ? MetadataSnapshot.Read(bytes, path) : null;
        var log = PartitionLog.Open(storage.Files, folder, Settings, storage.Clock);
        if (log.Offsets.Start.Value > (snapshot?.EndOffset ?? 0))
        {
            var start = log.Offsets.Start;
            log.Dispose();
            throw new LogCorruptException(path, 0, $"the metadata log begins at {start}, and what is before {start} is in no snapshot");
        }

        try
        {
            log.Flush();
            var store = new MetadataStore(storage, log, path, snapshot);
            if (snapshot is not null)
            {
                store.BeginAt(snapshot);
            }

            return store;
        }
        catch (LogIOException)
        {
            log.Dispose();
            throw;
        }
    }

    /// <summary>The snapshot's state, or the empty state. The log's records are applied on top of it.</summary>
    public MetadataState StateAtStart() =>
        Snapshot is { } snapshot ? MetadataState.From(snapshot.State, snapshot.EndOffset) : MetadataState.Empty;

    /// <summary>The events of each record in [from, end), with the offset after that record.</summary>
    /// <exception cref="LogCorruptException">A record does not hold valid events.</exception>
    public IEnumerable<(long Next, IReadOnlyList<IMetadataEvent> Events)> Events(long from, long end)
    {
        while (from < end)
        {
            var read = Log.Read(new Offset(from), new Offset(end), ByteSizes.MiB, firstBatchWhole: true);
            using var batches = read.Batches;
            Check.That(batches is not null);
            foreach (var record in Decode(batches.Bytes.Span, from))
            {
                yield return record;
            }

            from = read.Next.Value;
        }
    }

    /// <summary>The verified batches from an offset to the end.</summary>
    public byte[] BatchesFrom(long from)
    {
        using var all = new MemoryStream();
        while (from < End)
        {
            from = Verify(from, all).Next;
        }

        return all.ToArray();
    }

    /// <summary>Reads and decodes a bounded number of records, if there are any from this offset on.</summary>
    /// <exception cref="LogCorruptException">One of them is damaged.</exception>
    public (int Bytes, long Next) Verify(long from, Stream? copyTo = null)
    {
        if (from >= End)
        {
            return (0, from);
        }

        var read = Log.Read(new Offset(from), new Offset(End), 256 * ByteSizes.KiB, firstBatchWhole: true);
        using var batches = read.Batches;
        Check.That(batches is not null);
        _ = Decode(batches.Bytes.Span, from);
        copyTo?.Write(batches.Bytes.Span);
        return (batches.Length, read.Next.Value);
    }

    /// <summary>Appends batches with the offsets and epochs that they have. Only valid while no replica uses the log.</summary>
    public void Restore(ReadOnlyMemory<byte> records)
    {
        for (var batches = new BatchSequence(records.Span, MetadataRecords.BytesMax); batches.MoveNext();)
        {
            var size = batches.Current.SizeInBytes;
            Check.That(Log.StageReplicated(records.Slice(batches.BytesRead - size, size)).Verdict == AppendVerdict.Appended);
            Log.WriteStaged();
        }
    }

    /// <summary>Appends a record without Raft. Only valid while no replica uses the log.</summary>
    public void Append(IReadOnlyList<IMetadataEvent> events, LeaderEpoch epoch) =>
        Check.That(
            Log.Append(
                MetadataRecords.Batch(events, _storage.Clock.GetUtcNow().ToUnixTimeMilliseconds()), epoch).Verdict
                    == AppendVerdict.Appended);

    /// <summary>Adopts a snapshot that is on disk, and deletes the records before it.</summary>
    /// <param name="snapshot">Covers only committed records.</param>
    public void AdoptSnapshot(MetadataSnapshot snapshot)
    {
        Snapshot = snapshot;
        if (Log.Offsets.HighWatermark.Value < snapshot.EndOffset)
        {
            Log.Offsets.Committed(new Offset(snapshot.EndOffset));
        }

        Log.DeleteBefore(new Offset(snapshot.EndOffset));
    }

    /// <summary>Moves the log start to the snapshot's end. A crash may have come between writing the snapshot and truncating the
    /// log.</summary>
    private void BeginAt(MetadataSnapshot snapshot)
    {
        if (IsContinuation(snapshot))
        {
            AdoptSnapshot(snapshot);
        }
        else
        {
            Log.StartOver(new Offset(snapshot.EndOffset));
        }
    }

    /// <summary>Whether the log continues the snapshot; otherwise the snapshot has replaced it. Two logs with the same epoch at the same
    /// offset are identical up to there (Raft §5.3).</summary>
    private bool IsContinuation(MetadataSnapshot snapshot)
    {
        var last = snapshot.Epochs.IsEmpty ? LeaderEpoch.None : new LeaderEpoch(snapshot.Epochs[^1].Epoch);
        if (Start < snapshot.EndOffset)
        {
            return End >= snapshot.EndOffset && Log.EpochAt(new Offset(snapshot.EndOffset - 1)) == last;
        }

        return !Log.Epochs.Any(epoch => epoch.Epoch < last);
    }

    /// <summary>Discards the log and restarts it after a snapshot. Crash-safe: see <see cref="Open"/>.</summary>
    public void ResetLog(MetadataSnapshot snapshot)
    {
        _storage.Files.Replace(_snapshotPath, snapshot.ToBytes());
        Snapshot = snapshot;
        Log.StartOver(new Offset(snapshot.EndOffset));
    }

    /// <summary>Writes a snapshot; blocks, for the I/O dispatcher. The log is not touched.</summary>
    public void Write(MetadataSnapshot snapshot) => _storage.Files.Replace(_snapshotPath, snapshot.ToBytes());

    /// <summary>As <see cref="Write"/> for a snapshot of this log, after which <see cref="AdoptSnapshot"/> needs no fsync.</summary>
    public void WriteWithLogStart(MetadataSnapshot snapshot)
    {
        Write(snapshot);
        Log.PrepareDeleteBefore(new Offset(snapshot.EndOffset));
    }

    /// <summary>The leader epochs of the snapshot, followed by those of the log.</summary>
    public ImmutableArray<Raft.EpochStart> Epochs()
    {
        var epochs = (Snapshot?.Epochs ?? []).ToBuilder();
        foreach (var (epoch, start) in Log.Epochs)
        {
            if (epochs.Count == 0 || epoch.Value > epochs[^1].Epoch)
            {
                epochs.Add(new Raft.EpochStart(epoch.Value, start.Value));
            }
        }

        return epochs.ToImmutable();
    }

    public void Close() => Log.Close();

    public void Dispose() => Log.Dispose();

    private List<(long Next, IReadOnlyList<IMetadataEvent> Events)> Decode(ReadOnlySpan<byte> bytes, long from)
    {
        var decoded = new List<(long, IReadOnlyList<IMetadataEvent>)>();
        var batches = new BatchSequence(bytes, MetadataRecords.BytesMax);
        while (batches.MoveNext())
        {
            if (batches.Current.BaseOffset.Value >= from)
            {
                decoded.Add((batches.Current.NextOffset.Value, Decode(batches.Current)));
            }
        }

        return batches.Error == BatchError.None
            ? decoded
            : throw Damaged(new Offset(decoded.Count > 0 ? decoded[^1].Item1 : from), batches.Error.ToString());
    }

    private LogCorruptException Damaged(Offset offset, string reason)
    {
        var (file, position) = Log.PlaceOf(offset);
        return new LogCorruptException(file, position, $"the metadata record at offset {offset} cannot be read: {reason}");
    }

    private IReadOnlyList<IMetadataEvent> Decode(BatchView batch)
    {
        try
        {
            return MetadataRecords.Read(batch);
        }
        catch (JsonException cause)
        {
            throw Damaged(batch.BaseOffset, cause.Message);
        }
    }
}
