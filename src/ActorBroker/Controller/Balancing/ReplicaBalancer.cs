using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing;

/// <summary>Spreads replicated partitions over racks, and evenly over nodes. <see cref="Balancer"/> moves the partitions that have only one
/// replica.</summary>
/// <remarks>Each reassignment adds a rack to a partition, or balances two nodes without losing a rack, so repeated planning
/// terminates.</remarks>
internal sealed class ReplicaBalancer
{
    private readonly ClusterImage _image;
    private readonly NodeTable _nodes;
    private readonly SpaceBudget? _space;
    private readonly int[] _loads;
    private readonly int[] _slots;
    private readonly double _toleratedImbalance;
    private readonly int _racks;
    private readonly bool _lacksRacks;
    private int _movesLeft;

    private ReplicaBalancer(ClusterImage image, int movesMax, int movesPerNodeMax, IReadOnlySet<NodeId>? unfit, SpaceBudget? space)
    {
        (_image, _nodes, _movesLeft, _space) = (image, new NodeTable(image, unfit), movesMax, space);
        _loads = _nodes.NewCounts();
        _slots = _nodes.NewCounts();
        Array.Fill(_slots, movesPerNodeMax);
        _racks = _nodes.Online.DistinctBy(nodeIndex => _nodes.Nodes[nodeIndex].Rack).Count();
        foreach (var partition in image.Topics.Values.SelectMany(topic => topic.Partitions))
        {
            _nodes.CountReplicas(partition, _loads);
            _lacksRacks |= LacksRack(partition);
            if (partition.Move is { } move)
            {
                _movesLeft--;
                TakeSlot(move.From);
                TakeSlot(move.To);
            }
        }

        _toleratedImbalance = Math.Max(1, Balancer.ImbalanceTolerance * _loads.Sum() / Math.Max(1, _nodes.Online.Length));
    }

    /// <param name="movesMax">The limit of concurrent reassignments in the cluster, including those in progress.</param>
    /// <param name="movesPerNodeMax">The same limit per source or target node.</param>
    /// <param name="unfit">See <see cref="NodeTable.Targets"/>.</param>
    /// <param name="space">Null: every replica fits.</param>
    /// <remarks>Cost: one pass over the partitions, and a second if the load is uneven or a partition could span more racks.</remarks>
    public static IReadOnlyList<Balancer.PlannedReassignment> Plan(
        ClusterImage image, int movesMax, int movesPerNodeMax, IReadOnlySet<NodeId>? unfit = null, SpaceBudget? space = null) =>
        new ReplicaBalancer(image, movesMax, movesPerNodeMax, unfit, space).Plan();

    private bool IsEven => _nodes.Online.Length == 0
        || _nodes.Online.Max(nodeIndex => _loads[nodeIndex]) - _nodes.Online.Min(nodeIndex => _loads[nodeIndex]) <= _toleratedImbalance;

    private List<Balancer.PlannedReassignment> Plan()
    {
        List<Balancer.PlannedReassignment> moves = [];
        if (_movesLeft <= 0 || (IsEven && !_lacksRacks))
        {
            return moves;
        }

        // Use an order that does not depend on hash codes.
        foreach (var topic in _image.Topics.Values.Where(topic => topic.Partitions.Any(partition => partition.Replicas.Length > 1))
            .OrderBy(topic => topic.Name, StringComparer.Ordinal))
        {
            var inTopic = _nodes.NewCounts();
            foreach (var partition in topic.Partitions)
            {
                _nodes.CountReplicas(partition, inTopic);
            }

            foreach (var partition in topic.Partitions)
            {
                if (partition is { MayBeBalanced: true, Replicas.Length: > 1 } && _image.LeaderOf(partition) != NodeId.None
                    && (FindMissingRack(topic, partition) ?? FindBalancingMove(topic, partition, inTopic)) is var (from, to))
                {
                    _space?.Take(topic.Id, partition, _nodes.Nodes[to].Id);
                    moves.Add(
                        new Balancer.PlannedReassignment(
                            new TopicPartition(topic.Name, partition.Number), _nodes.Nodes[from].Id, _nodes.Nodes[to].Id));
                    (_loads[from], _loads[to], inTopic[from], inTopic[to]) =
                        (_loads[from] - 1, _loads[to] + 1, inTopic[from] - 1, inTopic[to] + 1);
                    (_slots[from], _slots[to]) = (_slots[from] - 1, _slots[to] - 1);
                    if (--_movesLeft == 0)
                    {
                        return moves;
                    }
                }
            }
        }

        return moves;
    }

