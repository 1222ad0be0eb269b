namespace ActorBroker.Limits;

/// <summary>Bounds an actor's mailbox for senders that must not block. Messages over the limit are dropped and counted.</summary>
/// <remarks>Any thread.</remarks>
/// <param name="max">In whatever unit its users weigh messages.</param>
internal sealed class Backlog(long max)
{
    private long _waiting;
    private long _missing;

    /// <summary>What waits now.</summary>
    public long Count => Volatile.Read(ref _waiting);

    /// <returns>False if the backlog is full; the message is counted as dropped.</returns>
    public bool TryAdd(long weight = 1)
    {
        if (Interlocked.Add(ref _waiting, weight) <= max)
        {
            return true;
        }

        Remove(weight);
        Miss(1);
        return false;
    }

    public void Remove(long weight = 1) => Interlocked.Add(ref _waiting, -weight);

    /// <summary>Messages were left out for another reason.</summary>
    public void Miss(long count) => Interlocked.Add(ref _missing, count);

    /// <summary>How many were left out since the last call.</summary>
    public long TakeMissing() => Interlocked.Exchange(ref _missing, 0);
}
