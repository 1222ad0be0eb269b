namespace ActorBroker.Connect.Running;

/// <summary>Brings what follows an <c>await</c> to the pool of threads. In a node it would go on on the thread that waits for all sockets, and hold up clients.</summary>
internal sealed class PoolContext : SynchronizationContext
{
    public static readonly PoolContext Instance = new();

    public override void Post(SendOrPostCallback d, object? state) => base.Post(
        passed =>
        {
            SetSynchronizationContext(this);
            d(passed);
        },
        state);
}
