using System.Collections.Immutable;

namespace ActorBroker.Storage;

/// <summary>Whether the disk with the data folder has room for what clients write, and the same of the other nodes.</summary>
/// <remarks>Any thread. <see cref="DiskWatchActor"/> measures, and writers count down in between, because a fast producer can fill the
/// space below the threshold within one check interval.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DiskSpace
{
    private const long Never = long.MinValue;

    private ImmutableDictionary<int, DiskPressure> _shortPeers = ImmutableDictionary<int, DiskPressure>.Empty;
    private string? _shortage;
    private long _free = long.MaxValue;
    private long _floor;
    private long _recoveryBytes;
    private long _checkBelow = Never;
    private Action? _check;

    /// <summary>Why producers are rejected, or null.</summary>
    public string? Shortage
    {
        get => Volatile.Read(ref _shortage);
        internal set => Volatile.Write(ref _shortage, value);
    }

    internal DiskPressure Pressure =>
        !IsAboveFloor(0) ? DiskPressure.Critical : Shortage is not null ? DiskPressure.Low : DiskPressure.None;

    internal bool HasShortPeers => !Volatile.Read(ref _shortPeers).IsEmpty;

    /// <summary>Whether a log that failed on a full disk can be reopened, and then delete.</summary>
    internal bool HasRoomToRecover => Volatile.Read(ref _free) >= Volatile.Read(ref _recoveryBytes);

    /// <summary>As of that node's last heartbeat.</summary>
    internal DiskPressure PressureOf(int peer) => Volatile.Read(ref _shortPeers).TryGetValue(peer, out var pressure) ? pressure : default;

    internal void SetPressureOf(int peer, DiskPressure pressure)
    {
        if (pressure == DiskPressure.None)
        {
            ImmutableInterlocked.TryRemove(ref _shortPeers, peer, out _);
        }
        else if (pressure != PressureOf(peer))
        {
            ImmutableInterlocked.AddOrUpdate(ref _shortPeers, peer, pressure, (_, _) => pressure);
        }
    }

    /// <summary>Counts records that a follower is about to write.</summary>
    /// <returns>False if they would take the space that deletions and the metadata need.</returns>
    internal bool TryTake(int bytes)
    {
        if (!IsAboveFloor(bytes))
        {
            return false;
        }

        OnWritten(bytes);
        return true;
    }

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

    /// <param name="mark">The threshold for producers; 0 for none.</param>
    /// <param name="check">Called at most once, when writes have probably crossed the next limit.</param>
    internal void OnMeasured(long free, long mark, Action check)
    {
        // Half of a released reserve is above the floor, so that records which were in flight can still be committed.
        var floor = DiskReserve.SizeFor(mark) / 2;
        Volatile.Write(ref _check, check);
        Volatile.Write(ref _floor, floor);
        Volatile.Write(ref _recoveryBytes, mark == 0 ? ByteSizes.MiB : Math.Clamp(mark / 8, 16 * ByteSizes.KiB, ByteSizes.MiB));
        Volatile.Write(ref _free, free);
        Volatile.Write(ref _checkBelow, Shortage is null ? mark : free >= floor ? floor : 1);
    }

    private bool IsAboveFloor(int bytes) =>
        Volatile.Read(ref _floor) is var floor && (floor == 0 || Volatile.Read(ref _free) - bytes >= floor);

    private void RequestCheck()
    {
        if (Interlocked.Exchange(ref _checkBelow, Never) != Never)
        {
            Volatile.Read(ref _check)?.Invoke();
        }
    }
}
