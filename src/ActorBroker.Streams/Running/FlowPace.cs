namespace ActorBroker.Streams.Running;

/// <summary>How many events may wait for flows before a commit: as many as have passed lately in a third of the time that a transaction has.</summary>
internal sealed class FlowPace(TimeSpan transactionTimeout)
{
    private const int GrowthMax = 4;
    private double _waitingMax = 1;

    public int Waiting { get; set; }

    public bool IsEnough => Waiting >= _waitingMax;

    /// <summary>All that waited have passed.</summary>
    public void Passed(long elapsedMs)
    {
        var fitting = Waiting * transactionTimeout.TotalMilliseconds / 3 / Math.Max(1, elapsedMs);
        (_waitingMax, Waiting) = (Math.Clamp(fitting, 1, Math.Max(_waitingMax, GrowthMax * Waiting)), 0);
    }
}
