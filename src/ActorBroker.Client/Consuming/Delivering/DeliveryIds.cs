namespace ActorBroker.Client.Consuming;

/// <summary>Numbers deliveries over all incarnations of a consumer actor: its target may still answer what an earlier one has delivered.</summary>
/// <remarks>Any thread.</remarks>
internal sealed class DeliveryIds
{
    private long _last;

    public long Next() => Interlocked.Increment(ref _last);
}
