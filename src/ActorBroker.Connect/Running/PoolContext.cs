namespace ActorBroker.Connect.Running;

/// <summary>Resumes a connector's code on the thread pool, regardless of which thread completes the awaited task.</summary>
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
