using System.Buffers;
using ActorBroker.Log.Delayed;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>
/// A log's delayed records. The log is the source of truth; this class follows its committed records and keeps an index on disk.
/// </summary>
/// <remarks>Owner: the log, which has one only while something waits; not thread-safe. After a <see cref="LogIOException"/> the log is to
/// be opened again. How it works is in README, "Waiting records".</remarks>
public sealed class WaitingRecords : IDisposable
{
    internal const string FileName = "waiting.checkpoint";

    /// <summary>What one <see cref="CatchUp"/> reads: about 10 ms of work where records are small.</summary>
    private const int StepBytes = ByteSizes.MiB;

    /// <summary>Bounds how much is replayed after the process is killed.</summary>
    private const int UnsavedBytesMax = 16 * ByteSizes.MiB;
    private const int ObsoleteFilesMax = 64;

    /// <summary>Records of one release: about 10 ms of work.</summary>
    private const int ReleasedMax = 4096;

    private readonly PartitionLog _log;
    private readonly ILogFiles _files;
    private readonly TimeProvider _clock;
    private readonly IndexFolder _folder;
    private readonly HeldReader _reader;
    private WaitingIndex _index;

    /// <summary>The index is as of this offset.</summary>
    private Offset _seen;
    private LeaderEpoch _seenEpoch = LeaderEpoch.None;

    /// <summary>No batch from this offset on holds or releases delayed records.</summary>
    private Offset _lastEnd;
    private long _unsavedBytes;
    private (Offset Oldest, Offset Seen)? _pendingTrim;

    private WaitingRecords(PartitionLog log, ILogFiles files, TimeProvider clock, Offset kept)
    {
        (_log, _files, _clock, _reader, _folder) = (log, files, clock, new HeldReader(log.Segments), new IndexFolder(files, log.Folder));
        (Kept, _seen, _lastEnd) = (kept, kept, log.Offsets.End);
        _index = new WaitingIndex(_folder, clock.GetTimestamp());
    }

    /// <summary>The number of delayed records, including cancelled ones that are not yet due.</summary>
    public long Count => _index.Count;

    /// <summary>Retention and compaction must preserve everything from this offset on. Earlier delayed records are durably
    /// released.</summary>
    public Offset Kept { get; private set; }

    /// <summary><see cref="Kept"/> rises when the log is flushed.</summary>
    public bool NeedsFlush => _pendingTrim is { } letGo && _log.Offsets.Flushed < letGo.Seen;

    private string FilePath => Path.Combine(_log.Folder, FileName);

    /// <summary>Applies a bounded amount of newly committed batches to the index.</summary>
    /// <returns>False: there is more to read.</returns>
    public bool CatchUp()
    {
        var isOutsideLog = _seen < _log.Offsets.Start || _seen > _log.Offsets.End;
        var hasKnownEpoch = _seen > _log.Offsets.Start && _seenEpoch != LeaderEpoch.None;
        if (isOutsideLog || (hasKnownEpoch && _log.EpochAt(_seen + -1) != _seenEpoch))
        {
            // The log was reset, or an unclean leader election truncated committed records.
            Keep(_log.Offsets.Start);
            _lastEnd = _log.StagedEnd;
            ResetIndex();
        }

        var (before, budget) = (_seen, StepBytes);
        var isStopped = false;
        while (!isStopped && budget > 0 && _seen < _log.Offsets.HighWatermark)
        {
            if (_seen >= _lastEnd && !_index.HasOpenTransactions) _seen = _log.Offsets.HighWatermark;
            else isStopped = !ReadSegment(ref budget);
        }

        if (_seen != before) _seenEpoch = _log.EpochAt(_seen + -1);
        _unsavedBytes += StepBytes - budget;
        if (_unsavedBytes >= UnsavedBytesMax || _folder.ObsoleteCount >= ObsoleteFilesMax) Save();
        return budget > 0;
    }

    /// <summary>The next due time in ms since 1970; null if nothing is pending or a release is in flight.</summary>
    public long? NextDueMs(Destination destination) =>
        _index.TakenOf(destination).Count > 0 ? null : _index.QueueOf(destination).FirstDueMs;

    /// <summary>Whether all batches of earlier leaders are applied, so that nothing is released twice. Call once <see cref="CatchUp"/> is
    /// done.</summary>
    /// <param name="closing">If not null, a batch that the leader must write first. The log ends with half of an earlier leader's batch
    /// pair, which only a following batch invalidates for good.</param>
    public bool IsReadyIn(LeaderEpoch epoch, out byte[]? closing)
    {
        var isReady = _seen >= _log.Offsets.End || _log.EpochAt(_seen) == epoch;
        closing = isReady || _log.StagedEnd > _log.Offsets.HighWatermark
            ? null
            : default(ReleaseMarker).ToBatch(isFollowed: false, NowMs());
        return isReady;
    }

