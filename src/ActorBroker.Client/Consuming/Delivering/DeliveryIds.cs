namespace ActorBroker.Client.Consuming;

/// <summary>Allocates delivery IDs across restarts of a consumer actor, whose target may still acknowledge earlier deliveries.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class DeliveryIds
{
    private long _last;

    public long Next() => Interlocked.Increment(ref _last);
}
