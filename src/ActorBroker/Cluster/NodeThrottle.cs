using System.Text.Json.Serialization;

namespace ActorBroker.Cluster;

/// <summary>The rates that an operator can throttle on a running node.</summary>
internal enum ThrottledRate
{
    /// <summary>Reassignment traffic that the node sends.</summary>
    Leader,

    /// <summary>Reassignment traffic that the node receives.</summary>
    Follower,

    /// <summary>Traffic between the node's log directories. It has no effect, because a node has only one.</summary>
    Folders,
}

/// <summary>Reassignment rate limits in bytes per second; null: the node's settings apply.</summary>
internal sealed record NodeThrottle(
    [property: JsonPropertyName("Leader")] long? Leader = null,
    [property: JsonPropertyName("Follower")] long? Follower = null,
    [property: JsonPropertyName("Folders")] long? Folders = null)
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

/// <summary>Sets one rate limit; null removes it.</summary>
internal sealed record RateChange(
    [property: JsonPropertyName("Rate")] ThrottledRate Rate,
    [property: JsonPropertyName("BytesPerSecond")] long? BytesPerSecond);
