using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>One file of batches, back to back in Kafka's format, with its two sparse indexes. Only the last segment of a log
/// grows.</summary>
/// <remarks>Owner: the log. Files are opened when first used and may be closed at any time between uses.</remarks>
internal sealed class Segment : IDisposable
{
    private readonly ILogFiles _files;
    private readonly int _indexIntervalBytes;
    private readonly bool _hasNewIndexes;
    private SharedFile? _log;
    private OffsetIndex? _index;
    private TimeIndex? _times;
    private bool _isNew;
    private bool _knowsTimes;
    private bool _checkedTimeIndex;
    private bool _timesMayBeIncomplete;
    private long? _firstTimestamp;
    private long? _lastWriteMs;
    private bool? _hasBatchWithoutTime;
    private PastTimestamps? _past;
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
        _knowsTimes = isNew;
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

    /// <summary>Whether a batch has no timestamp. The first call may scan all headers.</summary>
    public bool HasBatchWithoutTime => _hasBatchWithoutTime ??= FindBatchWithoutTime();

    /// <summary>Bytes known to be on the disk.</summary>
    public int FlushedBytes { get; private set; }

    /// <summary>True when something was written that is not known to be on the disk; such a segment keeps its files open.</summary>
    public bool IsDirty => FlushedBytes < SizeInBytes || (IsSealed && !_hasFlushedIndexes);

    /// <summary>True when no more batches will come, and both indexes are complete and in their files.</summary>
    public bool IsSealed { get; private set; }

    /// <summary>Created lazily, like <see cref="Times"/>, to keep idle logs cheap.</summary>
    public OffsetIndex Index => _index ??= NewIndex(_hasNewIndexes);

