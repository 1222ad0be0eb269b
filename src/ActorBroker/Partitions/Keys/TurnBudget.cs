namespace ActorBroker.Partitions.Keys;

/// <summary>Bounds the decompressed bytes that a partition's actor processes between two messages.</summary>
/// <remarks>A batch cannot be split, so a large one leaves a debt. The messages that have queued up behind it then pass without further
/// work, until they have repaid it or the <see cref="KeyTick"/> arrives.</remarks>
internal sealed class TurnBudget(int bytesPerTurn)
{
    private long _spent;

    public bool IsSpent => _spent >= bytesPerTurn;

    public void Spend(long bytes) => _spent += bytes;

    public void BeginTurn(object message) => _spent = message is KeyTick or RemoteBatchesRead ? 0 : Math.Max(0, _spent - bytesPerTurn);
}
