using System.Collections.Concurrent;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Replicas;

/// <summary>Holds back what replicas get that are not in sync, where people limited that (KIP-73): all that this node sends them stays below what it may give, and what
/// each of their nodes gets below what that may take.</summary>
/// <remarks>Any thread. What several nodes send to one is not added up: each keeps to its rate for itself.</remarks>
/// <param name="throttleOf">Any thread.</param>
internal sealed class CatchUpPace(TimeProvider clock, Func<NodeId, NodeThrottle?> throttleOf)
{
    /// <summary>A replica that got nothing is thought of again with its next heartbeat: it may have so much ahead of its time.</summary>
    private static readonly TimeSpan Ahead = TimeSpan.FromMilliseconds(250);

    private readonly long _beginning = clock.GetTimestamp();

    /// <summary>When the bytes that were sent have had their time, by the node whose rate it is and whether it gives; since the beginning.</summary>
    private readonly ConcurrentDictionary<(NodeId Node, bool IsGiver), TimeSpan> _paidUntil = [];

    /// <returns>How many of these bytes may be sent now.</returns>
    public int Limit(int bytes, int partition, NodeId from, NodeId to, TopicSettings topic) =>
        Limit(Limit(bytes, (from, true), RateOfGiver(partition, from, topic)), (to, false), RateOfTaker(partition, to, topic));

    public void Sent(int bytes, int partition, NodeId from, NodeId to, TopicSettings topic)
    {
        Pay((from, true), bytes, RateOfGiver(partition, from, topic));
        Pay((to, false), bytes, RateOfTaker(partition, to, topic));
    }

    /// <summary>In bytes a second; null: no limit.</summary>
    private long? RateOfGiver(int partition, NodeId node, TopicSettings topic) =>
        ReplicaList.Contains(topic.ThrottledLeaders, partition, node.Value) ? throttleOf(node)?.Leader : null;

    /// <inheritdoc cref="RateOfGiver"/>
    private long? RateOfTaker(int partition, NodeId node, TopicSettings topic) =>
        ReplicaList.Contains(topic.ThrottledFollowers, partition, node.Value) ? throttleOf(node)?.Follower : null;

    private int Limit(int bytes, (NodeId Node, bool IsGiver) who, long? bytesPerSecond)
    {
        if (bytesPerSecond is not { } rate)
        {
            return bytes;
        }

        var ahead = _paidUntil.GetValueOrDefault(who) - clock.GetElapsedTime(_beginning);
        var left = Ahead - (ahead > TimeSpan.Zero ? ahead : TimeSpan.Zero);
        return left <= TimeSpan.Zero ? 0 : (int)Math.Min(bytes, Math.Ceiling(rate * left.TotalSeconds));
    }

    private void Pay((NodeId Node, bool IsGiver) who, int bytes, long? bytesPerSecond)
    {
        if (bytesPerSecond is { } rate)
        {
            var now = clock.GetElapsedTime(_beginning);
            var time = TimeSpan.FromSeconds((double)bytes / rate);
            _paidUntil.AddOrUpdate(who, now + time, (_, before) => (before > now ? before : now) + time);
        }
    }
}
