using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Moves the start of a log, either at once or through a <see cref="MaintenanceTicket"/>, and deletes the segments below it.
/// Before that, it saves the epochs and the producer state that only those segments could restore.</summary>
/// <remarks>The members of <see cref="PartitionLog"/> with the same names state the contracts.</remarks>
internal sealed class LogStartMover(
    OpenedLog opened, LogGuard guard, LogWriter writer, DeferredWrites deferred, LogReader reader, TimeProvider clock)
{
    private readonly SegmentList _segments = opened.Segments;
    private readonly LogOffsets _offsets = opened.Offsets;
    private readonly EpochHistory _epochs = opened.Epochs;
    private readonly ProducerTable _producers = opened.Producers;
    private readonly SnapshotStore _snapshots = opened.Snapshots;
    private readonly LogCheckpoints _checkpoints = opened.Checkpoints;

    public Offset FirstBatch
    {
        get
        {
            guard.EnsureReadable();
            var start = _offsets.Start;
            if (start == _offsets.End) return start;
            var segment = _segments[_segments.IndexOf(start)];
            return start == segment.BaseOffset ? start : segment.Locate(start).BaseOffset;
        }
    }

    public MaintenanceTicket BeginMaintenance(Offset? newStart, LogSettings settings)
    {
        guard.EnsureUsable();
        Check.That(guard.Maintenance is null);
        var mustFlush = false;
        if (newStart is { } start)
        {
            Check.That(!writer.HasStaged && _offsets.Start <= start && start <= _offsets.HighWatermark);
            var emptiesLog = start == _offsets.End && _segments.Active.SizeInBytes > 0;
            if (emptiesLog) guard.ChangeConcurrently(() => writer.Roll(settings));
            guard.ChangeConcurrently(() => Prepare(start, settings));
            mustFlush = emptiesLog || _offsets.Flushed < start || NeedsDurableSnapshot(start);
        }

        return guard.Maintenance = new MaintenanceTicket(deferred, _checkpoints, newStart, mustFlush ? writer.BeginFlush() : null);
    }

    public void CompleteMaintenance(MaintenanceTicket ticket, LogSettings settings)
    {
        guard.EnsureUsable();
        Check.That(ticket == guard.Maintenance && !writer.HasStaged);
        if (ticket.Failure is { } failure) guard.ChangeSideFiles(() => throw failure);
        if (ticket.Flush is { } flush) writer.CompleteFlush(flush, settings);

        // The commit was forgotten, so the start is cancelled.
        if (ticket.Start > _offsets.HighWatermark) guard.Change(static () => { });
        guard.Maintenance = null;
        if (ticket.Start is { } start) guard.ChangeConcurrently(() => Adopt(start, settings));
    }

    /// <summary>Deletes the oldest segments, which may be all of them. Call it within <see cref="LogGuard.Change"/>.</summary>
    public void DeleteOldest(int count, LogSettings settings)
    {
        if (count == _segments.Count)
        {
            writer.Roll(settings);
            _snapshots.WriteDurably(_producers, _offsets.End);    // no batch will be left to rebuild the producers from
        }

        var newStart = _segments[count].BaseOffset;
        if (newStart > _offsets.Start) MoveTo(newStart, settings);
        else DeleteSegmentsBelow(settings);
    }

    /// <summary>Moves the start and waits for the disk. Call it within <see cref="LogGuard.Change"/>.</summary>
    public void MoveTo(Offset start, LogSettings settings)
    {
        if (NeedsDurableSnapshot(start)) writer.Flush(settings);
        KeepProducersBefore(start, settings);
        deferred.Finish();    // that flush may have deferred the epochs
        Write(start, settings);
        Adopt(start, settings);
    }

    /// <summary>Saves, or defers, what a ticket has to make durable before it writes this start.</summary>
    private void Prepare(Offset start, LogSettings settings)
    {
        KeepProducersBefore(start, settings);
        if (_epochs.HasUnsavedEpoch) _epochs.Save(deferred);
    }

    /// <summary>Saves the epochs first: a replica that loses its last record's epoch would vote for candidates that lack committed
    /// records.</summary>
    public void Write(Offset start, LogSettings settings)
    {
        if (_epochs.HasUnsavedEpoch && !settings.DefersCheckpoints) _epochs.Save();
        _checkpoints.WriteLogStart(start);
    }

    /// <summary>Only a snapshot recognizes the retry of a deleted batch. Usually the flush that follows each roll has made it
    /// durable.</summary>
    private bool NeedsDurableSnapshot(Offset start) =>
        !_snapshots.IsDurableBefore(start) && _segments.Count > 1 && _segments.First.End <= start;

    /// <param name="start">Already durable.</param>
    private void Adopt(Offset start, LogSettings settings)
    {
        if (start > _offsets.Start) _offsets.StartMovedTo(start);
        _epochs.AdvanceStart(FirstBatch);    // replicas compare their logs before the first whole batch
        DeleteSegmentsBelow(settings);
    }

    private void DeleteSegmentsBelow(LogSettings settings)
    {
        // Without checkpoints, recovery reads the epoch before the start from its batch.
        var firstKept = settings.DefersCheckpoints ? _offsets.Start + -1 : _offsets.Start;
        while (_segments.Count > 1 && _segments.First.End <= firstKept) _segments.RemoveFirst(deferred);
        if (_producers.MissingFrom < _segments.First.BaseOffset) _producers.ForgetSkipped();
        reader.Forget();
    }

    /// <summary>Writes a producer snapshot at the first retained segment if all later snapshots cover uncommitted batches. A new leader may
    /// truncate those, and the producer state could then not be rebuilt without the deleted segments. This scans a segment, but only when
    /// it is deleted before its successor's first batch is committed.</summary>
    private void KeepProducersBefore(Offset start, LogSettings settings)
    {
        var firstKept = _segments[_segments.IndexOf(start)].BaseOffset;
        if (firstKept > _segments.First.BaseOffset && _snapshots.HasOnlyUncommittedFrom(firstKept, _offsets.HighWatermark))
        {
            deferred.Finish();    // it may delete a snapshot of the same name
            var producers = ProducerReplay.At(firstKept, _segments, _snapshots, _producers.Aborted, RetentionTime.Of(clock), settings);
            _snapshots.WriteOlderSnapshot(producers, firstKept);
        }
    }
}
