using System.Collections.Immutable;

namespace ActorBroker.Storage;

/// <summary>Tracks whether this node's data disk, and those of the other nodes, have enough free space for producers.</summary>
/// <remarks>Any thread. <see cref="DiskWatchActor"/> measures the free space periodically. Between measurements, writers subtract the bytes
/// that they write, because a fast producer can fill the space below the threshold within one check interval.</remarks>
internal sealed class DiskSpace
{
    private const long Never = long.MinValue;

    private ImmutableDictionary<int, DiskPressure> _peersLowOnSpace = ImmutableDictionary<int, DiskPressure>.Empty;
    private string? _shortage;
    private long _free = long.MaxValue;
    /// <summary>The free bytes below which even followers take no records; 0 for no such limit.</summary>
    private long _criticalFreeBytes;
    private long _recoveryBytes;
    private long _checkBelow = Never;
    private long _copiedBytes;
    private bool _hasRefusedCopy;
    private Action? _check;

    /// <summary>Why producers are rejected, or null.</summary>
    public string? Shortage
    {
        get => Volatile.Read(ref _shortage);
        internal set => Volatile.Write(ref _shortage, value);
    }

    internal DiskPressure Pressure =>
        !StaysAboveCritical(0) ? DiskPressure.Critical : Shortage is not null ? DiskPressure.Low : DiskPressure.None;

    /// <summary><see cref="long.MaxValue"/> until the first measurement.</summary>
    internal long FreeBytes => Volatile.Read(ref _free);

    internal DiskMarks Marks
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    } = DiskMarks.Unknown;

    /// <summary>What the node has taken for new replicas since it started.</summary>
    internal long CopiedBytes => Volatile.Read(ref _copiedBytes);

    internal bool HasPeersLowOnSpace => !Volatile.Read(ref _peersLowOnSpace).IsEmpty;

    /// <summary>Whether there is enough space to reopen a log that failed on a full disk, so that it can delete data.</summary>
    internal bool HasSpaceToRecover => Volatile.Read(ref _free) >= Volatile.Read(ref _recoveryBytes);

    /// <summary>As of that node's last heartbeat.</summary>
    internal DiskPressure PressureOf(int peer) =>
        Volatile.Read(ref _peersLowOnSpace).TryGetValue(peer, out var pressure) ? pressure : default;

    internal void SetPressureOf(int peer, DiskPressure pressure)
    {
        if (pressure == DiskPressure.None)
        {
            ImmutableInterlocked.TryRemove(ref _peersLowOnSpace, peer, out _);
        }
        else if (pressure != PressureOf(peer))
        {
            ImmutableInterlocked.AddOrUpdate(ref _peersLowOnSpace, peer, pressure, (_, _) => pressure);
        }
    }

    /// <summary>Counts records that a follower is about to write.</summary>
    /// <returns>False if they would take the space that deletions and the metadata need.</returns>
    internal bool TryTake(int bytes)
    {
        if (!StaysAboveCritical(bytes))
        {
            return false;
        }

        OnWritten(bytes);
        return true;
    }

    /// <summary>As <see cref="TryTake"/>, for a replica that a reassignment is copying to this node.</summary>
    /// <returns>False if they would bring the node close to purging its trash.</returns>
    internal bool TryTakeForCopy(int bytes)
    {
        if (FreeBytes - bytes < Marks.Cancel)
        {
            Volatile.Write(ref _hasRefusedCopy, true);
            return false;
        }

        Interlocked.Add(ref _copiedBytes, bytes);
        return TryTake(bytes);
    }

    /// <summary>Whether the copies to this node have to be cancelled. A refusal by <see cref="TryTakeForCopy"/> counts once.</summary>
    internal bool TakeShortageForCopies() => Interlocked.Exchange(ref _hasRefusedCopy, false) || FreeBytes < Marks.Cancel;

    internal void OnWritten(long bytes)
    {
        if (Interlocked.Add(ref _free, -bytes) < Volatile.Read(ref _checkBelow))
        {
            RequestCheck();
        }
    }

    internal void OnDiskFull()
    {
        if (Volatile.Read(ref _check) is not null)
        {
            Volatile.Write(ref _free, 0);
            RequestCheck();
        }
    }

    /// <param name="threshold">The threshold for producers; 0 for none.</param>
    /// <param name="check">Called at most once, when writes have probably crossed the next limit.</param>
    internal void OnMeasured(long free, long threshold, Action check)
    {
        // The critical level is half a reserve file, so releasing that file leaves room to commit the records that were in flight.
        var criticalFreeBytes = DiskReserve.SizeFor(threshold) / 2;
        Volatile.Write(ref _check, check);
        Volatile.Write(ref _criticalFreeBytes, criticalFreeBytes);
        Volatile.Write(ref _recoveryBytes, threshold == 0 ? ByteSizes.MiB : Math.Clamp(threshold / 8, 16 * ByteSizes.KiB, ByteSizes.MiB));
        Volatile.Write(ref _free, free);
        Volatile.Write(ref _checkBelow, Shortage is null ? threshold : free >= criticalFreeBytes ? criticalFreeBytes : 1);
    }

    private bool StaysAboveCritical(int bytes) =>
        Volatile.Read(ref _criticalFreeBytes) is var criticalFreeBytes
            && (criticalFreeBytes == 0 || Volatile.Read(ref _free) - bytes >= criticalFreeBytes);

    private void RequestCheck()
    {
        if (Interlocked.Exchange(ref _checkBelow, Never) != Never)
        {
            Volatile.Read(ref _check)?.Invoke();
        }
    }
}
