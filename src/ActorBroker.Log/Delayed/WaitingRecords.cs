using ActorBroker.Log.Delayed;
using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>
/// A log's delayed records. The log is the source of truth; this class follows its committed records and keeps an index on disk.
/// </summary>
/// <remarks>Not thread-safe. A log has an instance only while it has delayed records. Releasing a record means delivering it when it is
/// due. After a <see cref="LogIOException"/>, reopen the log. If the exception names a damaged range, repeat the failed call after the
/// repair instead. How it works is in README, "Waiting records".</remarks>
internal sealed class WaitingRecords : IDisposable
{
    internal const string FileName = "waiting.checkpoint";

    /// <summary>The bytes that one <see cref="CatchUp"/> reads: about 10 ms of work where records are small.</summary>
    private const int StepBytes = ByteSizes.MiB;

    /// <summary>Bounds how much is replayed after the process is killed.</summary>
    private const int UnsavedBytesMax = 16 * ByteSizes.MiB;
    private const int ObsoleteFilesMax = 64;

    /// <summary>The maximum number of records in one release: about 10 ms of work.</summary>
    private const int ReleasedMax = 4096;

    private readonly PartitionLog _log;
    private readonly ILogFiles _files;
    private readonly TimeProvider _clock;
    private readonly IndexFolder _folder;
    private readonly DelayedRecordReader _reader;
    private DelayedRecordIndex _index;

    /// <summary>The index is as of this offset.</summary>
    private Offset _indexedTo;
    private LeaderEpoch _indexedEpoch = LeaderEpoch.None;

    /// <summary>No batch from this offset on holds or releases delayed records.</summary>
    private Offset _lastEnd;
    private long _unsavedBytes;
    private (Offset Oldest, Offset Seen)? _pendingTrim;

    private WaitingRecords(PartitionLog log, ILogFiles files, TimeProvider clock, Offset kept)
    {
        (_log, _files, _clock, _reader, _folder) =
            (log, files, clock, new DelayedRecordReader(log.Segments), new IndexFolder(files, log.Folder));
        (Kept, _indexedTo, _lastEnd) = (kept, kept, log.Offsets.End);
        _index = new DelayedRecordIndex(_folder, clock.GetTimestamp());
    }

    /// <summary>The number of delayed records, including cancelled ones that are not yet due.</summary>
    public long Count => _index.Count;

    /// <summary>Retention and compaction must preserve everything from this offset on. Earlier delayed records are durably
    /// released.</summary>
    public Offset Kept { get; private set; }

    /// <summary>Whether the log must be flushed before <see cref="Kept"/> can advance.</summary>
    public bool NeedsFlush => _pendingTrim is { } trim && _log.Offsets.Flushed < trim.Seen;

    private string FilePath => Path.Combine(_log.Folder, FileName);

    /// <summary>Applies a bounded amount of newly committed batches to the index.</summary>
    /// <returns>False: there is more to read.</returns>
    public bool CatchUp()
    {
        var isOutsideLog = _indexedTo < _log.Offsets.Start || _indexedTo > _log.Offsets.End;
        var hasKnownEpoch = _indexedTo > _log.Offsets.Start && _indexedEpoch != LeaderEpoch.None;
        if (isOutsideLog || (hasKnownEpoch && _log.EpochAt(_indexedTo + -1) != _indexedEpoch))
        {
            // The log was reset, or an unclean leader election truncated committed records.
            WriteCheckpoint(_log.Offsets.Start);
            _lastEnd = _log.StagedEnd;
            ResetIndex();
        }

        var (before, budget) = (_indexedTo, StepBytes);
        var isStopped = false;
        while (!isStopped && budget > 0 && _indexedTo < _log.Offsets.HighWatermark)
        {
            if (_indexedTo >= _lastEnd && !_index.HasOpenTransactions) _indexedTo = _log.Offsets.HighWatermark;
            else isStopped = !ReadSegment(ref budget);
        }

        if (_indexedTo != before) _indexedEpoch = _log.EpochAt(_indexedTo + -1);
        _unsavedBytes += StepBytes - budget;
        if (_unsavedBytes >= UnsavedBytesMax || _folder.ObsoleteCount >= ObsoleteFilesMax) Save();
        return budget > 0;
    }

