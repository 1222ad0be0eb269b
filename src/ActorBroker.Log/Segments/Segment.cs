using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>One file of batches, back to back in Kafka's format, with its two sparse indexes. Only the last segment of a log
/// grows.</summary>
/// <remarks>Owner: the log. Files are opened when first used and may be closed at any time between uses.</remarks>
internal sealed class Segment : IDisposable
{
    private static readonly DamageList NoDamage = new(isKept: false);

    private readonly ILogFiles _files;
    private readonly int _indexIntervalBytes;
    private readonly bool _hasNewIndexes;
    private SharedFile? _log;
    private OffsetIndex? _index;
    private TimeIndex? _timeIndex;
    private bool _isNew;
    private bool _knowsMaxTimestamp;
    private bool _checkedTimeIndex;
    private bool _timesMayBeIncomplete;
    private long? _firstTimestamp;
    private long? _lastWriteMs;
    private bool? _hasBatchWithoutTime;
    private PastTimestamps? _pastTimestamps;
    private long _maxTimestamp = -1;
    private Offset _maxTimestampUpTo = Offset.None;
    private long _bytesSinceEntry;
    private bool _hasFlushedIndexes;

    /// <param name="baseOffset">Offset of the first record; the files' name.</param>
    /// <param name="end">Offset after the last record.</param>
    /// <param name="sizeInBytes">The number of valid bytes in the log file.</param>
    /// <param name="openedAtMs">The current time, used for the segment's age if its first record has no timestamp.</param>
    /// <param name="indexIntervalBytes">Bytes of log between two index entries.</param>
    /// <param name="isNew">Creates the files, overwriting any that exist.</param>
    public Segment(
        ILogFiles files, string folder, Offset baseOffset, Offset end, int sizeInBytes, int indexIntervalBytes, long openedAtMs, bool isNew)
    {
        Check.That(baseOffset <= end);
        Check.That(sizeInBytes >= 0);
        _files = files;
        _isNew = isNew;
        _hasNewIndexes = isNew;
        _knowsMaxTimestamp = isNew;
        _hasBatchWithoutTime = isNew ? false : null;
        _indexIntervalBytes = indexIntervalBytes;
        (BaseOffset, End, SizeInBytes, OpenedAtMs) = (baseOffset, end, sizeInBytes, openedAtMs);
        Path = System.IO.Path.Combine(folder, SegmentFileName.Of(baseOffset, SegmentFileName.Log));
    }

    public string Path { get; }

    public Offset BaseOffset { get; }

    /// <summary>Offset after the last record: the base offset of the next segment.</summary>
    public Offset End { get; private set; }

    public int SizeInBytes { get; private set; }

    public long OpenedAtMs { get; }

    /// <summary>Shared by the segments of a log.</summary>
    public DamageList Damage { get; init; } = NoDamage;

    /// <summary>Counts the calls of <see cref="TruncateTo"/>.</summary>
    public int Truncations { get; private set; }

    /// <summary>Whether a batch has no timestamp, or none that can be read. The first call may scan the segment.</summary>
    public bool HasBatchWithoutTime => (_hasBatchWithoutTime ??= FindBatchWithoutTime()) || Damage.Find(BaseOffset, End) is not null;

    /// <summary>Bytes known to be on the disk.</summary>
    public int FlushedBytes { get; private set; }

    /// <summary>True when something was written that is not known to be on the disk; such a segment keeps its files open.</summary>
    public bool IsDirty => FlushedBytes < SizeInBytes || (IsSealed && !_hasFlushedIndexes);

    /// <summary>True when no more batches will come, and both indexes are complete and in their files.</summary>
    public bool IsSealed { get; private set; }

    /// <summary>Created lazily, like <see cref="TimestampIndex"/>, to keep idle logs cheap.</summary>
    public OffsetIndex Index => _index ??= NewIndex(_hasNewIndexes);

    public TimeIndex TimestampIndex => _timeIndex ??= NewTimeIndex(_hasNewIndexes);

    /// <summary>Largest timestamp of all records, −1 when none has one.</summary>
    public long MaxTimestamp
    {
        get
        {
            LoadMaxTimestamp();
            return _maxTimestamp;
        }
    }

