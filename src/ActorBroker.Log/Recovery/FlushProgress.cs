using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Tracks flushes and periodically writes the recovery point.</summary>
/// <remarks>Owner: the log.</remarks>
internal sealed class FlushProgress(
    ILogFiles files, string folder, SegmentList segments, LogOffsets offsets, EpochHistory epochs, LogCheckpoints checkpoints,
    AbortedIndex? aborted, SnapshotStore snapshots)
{
    private int _generation;
    private int _folderChangesFlushed;
    private long _bytesSinceCheckpoint;
    private bool _rolledSinceCheckpoint;

    public FlushTicket Begin(Action<LogIOException> failed)
    {
        var parts = new List<FlushTicket.SegmentFlush>();
        for (var i = 0; i < segments.Count; i++)
        {
            if (segments[i].IsDirty) parts.Add(new FlushTicket.SegmentFlush(segments[i], segments[i].SizeInBytes, segments[i].IsSealed));
        }

        var changedFolder = segments.FolderChanges > _folderChangesFlushed ? folder : null;
        SharedFile?[] sideFiles = [snapshots.OpenUnflushed(), aborted?.ShareIfDirty()];
        checkpoints.Deferred?.Seal();
        return new FlushTicket(files, changedFolder, segments.FolderChanges, parts, sideFiles, offsets.End, _generation, failed)
        {
            Snapshot = snapshots.Unflushed,
            Aborts = aborted?.Additions ?? 0,
            Deferred = checkpoints.Deferred,
        };
    }

    /// <summary>Records a completed flush, unless it began before a truncation.</summary>
    public void Complete(FlushTicket ticket)
    {
        Check.That(ticket.IsDone);
        if (ticket.Generation != _generation) return;
        foreach (var (segment, bytes, wasSealed) in ticket.Parts)
        {
            _bytesSinceCheckpoint += Math.Max(0, bytes - segment.FlushedBytes);
            segment.FlushedTo(bytes, wasSealed);
            if (segment.IsSealed && !segment.IsDirty) segment.CloseFiles();
        }

        _folderChangesFlushed = Math.Max(_folderChangesFlushed, ticket.FolderChanges);
        offsets.FlushedTo(ticket.End);
        snapshots.Flushed(ticket.Snapshot);
        aborted?.Flushed(ticket.Aborts);
    }

    public bool IsRecoveryPointDue(LogSettings settings) => !settings.DefersCheckpoints
        && offsets.Flushed > checkpoints.RecoveryPoint && (_rolledSinceCheckpoint || _bytesSinceCheckpoint >= settings.RecoveryPointBytes);

    /// <summary>Writes the recovery point. New leader epochs are saved first, because recovery rebuilds epochs only from the batches after
    /// the recovery point.</summary>
    /// <remarks>The epoch file is not rewritten just because retention has dropped old epochs. That would cost two fsyncs, and opening the
    /// log drops them again.</remarks>
    public void WriteRecoveryPoint(DeferredWrites deferred)
    {
        if (epochs.HasUnsavedEpoch)
        {
            epochs.Save(deferred);
        }

        var flushed = offsets.Flushed;
        deferred.Add(() => checkpoints.RaiseRecoveryPoint(flushed));
        (_bytesSinceCheckpoint, _rolledSinceCheckpoint) = (0, false);
    }

    public void OnRolled() => _rolledSinceCheckpoint = true;

    /// <summary>Invalidates the flushes in progress after a truncation.</summary>
    public void Forget() => (_generation, _bytesSinceCheckpoint) = (_generation + 1, 0);

    public void FlushFolder()
    {
        files.FlushFolder(folder);
        _folderChangesFlushed = segments.FolderChanges;
    }
}
