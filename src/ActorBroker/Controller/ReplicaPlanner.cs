using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Controller;

/// <summary>Says which replicas are to be added, replaced and removed next: first so that partitions get to where people want them, then so that those with
/// several replicas have none on nodes that are drained or lost, and the broker's own topics have as many as new ones get. Partitions with one replica leave drained nodes by
/// the <see cref="Balancer"/>.</summary>
/// <param name="mustLeave">Whether a node is to have no replicas of partitions that others have as well.</param>
/// <param name="isHeld">Whether nothing is to be begun for a partition now.</param>
/// <param name="ownReplicas">How many the broker's own topics shall have.</param>
/// <param name="mayBegin">Those that have a single one may get more now. What has begun to grow goes on in any case: two replicas need both nodes, and are worse than one.</param>
internal sealed class ReplicaPlanner(
    ClusterImage image, ClusterLimits limits, Predicate<NodeId> mustLeave, Predicate<TopicPartition> isHeld, int ownReplicas, bool mayBegin)
{
    private readonly HashSet<NodeId> _leaving = [.. image.Nodes.Keys.Where(node => mustLeave(node))];
    private readonly Dictionary<NodeId, int> _busy = [];
    private readonly List<Balancer.PlannedMove> _wanted = [];
    private readonly List<Balancer.PlannedMove> _needed = [];
    private readonly NodeTable _nodes = new(image);
    private int[]? _loads;

    /// <summary>Some of the broker's own partitions are to get more replicas, now or when nodes are less busy: they are moved for balance when they have them.</summary>
    public bool HasTooFew { get; private set; }

    /// <returns>At most one move for a partition, none for one that has a move already. All together are as many as may be under way in the cluster; those that nobody has
    /// asked for are also as many as a node may take part in.</returns>
    /// <remarks>Cost: one pass over the partitions; when something is to be done, one more, and one when a node has to be chosen.</remarks>
    public List<Balancer.PlannedMove> Plan()
    {
        var free = limits.MovesMax;
        var isDue = _leaving.Count > 0;
        foreach (var (topic, partition) in image.Topics.Values.SelectMany(topic => topic.Partitions, (topic, partition) => (topic, partition)))
        {
            if (partition.Move is { } move)
            {
                HasTooFew |= IsOwn(topic) && move.From == NodeId.None;
                if (partition.HasMajority(image.IsOnline))
                {
                    free--;    // others wait for nodes that are away, for as long as that takes
                    Count(move.From == NodeId.None ? partition.Leader : move.From);
                    Count(move.To);
                }
            }
            else
            {
                HasTooFew |= IsTooFew(topic, partition);
                isDue |= HasTooFew || Reassignment.Of(image, partition) is not null;
            }
        }

        if (free > 0 && isDue)
        {
            // In an order that does not hang on hash codes.
            foreach (var topic in image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal))
            {
                foreach (var partition in topic.Partitions)
                {
                    PlanOne(topic, partition, free);
                }
            }
        }

        return [.. _wanted.Concat(_needed).Take(Math.Max(0, free))];
    }

    private void PlanOne(TopicImage topic, PartitionImage partition, int free)
    {
        if (partition.Move is not null || image.LeaderOf(partition) == NodeId.None)
        {
            return;    // too few are there to agree on a change: it would never end
        }

        var name = new TopicPartition(topic.Name, partition.Number);
        if (Reassignment.Of(image, partition) is { } reassignment)
        {
            if (_wanted.Count >= free || isHeld(name))
            {
                return;
            }

            if (Step(partition, reassignment) is var (from, to))
            {
                _wanted.Add(new Balancer.PlannedMove(name, from, to));
                return;
            }
        }

        if (_wanted.Count + _needed.Count >= free || isHeld(name))
        {
            return;
        }

        if (IsTooFew(topic, partition))
        {
            Add(partition, name);
        }
        else if (partition.Replicas.Length > 1 && _leaving.Count > 0)
        {
            Leave(partition, name);
        }
    }

    private static bool IsOwn(TopicImage topic) => topic.IsInternal || ReservedNames.Has(ResourceKind.Topic, topic.Name);

    /// <summary>Nobody has made a topic of the broker itself, and so nobody thinks of it when one node becomes three.</summary>
    private bool IsTooFew(TopicImage topic, PartitionImage partition) => IsOwn(topic) && partition.Placed is null && partition.Replicas.Length < ownReplicas
        && (mayBegin || partition.Replicas.Length > 1);

    private void Add(PartitionImage partition, TopicPartition name)
    {
        if (HasRoom(partition.Leader) && Choose(partition, NodeId.None, HasRoom) is { } place)
        {
            _needed.Add(new Balancer.PlannedMove(name, NodeId.None, place));
            Count(partition.Leader);
            Count(place);
        }
    }

    /// <summary>Brings one replica away from a node that is to have none.</summary>
    private void Leave(PartitionImage partition, TopicPartition name)
    {
        foreach (var replica in partition.Replicas)
        {
            if (!_leaving.Contains(replica) || !HasRoom(replica))
            {
                continue;
            }

            var place = Choose(partition, replica, HasRoom);
            if (place is not null || (image.Nodes[replica].IsGivenUp && !HasPlace(partition)))
            {
                _needed.Add(new Balancer.PlannedMove(name, replica, place ?? NodeId.None));
                Count(replica);
                Count(place ?? NodeId.None);
                return;
            }
        }
    }

    /// <summary>Whether some node could have one more replica, now or when it is less busy.</summary>
    private bool HasPlace(PartitionImage partition) =>
        _nodes.Online.Any(place => _nodes.Nodes[place].Id is var node && !partition.Replicas.Contains(node) && !_leaving.Contains(node));

    /// <summary>More replicas come first, then others in the place of old ones, then fewer: there are never fewer than there were or shall be.</summary>
    private (NodeId From, NodeId To)? Step(PartitionImage partition, Reassignment left)
    {
        var to = left.Adding.Count > 0 ? left.Adding[0] : left.Missing > 0 ? Choose(partition, NodeId.None, _ => true) ?? NodeId.None : NodeId.None;
        var from = left.Removing.Count == 0 || (to != NodeId.None && partition.Replicas.Length < partition.Placed!.Length) ? NodeId.None : left.Removing[0];
        return from == to ? null : (from, to);
    }

    /// <summary>The node for one more replica: on another rack than the others where there is one, then with the fewest replicas.</summary>
    /// <param name="leaving">The replica whose place it takes.</param>
    private NodeId? Choose(PartitionImage partition, NodeId leaving, Predicate<NodeId> mayTake)
    {
        var loads = _loads ??= Loads();
        var racks = partition.Replicas.Where(replica => replica != leaving).Select(replica => image.Nodes.GetValueOrDefault(replica)?.Rack).ToHashSet();
        var (best, hasFreeRack) = (-1, false);
        foreach (var place in _nodes.Online)
        {
            var node = _nodes.Nodes[place].Id;
            var isEligible = !partition.Replicas.Contains(node) && !_leaving.Contains(node);
            hasFreeRack |= isEligible && !Rank(place).SharesRack;
            if (isEligible && mayTake(node) && (best < 0 || Rank(place).CompareTo(Rank(best)) < 0))
            {
                best = place;
            }
        }

        // A busy node in a rack of its own is worth the wait: the replica would have to move there later.
        if (best < 0 || (hasFreeRack && Rank(best).SharesRack))
        {
            return null;
        }

        loads[best]++;
        return _nodes.Nodes[best].Id;

        (bool SharesRack, int Load) Rank(int place) => (racks.Contains(_nodes.Nodes[place].Rack), loads[place]);
    }

    private int[] Loads()
    {
        var loads = _nodes.Zeros();
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            _nodes.CountReplicas(partition, loads);
        }

        return loads;
    }

    private bool HasRoom(NodeId node) => _busy.GetValueOrDefault(node) < limits.MovesPerNodeMax;

    private void Count(NodeId node) => _busy[node] = _busy.GetValueOrDefault(node) + 1;
}