    /// <summary>Last offset of the batch that brought <see cref="MaxTimestamp"/>.</summary>
    public Offset MaxTimestampUpTo
    {
        get
        {
            LoadMaxTimestamp();
            return _maxTimestampUpTo;
        }
    }

    public ILogFile Log
    {
        get
        {
            if (_log is null)
            {
                _log = new SharedFile(new BufferedFile(_files.Open(Path)));
                if (_isNew && _log.File.Length > 0) _log.File.SetLength(0);
                _isNew = false;
            }

            return _log.File;
        }
    }

    /// <summary>The time of the last append; after a restart, the file's modification time.</summary>
    public long LastWriteMs(RetentionTime time) => _lastWriteMs ??= Math.Max(Log.LastWriteMs, time.FileTimeMinMs);

    /// <summary>The largest batch timestamp that is not in the future, or −1. The first call scans all headers.</summary>
    public long MaxPastTimestamp(RetentionTime time) => (_pastTimestamps ??= new PastTimestamps(this)).Max(time);

    /// <summary>Whether <paramref name="batch"/> must go to a new segment. Kafka's rules: size, age by the records' own time where they
    /// have one, full index, an offset too far from the base.</summary>
    /// <param name="batch">The next batch.</param>
    /// <param name="waiting">Batches that are already meant for this segment but not written, and their size.</param>
    public bool MustRollBefore(in StagedBatch batch, ReadOnlySpan<StagedBatch> waiting, long waitingBytes, LogSettings settings, long nowMs)
    {
        var size = SizeInBytes + waitingBytes;
        if (size == 0) return false;
        if (size + batch.Bytes.Length > Math.Min(settings.SegmentBytes, settings.RollBytes)) return true;
        if (batch.LastOffset - BaseOffset > int.MaxValue) return true;
        if ((Index.Count + waiting.Length + 1L) * OffsetIndex.EntryBytes > settings.IndexBytesMax) return true;

        // One entry more is kept free for the one that sealing adds.
        if ((TimestampIndex.Count + waiting.Length + 2L) * TimeIndex.EntryBytes > settings.IndexBytesMax) return true;
        var first = SizeInBytes > 0 ? FirstTimestamp() : waiting[0].MaxTimestamp;
        return AgeMs(first, batch.MaxTimestamp, nowMs) > settings.SegmentAge.TotalMilliseconds;
    }

    /// <summary>The segment's age for rolling: the time from its first batch's timestamp to the next batch's. The clock is used instead if
    /// a timestamp is missing, falls far back, or lies in the future. A segment whose first timestamp is in the future is rolled at the
    /// first batch whose timestamp is not.</summary>
    private long AgeMs(long first, long next, long nowMs)
    {
        var (byClock, futureMs) = (nowMs - OpenedAtMs, nowMs + RetentionTime.AheadMaxMs);
        if (first < 0 || next < 0) return byClock;
        if (first > futureMs) return next > futureMs ? Math.Max(next - first, byClock) : long.MaxValue;
        var isNextImplausible = next < first - RetentionTime.AheadMaxMs || next > futureMs;
        return isNextImplausible ? byClock : next - first;
    }

    /// <summary>Produce path 5/8 (b): appends whole batches with one write, and then their sparse index entries. Next:
    /// <c>Replica.Send</c> for each follower. A single replica continues at <c>ReplicatedLog.CountWritten</c>.</summary>
    /// <param name="batches">In offset order, the first at <see cref="End"/>.</param>
    /// <param name="buffers">Their bytes; a list because the disk takes them all at once.</param>
    /// <param name="nowMs">The clock's time.</param>
    /// <param name="mayBuffer">See <see cref="BufferedFile"/>.</param>
    /// <exception cref="LogIOException">The write failed. The content after the old end of the file is unknown.</exception>
    public void Append(ReadOnlySpan<StagedBatch> batches, List<ReadOnlyMemory<byte>> buffers, long nowMs, bool mayBuffer = false)
    {
        Check.That(batches.Length > 0 && batches.Length == buffers.Count);
        Check.That(batches[0].BaseOffset == End);
        Check.That(!IsSealed);
        LoadMaxTimestamp();
        if (!mayBuffer || !((BufferedFile)Log).TryBuffer(buffers, SizeInBytes)) Write(buffers);

        _lastWriteMs = nowMs;
        foreach (ref readonly var batch in batches)
        {
            if (batch.MaxTimestamp < 0) _hasBatchWithoutTime = null;    // the batch may just be empty; recomputed on demand
            IndexBatch(SizeInBytes, batch.Bytes.Length, batch.LastOffset, batch.MaxTimestamp);
            SizeInBytes = checked(SizeInBytes + batch.Bytes.Length);
            End = batch.NextOffset;
        }
    }

