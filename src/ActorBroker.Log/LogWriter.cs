using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>The end of a log: stages batches, writes and flushes them, and rolls the active segment.</summary>
/// <remarks>The members of <see cref="PartitionLog"/> with the same names state the contracts.</remarks>
/// <param name="beforeControlBatch">Writes the checkpoints that must precede a control batch.</param>
internal sealed class LogWriter(
    ILogFiles files, string folder, OpenedLog opened, LogGuard guard, FlushProgress flushes, DeferredWrites deferred, TimeProvider clock,
    Action<BatchView> beforeControlBatch)
{
    private readonly SegmentList _segments = opened.Segments;
    private readonly LogOffsets _offsets = opened.Offsets;
    private readonly EpochHistory _epochs = opened.Epochs;
    private readonly ProducerTable _producers = opened.Producers;
    private readonly SnapshotStore _snapshots = opened.Snapshots;
    private readonly WrittenEnd? _writtenEnd = opened.WrittenEnd;
    private readonly List<StagedBatch> _staged = [];
    private LeaderEpoch _stagedEpoch = opened.Epochs.Last;
    private bool _hasLostTailMarker = opened.Report.MayLackTail;

    /// <summary>A staged batch is a control batch or begins an epoch. Other files refer to those, so they are written at once.</summary>
    private bool _mustWriteThrough;

    public Offset StagedEnd { get; private set; } = opened.Offsets.End;

    public bool HasStaged => _staged.Count > 0;

    public AppendResult Stage(Memory<byte> batch, LeaderEpoch epoch, bool isAfterUnwritten, byte[]? before, LogSettings settings)
    {
        guard.EnsureUsable();
        Check.That(epoch >= _stagedEpoch && epoch != LeaderEpoch.None);
        var view = BatchView.Trust(batch.Span);
        if (batch.Length > settings.SegmentBytes || before?.Length > settings.SegmentBytes)
        {
            return AppendResult.Refused(AppendVerdict.TooLargeForSegment);
        }

        var time = RetentionTime.Of(clock);
        var verdict = _producers.Validate(view, isAfterUnwritten, time.DeletionMs, settings.ProducerExpiry, out var original);
        if (verdict == AppendVerdict.Duplicate)
        {
            return new AppendResult(verdict, original.BaseOffset, original.LastOffset, original.Timestamp);
        }

        if (verdict != AppendVerdict.Appended) return AppendResult.Refused(verdict);
        if (before is not null) Stage(before, epoch, isAfterUnwritten: false, before: null, settings);
        BatchView.Stamp(batch.Span, StagedEnd, epoch);
        return StageValidated(batch, view, time, settings);
    }

    public AppendResult StageReplicated(ReadOnlyMemory<byte> batch, LogSettings settings)
    {
        guard.EnsureUsable();
        var view = BatchView.Trust(batch.Span);
        Check.That(view.BaseOffset == StagedEnd);
        Check.That(view.Epoch >= _stagedEpoch);
        return StageValidated(batch, view, RetentionTime.Of(clock), settings);
    }

    public BatchLease? CopyStaged(int bytesMax) => StagedBatch.Copy(_staged, bytesMax);

    public void WriteStaged(LogSettings settings, bool mayBuffer)
    {
        guard.EnsureUsable();
        if (_staged.Count == 0) return;
        try
        {
            guard.ConsumeCleanMarker();
            ConsumeLostTailMarker();

            // The note comes before the first batch. Records without a note would have an unknown committed offset.
            if (_offsets.End == Offset.Zero) _writtenEnd?.Write(_offsets, LeaderEpoch.None);
            var activeBefore = _segments.Active.BaseOffset;
            mayBuffer = mayBuffer && !_mustWriteThrough && guard.Enrollment?.Covers(_segments.Active) == true;
            _segments.Append(_staged, settings, mayBuffer);
            Check.That(_segments.Active.End == StagedEnd);
            var isBuffered = mayBuffer && _segments.Active.BaseOffset == activeBefore;
            _offsets.AppendedTo(StagedEnd, isBuffered);
            if (!isBuffered) _writtenEnd?.Write(_offsets, _stagedEpoch);
            if (_segments.Active.BaseOffset != activeBefore) OnRolled(settings);
        }
        catch (Exception failure)
        {
            throw guard.WriteFailed(failure, isDataIntact: failure is LogIOException and not LogCorruptException);
        }
        finally
        {
            _staged.Clear();
            _mustWriteThrough = false;
        }
    }

    public void WriteBuffered()
    {
        try
        {
            _segments.Active.WriteBuffered();
        }
        catch (LogIOException failure)
        {
            throw guard.WriteFailed(failure, isDataIntact: true);
        }
    }

    /// <summary>Call it within a change of the <see cref="LogGuard"/>.</summary>
    public void Roll(LogSettings settings)
    {
        _segments.Roll(settings);
        OnRolled(settings);
    }

    /// <summary>Continues at the log's new end.</summary>
    public void OnTruncated() => (StagedEnd, _stagedEpoch) = (_offsets.End, _epochs.Last);

    public FlushTicket BeginFlush(bool isAwaited = false)
    {
        guard.EnsureUsable();
        var ticket = flushes.Begin(guard.FlushFailed);
        ticket.Enrollment = guard.Enrollment?.AfterFlush(_segments.Active, isAwaited);
        return ticket;
    }

    public SharedFlush? TryBeginSharedFlush()
    {
        guard.EnsureUsable();
        return guard.Enrollment?.TryBegin(_segments.Active, _offsets.End);
    }

    public bool CompleteSharedFlush(SharedFlush flush)
    {
        guard.EnsureUsable();
        if (guard.Enrollment?.Complete(flush) != true) return false;

        _offsets.DurableTo(flush.End);
        NoteOffsets();
        return true;
    }

    public void CompleteFlush(FlushTicket ticket, LogSettings settings)
    {
        guard.EnsureUsable();
        guard.IsMarked = true;
        flushes.Complete(ticket);
        NoteOffsets();
        if (flushes.IsRecoveryPointDue(settings)) guard.ChangeSideFiles(() => flushes.WriteRecoveryPoint(deferred));
    }

    public void Flush(LogSettings settings)
    {
        var ticket = BeginFlush();
        ticket.Run();
        CompleteFlush(ticket, settings);
    }

    public void NoteOffsets()
    {
        try
        {
            _writtenEnd?.Update(_offsets);    // ChangeSideFiles would run the deferred fsyncs on this thread
        }
        catch (LogIOException failure)
        {
            throw guard.WriteFailed(failure, isDataIntact: true);
        }
    }

    public void ConsumeLostTailMarker()
    {
        if (_hasLostTailMarker) LostTail.Clear(files, folder);
        _hasLostTailMarker = false;
    }

    private AppendResult StageValidated(ReadOnlyMemory<byte> batch, BatchView view, RetentionTime time, LogSettings settings)
    {
        Check.That(view.BaseOffset == StagedEnd);
        if (view.IsControl)
        {
            guard.IsMarked = true;
            beforeControlBatch(view);
        }

        _mustWriteThrough |= view.IsControl || view.Epoch != _stagedEpoch;
        _producers.Apply(view, time, settings);
        _epochs.Assign(view.Epoch, view.BaseOffset);
        var staged = new StagedBatch(batch, view.BaseOffset, view.LastOffset, view.MaxTimestamp);
        _staged.Add(staged);
        (StagedEnd, _stagedEpoch) = (staged.NextOffset, view.Epoch);
        return new AppendResult(AppendVerdict.Appended, staged.BaseOffset, staged.LastOffset, staged.MaxTimestamp);
    }

    /// <summary>Snapshots the producers to bound recovery. The snapshot is at the log end, not at the new segment's base offset, because
    /// the table already includes all staged batches.</summary>
    private void OnRolled(LogSettings settings)
    {
        Check.That(StagedEnd == _offsets.End);
        guard.IsMarked = true;
        flushes.OnRolled();
        _producers.Expire(RetentionTime.Of(clock).DeletionMs, settings.ProducerExpiry);
        _producers.Aborted?.DeleteBefore(_offsets.Start);
        _snapshots.Write(_producers, _offsets.End, deferred);
    }
}