    private bool LacksRack(PartitionImage partition)
    {
        if (_racks < 2 || partition.Placement != PlacementKind.Automatic)
        {
            return false;
        }

        var racks = 0;
        for (var index = 0; index < partition.Replicas.Length; index++)
        {
            racks += IndexOfRack(partition, RackOf(partition.Replicas[index])) == index ? 1 : 0;
        }

        return racks < Math.Min(_racks, partition.Replicas.Length);
    }

    /// <summary>Moves one of two replicas that share a rack, as they do after a rack was offline, to a rack that has none.</summary>
    private (int From, int To)? FindMissingRack(TopicImage topic, PartitionImage partition)
    {
        if (!LacksRack(partition) || !partition.Replicas.All(_image.IsOnline))
        {
            return null;
        }

        var from = partition.Replicas.GroupBy(RackOf).MaxBy(rack => rack.Count())!.Select(_nodes.IndexOf)
            .MaxBy(nodeIndex => _loads[nodeIndex]);
        var inOtherRacks = Array.FindAll(
            _nodes.Targets, nodeIndex => IndexOfRack(partition, _nodes.Nodes[nodeIndex].Rack) < 0 && Fits(topic, partition, nodeIndex));
        if (inOtherRacks is [])
        {
            return null;
        }

        var to = inOtherRacks.MinBy(nodeIndex => _loads[nodeIndex]);
        return _slots[from] > 0 && _slots[to] > 0 ? (from, to) : null;
    }

    private int IndexOfRack(PartitionImage partition, string? rack)
    {
        for (var index = 0; index < partition.Replicas.Length; index++)
        {
            if (RackOf(partition.Replicas[index]) == rack)
            {
                return index;
            }
        }

        return -1;
    }

    private string? RackOf(NodeId node) => _image.Nodes.GetValueOrDefault(node)?.Rack;

    /// <summary>Prefers moving a follower, which needs no leader change, and then the nodes whose loads differ most.</summary>
    private (int From, int To)? FindBalancingMove(TopicImage topic, PartitionImage partition, int[] inTopic)
    {
        if (partition.CountedOn is not null)
        {
            return null;
        }

        (int From, int To)? best = null;
        var bestRank = (IsFollower: false, Difference: 0);
        foreach (var replica in partition.Replicas)
        {
            var from = _nodes.IndexOf(replica);
            if (from < 0 || _slots[from] <= 0 || _nodes.Nodes[from].Status != NodeStatus.Online)
            {
                continue;
            }

            foreach (var to in _nodes.Targets)
            {
                var rank = (IsFollower: replica != partition.Leader, Difference: _loads[from] - _loads[to]);
                if (rank.Difference > _toleratedImbalance && rank.CompareTo(bestRank) > 0 && _slots[to] > 0 && inTopic[from] > inTopic[to]
                    && !partition.Replicas.Contains(_nodes.Nodes[to].Id)
                    && KeepsRacksApart(partition, from, to) && Fits(topic, partition, to))
                {
                    (best, bestRank) = ((from, to), rank);
                }
            }
        }

        return best;
    }

    private bool Fits(TopicImage topic, PartitionImage partition, int to) =>
        _space?.FitsToBalance(topic.Id, partition, _nodes.Nodes[to].Id) != false;

    private bool KeepsRacksApart(PartitionImage partition, int from, int to) =>
        _nodes.Nodes[from].Rack == _nodes.Nodes[to].Rack || IndexOfRack(partition, _nodes.Nodes[to].Rack) < 0;

    private void TakeSlot(NodeId node)
    {
        if (_nodes.IndexOf(node) is >= 0 and var nodeIndex)
        {
            _slots[nodeIndex]--;
        }
    }
}