    /// <summary>Reads exactly <paramref name="buffer"/>.Length bytes, which must be there.</summary>
    public void Read(Span<byte> buffer, int position)
    {
        Check.That(position >= 0 && buffer.Length <= SizeInBytes - position);
        var read = Log.Read(buffer, position);
        if (read < buffer.Length)
        {
            throw new LogCorruptException(Path, position + read, $"the file ends here, but {SizeInBytes} bytes were written to it");
        }
    }

    /// <summary>A walk over batches from a position on, up to the end of the segment.</summary>
    public BatchWalk Walk(int position, Offset expected, int chunkBytes) => new(Log, position, SizeInBytes, expected, chunkBytes);

    /// <summary>Position of the batch that holds <paramref name="target"/>: index, then a walk over a few headers.</summary>
    /// <exception cref="LogCorruptException">A header is invalid, and the log was opened without <c>RecoveryOptions</c>.</exception>
    public int PositionOf(Offset target) => Find(target).Position;

    /// <summary>The batch that holds an offset according to the headers. The caller verifies it.</summary>
    public BatchPosition Find(Offset target)
    {
        Check.That(BaseOffset <= target && target < End);
        return target == BaseOffset ? new BatchPosition(0, BaseOffset) : TryWalkFromIndex(target, out var place) ? place : Search(target);
    }

    /// <summary>Like <see cref="Find"/>, with few and short reads. False if the index or a header is damaged.</summary>
    public bool TryFindAtRandom(Offset target, out BatchPosition place, out int batchBytes)
    {
        Check.That(BaseOffset <= target && target < End);
        var (before, after) = Index.Around(target, End);

        // Where batches are large, each has an entry, and so the next entry is the batch itself.
        return (after?.Position - (before?.Position ?? 0) > BatchWalk.NearbyChunkBytes
                && TryWalkFrom(after, target, BatchView.HeaderBytes, out place, out batchBytes) && place.BaseOffset <= target)
            || TryWalkFrom(before, target, BatchWalk.NearbyChunkBytes, out place, out batchBytes);
    }

    /// <summary>The intact batch that holds an offset, or else the start of its damaged range, which is then added to
    /// <c>Damage</c>.</summary>
    public BatchPosition Locate(Offset target)
    {
        var place = Find(target);
        if (!Damage.IsKept) return place;
        using var walk = new VerifiedWalk(this, place, BatchView.HeaderBytes);
        return walk.TryMoveNext() || target < walk.Damage?.End ? StartOf(walk.Damage) ?? place : Search(target);
    }

    /// <summary>Measures the damaged range that begins at a batch, and adds it to <c>Damage</c>.</summary>
    /// <exception cref="LogCorruptException">The log was opened without <c>RecoveryOptions</c>, so any damage is fatal.</exception>
    public DamagedRange MarkDamaged(BatchPosition place, string problem)
    {
        if (!Damage.IsKept) throw new LogCorruptException(Path, place.Position, problem);
        var known = Damage.Find(place.BaseOffset, place.BaseOffset + 1);
        if (known is not null && known.Position + known.Bytes >= place.Position) return known;
        var range = new DamageExtent(Log, SizeInBytes, End, Index).Measure(place.Position, place.BaseOffset, problem);
        Damage.Add(range);
        return range;
    }

    /// <summary>Rebuilds both indexes from the intact batches.</summary>
    /// <exception cref="LogCorruptException">A header is invalid, and the log was opened without <c>RecoveryOptions</c>.</exception>
    public void RebuildIndexes()
    {
        ClearIndexes();
        IndexFrom(new BatchPosition(0, BaseOffset), int.MaxValue);

        // A sealed segment is not scanned after a crash, so its indexes must not be lost.
        if (IsSealed) FlushIndexes();
    }

