using System.Collections;
using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>A replica's role in its partition.</summary>
internal enum PartitionRole
{
    /// <summary>Takes records and serves clients.</summary>
    Leader,

    /// <summary>Replicates the leader's log.</summary>
    Follower,
}

/// <summary>The route to this node's replica of a partition, which may be a leader or a follower.</summary>
/// <param name="Epoch">The leader epoch of its role; <see cref="LeaderEpoch.None"/> after a storage error.</param>
/// <param name="Settings">The topic's settings in force, for checks before an append.</param>
/// <param name="Fenced">Why the partition has failed; null if it is healthy.</param>
/// <param name="IsReadable">It serves reads although it has failed.</param>
internal sealed record PartitionRoute(
    IActorRef Actor, PartitionRole Role, LeaderEpoch Epoch, Guid TopicId, TopicSettings Settings, string? Fenced, bool IsReadable = false)
{
    /// <summary>The node that leads while this one follows it; <see cref="NodeId.None"/> otherwise.</summary>
    public NodeId Followed { get; init; } = NodeId.None;

    /// <summary>While the replica knows no leader: the last one that it knew.</summary>
    internal KnownLeader? FormerLeader { get; init; }

    /// <summary>Null if the actor is not a partition reference.</summary>
    internal PartitionMetrics? Metrics => (Actor as PartitionRef)?.Metrics;

    public bool ServesReaders => !IsOffline || IsReadable;

    /// <summary>The replica has failed after a storage error.</summary>
    internal bool IsOffline => Fenced is not null;

    internal string? OfflineReason => Fenced;

    /// <summary>Whether both routes belong to one term, so that no other leader came between them.</summary>
    public bool IsSameTerm(PartitionRoute? other) => other is not null && Epoch == other.Epoch && Actor.Equals(other.Actor);
}

/// <param name="Node"><see cref="NodeId.None"/> if it was this node.</param>
internal sealed record KnownLeader(NodeId Node, LeaderEpoch Epoch);

/// <summary>The partitions of this node by name. Those of hidden topics are apart, so that no client reaches them by mistake.</summary>
/// <remarks>A route is written only by its shard, or by the host after that shard has failed. Read from any thread.</remarks>
internal class PartitionDirectory
{
    private readonly ConcurrentDictionary<TopicPartition, PartitionRoute> _routes = new(concurrencyLevel: 1, capacity: 31);
    private readonly ConcurrentDictionary<TopicPartition, PartitionRoute> _hidden = new(concurrencyLevel: 1, capacity: 31);
    private RouteView _view;
    private RouteView _hiddenView;
    private long _elections;
    private PeerLiveness _peers = PeerLiveness.Empty;

    public PartitionDirectory() => (_view, _hiddenView) = (new RouteView(_routes), new RouteView(_hidden));

    /// <summary>The traffic of every topic that this node has hosted.</summary>
    public virtual TopicTrafficTable Traffic { get; } = new();

    /// <summary>The elections won by this node since it started.</summary>
    public long Elections => Interlocked.Read(ref _elections);

    /// <summary>The sessions with the nodes that share partitions with this one.</summary>
    public PeerLiveness Peers
    {
        get => Volatile.Read(ref _peers);
        set => Volatile.Write(ref _peers, value);
    }

    /// <summary>A live view of the routes. Each change replaces the view object, so a caller can cache results for as long as it gets the
    /// same object.</summary>
    public virtual IReadOnlyDictionary<TopicPartition, PartitionRoute> Routes => Volatile.Read(ref _view);

    /// <summary>As <see cref="Routes"/>, for the hidden topics.</summary>
    public virtual IReadOnlyDictionary<TopicPartition, PartitionRoute> HiddenRoutes => Volatile.Read(ref _hiddenView);

    public IEnumerable<KeyValuePair<TopicPartition, PartitionRoute>> AllRoutes => Routes.Concat(HiddenRoutes);