    /// <summary>The next due time in ms since 1970; null if nothing is pending or a release is in flight.</summary>
    public long? NextDueMs(Destination destination) =>
        _index.DequeuedOf(destination).Count > 0 ? null : _index.QueueOf(destination).FirstDueMs;

    /// <summary>Whether all batches of earlier leaders are applied, so that nothing is released twice. Call once <see cref="CatchUp"/> is
    /// done.</summary>
    /// <param name="closing">If not null, a batch that the leader must write first. The log ends with an earlier leader's control batch
    /// that is valid only together with the next batch, which is missing. A batch of the new epoch invalidates it permanently.</param>
    public bool IsReadyIn(LeaderEpoch epoch, out byte[]? closing)
    {
        var isReady = _indexedTo >= _log.Offsets.End || _log.EpochAt(_indexedTo) == epoch;
        closing = isReady || _log.StagedEnd > _log.Offsets.HighWatermark
            ? null
            : default(ReleaseMarker).ToBatch(isFollowed: false, NowMs());
        return isReady;
    }

    /// <summary>Dequeues the due records. Requires <see cref="IsReadyIn"/>, and that <see cref="NextDueMs"/> has passed.</summary>
    /// <param name="bytesMax">The maximum uncompressed size of the resulting batch. The first record is accepted even if it exceeds
    /// this.</param>
    /// <param name="codec">Null uses the codec of the first record.</param>
    /// <param name="isStamped">Whether to replace the producers' timestamps with the current time.</param>
    public Release Take(Destination destination, long nowMs, int bytesMax, CompressionCodec? codec, bool isStamped)
    {
        var (queue, taken) = (_index.QueueOf(destination), _index.DequeuedOf(destination));
        Check.That(NextDueMs(destination) <= nowMs);

        // The max timestamp is at least the current time, so retention counts from delivery.
        var batch = new BatchWriter
        {
            TimestampType = isStamped ? TimestampType.LogAppendTime : TimestampType.CreateTime,
            MaxTimestamp = nowMs,
        };
        var buffer = BufferPool<byte>.Shared.Rent(ByteSizes.KiB);
        while (taken.Count < ReleasedMax && queue.TryPeek(out var next) && next.DueMs <= nowMs
            && (batch.Count == 0 || (long)batch.SizeInBytes + next.Length <= bytesMax))
        {
            queue.RemoveFirst();
            taken.Add(next);
            if (next.Batch < _log.Offsets.Start.Value) continue;    // the release was lost in an unclean leader election
            var bytes = ReadDequeued(destination, next, ref buffer);
            if (bytes.IsEmpty) continue;
            var entry = new DelayedRecordView(bytes);
            var record = entry.At(batch.Count);
            if (destination == Destination.Partition && _index.Cancelled.Has(record.Key, next)) continue;
            if (next.Batch < _log.Erasures.End.Value && _log.Erasures.IsErased?.Invoke(record.Key, new Offset(next.Batch), next.At) == true)
            {
                continue;
            }

            if (batch.Count == 0) batch.Codec = codec ?? entry.Codec;
            if (!isStamped) batch.MaxTimestamp = Math.Max(batch.MaxTimestamp.Value, record.Timestamp);
            batch.Add(record);
        }

        BufferPool<byte>.Shared.Return(buffer);
        var marker = new ReleaseMarker(destination, taken[^1], _indexedTo)
            .ToBatch(isFollowed: destination == Destination.Partition && batch.Count > 0, nowMs);
        return new Release(
            marker, batch.Count == 0 ? null : batch.ToArray(), batch.Count, taken.Count - batch.Count, queue.FirstDueMs <= nowMs);
    }

