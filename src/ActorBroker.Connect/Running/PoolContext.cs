namespace ActorBroker.Connect.Running;

/// <summary>Resumes a connector's own code on the thread pool, whichever thread of its host completes what it awaits.</summary>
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
