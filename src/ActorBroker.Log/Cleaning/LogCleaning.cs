using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>One compaction of a log: maps the keys of the dirty part, then removes superseded records segment by segment.</summary>
/// <remarks>The log's owner takes each step, runs it on another thread and completes it. Appends, reads and retention continue
/// meanwhile.</remarks>
internal sealed class LogCleaning
{
    private readonly ILogFiles _files;
    private readonly SegmentList _segments;
    private readonly LogSettings _settings;
    private readonly CleaningFiles _folder;
    private readonly DeferredWrites _deferred;
    private readonly Func<long> _nowMs;
    private readonly KeyMap _keys;
    private readonly RecordFilter _filter;
    private readonly AbortedRecords _aborted;
    private readonly Offset _firstBatchStart;
    private readonly Offset _dirtyEnd;
    private readonly List<Segment> _group = [];
    private bool _isMapped;
    private Offset _at = Offset.Zero;

    /// <param name="firstBatchStart">Where the log's first batch begins.</param>
    /// <param name="from">The first dirty offset. The records before it were compacted earlier.</param>
    internal LogCleaning(
        ILogFiles files, SegmentList segments, LogSettings settings, CleaningFiles folder, DeferredWrites deferred, Func<long> nowMs,
        KeyMap keys, RecordFilter filter, AbortedRecords aborted, Offset firstBatchStart, Offset from, Offset end)
    {
        (_files, _segments, _settings, _folder, _nowMs, _keys, _filter, _aborted, _firstBatchStart) =
            (files, segments, settings, folder, nowMs, keys, filter, aborted, firstBatchStart);
        (End, _dirtyEnd, _deferred) = (from, end, deferred);
        _isMapped = from == end;
    }

    /// <summary>The log is compacted up to here when there are no more steps.</summary>
    public Offset End { get; private set; }

    /// <summary>Bytes by which the log has become smaller.</summary>
    public long BytesFreed { get; private set; }

    internal Offset FirstTombstone { get; private set; } = Offset.None;

    /// <summary>The compaction is abandoned, for example because the log was reset.</summary>
    internal bool IsAbandoned { get; set; }

    /// <returns>Null if no steps remain.</returns>
    /// <exception cref="LogIOException">A file could not be opened.</exception>
    public CleaningStep? Next()
    {
        if (IsAbandoned) return null;
        if (!_isMapped) return new MapStep(Share(_segments.IndexOf(Offset.Max(End, _segments.First.BaseOffset))), End, _keys, _aborted);
        var index = _segments.IndexOf(Offset.Max(_at, _segments.First.BaseOffset));
        if (_segments[index].BaseOffset >= End || index == _segments.Count - 1) return null;
        _group.Clear();
        for (var i = index; i < index + CountSegmentsToMerge(index); i++) _group.Add(_segments[i]);
        var (first, nowMs) = (_group[0].BaseOffset, _nowMs());
        return new RewriteStep(
            [.. _group.Select((_, i) => Share(index + i))], _filter, _folder, _deferred,
            () => new CleanedSegment(_files, _folder.Folder, first, _firstBatchStart, _settings.IndexIntervalBytes, nowMs));
    }

    /// <summary>Applies the result of a finished step.</summary>
    /// <param name="firstBatch">Where the log's first batch begins now.</param>
    /// <param name="putInPlace">Replaces the given segments with the rewritten segment, whose size in bytes is the second argument.</param>
    internal void Complete(CleaningStep step, Offset firstBatch, Action<IReadOnlyList<Segment>, int> putInPlace)
    {
        step.Dispose();    // before the swap: on Windows, a segment that is still open has to be copied
        if (IsAbandoned) return;
        if (step is MapStep map)
        {
            (End, _isMapped) = (map.End, map.IsStopped || map.End >= _dirtyEnd);
            return;
        }

        var rewritten = (RewriteStep)step;
        _at = _group[^1].End;
        if (FirstTombstone == Offset.None) FirstTombstone = rewritten.FirstTombstone;

        if (!rewritten.HasCleaned || firstBatch >= _at) return;
        if (firstBatch != _firstBatchStart && firstBatch > _group[0].BaseOffset)
        {
            IsAbandoned = true;    // the log start moved into these segments meanwhile, so the rewritten batches no longer align with it
            return;
        }

        var before = _group.Sum(segment => (long)segment.SizeInBytes);
        putInPlace(_group, rewritten.SizeInBytes);
        BytesFreed += before - rewritten.SizeInBytes;
    }

    /// <summary>The number of small segments to merge. Skips a merge that would mostly copy one large segment.</summary>
    private int CountSegmentsToMerge(int index)
    {
        var (count, bytes, largest) = (0, 0L, 0L);
        for (var i = index; i < _segments.Count - 1 && _segments[i].BaseOffset < End; i++)
        {
            var segment = _segments[i];
            if (segment.SizeInBytes > _settings.SegmentBytes / 2 || bytes + segment.SizeInBytes > _settings.SegmentBytes) break;
            if (segment.End - _segments[index].BaseOffset > int.MaxValue) break;
            (count, bytes, largest) = (count + 1, bytes + segment.SizeInBytes, Math.Max(largest, segment.SizeInBytes));
        }

        return count > 1 && 4 * (bytes - largest) >= largest ? count : 1;
    }

    private SealedFile Share(int index) => new(_segments.ForReading(index));
}
