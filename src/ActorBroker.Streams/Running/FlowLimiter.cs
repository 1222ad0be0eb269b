namespace ActorBroker.Streams.Running;

/// <summary>Limits the events that may queue for flows before a commit to what the flows have recently processed in a third of the
/// transaction timeout.</summary>
internal sealed class FlowLimiter(TimeSpan transactionTimeout)
{
    private const int GrowthMax = 4;
    private double _waitingMax = 1;

    public int Waiting { get; set; }

    public bool IsFull => Waiting >= _waitingMax;

    /// <summary>Adjusts the limit after the flows have processed all queued events.</summary>
    public void Passed(long elapsedMs)
    {
        var fitting = Waiting * transactionTimeout.TotalMilliseconds / 3 / Math.Max(1, elapsedMs);
        (_waitingMax, Waiting) = (Math.Clamp(fitting, 1, Math.Max(_waitingMax, GrowthMax * Waiting)), 0);
    }
}