    public void ClearIndexes()
    {
        _index?.Dispose();
        _timeIndex?.Dispose();
        (_index, _timeIndex) = (NewIndex(isNew: true), NewTimeIndex(isNew: true));
        (_maxTimestamp, _maxTimestampUpTo, _bytesSinceEntry) = (-1, Offset.None, 0);
        (_knowsMaxTimestamp, _checkedTimeIndex, _timesMayBeIncomplete) = (true, true, false);
    }

    /// <summary>Adds about this many bytes of batches to the indexes.</summary>
    /// <returns>The first batch that is not indexed yet.</returns>
    public BatchPosition IndexFrom(BatchPosition from, int bytes)
    {
        using var walk = new VerifiedWalk(this, from, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNextIntact())
        {
            var batch = walk.Current;
            if (walk.Position - from.Position >= bytes) return new BatchPosition(walk.Position, batch.BaseOffset);
            IndexBatch(walk.Position, batch.SizeInBytes, batch.LastOffset, batch.MaxTimestamp);
        }

        return new BatchPosition(SizeInBytes, End);
    }

    /// <summary>Whether a search by timestamp would reach this batch.</summary>
    public bool HasInTimeIndex(BatchView batch) =>
        batch.MaxTimestamp < 0 || (batch.MaxTimestamp <= MaxTimestamp && FirstCandidate(batch.MaxTimestamp) <= batch.BaseOffset);

    /// <summary>The first offset that may hold a record with that timestamp. Rebuilds the indexes if the time index is invalid.</summary>
    public Offset FirstCandidate(long timestamp)
    {
        if (!_checkedTimeIndex)
        {
            _checkedTimeIndex = true;
            if (!TimestampIndex.IsValid(End)) RebuildIndexes();
        }

        // A damaged entry that is still in order would skip records. The result depends on one entry only, so verify that
        // against its batch.
        if (TimestampIndex.EntryBefore(timestamp) is { } entry && !TryFindBatch(entry.Timestamp, entry.UpTo, out _)) RebuildIndexes();
        return TimestampIndex.FirstCandidate(timestamp);
    }

    /// <summary>No more batches: adds the final time entry and puts both indexes into their files.</summary>
    public void Seal()
    {
        WriteBuffered();
        FinishIndexes();
        IsSealed = true;
    }

    public void WriteBuffered() => (_log?.File as BufferedFile)?.WriteBuffered();

    /// <summary>Adds the final time entry, so that the index holds the largest timestamp, and writes the buffered entries.</summary>
    public void FinishIndexes()
    {
        if (MaxTimestamp >= 0) TimestampIndex.Add(MaxTimestamp, MaxTimestampUpTo);
        Index.File.Spill();
        TimestampIndex.File.Spill();
    }

    /// <summary>Calls <see cref="FinishIndexes"/> and flushes both indexes, as a clean close requires.</summary>
    public void FlushIndexes()
    {
        FinishIndexes();
        Index.File.Flush();
        TimestampIndex.File.Flush();
        _hasFlushedIndexes = true;
    }

    /// <summary>Marks a segment whose files are already sealed and flushed.</summary>
    public void TrustAsSealed() => (IsSealed, _hasFlushedIndexes) = (true, true);

    /// <summary>Sets the largest timestamp from a checkpoint.</summary>
    public void RestoreMaxTimestamp(long maxTimestamp, Offset upTo) =>
        (_maxTimestamp, _maxTimestampUpTo, _knowsMaxTimestamp) = (maxTimestamp, upTo, true);

    /// <summary>The segment is the log's last again, after what followed was truncated.</summary>
    public void Unseal() => (IsSealed, _hasFlushedIndexes) = (false, false);

    /// <summary>Truncates the segment at a batch boundary, and flushes it before anything can be appended.</summary>
    /// <remarks>Durable at once, because otherwise the old bytes could come back under new ones after a power loss.</remarks>
    public void TruncateTo(Offset end, int position)
    {
        Check.That(BaseOffset <= end && end <= End);
        Check.That(position >= 0 && position <= SizeInBytes);
        Log.SetLength(position);
        FailedFlush.FlushOrMark(_files, Log);
        Index.TruncateTo(end);
        TimestampIndex.TruncateTo(end);
        (SizeInBytes, End, FlushedBytes) = (position, end, position);
        (_firstTimestamp, _knowsMaxTimestamp, _timesMayBeIncomplete, _bytesSinceEntry) = (null, false, true, 0);
        (_pastTimestamps, Truncations) = (null, Truncations + 1);
        Unseal();
    }