    public TimeIndex Times => _times ??= NewTimes(_hasNewIndexes);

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
                _log = new SharedFile(_files.Open(Path));
                if (_isNew && _log.File.Length > 0) _log.File.SetLength(0);
                _isNew = false;
            }

            return _log.File;
        }
    }

    /// <summary>The time of the last append; after a restart, the file's modification time.</summary>
    public long LastWriteMs(UpkeepTime time) => _lastWriteMs ??= Math.Max(Log.LastWriteMs, time.FileTimeMinMs);

    /// <summary>The largest batch timestamp that is not in the future, or −1. The first call scans all headers.</summary>
    public long MaxPastTimestamp(UpkeepTime time) => (_past ??= new PastTimestamps(this)).Max(time);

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
        if ((Times.Count + waiting.Length + 2L) * TimeIndex.EntryBytes > settings.IndexBytesMax) return true;
        var first = SizeInBytes > 0 ? FirstTimestamp() : waiting[0].MaxTimestamp;
        return AgeMs(first, batch.MaxTimestamp, nowMs) > settings.SegmentAge.TotalMilliseconds;
    }

    /// <summary>The clock decides where timestamps are missing, fall far back, or lie in the future. A segment that begins in the
    /// future ends at the first batch that does not.</summary>
    private long AgeMs(long first, long next, long nowMs)
    {
        var (byClock, futureMs) = (nowMs - OpenedAtMs, nowMs + UpkeepTime.AheadMaxMs);
        if (first < 0 || next < 0) return byClock;
        if (first > futureMs) return next > futureMs ? Math.Max(next - first, byClock) : long.MaxValue;
        var isNextImplausible = next < first - UpkeepTime.AheadMaxMs || next > futureMs;
        return isNextImplausible ? byClock : next - first;
    }

    /// <summary>Produce path 4/8 (b): appends whole batches with one write, and then their sparse index entries. Next:
    /// <c>ReplicatedLog.ProposeStaged</c>, which started this write.</summary>
    /// <param name="batches">In offset order, the first at <see cref="End"/>.</param>
    /// <param name="buffers">Their bytes; a list because the disk takes them all at once.</param>
    /// <param name="nowMs">The clock's time.</param>
    /// <exception cref="LogIOException">The write failed. The content after the old end of the file is unknown.</exception>
    public void Append(ReadOnlySpan<StagedBatch> batches, List<ReadOnlyMemory<byte>> buffers, long nowMs)
    {
        Check.That(batches.Length > 0 && batches.Length == buffers.Count);
        Check.That(batches[0].BaseOffset == End);
        Check.That(!IsSealed);
        LoadMaxTimestamp();
        if (buffers.Count == 1)
        {
            Log.Write(buffers[0].Span, SizeInBytes);
        }
        else
        {
            Log.Write(buffers, SizeInBytes);
        }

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

    /// <summary>Base offset of the batch at a position.</summary>
    /// <exception cref="LogCorruptException">There is none.</exception>
    public Offset BaseOffsetAt(int position)
    {
        using var walk = Walk(position, Offset.None, BatchView.HeaderBytes);
        return walk.MoveNext()
            ? walk.Current.BaseOffset
            : throw new LogCorruptException(Path, position, walk.Problem ?? "a batch is missing");
    }

    /// <summary>Position of the batch that holds <paramref name="target"/>: index, then a walk over a few headers.</summary>
    /// <exception cref="LogCorruptException">The walk met something that is not a batch.</exception>
    public int PositionOf(Offset target)
    {
        Check.That(BaseOffset <= target && target < End);
        if (target == BaseOffset) return 0;
        if (TryWalkFromIndex(target, out var position)) return position;

        // The index is corrupt. Rebuild it from the log.
        RebuildIndexes();
        using var walk = Walk(0, BaseOffset, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNext())
        {
            if (target < walk.NextOffset) return walk.Position;
        }

        throw new LogCorruptException(Path, walk.Position, walk.Problem ?? $"offset {target} is missing");
    }

    /// <summary>Rebuilds both indexes from the batch headers.</summary>
    /// <exception cref="LogCorruptException">The walk met something that is not a batch.</exception>
    public void RebuildIndexes()
    {
        _index?.Dispose();
        _times?.Dispose();
        (_index, _times) = (NewIndex(isNew: true), NewTimes(isNew: true));
        (_maxTimestamp, _maxTimestampUpTo, _bytesSinceEntry) = (-1, Offset.None, 0);
        (_knowsTimes, _checkedTimeIndex, _timesMayBeIncomplete) = (true, true, false);
        using var walk = Walk(0, BaseOffset, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNext())
        {
            var batch = walk.Current;
            if (batch.LastOffset >= End)
            {
                throw new LogCorruptException(
                    Path, walk.Position, $"the batch covers {batch.BaseOffset}..{batch.LastOffset}, and the segment ends at offset {End}");
            }

            IndexBatch(walk.Position, batch.SizeInBytes, batch.LastOffset, batch.MaxTimestamp);
        }

        if (walk.Problem is { } problem) throw new LogCorruptException(Path, walk.Position, problem);

        // A sealed segment is not scanned after a crash, so its indexes must not be lost.
        if (IsSealed) FlushIndexes();
    }

    /// <summary>The first offset that may hold a record with that timestamp. Rebuilds the indexes if the time index is invalid.</summary>
    public Offset FirstCandidate(long timestamp)
    {
        if (!_checkedTimeIndex)
        {
            _checkedTimeIndex = true;
            if (!Times.IsSane(End)) RebuildIndexes();
        }

        return Times.FirstCandidate(timestamp);
    }

    /// <summary>No more batches: adds the final time entry and puts both indexes into their files.</summary>
    public void Seal()
    {
        FinishIndexes();
        IsSealed = true;
    }

    /// <summary>Adds the final time entry, so that the index holds the largest timestamp, and writes the buffered entries.</summary>
    public void FinishIndexes()
    {
        if (MaxTimestamp >= 0) Times.Add(MaxTimestamp, MaxTimestampUpTo);
        Index.File.Spill();
        Times.File.Spill();
    }

    /// <summary>As <see cref="FinishIndexes"/>, and durable: what a clean close promises.</summary>
    public void FlushIndexes()
    {
        FinishIndexes();
        Index.File.Flush();
        Times.File.Flush();
        _hasFlushedIndexes = true;
    }

    /// <summary>Marks a segment whose files are already sealed and flushed.</summary>
    public void TrustAsSealed() => (IsSealed, _hasFlushedIndexes) = (true, true);

    /// <summary>Sets the largest timestamp from a checkpoint.</summary>
    public void TrustTimes(long maxTimestamp, Offset upTo) => (_maxTimestamp, _maxTimestampUpTo, _knowsTimes) = (maxTimestamp, upTo, true);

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
        Times.TruncateTo(end);
        (SizeInBytes, End, FlushedBytes) = (position, end, position);
        (_firstTimestamp, _knowsTimes, _timesMayBeIncomplete, _bytesSinceEntry) = (null, false, true, 0);
        _past = null;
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
        _times?.File.CloseFile();
        _log?.Release();
        _log = null;
    }

    public void Dispose()
    {
        _index?.Dispose();
        _times?.Dispose();
        _log?.Release();
        _log = null;
    }

    private OffsetIndex NewIndex(bool isNew) =>
        new(_files, System.IO.Path.ChangeExtension(Path, SegmentFileName.OffsetIndex), BaseOffset, isNew);

    private TimeIndex NewTimes(bool isNew) =>
        new(_files, System.IO.Path.ChangeExtension(Path, SegmentFileName.TimeIndex), BaseOffset, isNew);

    private bool TryWalkFromIndex(Offset target, out int position)
    {
        position = 0;
        var expected = BaseOffset;
        if (Index.TryFloor(target, out var entryOffset, out position))
        {
            if (entryOffset < BaseOffset || position < 0 || position >= SizeInBytes) return false;
            expected = Offset.None;
        }

        using var walk = Walk(position, expected, BatchWalk.NearbyChunkBytes);
        var isFirst = entryOffset != Offset.None;
        while (walk.MoveNext())
        {
            if (isFirst && walk.Current.LastOffset != entryOffset) return false;
            isFirst = false;
            position = walk.Position;
            if (target < walk.NextOffset) return true;
        }

        return false;
    }

    private void IndexBatch(int position, int batchBytes, Offset lastOffset, long maxTimestamp)
    {
        if (position == 0) _firstTimestamp = maxTimestamp;
        if (maxTimestamp > _maxTimestamp) (_maxTimestamp, _maxTimestampUpTo) = (maxTimestamp, lastOffset);
        if (_bytesSinceEntry > _indexIntervalBytes)
        {
            Index.Add(lastOffset, position);
            if (_maxTimestamp >= 0) Times.Add(_maxTimestamp, _maxTimestampUpTo);
            _bytesSinceEntry = 0;
        }

        _bytesSinceEntry += batchBytes;
    }

    /// <summary>Largest timestamp of the first batch, −1 when it has none.</summary>
    public long FirstTimestamp()
    {
        Check.That(SizeInBytes > 0);
        if (_firstTimestamp is { } known) return known;
        using var walk = Walk(0, BaseOffset, BatchView.HeaderBytes);
        if (!walk.MoveNext()) throw new LogCorruptException(Path, walk.Position, walk.Problem ?? "the first batch is missing");
        _firstTimestamp = walk.Current.MaxTimestamp;
        return walk.Current.MaxTimestamp;
    }

    private bool FindBatchWithoutTime()
    {
        using var walk = Walk(0, BaseOffset, BatchWalk.NearbyChunkBytes);
        while (walk.MoveNext())
        {
            if (walk.Current is { MaxTimestamp: < 0, RecordCount: > 0 }) return true;
        }

        return walk.Problem is { } problem ? throw new LogCorruptException(Path, walk.Position, problem) : false;
    }

    /// <summary>Loads the largest timestamp from the last time index entry, which sealing and closing write.</summary>
    private void LoadMaxTimestamp()
    {
        if (_knowsTimes) return;
        _knowsTimes = true;
        (_maxTimestamp, _maxTimestampUpTo) = Times.Count == 0 ? (-1, Offset.None) : Times[Times.Count - 1];
        if (SizeInBytes == 0) return;
        var from = 0;
        if (Times.Count > 0 && !TryFindMaxTimestamp(out from))
        {
            RebuildIndexes();
            return;
        }

        if (!_timesMayBeIncomplete) return;
        using var walk = Walk(from, from == 0 ? BaseOffset : Offset.None, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNext())
        {
            var batch = walk.Current;
            if (batch.MaxTimestamp > _maxTimestamp) (_maxTimestamp, _maxTimestampUpTo) = (batch.MaxTimestamp, batch.LastOffset);
        }

        _timesMayBeIncomplete = false;
    }

    /// <summary>Whether the batch that the time index names last is there and has that time.</summary>
    private bool TryFindMaxTimestamp(out int position)
    {
        position = 0;
        if (_maxTimestampUpTo < BaseOffset || _maxTimestampUpTo >= End) return false;
        if (!TryWalkFromIndex(_maxTimestampUpTo, out position)) return false;
        using var walk = Walk(position, Offset.None, BatchView.HeaderBytes);
        return walk.MoveNext() && walk.Current.LastOffset == _maxTimestampUpTo && walk.Current.MaxTimestamp == _maxTimestamp;
    }
}
