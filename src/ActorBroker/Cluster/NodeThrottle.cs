namespace ActorBroker.Cluster;

/// <summary>What of a node people can slow down while it runs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum ThrottledRate
{
    /// <summary>What it gives to nodes that take partitions over.</summary>
    Leader,

    /// <summary>What it takes of partitions that come to it.</summary>
    Follower,

    /// <summary>What it moves between its own folders. It has one: nothing is.</summary>
    Folders,
}

/// <summary>How fast partitions may move, in bytes a second; null: as fast as the node's own settings allow.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record NodeThrottle(long? Leader = null, long? Follower = null, long? Folders = null)
{
    public static readonly NodeThrottle None = new();

    public long? this[ThrottledRate rate] => rate switch
    {
        ThrottledRate.Leader => Leader,
        ThrottledRate.Follower => Follower,
        ThrottledRate.Folders => Folders,
    };

    public NodeThrottle With(RateChange change)
    {
        ArgumentNullException.ThrowIfNull(change);
        return change.Rate switch
        {
            ThrottledRate.Leader => this with { Leader = change.BytesPerSecond },
            ThrottledRate.Follower => this with { Follower = change.BytesPerSecond },
            ThrottledRate.Folders => this with { Folders = change.BytesPerSecond },
        };
    }
}

/// <summary>One rate is this from now on; null: not limited any more.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RateChange(ThrottledRate Rate, long? BytesPerSecond);
