using ActorBroker.Log.Files;

namespace ActorBroker.Log;

/// <summary>Tracks flushes and periodically writes the recovery point.</summary>
/// <remarks>Owner: the log.</remarks>
internal sealed class FlushProgress(
    ILogFiles files, string folder, SegmentList segments, LogOffsets offsets, EpochHistory epochs, LogCheckpoints checkpoints,
    AbortedTransactions? aborted, SnapshotStore snapshots)
{
    private int _generation;
    private int _folderChangesFlushed;
    private long _bytesSincePoint;
    private bool _rolledSincePoint;

    public FlushTicket Begin(Action<LogIOException> failed)
    {
        var parts = new List<FlushTicket.Part>();
        for (var i = 0; i < segments.Count; i++)
        {
            if (segments[i].IsDirty) parts.Add(new FlushTicket.Part(segments[i], segments[i].SizeInBytes, segments[i].IsSealed));
        }

        var changedFolder = segments.FolderChanges > _folderChangesFlushed ? folder : null;
        SharedFile?[] sideFiles = [snapshots.OpenUnflushed(), aborted?.ShareIfDirty()];
        return new FlushTicket(files, changedFolder, segments.FolderChanges, parts, sideFiles, offsets.End, _generation, failed)
        {
            Snapshot = snapshots.Unflushed,
        };
    }

    /// <summary>Records a completed flush, unless it began before a truncation.</summary>
    public void Complete(FlushTicket ticket)
    {
        Check.That(ticket.IsDone);
        if (ticket.Generation != _generation) return;
        foreach (var (segment, bytes, wasSealed) in ticket.Parts)
        {
            _bytesSincePoint += Math.Max(0, bytes - segment.FlushedBytes);
            segment.FlushedTo(bytes, wasSealed);
            if (segment.IsSealed && !segment.IsDirty) segment.CloseFiles();
        }

        _folderChangesFlushed = Math.Max(_folderChangesFlushed, ticket.FolderChanges);
        offsets.FlushedTo(ticket.End);
        snapshots.Flushed(ticket.Snapshot);
    }

    public bool IsPointDue(LogSettings settings) => !settings.DefersCheckpoints
        && offsets.Flushed > checkpoints.RecoveryPoint && (_rolledSincePoint || _bytesSincePoint >= settings.RecoveryPointBytes);

    /// <summary>Writes the recovery point; epochs first, because recovery does not look for them before it.</summary>
    /// <remarks>Epochs that retention has dropped are not worth two fsyncs: opening drops them again.</remarks>
    public void WritePoint()
    {
        if (epochs.HasUnsavedEpoch)
        {
            epochs.Save();
        }

        checkpoints.RaiseRecoveryPoint(offsets.Flushed);
        (_bytesSincePoint, _rolledSincePoint) = (0, false);
    }

    public void Rolled() => _rolledSincePoint = true;

    /// <summary>Invalidates the flushes in progress after a truncation.</summary>
    public void Forget() => (_generation, _bytesSincePoint) = (_generation + 1, 0);

    public void FlushFolder()
    {
        files.FlushFolder(folder);
        _folderChangesFlushed = segments.FolderChanges;
    }
}
