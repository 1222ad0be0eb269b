namespace ActorBroker.Node;

/// <summary>Limits how often a failed node restarts inside its process, so that a lasting fault reaches the service manager.</summary>
internal sealed class FailureBudget(TimeProvider clock)
{
    public const int RestartsMax = 3;
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(10);

    private readonly Queue<long> _failures = [];

    /// <summary>Counts a failure, and returns whether the node may restart.</summary>
    public bool TryRestart()
    {
        while (_failures.TryPeek(out var oldest) && clock.GetElapsedTime(oldest) > Window)
        {
            _failures.Dequeue();
        }

        _failures.Enqueue(clock.GetTimestamp());
        return _failures.Count <= RestartsMax;
    }
}
