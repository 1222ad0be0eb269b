using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing;

/// <summary>Plans reassignments of single-replica partitions: off draining nodes first, then from the most to the least loaded nodes. Other
/// partitions count as load, and are handled by <see cref="ReplicaPlanner"/> and <see cref="ReplicaBalancer"/>.</summary>
internal static class Balancer
{
    /// <summary>The tolerated imbalance between two nodes, as a fraction of the mean. Some imbalance is tolerated because each reassignment
    /// copies a whole log.</summary>
    internal const double ImbalanceTolerance = 0.05;

    internal readonly record struct PlannedReassignment(TopicPartition Partition, NodeId From, NodeId To);

    /// <summary>The reassignments to start now. Repeated planning converges, because each balancing step goes to a node with at least two
    /// partitions fewer.</summary>
    /// <param name="movesMax">The limit of concurrent reassignments in the cluster, including those in progress.</param>
    /// <param name="movesPerNodeMax">The same limit per source or target node.</param>
    /// <param name="unfit">See <see cref="NodeTable.Targets"/>.</param>
    /// <returns>At most one reassignment per partition, and none for a partition that has one in progress.</returns>
    /// <remarks>Cost: one pass over the partitions; when there is something to do, one more, and one over the topics for each
    /// move.</remarks>
    public static IReadOnlyList<PlannedReassignment> Plan(
        ClusterImage image, int movesMax, int movesPerNodeMax, IReadOnlySet<NodeId>? unfit = null)
    {
        var draft = new PlanBuilder(image, movesMax, movesPerNodeMax, unfit);
        if (draft.HasNothingToDo) return [];

        draft.CountPerTopic();
        draft.MoveOffDrainedNodes();
        draft.Balance();
        return draft.Moves;
    }

    /// <summary>The plan under construction. All arrays use the node table's indexes.</summary>
    private sealed class PlanBuilder
    {
        private readonly NodeTable _nodes;
        private readonly ClusterImage _image;
        private readonly int[] _loads;
        private readonly int[] _movable;
        private readonly int[] _slots;
        private readonly List<TopicDistribution> _topics = [];
        private int _movesLeft;

        public PlanBuilder(ClusterImage image, int movesMax, int movesPerNodeMax, IReadOnlySet<NodeId>? unfit)
        {
            _nodes = new NodeTable(image, unfit);
            _image = image;
            _loads = _nodes.NewCounts();
            _movable = _nodes.NewCounts();
            _slots = _nodes.NewCounts();
            Array.Fill(_slots, movesPerNodeMax);
            _movesLeft = movesMax;
            foreach (var (_, topic) in image.Topics)
            {
                foreach (var partition in topic.Partitions) Count(partition);
            }
        }

        public List<PlannedReassignment> Moves { get; } = [];

        public bool HasNothingToDo =>
            _movesLeft <= 0 || _nodes.Online.Length == 0 || (!IsDraining() && !FindPair(MeanLoad(), out _, out _));

        private void Count(PartitionImage partition)
        {
            _nodes.CountReplicas(partition, _loads);
            if (partition.Move is { } move)
            {
                _movesLeft--;
                TakeSlot(_nodes.IndexOf(move.From));
                TakeSlot(_nodes.IndexOf(move.To));
                return;
            }

            var index = IndexIfMovable(_nodes, partition);
            if (index >= 0) _movable[index]++;
        }

        private void TakeSlot(int index)
        {
            if (index >= 0) _slots[index]--;
        }

        private bool CanBeSource(int index) => _slots[index] > 0 && _movable[index] > 0;

        private bool IsDraining()
        {
            for (var index = 0; index < _nodes.Nodes.Length; index++)
            {
                if (IsDrained(_nodes.Nodes[index]) && CanBeSource(index)) return true;
            }

            return false;
        }

        /// <summary>Counts per topic, in an order that does not depend on hash codes.</summary>
        public void CountPerTopic()
        {
            foreach (var (_, topic) in _image.Topics) _topics.Add(new TopicDistribution(_nodes, topic));
            _topics.Sort((one, other) => string.CompareOrdinal(one.Name, other.Name));
        }

        public void MoveOffDrainedNodes()
        {
            for (var from = 0; from < _nodes.Nodes.Length; from++)
            {
                if (!IsDrained(_nodes.Nodes[from])) continue;
                foreach (var topic in _topics)
                {
                    while (_movesLeft > 0 && CanBeSource(from) && topic.Movable[from] > 0)
                    {
                        var to = Emptiest(topic.ReplicaCounts);
                        if (to < 0) return;
                        Move(topic, from, to);
                    }
                }
            }
        }

        public void Balance()
        {
            var meanLoad = MeanLoad();
            while (_movesLeft > 0 && FindPair(meanLoad, out var from, out var to))
            {
                var topic = MostUneven(from, to);
                Move(topic, from, to);
            }
        }

