using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Removes the records of erased keys from a log's segments. A pass collects the erasures that the log contains, and then
/// rewrites each earlier segment that has one of their keys.</summary>
/// <remarks>The log's owner takes each step, runs it on another thread and completes it. Compaction may run between two steps, but not
/// during one. The methods throw <see cref="LogIOException"/> on a disk error.</remarks>
internal sealed class LogErasures
{
    internal const string FileName = "erased.checkpoint";

    private readonly PartitionLog _log;
    private readonly ILogFiles _files;
    private readonly DeferredWrites _deferred;
    private Offset _end = Offset.Zero;
    private Pass? _pass;

    internal LogErasures(PartitionLog log, ILogFiles files, DeferredWrites deferred)
    {
        (_log, _files, _deferred) = (log, files, deferred);
        if (Checkpoint.Read(files, FilePath, CheckpointKind.Erased, 2, out var isDamaged) is [var appliedTo, var end])
        {
            (AppliedTo, _end) = (new Offset(appliedTo), new Offset(end));
        }

        // The file names only the first pending erasure, so that the later ones need no fsync.
        if (isDamaged || _end > AppliedTo) _end = log.Offsets.End;
    }

    /// <summary>The erasures before this offset have been applied to the segments.</summary>
    public Offset AppliedTo { get; private set; } = Offset.Zero;

    /// <summary>The log has no erasure from this offset on.</summary>
    public Offset End => Offset.Min(_end, _log.Offsets.End);

    public bool IsPending => End > AppliedTo;

    /// <summary>Whether a pass has begun, and has neither ended nor been overtaken by a truncation or a repair.</summary>
    public bool HasPass => _pass is not null;

    /// <summary>False while the pass waits for a flush, a commit or a repair.</summary>
    public bool HasStep => _pass is { } pass && _log.Damage.Ranges.Count == 0
        && pass.End <= Offset.Min(_log.Offsets.HighWatermark, _log.Offsets.Flushed) && SegmentOf(pass)?.IsDirty != true;

    /// <summary>Tells whether a record is erased, if the owner has an index. Repairs and releases of delayed records ask it, so
    /// that they bring no erased record back.</summary>
    public ErasureTest? IsErased { get; set; }

    private string FilePath => Path.Combine(_log.Folder, FileName);

    /// <summary>Notes an erasure that ends at an offset. Appends do that too, so this only makes up for a lost checkpoint.</summary>
    public void Expect(Offset end)
    {
        if (end <= _end) return;

        if (_end <= AppliedTo) Save(AppliedTo, end);
        _end = end;
    }

    /// <summary>Begins a pass, and closes the active segment if that has an erasure. Requires that no batch is staged.</summary>
    public void BeginPass()
    {
        if (End > _log.ActiveSegmentStart) _log.Roll();
        _pass = new Pass { At = AppliedTo, End = _log.ActiveSegmentStart };
    }

    /// <returns>Null if there is none now, or if the pass has just ended.</returns>
    public CleaningStep? NextStep()
    {
        if (!HasStep || _pass is not { } pass) return null;

        if (SegmentOf(pass) is not { } segment)
        {
            EndPhase(pass);
            return NextStep();
        }

        var (file, settings) = (new SealedFile(_log.Segments.ForReading(_log.Segments.IndexOf(segment.BaseOffset))), _log.Settings);
        var staging = new CleaningFiles(_files, _log.Folder);
        pass.Segment = segment;
        return pass.Step = !pass.IsMapped ? new ErasureMapStep(file, pass.Keys, pass.At) : new ErasureRewriteStep(
            file, pass.Keys, _log.Offsets.Start, staging, _deferred,
            () => new(_files, staging.Folder, file.BaseOffset, file.BaseOffset, settings.IndexIntervalBytes, segment.OpenedAtMs));
    }

    /// <summary>Applies a finished step, unless the log has changed under it, and disposes it.</summary>
    public void CompleteStep(CleaningStep step)
    {
        ArgumentNullException.ThrowIfNull(step);
        step.Dispose();
        if (_pass is not { Step: { } done, Segment: { } segment } pass || done != step || !HasStep || SegmentOf(pass) != segment) return;

        if (done is ErasureRewriteStep { StoppedAt: { } undecodable })
        {
            _log.Damage.Verify(undecodable, undecodable + 1);
            _pass = null;
            return;
        }

        if (done is ErasureRewriteStep { SizeInBytes: { } bytes }) _log.SwapInCleaned([segment], bytes);
        (pass.At, pass.End, pass.IsFull) = (segment.End, done.StoppedAt ?? pass.End, pass.IsFull || done.StoppedAt is not null);
    }

    /// <summary>Call it before a control batch is written, so that no crash leaves an erasure unnoticed.</summary>
    internal void BeforeAppend(BatchView batch)
    {
        if (!ErasureBatch.TryRead(batch, out _)) return;

        // After a truncation, the checkpoint may speak of other batches at these offsets.
        if (AppliedTo > batch.BaseOffset) Save(batch.BaseOffset, batch.NextOffset);
        Expect(batch.NextOffset);
    }

    /// <summary>The source of a repair may not have erased yet, and the damage may have hidden an erasure.</summary>
    internal void BeforeRepair(Offset from)
    {
        _pass = null;
        if (from < _end && from < AppliedTo) Save(from, _end);
    }

    internal void OnTruncated() => _pass = null;

    /// <returns>Null at the end of the pass's phase.</returns>
    private Segment? SegmentOf(Pass pass) =>
        Offset.Max(pass.At, _log.Segments.First.BaseOffset) is var at && at < (pass.IsMapped ? pass.Keys.End : pass.End)
            ? _log.Segments[_log.Segments.IndexOf(at)]
            : null;

    private void EndPhase(Pass pass)
    {
        if (!pass.IsMapped)
        {
            (pass.IsMapped, pass.At) = (true, Offset.Zero);
            return;
        }

        // The swaps must be durable first. A step whose segment was deleted meanwhile has left its copy.
        _deferred.Finish();
        new CleaningFiles(_files, _log.Folder).DiscardStaged();
        _files.FlushFolder(_log.Folder);
        Save(pass.End, Offset.Min(_end, _log.StagedEnd));
        _pass = pass.IsFull ? new Pass { At = AppliedTo, End = _log.ActiveSegmentStart } : null;
    }

    private void Save(Offset appliedTo, Offset end)
    {
        _files.Replace(FilePath, Checkpoint.Encode(CheckpointKind.Erased, appliedTo.Value, end.Value));
        (AppliedTo, _end) = (appliedTo, end);
    }

    private sealed class Pass
    {
        public ErasedKeys Keys { get; } = new();

        /// <summary>The pass applies the erasures before this offset.</summary>
        public Offset End { get; set; }

        /// <summary>Some erasures did not fit, so another pass follows at once.</summary>
        public bool IsFull { get; set; }

        public bool IsMapped { get; set; }

        /// <summary>How far the current phase has read.</summary>
        public Offset At { get; set; }

        public Segment? Segment { get; set; }

        public ErasureStep? Step { get; set; }
    }
}
