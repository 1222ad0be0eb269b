using ActorBroker.Log;

namespace ActorBroker.Storage;

/// <summary>Decides when a failed log is reopened: with exponential backoff, and after a full disk only once there is space.</summary>
/// <remarks>Owner: one actor. It also backs off on a full disk, because a quota can refuse writes while the disk reports space.</remarks>
internal sealed class ReopenBackoff(NodeStorage storage)
{
    private static readonly ExponentialBackoff Delays = new(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30));
    private long? _triedAt;
    private bool _awaitsSpace;

    /// <summary>The time until the next <see cref="TryBegin"/>.</summary>
    public TimeSpan Delay { get; private set; } = Delays.Min;

    /// <summary><see cref="Delay"/>, for messages.</summary>
    public int Seconds => (int)Delay.TotalSeconds;

    /// <param name="cause">Null if unknown. If the log is still corrupt right after it was reopened, the delay goes straight to its
    /// maximum.</param>
    public void OnFailure(Exception? cause)
    {
        var isRepeated = _triedAt is { } at && storage.Clock.GetElapsedTime(at) < Delays.Max;
        Delay = !isRepeated ? Delays.Min : cause is LogCorruptException ? Delays.Max : Delays.After(Delay);
        (_triedAt, _awaitsSpace) = (null, DiskErrors.IsDiskFull(cause));
        if (_awaitsSpace)
        {
            storage.Space.OnDiskFull();
        }
    }

    /// <returns>Whether to reopen the log now.</returns>
    public bool TryBegin()
    {
        if (_awaitsSpace && !storage.Space.HasSpaceToRecover)
        {
            return false;
        }

        OnAttempt();
        return true;
    }

    /// <summary>Records an attempt to reopen the log. If the log fails again soon afterwards, the delay doubles.</summary>
    public void OnAttempt() => _triedAt = storage.Clock.GetTimestamp();
}