        /// <summary>The mean load. An overloaded node without movable partitions is excluded, because the other nodes could never reach
        /// that mean.</summary>
        private double MeanLoad()
        {
            var sum = _nodes.Online.Sum(index => (long)_loads[index]);
            var count = _nodes.Online.Length;
            foreach (var index in _nodes.Online.Where(index => _movable[index] == 0).OrderByDescending(index => _loads[index]))
            {
                if (count == 1 || _loads[index] <= (double)sum / count) break;
                sum -= _loads[index];
                count--;
            }

            return (double)sum / count;
        }

        /// <summary>The most loaded source and the least loaded target, if they differ enough. The source must be above the mean and the
        /// target below it, so that no step has to be undone later.</summary>
        private bool FindPair(double meanLoad, out int from, out int to)
        {
            from = -1;
            foreach (var index in _nodes.Online)
            {
                if (CanBeSource(index) && (from < 0 || _loads[index] > _loads[from])) from = index;
            }

            to = Emptiest(null);
            return from >= 0 && to >= 0 && _loads[from] > meanLoad && _loads[to] < meanLoad
                && _loads[from] - _loads[to] > Math.Max(1, ImbalanceTolerance * meanLoad);
        }

        /// <summary>Among the target nodes that can take one more reassignment, returns the one with the fewest replicas of the topic, and
        /// in a tie the fewest overall. Returns −1 if there is none.</summary>
        private int Emptiest(int[]? inTopic)
        {
            var best = -1;
            foreach (var index in _nodes.Targets)
            {
                if (_slots[index] <= 0) continue;
                if (best < 0 || Rank(index).CompareTo(Rank(best)) < 0) best = index;
            }

            return best;

            (int, int) Rank(int index) => (inTopic?[index] ?? 0, _loads[index]);
        }

        private TopicDistribution MostUneven(int from, int to)
        {
            TopicDistribution? best = null;
            foreach (var topic in _topics)
            {
                if (topic.Movable[from] > 0 && (best is null || topic.Difference(from, to) > best.Difference(from, to))) best = topic;
            }

            Check.That(best is not null);
            return best;
        }

        private void Move(TopicDistribution topic, int from, int to)
        {
            Check.That(from != to && _slots[from] > 0 && _slots[to] > 0);
            var number = topic.TakeNext(from, to);
            Moves.Add(new PlannedReassignment(new TopicPartition(topic.Name, number), _nodes.Nodes[from].Id, _nodes.Nodes[to].Id));
            _movesLeft--;
            _slots[from]--;
            _slots[to]--;
            _movable[from]--;
            _loads[from]--;
            _loads[to]++;
        }
    }

    /// <summary>The distribution of one topic over the nodes.</summary>
    private sealed class TopicDistribution
    {
        private readonly NodeTable _nodes;
        private readonly TopicImage _topic;
        private readonly int[] _next;

        public TopicDistribution(NodeTable nodes, TopicImage topic)
        {
            _nodes = nodes;
            _topic = topic;
            ReplicaCounts = nodes.NewCounts();
            Movable = nodes.NewCounts();
            _next = nodes.NewCounts();
            foreach (var partition in topic.Partitions)
            {
                nodes.CountReplicas(partition, ReplicaCounts);
                var index = IndexIfMovable(nodes, partition);
                if (index >= 0) Movable[index]++;
            }
        }

        public string Name => _topic.Name;

        public int[] ReplicaCounts { get; }

        /// <summary>Movable partitions that are not in the plan yet.</summary>
        public int[] Movable { get; }

        public int Difference(int from, int to) => ReplicaCounts[from] - ReplicaCounts[to];

        /// <summary>Takes the next movable partition from the source node, and counts it on the target node.</summary>
        /// <returns>The partition's number.</returns>
        public int TakeNext(int from, int to)
        {
            Check.That(Movable[from] > 0);
            while (IndexIfMovable(_nodes, _topic.Partitions[_next[from]]) != from) _next[from]++;
            Movable[from]--;
            ReplicaCounts[from]--;
            ReplicaCounts[to]++;
            return _topic.Partitions[_next[from]++].Number;
        }
    }

    /// <summary>The node is drained. A node that is only shutting down keeps its replicas.</summary>
    private static bool IsDrained(NodeImage node) => node is { Status: NodeStatus.Draining, IsDrained: true };

    /// <summary>The index of the online node that holds and leads the only replica; −1 if the partition must stay. A partition that
    /// is placed manually or by load moves only if its node is drained or its assigned node is unknown.</summary>
    private static int IndexIfMovable(NodeTable nodes, PartitionImage partition)
    {
        if (partition.IsReassigning || partition.Replicas.Length != 1 || partition.Leader != partition.Replicas[0]) return -1;
        var index = nodes.IndexOf(partition.Leader);
        if (index < 0) return -1;
        var node = nodes.Nodes[index];

        var isUnpinned = partition.Placement switch
        {
            PlacementKind.Automatic => partition.CountedOn is null,
            PlacementKind.CountOnly => partition.TargetReplicaCount == 1,
            PlacementKind.Pinned => partition.PinnedReplicas is [var only] && nodes.IndexOf(only) < 0,
        };
        return IsDrained(node) || (node.Status == NodeStatus.Online && isUnpinned) ? index : -1;
    }
}