    /// <summary>A reference for a flush on another thread. The caller releases it.</summary>
    public SharedFile ShareLog()
    {
        _ = Log;
        Check.That(_log is not null);
        return _log.Share();
    }

    /// <param name="bytes">The number of durable bytes in the log file.</param>
    /// <param name="withIndexes">Both indexes are durable too, because the segment was sealed before the flush began.</param>
    public void FlushedTo(int bytes, bool withIndexes)
    {
        Check.AtMost(bytes, SizeInBytes);
        FlushedBytes = Math.Max(FlushedBytes, bytes);
        _hasFlushedIndexes |= withIndexes && IsSealed;
    }

    /// <summary>Closes the files until they are needed again.</summary>
    public void CloseFiles()
    {
        Check.That(!IsDirty);
        _index?.File.CloseFile();
        _timeIndex?.File.CloseFile();
        _log?.Release();
        _log = null;
    }

    public void Dispose()
    {
        _index?.Dispose();
        _timeIndex?.Dispose();
        _log?.Release();
        _log = null;
    }

    private void Write(List<ReadOnlyMemory<byte>> buffers)
    {
        if (buffers.Count == 1) Log.Write(buffers[0].Span, SizeInBytes);
        else Log.Write(buffers, SizeInBytes);
    }

    private OffsetIndex NewIndex(bool isNew) =>
        new(_files, System.IO.Path.ChangeExtension(Path, SegmentFileName.OffsetIndex), BaseOffset, isNew);

    private TimeIndex NewTimeIndex(bool isNew) =>
        new(_files, System.IO.Path.ChangeExtension(Path, SegmentFileName.TimeIndex), BaseOffset, isNew);

    private static BatchPosition? StartOf(DamagedRange? range) => range is null ? null : new BatchPosition(range.Position, range.From);

    private bool TryWalkFromIndex(Offset target, out BatchPosition place)
    {
        var entry = Index.TryFloor(target, out var entryOffset, out var position) ? (entryOffset, position) : default((Offset, int)?);
        return TryWalkFrom(entry, target, BatchWalk.NearbyChunkBytes, out place, out _);
    }

    /// <param name="entry">An entry of the index; null for the segment's beginning.</param>
    private bool TryWalkFrom((Offset, int)? entry, Offset target, int chunkBytes, out BatchPosition place, out int batchBytes)
    {
        (place, batchBytes) = (default, 0);
        var (entryOffset, position) = entry ?? (Offset.None, 0);
        var expected = BaseOffset;
        if (entry is not null)
        {
            if (entryOffset < BaseOffset || position < 0 || position >= SizeInBytes) return false;
            expected = Offset.None;
        }

        using var walk = Walk(position, expected, chunkBytes);
        var isFirst = entryOffset != Offset.None;
        while (walk.MoveNext())
        {
            if (isFirst && (walk.Current.LastOffset != entryOffset || walk.Current.BaseOffset < BaseOffset)) return false;
            isFirst = false;
            (place, batchBytes) = (new BatchPosition(walk.Position, walk.Current.BaseOffset), walk.Current.SizeInBytes);
            if (target < walk.NextOffset) return true;
        }

        return false;
    }

    /// <summary>Finds a batch when the index does not lead to it, because either the index or a batch on the way is damaged.</summary>
    private BatchPosition Search(Offset target)
    {
        if (StartOf(Damage.Find(target, target + 1)) is { } damaged) return damaged;
        var (place, hasDamage) = (default(BatchPosition?), false);
        using (var walk = new VerifiedWalk(this, IntactEntryBefore(target), BatchWalk.SequentialChunkBytes))
        {
            while (place is null && (walk.TryMoveNext() || walk.Damage is not null))
            {
                hasDamage |= walk.Damage is not null;
                if (target < walk.NextOffset) place = StartOf(walk.Damage) ?? new BatchPosition(walk.Position, walk.Current.BaseOffset);
            }
        }

        if (!hasDamage) RebuildIndexes();
        return place ?? throw new LogCorruptException(Path, SizeInBytes, $"offset {target} is missing");
    }

