using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Owns a log's compaction checkpoint and its running compaction, and swaps rewritten segments in.</summary>
internal sealed class LogCompactor(
    ILogFiles files, string folder, OpenedLog opened, LogGuard guard, LogStartMover start, LogReader reader, DeferredWrites deferred,
    TimeProvider clock)
{
    private readonly SegmentList _segments = opened.Segments;
    private readonly LogOffsets _offsets = opened.Offsets;
    private readonly ProducerTable _producers = opened.Producers;
    private CleanerCheckpoint? _cleanerCheckpoint;
    private LogCleaning? _cleaning;

    public Offset CleanedTo => Offset.Min(CompactionCheckpoint.DurableTo, _offsets.End);

    public bool HasCleaningAhead =>
        CompactionCheckpoint.To < _segments.Active.BaseOffset || CompactionCheckpoint.FirstTombstone != Offset.None;

    /// <summary>Created lazily, because most logs are never compacted.</summary>
    private CleanerCheckpoint CompactionCheckpoint => _cleanerCheckpoint ??= new CleanerCheckpoint(files, folder);

    public IReadOnlyList<AbortedTransaction> AbortedBetween(Offset from, Offset end)
    {
        guard.EnsureReadable();
        if (_producers.Aborted is not { Newest: var newest } aborted || newest < from) return [];
        var cleanedTo = CleanedTo;
        return aborted.Find(Offset.Max(from, cleanedTo), end);
    }

    /// <inheritdoc cref="CleaningPlan.Of"/>
    public CleaningPlan? Plan(CleaningRules rules, Offset stable) =>
        CleaningPlan.Of(_segments, CompactionCheckpoint, stable, rules, RetentionTime.Of(clock));

    public LogCleaning Begin(CleaningPlan plan, int keysMax, LogSettings settings)
    {
        var keys = new KeyMap((int)Math.Clamp(plan.To - plan.From, 1, keysMax));
        var aborted = new AbortedRecords(AbortedBetween(_offsets.Start, _offsets.End));
        var filter = new RecordFilter(keys, _offsets.Start, plan.TombstonesEnd, aborted, _producers.LastOffsets());
        return _cleaning = new LogCleaning(
            files, _segments, settings, new CleaningFiles(files, folder), deferred, NowMs, keys, filter, aborted, start.FirstBatch,
            plan.From, plan.To);
    }

    /// <summary>Replaces segments with the one in the staging directory.</summary>
    public void SwapIn(IReadOnlyList<Segment> covered, int sizeInBytes, LogSettings settings) => guard.ChangeConcurrently(() =>
    {
        foreach (var segment in covered) segment.Dispose();    // on Windows, a segment that is still open has to be copied
        new CleaningFiles(files, folder).Swap([.. covered.Select(segment => segment.BaseOffset)], deferred);
        _segments.Replace(covered, sizeInBytes, settings);
        reader.Forget();
    });

    public void Complete(LogCleaning cleaning)
    {
        guard.EnsureUsable();
        if (!cleaning.IsAbandoned)
        {
            guard.ChangeSideFiles(() => CompactionCheckpoint.MarkCleaned(cleaning.End, cleaning.FirstTombstone, NowMs(), deferred));
        }

        _cleaning = null;
    }

    public void Abandon()
    {
        if (_cleaning is { } cleaning) cleaning.IsAbandoned = true;
    }

    /// <summary>Makes the next compaction begin at the log's start. The caller flushes the folder.</summary>
    public void ClearCheckpoint() => CompactionCheckpoint.Clear();

    private long NowMs() => RetentionTime.Of(clock).NowMs;
}