    /// <summary>Returns the taken records when their release will not be written or may not commit.</summary>
    public void PutBack(Destination destination) => _index.Requeue(destination);

    /// <summary>Starts freeing memory and the part of the log that has no delayed records left. Call periodically.</summary>
    public void BeginLetGo()
    {
        _pendingTrim = (_index.Oldest == Offset.None ? _indexedTo : _index.Oldest, _indexedTo);
        if (_unsavedBytes == 0) _index.Shrink();
        _index.Cancelled.ForgetBefore(_pendingTrim.Value.Oldest);
        Save();
    }

    /// <summary>Advances <see cref="Kept"/> to the offset found by <see cref="BeginLetGo"/>, unless <see cref="NeedsFlush"/> is set: a
    /// stored delayed record must not be deleted before its delivered copy is flushed, or a power loss could lose both. Clears
    /// <see cref="PartitionLog.DelayedRecords"/> if nothing is pending.</summary>
    /// <returns>False if it was not begun or a flush is still needed.</returns>
    public bool TryLetGo()
    {
        if (_pendingTrim is not { } trim || NeedsFlush) return false;
        _pendingTrim = null;
        if (trim.Oldest == trim.Seen && trim.Seen >= Offset.Min(_lastEnd, _log.StagedEnd))
        {
            Dispose();
            _folder.Delete();
            _files.DeleteFile(FilePath);
            _files.FlushFolder(_log.Folder);
            _log.DelayedRecords = null;
        }
        else if (trim.Oldest > Kept)
        {
            WriteCheckpoint(trim.Oldest);
        }

        return true;
    }

    /// <summary>Invalidates the index for the next time the log is opened. Call after a disk failure.</summary>
    public void Distrust() => _folder.Invalidate();

    public void Dispose() => _index.Dispose();

    /// <param name="knownFrom">An earlier <see cref="Kept"/>, in case the checkpoint is missing or damaged.</param>
    /// <returns>Null: nothing waits in the log.</returns>
    internal static WaitingRecords? Open(PartitionLog log, ILogFiles files, TimeProvider clock, Offset? knownFrom)
    {
        var kept = Checkpoint.Read(files, Path.Combine(log.Folder, FileName), CheckpointKind.Waiting, 1, out var isDamaged);
        if (kept is null && !isDamaged && knownFrom is null && !new IndexFolder(files, log.Folder).Exists) return null;

        var waiting = new WaitingRecords(log, files, clock, Offset.Max(new Offset(kept?[0] ?? knownFrom?.Value ?? 0), log.Offsets.Start));
        if (kept is null) waiting.WriteCheckpoint(waiting.Kept);
        if (!waiting.TryLoad()) waiting.ResetIndex();
        return waiting;
    }

    /// <summary>Call before a batch is written. Writes the checkpoint before the first batch that holds or releases delayed
    /// records.</summary>
    internal static void BeforeAppend(PartitionLog log, ILogFiles files, TimeProvider clock, BatchView batch)
    {
        if (!DelayControlBatch.TryRead(batch, out _)) return;
        if (log.DelayedRecords is null)
        {
            // Start at the high watermark, because uncommitted batches may be truncated and replaced.
            var waiting = new WaitingRecords(log, files, clock, log.Offsets.HighWatermark);
            waiting.ResetIndex();
            waiting.WriteCheckpoint(waiting.Kept);
            log.DelayedRecords = waiting;
        }

        log.DelayedRecords._lastEnd = batch.NextOffset;
    }

    internal void Save()
    {
        _folder.Save(to =>
        {
            to.Write(_indexedTo.Value);
            to.Write(_indexedEpoch.Value);
            _index.Save(to);
        });
        _unsavedBytes = 0;
    }