    /// <summary>Dequeues the due records. Requires <see cref="IsReadyIn"/>, and that <see cref="NextDueMs"/> has passed.</summary>
    /// <param name="bytesMax">Of their batch before compression; a first record may have more.</param>
    /// <param name="codec">Null uses the codec of the first record.</param>
    /// <param name="isStamped">Whether to replace the producers' timestamps with the current time.</param>
    public Release Take(Destination destination, long nowMs, int bytesMax, CompressionCodec? codec, bool isStamped)
    {
        var (queue, taken) = (_index.QueueOf(destination), _index.TakenOf(destination));
        Check.That(NextDueMs(destination) <= nowMs);

        // The max timestamp is at least the current time, so retention counts from delivery.
        var batch = new BatchWriter
        {
            TimestampType = isStamped ? TimestampType.LogAppendTime : TimestampType.CreateTime,
            MaxTimestamp = nowMs,
        };
        var buffer = ArrayPool<byte>.Shared.Rent(ByteSizes.KiB);
        while (taken.Count < ReleasedMax && queue.TryPeek(out var next) && next.DueMs <= nowMs
            && (batch.Count == 0 || (long)batch.SizeInBytes + next.Length <= bytesMax))
        {
            queue.RemoveFirst();
            taken.Add(next);
            if (next.Batch < _log.Offsets.Start.Value) continue;    // the release was lost in an unclean leader election
            var entry = _reader.Read(next, ref buffer);
            var record = entry.At(batch.Count);
            if (destination == Destination.Partition && _index.Cancelled.Has(record.Key, next)) continue;
            if (batch.Count == 0) batch.Codec = codec ?? entry.Codec;
            if (!isStamped) batch.MaxTimestamp = Math.Max(batch.MaxTimestamp.Value, record.Timestamp);
            batch.Add(record);
        }

        ArrayPool<byte>.Shared.Return(buffer);
        var note = new ReleaseMarker(destination, taken[^1], _seen)
            .ToBatch(isFollowed: destination == Destination.Partition && batch.Count > 0, nowMs);
        return new Release(
            note, batch.Count == 0 ? null : batch.ToArray(), batch.Count, taken.Count - batch.Count, queue.FirstDueMs <= nowMs);
    }

    /// <summary>Returns the taken records when their release will not be written or may not commit.</summary>
    public void PutBack(Destination destination) => _index.PutBack(destination);

    /// <summary>Starts freeing memory and the part of the log that has no delayed records left. Call periodically.</summary>
    public void BeginLetGo()
    {
        _pendingTrim = (_index.Oldest == Offset.None ? _seen : _index.Oldest, _seen);
        if (_unsavedBytes == 0) _index.Shrink();
        _index.Cancelled.ForgetBefore(_pendingTrim.Value.Oldest);
        Save();
    }

    /// <summary>Advances <see cref="Kept"/> to the offset found by <see cref="BeginLetGo"/>, unless <see cref="NeedsFlush"/> is set: a
    /// power loss must not lose both copies of a record. Clears <see cref="PartitionLog.Waiting"/> if nothing is pending.</summary>
    /// <returns>False if it was not begun or a flush is still needed.</returns>
    public bool TryLetGo()
    {
        if (_pendingTrim is not { } letGo || NeedsFlush) return false;
        _pendingTrim = null;
        if (letGo.Oldest == letGo.Seen && letGo.Seen >= Offset.Min(_lastEnd, _log.StagedEnd))
        {
            Dispose();
            _folder.Delete();
            _files.DeleteFile(FilePath);
            _files.FlushFolder(_log.Folder);
            _log.Waiting = null;
        }
        else if (letGo.Oldest > Kept)
        {
            Keep(letGo.Oldest);
        }

        return true;
    }

    /// <summary>Invalidates the index for the next time the log is opened. Call after a disk failure.</summary>
    public void Distrust() => _folder.Invalidate();

    public void Dispose() => _index.Dispose();

    /// <returns>Null: nothing waits in the log.</returns>
    internal static WaitingRecords? Open(PartitionLog log, ILogFiles files, TimeProvider clock)
    {
        var kept = Checkpoint.Read(files, Path.Combine(log.Folder, FileName), CheckpointKind.Waiting, 1, out var isDamaged);
        if (kept is null && !isDamaged) return null;
        var waiting = new WaitingRecords(log, files, clock, Offset.Max(new Offset(kept?[0] ?? 0), log.Offsets.Start));
        if (!waiting.TryLoad()) waiting.ResetIndex();
        return waiting;
    }

