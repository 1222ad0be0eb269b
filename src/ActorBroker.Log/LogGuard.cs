using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Decides whether a log may be read or changed. It runs what must precede a change, and remembers the first failure.</summary>
internal sealed class LogGuard(string folder, OpenedLog opened, DeferredWrites deferred)
{
    private readonly LogOffsets _offsets = opened.Offsets;
    private readonly LogCheckpoints _checkpoints = opened.Checkpoints;
    private bool _isClosed;
    private volatile LogIOException? _failure;
    private bool _canBeRead;

    /// <summary>Whether the log is unchanged since it was closed cleanly.</summary>
    public bool HasCleanMarker { get; private set; } = opened.HasCleanMarker;

    /// <summary>The maintenance that is under way, or null.</summary>
    public MaintenanceTicket? Maintenance { get; set; }

    /// <summary>See <see cref="PartitionLog.TakeMark"/>.</summary>
    public bool IsMarked { get; set; }

    /// <summary>Null without a shared log.</summary>
    public SharedLogEnrollment? Enrollment { get; set; }

    public bool IsUsable => !_isClosed && _failure is null;

    /// <inheritdoc cref="PartitionLog.HasFailedToAppend"/>
    public bool HasFailedToAppend => _canBeRead && !_isClosed;

    public void EnsureUsable()
    {
        ObjectDisposedException.ThrowIf(_isClosed, typeof(PartitionLog));
        if (_failure is { } failure)
        {
            throw new LogIOException(
                $"{folder}: refuses further work until it is reopened, because of: {failure.Message}", folder, failure);
        }
    }

    public void EnsureReadable()
    {
        if (!HasFailedToAppend) EnsureUsable();
    }

    public void MarkClosed() => _isClosed = true;

    public void ConsumeCleanMarker()
    {
        if (!HasCleanMarker) return;
        _checkpoints.InvalidateCleanClose();
        HasCleanMarker = false;
    }

    /// <summary>Leaves the files as the log knows them, with nothing for another thread to change.</summary>
    public void FinishMaintenance()
    {
        deferred.Finish();
        Maintenance?.CancelStart(_offsets.Start);
    }

    /// <summary>Runs a change to the files, after the deferred ones and outside the shared log. A failure leaves their state unknown and
    /// makes the log unusable.</summary>
    public void Change(Action change) => ChangeConcurrently(() =>
    {
        FinishMaintenance();
        Enrollment?.Leave();
        change();
    });

    /// <summary>Like <see cref="Change"/>, for a change that neither depends on the deferred ones nor touches their files or a
    /// segment that is not flushed.</summary>
    public void ChangeConcurrently(Action change)
    {
        IsMarked = true;
        try
        {
            ConsumeCleanMarker();
            _checkpoints.Deferred?.Run();
            change();
        }
        catch (Exception failure)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Like <see cref="ChangeConcurrently"/>, for side files. After an I/O error the batches remain readable.</summary>
    public void ChangeSideFiles(Action change)
    {
        try
        {
            ChangeConcurrently(change);
        }
        catch (LogIOException failure)
        {
            _canBeRead = ReferenceEquals(_failure, failure) && failure is not LogCorruptException;
            throw;
        }
    }

    /// <summary>Called on the thread that runs the flush.</summary>
    public void FlushFailed(LogIOException failure) => _failure ??= failure;

    /// <param name="isDataIntact">Whether the failed write has left the existing batches readable.</param>
    public Exception WriteFailed(Exception failure, bool isDataIntact)
    {
        _canBeRead = isDataIntact && _failure is null;
        return Failed(failure);
    }

    private Exception Failed(Exception failure)
    {
        _failure ??= failure as LogIOException
            ?? new LogIOException($"{folder}: a change stopped halfway: {failure.Message}", folder, failure);
        return failure;
    }
}
