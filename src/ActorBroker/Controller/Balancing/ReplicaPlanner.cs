using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Controller.Balancing;

/// <summary>Plans the next replica additions, replacements and removals. Manual placements come first. Then it moves replicated partitions
/// off drained or lost nodes, and grows topics to the default replication factor. The <see cref="Balancer"/> moves the partitions
/// that have only one replica off drained nodes.</summary>
/// <param name="mustLeave">Whether a node must lose its replicas of replicated partitions.</param>
/// <param name="isInBackoff">Whether a partition must not start a reassignment now.</param>
/// <param name="defaultReplicas">The target replication factor of the topics that follow the default.</param>
/// <param name="mayStartGrowing">Whether their single-replica partitions may start to grow. One that has started always
/// continues, because two replicas are less available than one.</param>
/// <param name="unfit">See <see cref="NodeTable.Targets"/>.</param>
internal sealed class ReplicaPlanner(
    ClusterImage image, ClusterLimits limits, Predicate<NodeId> mustLeave, Predicate<TopicPartition> isInBackoff, int defaultReplicas,
    bool mayStartGrowing, IReadOnlySet<NodeId> unfit, SpaceBudget space)
{
    private readonly HashSet<NodeId> _leaving = [.. image.Nodes.Keys.Where(node => mustLeave(node))];
    private readonly Dictionary<NodeId, int> _reassignmentsByNode = [];
    private readonly List<Balancer.PlannedReassignment> _manualMoves = [];
    private readonly List<Balancer.PlannedReassignment> _automaticMoves = [];
    private readonly NodeTable _nodes = new(image, unfit);
    private int[]? _loads;
    private int _growing;

    /// <summary>The further replicas of the partitions that have begun to grow.</summary>
    private long _owedBytes;

    /// <summary>Some partitions still need more replicas, and there is room for them. Rebalancing waits until they have them.</summary>
    public bool HasPartitionsToGrow => _growing > 0;

    /// <returns>At most one reassignment per partition, and none for a partition that has one. All count toward the cluster's limit;
    /// automatic ones also obey the per-node limit.</returns>
    /// <remarks>Cost: one pass over the partitions, a second if a reassignment may be needed, and a third if a target node has to be
    /// chosen.</remarks>
    public List<Balancer.PlannedReassignment> Plan()
    {
        var freeSlots = limits.MovesMax;
        var isDue = _leaving.Count > 0;
        foreach (var (topic, partition) in image.Topics.Values.SelectMany(
            topic => topic.Partitions, (topic, partition) => (topic, partition)))
        {
            if (partition.Move is { } move)
            {
                if (FollowsDefault(topic) && move.Kind == MoveKind.Add) CountGrowing(topic, partition, partition.Replicas.Length + 1);
                if (partition.HasMajority(image.IsOnline))
                {
                    freeSlots--;    // reassignments without a majority may wait indefinitely, and take no slot
                    Count(move.Kind == MoveKind.Add ? partition.Leader : move.From);
                    Count(move.To);
                }
            }
            else
            {
                if (NeedsMoreReplicas(topic, partition)) CountGrowing(topic, partition, partition.Replicas.Length);
                isDue |= HasPartitionsToGrow || Reassignment.Of(image, partition) is not null;
            }
        }

        if (freeSlots > 0 && isDue)
        {
            // Use an order that does not depend on hash codes.
            foreach (var topic in image.Topics.Values.OrderBy(topic => topic.Name, StringComparer.Ordinal))
            {
                foreach (var partition in topic.Partitions)
                {
                    PlanOne(topic, partition, freeSlots);
                }
            }
        }

        return [.. _manualMoves.Concat(_automaticMoves).Take(Math.Max(0, freeSlots))];
    }

    private void PlanOne(TopicImage topic, PartitionImage partition, int freeSlots)
    {
        if (partition.IsReassigning || image.LeaderOf(partition) == NodeId.None)
        {
            return;    // a membership change could not commit without a majority
        }

        var name = new TopicPartition(topic.Name, partition.Number);
        if (Reassignment.Of(image, partition) is { } reassignment)
        {
            if (_manualMoves.Count >= freeSlots || isInBackoff(name))
            {
                return;
            }

            if (Step(topic, partition, reassignment) is var (from, to))
            {
                _manualMoves.Add(new Balancer.PlannedReassignment(name, from, to));
                return;
            }
        }

        if (_manualMoves.Count + _automaticMoves.Count >= freeSlots || isInBackoff(name))
        {
            return;
        }

        if (NeedsMoreReplicas(topic, partition))
        {
            Add(topic, partition, name);
        }
        else if (partition.Replicas.Length > 1 && _leaving.Count > 0)
        {
            Leave(topic, partition, name);
        }
    }

    /// <summary>These topics grow automatically, because an operator who adds nodes would overlook them.</summary>
    private static bool FollowsDefault(TopicImage topic) =>
        topic is { IsInternal: true } or { HasDefaultFactor: true, IsHidden: false } || ReservedNames.Has(ResourceKind.Topic, topic.Name);

    private bool NeedsMoreReplicas(TopicImage topic, PartitionImage partition) =>
        FollowsDefault(topic) && partition.Placement == PlacementKind.Automatic && partition.Replicas.Length < defaultReplicas
        && (mayStartGrowing || partition.Replicas.Length > 1);

    private void CountGrowing(TopicImage topic, PartitionImage partition, int replicas)
    {
        _growing++;
        _owedBytes += replicas > 1 && replicas < defaultReplicas ? space.BytesOf(topic.Id, partition) : 0;
    }

    /// <summary>A single replica begins to grow only if all further ones fit, so that no partition is left with two.</summary>
    private void Add(TopicImage topic, PartitionImage partition, TopicPartition name)
    {
        var (copies, reserved) = partition.Replicas.Length == 1 ? (defaultReplicas - 1, _owedBytes) : (1, 0);
        var eligible = EligibleNodes(partition, _nodes.Online);
        if (eligible.Length > 0 && space.WithRoom(topic.Id, partition, eligible, copies, reserved) is [])
        {
            _growing--;
        }
        else if (HasSlot(partition.Leader) && Choose(topic, partition, NodeId.None, HasSlot) is { } place)
        {
            _automaticMoves.Add(new Balancer.PlannedReassignment(name, NodeId.None, place));
            Count(partition.Leader);
            Count(place);
            _owedBytes += copies > 1 ? space.BytesOf(topic.Id, partition) : 0;
        }
    }

    /// <summary>Moves one replica off a node that must be emptied.</summary>
    private void Leave(TopicImage topic, PartitionImage partition, TopicPartition name)
    {
        foreach (var replica in partition.Replicas)
        {
            if (!_leaving.Contains(replica) || !HasSlot(replica))
            {
                continue;
            }

            var place = Choose(topic, partition, replica, HasSlot);

            if (place is not null || (image.Nodes[replica].IsDecommissioned && EligibleNodes(partition, _nodes.Online) is []))
            {
                _automaticMoves.Add(new Balancer.PlannedReassignment(name, replica, place ?? NodeId.None));
                Count(replica);
                Count(place ?? NodeId.None);
                return;
            }
        }
    }

    /// <summary>Those of the nodes that could take another replica, ignoring disk space and the concurrency limits.</summary>
    private NodeId[] EligibleNodes(PartitionImage partition, int[] places) =>
        [.. places.Select(place => _nodes.Nodes[place].Id).Where(node => !partition.Replicas.Contains(node) && !_leaving.Contains(node))];

    /// <summary>Adds first, then replaces, then removes, so the replica count never falls below both the old and the new count.</summary>
    private (NodeId From, NodeId To)? Step(TopicImage topic, PartitionImage partition, Reassignment remaining)
    {
        var to = remaining.Adding.Count > 0 ? remaining.Adding[0] : NodeId.None;
        if (to != NodeId.None)
        {
            if (space.WithRoom(topic.Id, partition, [to]) is []) return null;
            space.Take(topic.Id, partition, to);
        }
        else if (remaining.Missing > 0)
        {
            to = Choose(topic, partition, NodeId.None, _ => true) ?? NodeId.None;
        }

        var isGrowing = to != NodeId.None && partition.Replicas.Length < partition.TargetReplicaCount;
        var from = remaining.Removing.Count == 0 || isGrowing ? NodeId.None : remaining.Removing[0];
        return from == to || (to == NodeId.None && IsNeededForMajority(partition, from)) ? null : (from, to);
    }

    /// <summary>A removal takes effect before it is committed and cannot be cancelled, so the partition would stay offline.</summary>
    private bool IsNeededForMajority(PartitionImage partition, NodeId replica) => image.IsInSync(partition, replica)
        && partition.Replicas.Count(node => node != replica && image.IsInSync(partition, node)) <= (partition.Replicas.Length - 1) / 2;

    /// <summary>The node for one more replica: one that has room for it, and is fit if any is, then on another rack than the others,
    /// then with the fewest replicas.</summary>
    /// <param name="leaving">The replica that it replaces.</param>
    private NodeId? Choose(TopicImage topic, PartitionImage partition, NodeId leaving, Predicate<NodeId> mayTake)
    {
        var loads = _loads ??= Loads();
        var racks = partition.Replicas.Where(replica => replica != leaving).Select(replica => image.Nodes.GetValueOrDefault(replica)?.Rack)
            .ToHashSet();
        var (best, hasFreeRack) = (-1, false);
        var eligible = EligibleNodes(partition, _nodes.Targets) is [_, ..] fit ? fit : EligibleNodes(partition, _nodes.Online);
        foreach (var place in space.WithRoom(topic.Id, partition, eligible).Select(_nodes.IndexOf))
        {
            hasFreeRack |= !Rank(place).SharesRack;
            if (mayTake(_nodes.Nodes[place].Id) && (best < 0 || Rank(place).CompareTo(Rank(best)) < 0))
            {
                best = place;
            }
        }

        // Wait for a busy node in an unused rack, because the replica would have to be reassigned there later.
        if (best < 0 || (hasFreeRack && Rank(best).SharesRack))
        {
            return null;
        }

        loads[best]++;
        space.Take(topic.Id, partition, _nodes.Nodes[best].Id);
        return _nodes.Nodes[best].Id;

        (bool SharesRack, int Load) Rank(int place) => (racks.Contains(_nodes.Nodes[place].Rack), loads[place]);
    }

    private int[] Loads()
    {
        var loads = _nodes.NewCounts();
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            _nodes.CountReplicas(partition, loads);
        }

        return loads;
    }

    private bool HasSlot(NodeId node) => _reassignmentsByNode.GetValueOrDefault(node) < limits.MovesPerNodeMax;

    private void Count(NodeId node) => _reassignmentsByNode[node] = _reassignmentsByNode.GetValueOrDefault(node) + 1;
}