    /// <summary>Call before a batch is written. Writes the checkpoint before the first batch that holds or releases delayed
    /// records.</summary>
    internal static void Expect(PartitionLog log, ILogFiles files, TimeProvider clock, BatchView batch)
    {
        if (!WaitingBatch.TryRead(batch, out _)) return;
        if (log.Waiting is null)
        {
            // Start at the high watermark, because uncommitted batches may be truncated and replaced.
            var waiting = new WaitingRecords(log, files, clock, log.Offsets.HighWatermark);
            waiting.ResetIndex();
            waiting.Keep(waiting.Kept);
            log.Waiting = waiting;
        }

        log.Waiting._lastEnd = batch.NextOffset;
    }

    internal void Save()
    {
        _folder.Save(to =>
        {
            to.Write(_seen.Value);
            to.Write(_seenEpoch.Value);
            _index.Save(to);
        });
        _unsavedBytes = 0;
    }

    private bool TryLoad()
    {
        using var saved = _folder.Load();
        if (saved is null) return false;
        (_seen, _seenEpoch) = (new Offset(saved.ReadInt64()), new LeaderEpoch(saved.ReadInt32()));
        try
        {
            _index.Load(saved);
            return _seen >= Kept;
        }
        catch (InvalidDataException)
        {
            return false;
        }
    }

    private void ResetIndex()
    {
        _index.Dispose();
        _folder.Clear();
        (_index, _seen, _seenEpoch, _pendingTrim) = (new WaitingIndex(_folder, _clock.GetTimestamp()), Kept, LeaderEpoch.None, null);
    }

    private void Keep(Offset from)
    {
        _files.Replace(FilePath, Checkpoint.Encode(CheckpointKind.Waiting, from.Value));
        Kept = from;
    }

    /// <returns>False if the next batch cannot be applied yet.</returns>
    private bool ReadSegment(ref int budget)
    {
        var walk = _reader.Walk(_seen, out var segment);
        try
        {
            while (budget > 0 && _seen < _log.Offsets.HighWatermark && walk.MoveNext())
            {
                budget -= walk.Current.IsControl
                    ? walk.Current.SizeInBytes
                    : Math.Min(walk.Current.SizeInBytes, BatchWalk.NearbyChunkBytes);
                if (walk.Current.IsControl && !TryApply(HeldReader.Whole(ref walk, segment), walk.Position, ref budget)) return false;
                _seen = walk.Current.NextOffset;
            }

            return walk.Problem is { } problem ? throw new LogCorruptException(segment.Path, walk.Position, problem) : true;
        }
        finally
        {
            walk.Dispose();
        }
    }

    private bool TryApply(BatchView batch, int position, ref int budget)
    {
        if (batch.IsTransactional) return TryEndTransaction(batch, ref budget);
        if (!WaitingBatch.TryRead(batch, out var waiting)) return true;
        if (waiting.IsFollowed)
        {
            // A leader writes both batches together. If another epoch follows, the second was truncated.
            if (batch.BaseOffset + 1 >= _log.Offsets.HighWatermark) return false;
            if (_log.EpochAt(batch.BaseOffset + 1) != batch.Epoch) return true;
        }

        if (waiting.Type == ControlType.Released) budget -= _index.Release(ReleaseMarker.Read(waiting.Value)) * WaitingRecord.Bytes;
        else if (waiting.ProducerId >= 0) _index.HoldBack(waiting.ProducerId, batch.BaseOffset);
        else _index.Hold(batch, waiting, position, batch.BaseOffset, batch.MaxTimestamp);
        return true;
    }

    /// <returns>False: the budget is spent, and the marker is to be read again.</returns>
    private bool TryEndTransaction(BatchView marker, ref int budget)
    {
        if (!ControlRecord.IsCommit(marker)) _index.Abort(marker.ProducerId);
        while (_index.TryTakeHeldBack(marker.ProducerId, out var offset))
        {
            if (offset < _log.Offsets.Start) continue;    // a follower that is behind: the leader has released them
            var walk = _reader.Walk(offset, out var segment);
            try
            {
                Check.That(walk.MoveNext());
                var batch = HeldReader.Whole(ref walk, segment);
                Check.That(WaitingBatch.TryRead(batch, out var held));
                _index.Hold(batch, held, walk.Position, marker.BaseOffset, marker.MaxTimestamp);
                budget -= Math.Max(batch.SizeInBytes, BatchWalk.NearbyChunkBytes);
            }
            finally
            {
                walk.Dispose();
            }

            if (budget <= 0) return false;
        }

        return true;
    }

    private long NowMs() => _clock.GetUtcNow().ToUnixTimeMilliseconds();
}