    /// <summary>As <see cref="Find"/>, also for a hidden topic's name.</summary>
    public PartitionRoute? FindAny(TopicPartition partition) => Find(partition) ?? HiddenRoutes.GetValueOrDefault(partition);

    /// <summary>As <see cref="FindLeader"/>, also for a hidden topic's name.</summary>
    public PartitionRoute? FindAnyLeader(TopicPartition partition) =>
        FindLeader(partition) ?? (HiddenRoutes.GetValueOrDefault(partition) is { Role: PartitionRole.Leader } leader ? leader : null);

    /// <summary>This node's replica, whatever its role.</summary>
    public PartitionRoute? Find(TopicPartition partition) => Routes.GetValueOrDefault(partition);

    /// <summary>This node's replica if it is the leader, even a failed one; otherwise null.</summary>
    public virtual PartitionRoute? FindLeader(TopicPartition partition) =>
        Find(partition) is { Role: PartitionRole.Leader } leader ? leader : null;

    /// <summary>The partition's leader as far as this node knows; <see cref="NodeId.None"/> if it has no online leader.</summary>
    /// <remarks>The local replica learns of an election before the metadata does. The metadata can stay behind for long if it has no leader
    /// itself, or cannot be written on this node. So during the next election, the replica's former leader may still be the latest.
    /// </remarks>
    /// <param name="self">This node.</param>
    public virtual (NodeId Leader, LeaderEpoch Epoch) LeaderOf(ClusterImage image, TopicImage topic, PartitionImage partition, NodeId self)
    {
        var leader = image.LeaderOf(partition);
        if (FindAny(new TopicPartition(topic.Name, partition.Number)) is not { } route || route.TopicId != topic.Id)
        {
            return (leader, partition.Epoch);
        }

        var (led, epoch) = route.Role == PartitionRole.Leader ? (self, route.Epoch)
            : route.Followed != NodeId.None ? (route.Followed, route.Epoch)
            : route.FormerLeader is { } former ? (former.Node, former.Epoch)
            : (NodeId.None, LeaderEpoch.None);
        return epoch > partition.Epoch ? (image.IsOnline(led) ? led : NodeId.None, epoch)
            : leader == self && route.Role == PartitionRole.Follower && route.Epoch >= partition.Epoch ? (NodeId.None, route.Epoch)
            : (leader, partition.Epoch);
    }

    public void CountElection() => Interlocked.Increment(ref _elections);

    public void Set(TopicPartition partition, PartitionRoute route)
    {
        TableOf(partition)[partition] = route;
        OnChanged(partition);
    }

    public void Remove(TopicPartition partition)
    {
        TableOf(partition).TryRemove(partition, out _);
        OnChanged(partition);
    }

    private ConcurrentDictionary<TopicPartition, PartitionRoute> TableOf(TopicPartition partition) =>
        TrashNames.IsHiddenName(partition.Topic) ? _hidden : _routes;

    private void OnChanged(TopicPartition partition)
    {
        var table = TableOf(partition);
        Volatile.Write(ref table == _hidden ? ref _hiddenView : ref _view, new RouteView(table));
    }

    /// <summary>Not an <see cref="ICollection{T}"/>, because LINQ would count it and then copy it while it grows.</summary>
    private sealed class RouteView(ConcurrentDictionary<TopicPartition, PartitionRoute> routes)
        : IReadOnlyDictionary<TopicPartition, PartitionRoute>
    {
        public int Count => routes.Count;

        public IEnumerable<TopicPartition> Keys => routes.Keys;

        public IEnumerable<PartitionRoute> Values => routes.Values;

        public PartitionRoute this[TopicPartition key] => routes[key];

        public bool ContainsKey(TopicPartition key) => routes.ContainsKey(key);

        public bool TryGetValue(TopicPartition key, [MaybeNullWhen(false)] out PartitionRoute value) => routes.TryGetValue(key, out value);

        public IEnumerator<KeyValuePair<TopicPartition, PartitionRoute>> GetEnumerator() => routes.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
