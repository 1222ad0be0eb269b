namespace ActorBroker.Client.Cluster;

/// <summary>Limits the log lines about a persistent problem to one a minute.</summary>
/// <remarks>Times are those of the scheduler's monotonic clock.</remarks>
internal sealed class WarningThrottle
{
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private TimeSpan? _last;

    /// <summary>Returns true if the line should be logged now.</summary>
    public bool IsDue(TimeSpan now)
    {
        if (_last is { } last && now - last < Interval)
        {
            return false;
        }

        _last = now;
        return true;
    }
}
