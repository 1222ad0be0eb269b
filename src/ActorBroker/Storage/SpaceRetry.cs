namespace ActorBroker.Storage;

/// <summary>Decides when a log that failed on a full disk is reopened.</summary>
/// <remarks>Owner: one actor. It backs off, because a quota can refuse writes while the disk reports free space.</remarks>
internal sealed class SpaceRetry(NodeStorage storage)
{
    private static readonly TimeSpan DelayMin = TimeSpan.FromSeconds(1), DelayMax = TimeSpan.FromSeconds(30);
    private long? _triedAt;

    /// <summary>The time until the next <see cref="TryBegin"/>.</summary>
    public TimeSpan Delay { get; private set; } = DelayMin;

    public void OnFailure()
    {
        var isRepeated = _triedAt is { } at && storage.Clock.GetElapsedTime(at) < DelayMax;
        Delay = !isRepeated ? DelayMin : Delay * 2 < DelayMax ? Delay * 2 : DelayMax;
        _triedAt = null;
        storage.Space.OnDiskFull();
    }

    /// <returns>Whether there is enough space to reopen the log now.</returns>
    public bool TryBegin()
    {
        _triedAt = storage.Space.HasRoomToRecover ? storage.Clock.GetTimestamp() : null;
        return _triedAt is not null;
    }
}
