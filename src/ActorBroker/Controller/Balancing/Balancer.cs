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
    /// <param name="space">Null: every replica fits.</param>
    /// <returns>At most one reassignment per partition, and none for a partition that has one in progress.</returns>
    /// <remarks>Cost: one pass over the partitions; when there is something to do, one more, and one over the topics for each
    /// move.</remarks>
    public static IReadOnlyList<PlannedReassignment> Plan(
        ClusterImage image, int movesMax, int movesPerNodeMax, IReadOnlySet<NodeId>? unfit = null, SpaceBudget? space = null)
    {
        var draft = new PlanBuilder(image, movesMax, movesPerNodeMax, unfit, space);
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
        private readonly SpaceBudget? _space;
        private readonly int[] _loads;
        private readonly int[] _movable;
        private readonly int[] _slots;
        private readonly List<TopicDistribution> _topics = [];

        /// <summary>The pairs whose target has room for none of the source's partitions.</summary>
        private readonly HashSet<(int From, int To)> _blocked = [];
        private int _movesLeft;

        public PlanBuilder(ClusterImage image, int movesMax, int movesPerNodeMax, IReadOnlySet<NodeId>? unfit, SpaceBudget? space)
        {
            _space = space;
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
            _movesLeft <= 0 || _nodes.Online.Length == 0 || (!IsDraining() && FindPair(MeanLoad()) is null);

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
                    foreach (var partition in topic.MovableOn(from).ToArray())
                    {
                        if (_movesLeft <= 0 || !CanBeSource(from)) break;
                        if (FindDrainTarget(topic, partition) is { } to) Move(topic, partition, from, to);
                    }
                }
            }
        }

        public void Balance()
        {
            var meanLoad = MeanLoad();
            while (_movesLeft > 0 && FindPair(meanLoad) is var (from, to))
            {
                if (FindMostUneven(from, to) is var (topic, partition)) Move(topic, partition, from, to);
                else _blocked.Add((from, to));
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
        private (int From, int To)? FindPair(double meanLoad) => (
            from source in _nodes.Online
            where CanBeSource(source) && _loads[source] > meanLoad
            orderby _loads[source] descending
            from target in _nodes.Targets.Where(index => _slots[index] > 0 && _loads[index] < meanLoad).OrderBy(index => _loads[index])
            where _loads[source] - _loads[target] > Math.Max(1, ImbalanceTolerance * meanLoad) && !_blocked.Contains((source, target))
            select ((int, int)?)(source, target)).FirstOrDefault();

        /// <summary>Among the target nodes that have room and can take one more reassignment, returns the one with the fewest replicas of
        /// the topic, and in a tie the fewest overall.</summary>
        private int? FindDrainTarget(TopicDistribution topic, PartitionImage partition)
        {
            var targets = Array.ConvertAll(_nodes.Targets, index => _nodes.Nodes[index].Id);
            return (_space?.WithRoom(topic.Id, partition, targets) ?? targets).Select(_nodes.IndexOf).Where(index => _slots[index] > 0)
                .OrderBy(index => (topic.ReplicaCounts[index], _loads[index])).Cast<int?>().FirstOrDefault();
        }

        /// <summary>A partition that fits on the target, of the topic whose counts on the two nodes differ most.</summary>
        private (TopicDistribution Topic, PartitionImage Partition)? FindMostUneven(int from, int to)
        {
            (TopicDistribution Topic, PartitionImage Partition)? best = null;
            foreach (var topic in _topics)
            {
                if (topic.Difference(from, to) <= best?.Topic.Difference(from, to)) continue;
                if (topic.MovableOn(from).FirstOrDefault(each => Fits(topic, each)) is { } partition) best = (topic, partition);
            }

            return best;

            bool Fits(TopicDistribution topic, PartitionImage partition) =>
                _space?.FitsToBalance(topic.Id, partition, _nodes.Nodes[to].Id) != false;
        }

        private void Move(TopicDistribution topic, PartitionImage partition, int from, int to)
        {
            Check.That(from != to && _slots[from] > 0 && _slots[to] > 0);
            topic.Take(partition, from, to);
            _space?.Take(topic.Id, partition, _nodes.Nodes[to].Id);
            Moves.Add(
                new PlannedReassignment(new TopicPartition(topic.Name, partition.Number), _nodes.Nodes[from].Id, _nodes.Nodes[to].Id));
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
        private readonly TopicImage _topic;
        private readonly List<PartitionImage>?[] _movable;

        public TopicDistribution(NodeTable nodes, TopicImage topic)
        {
            _topic = topic;
            ReplicaCounts = nodes.NewCounts();
            _movable = new List<PartitionImage>?[nodes.Nodes.Length];
            foreach (var partition in topic.Partitions)
            {
                nodes.CountReplicas(partition, ReplicaCounts);
                var index = IndexIfMovable(nodes, partition);
                if (index >= 0) (_movable[index] ??= []).Add(partition);
            }
        }

        public Guid Id => _topic.Id;

        public string Name => _topic.Name;

        public int[] ReplicaCounts { get; }

        /// <summary>The node's movable partitions that are not in the plan yet.</summary>
        public List<PartitionImage> MovableOn(int index) => _movable[index] ?? [];

        public int Difference(int from, int to) => ReplicaCounts[from] - ReplicaCounts[to];

        /// <summary>Takes a movable partition from the source node, and counts it on the target node.</summary>
        public void Take(PartitionImage partition, int from, int to)
        {
            var wasMovable = _movable[from]?.Remove(partition) == true;
            Check.That(wasMovable);
            ReplicaCounts[from]--;
            ReplicaCounts[to]++;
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