    /// <summary>An indexed batch that is intact, or the first batch. Goes back in growing steps, because much may be damaged.</summary>
    private BatchPosition IntactEntryBefore(Offset target)
    {
        for (var (entry, step) = (Index.CountBelow(target + 1) - 1, 1); entry >= 0; entry -= step, step *= 2)
        {
            var (lastOffset, position) = Index[entry];
            if (lastOffset > target || position < 0 || position >= SizeInBytes) continue;
            using var walk = Walk(position, Offset.None, BatchView.HeaderBytes);
            if (walk.MoveNextVerified(End, Damage.Epochs) && walk.Current.LastOffset == lastOffset && walk.Current.BaseOffset >= BaseOffset)
            {
                return new BatchPosition(position, walk.Current.BaseOffset);
            }
        }

        return new BatchPosition(0, BaseOffset);
    }

    private void IndexBatch(int position, int batchBytes, Offset lastOffset, long maxTimestamp)
    {
        if (position == 0) _firstTimestamp = maxTimestamp;
        if (maxTimestamp > _maxTimestamp) (_maxTimestamp, _maxTimestampUpTo) = (maxTimestamp, lastOffset);
        if (_bytesSinceEntry > _indexIntervalBytes)
        {
            Index.Add(lastOffset, position);
            if (_maxTimestamp >= 0) TimestampIndex.Add(_maxTimestamp, _maxTimestampUpTo);
            _bytesSinceEntry = 0;
        }

        _bytesSinceEntry += batchBytes;
    }

    /// <summary>Largest timestamp of the first batch, −1 when it has none or is damaged.</summary>
    public long FirstTimestamp()
    {
        Check.That(SizeInBytes > 0);
        if (_firstTimestamp is { } known) return known;
        using var walk = new VerifiedWalk(this, new BatchPosition(0, BaseOffset), BatchView.HeaderBytes);
        return walk.TryMoveNext() ? (_firstTimestamp = walk.Current.MaxTimestamp).Value : -1;
    }

    private bool FindBatchWithoutTime()
    {
        using var walk = new VerifiedWalk(this, new BatchPosition(0, BaseOffset), BatchWalk.SequentialChunkBytes);
        while (walk.MoveNextIntact())
        {
            if (walk.Current is { MaxTimestamp: < 0, RecordCount: > 0 }) return true;
        }

        return false;
    }

    /// <summary>Loads the largest timestamp from the last time index entry, which sealing and closing write.</summary>
    private void LoadMaxTimestamp()
    {
        if (_knowsMaxTimestamp) return;
        _knowsMaxTimestamp = true;
        (_maxTimestamp, _maxTimestampUpTo) = TimestampIndex.Count == 0 ? (-1, Offset.None) : TimestampIndex[TimestampIndex.Count - 1];
        if (SizeInBytes == 0) return;
        var from = new BatchPosition(0, BaseOffset);
        if (TimestampIndex.Count > 0 && !TryFindBatch(_maxTimestamp, _maxTimestampUpTo, out from))
        {
            RebuildIndexes();
            return;
        }

        if (!_timesMayBeIncomplete) return;
        using var walk = new VerifiedWalk(this, from, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNextIntact())
        {
            var batch = walk.Current;
            if (batch.MaxTimestamp > _maxTimestamp) (_maxTimestamp, _maxTimestampUpTo) = (batch.MaxTimestamp, batch.LastOffset);
        }

        _timesMayBeIncomplete = false;
    }

    /// <summary>Whether the batch that an entry of the time index names is there and has that time.</summary>
    private bool TryFindBatch(long timestamp, Offset lastOffset, out BatchPosition place)
    {
        place = default;
        if (lastOffset < BaseOffset || lastOffset >= End || !TryWalkFromIndex(lastOffset, out place)) return false;
        using var walk = Walk(place.Position, Offset.None, BatchView.HeaderBytes);
        return walk.MoveNext() && walk.Current.LastOffset == lastOffset && walk.Current.MaxTimestamp == timestamp;
    }
}