    private ReadOnlySpan<byte> ReadDequeued(Destination destination, scoped in DelayedIndexEntry record, scoped ref byte[] buffer)
    {
        try
        {
            return _reader.Read(record, ref buffer);
        }
        catch (LogCorruptException)
        {
            PutBack(destination);    // they are released after the repair
            throw;
        }
    }

    private bool TryLoad()
    {
        using var saved = _folder.Load();
        if (saved is null) return false;
        (_indexedTo, _indexedEpoch) = (new Offset(saved.ReadInt64()), new LeaderEpoch(saved.ReadInt32()));
        try
        {
            _index.Load(saved);
            return _indexedTo >= Kept;
        }
        catch (Exception cause) when (cause is InvalidDataException || _folder.IsDamaged)
        {
            return false;
        }
    }

    private void ResetIndex()
    {
        _index.Dispose();
        _folder.Clear();
        (_index, _indexedTo, _indexedEpoch, _pendingTrim) =
            (new DelayedRecordIndex(_folder, _clock.GetTimestamp()), Kept, LeaderEpoch.None, null);
    }

    private void WriteCheckpoint(Offset from)
    {
        _files.Replace(FilePath, Checkpoint.Encode(CheckpointKind.Waiting, from.Value));
        Kept = from;
    }

    /// <returns>False if the next batch cannot be applied yet.</returns>
    private bool ReadSegment(ref int budget)
    {
        var walk = _reader.Walk(_indexedTo);
        try
        {
            while (budget > 0 && _indexedTo < _log.Offsets.HighWatermark && walk.MoveNext())
            {
                if (walk.Current.IsControl && !TryApply(walk.ReadFullBatch(), walk.Position, ref budget)) return false;

                // Only progress spends the budget, because a spent budget makes the caller come back at once.
                budget -= walk.Current.SizeInBytes;
                _indexedTo = walk.Current.NextOffset;
            }

            return true;
        }
        finally
        {
            walk.Dispose();
        }
    }

    private bool TryApply(BatchView batch, int position, ref int budget)
    {
        if (batch.IsTransactional) return TryEndTransaction(batch, ref budget);
        if (!DelayControlBatch.TryRead(batch, out var waiting)) return true;
        if (waiting.IsPairedWithNext)
        {
            // A leader writes both batches together. If another epoch follows, the second was truncated.
            if (batch.BaseOffset + 1 >= _log.Offsets.HighWatermark) return false;
            if (_log.EpochAt(batch.BaseOffset + 1) != batch.Epoch) return true;
        }

        if (waiting.Type == ControlType.Released) budget -= _index.Release(ReleaseMarker.Read(waiting.Value)) * DelayedIndexEntry.Bytes;
        else if (waiting.ProducerId >= 0) _index.AwaitTransaction(waiting.ProducerId, batch.BaseOffset);
        else _index.Schedule(batch, waiting, position, batch.BaseOffset, batch.MaxTimestamp);
        return true;
    }

    /// <returns>False: the budget is spent, and the marker is to be read again.</returns>
    private bool TryEndTransaction(BatchView marker, ref int budget)
    {
        if (!ControlRecord.IsCommit(marker)) _index.Abort(marker.ProducerId);
        while (_index.TryTakeTransactionBatch(marker.ProducerId, out var offset))
        {
            if (offset < _log.Offsets.Start) continue;    // the leader has released and deleted these records; this follower lags
            var walk = _reader.Walk(offset);
            try
            {
                Check.That(walk.MoveNext());
                var batch = walk.ReadFullBatch();
                if (!DelayControlBatch.TryRead(batch, out var held)) continue;    // an operator has accepted this batch's loss
                _index.Schedule(batch, held, walk.Position, marker.BaseOffset, marker.MaxTimestamp);
                budget -= Math.Max(batch.SizeInBytes, BatchWalk.NearbyChunkBytes);
            }
            catch (LogCorruptException)
            {
                _index.AwaitTransaction(marker.ProducerId, offset);    // the marker is applied again after the repair
                throw;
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
