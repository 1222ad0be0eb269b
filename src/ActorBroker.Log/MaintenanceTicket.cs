using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>A log's deferred checkpoints and deletions, and possibly a new log start. The log's owner begins and completes it; any thread
/// may run it.</summary>
internal sealed class MaintenanceTicket
{
    private readonly DeferredWrites _deferred;
    private readonly LogCheckpoints _checkpoints;
    private bool _hasWrittenStart;

    internal MaintenanceTicket(DeferredWrites deferred, LogCheckpoints checkpoints, Offset? start, FlushTicket? flush) =>
        (_deferred, _checkpoints, Start, Flush) = (deferred, checkpoints, start, flush);

    /// <summary>A flush that has to run before <see cref="Run"/>, or null. <see cref="PartitionLog.CompleteMaintenance"/> completes
    /// it.</summary>
    public FlushTicket? Flush { get; }

    /// <summary>The new log start. Null if there is none, or if a truncation or another change of the log has cancelled it.</summary>
    public Offset? Start { get; private set; }

    internal LogIOException? Failure { get; private set; }

    /// <summary>Blocks; call once, on any thread. <see cref="PartitionLog.CompleteMaintenance"/> reports a failure.</summary>
    public void Run()
    {
        try
        {
            _deferred.Finish();    // the epochs come before the start that passes them
            _deferred.Run(WriteStart);
        }
        catch (LogIOException failure)
        {
            Failure = failure;
        }
    }

    /// <summary>Gives up the new start, and restores the current one if the disk already has the new one. That is safe because nothing is
    /// deleted or announced before the ticket is completed.</summary>
    internal void CancelStart(Offset current)
    {
        if (Start is null) return;
        _deferred.Run(() =>
        {
            Start = null;
            if (_hasWrittenStart) _checkpoints.WriteLogStart(current);
        });
    }

    private void WriteStart()
    {
        // Without its flush, a power failure could leave the start inside a lost batch.
        if (Start is not { } start || Flush is { IsDone: false }) return;
        _checkpoints.WriteLogStart(start);
        _hasWrittenStart = true;
    }
}
