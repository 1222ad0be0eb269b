using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Balancing;

/// <summary>Plans reassignments of single-replica partitions: off draining nodes first, then from the most to the least loaded nodes. Other partitions count as load, and are handled by <see cref="ReplicaPlanner"/> and <see cref="ReplicaBalancer"/>.</summary>
internal static class Balancer
{
    /// <summary>The tolerated imbalance between two nodes, as a fraction of the mean. A reassignment copies a whole log.</summary>
    internal const double TolerableShare = 0.05;

    internal readonly record struct PlannedMove(TopicPartition Partition, NodeId From, NodeId To);

    /// <summary>The reassignments to start now. Repeated planning converges, because each balancing step goes to a node with at least two partitions fewer.</summary>
    /// <param name="movesMax">The limit of concurrent reassignments in the cluster, including those in progress.</param>
    /// <param name="movesPerNodeMax">The same limit per source or target node.</param>
    /// <returns>At most one reassignment per partition, and none for a partition that has one in progress.</returns>
    /// <remarks>Cost: one pass over the partitions; when there is something to do, one more, and one over the topics for each move.</remarks>
    public static IReadOnlyList<PlannedMove> Plan(ClusterImage image, int movesMax, int movesPerNodeMax)
    {
        var draft = new Draft(image, movesMax, movesPerNodeMax);
        if (draft.HasNothingToDo) return [];

        draft.SpreadTopics();
        draft.EmptyDraining();
        draft.Balance();
        return draft.Moves;
    }

    /// <summary>The plan under construction. All arrays use the node table's indexes.</summary>
    private sealed class Draft
    {
        private readonly NodeTable _nodes;
        private readonly ClusterImage _image;
        private readonly int[] _loads;
        private readonly int[] _movable;
        private readonly int[] _slots;
        private readonly List<Spread> _topics = [];
        private int _movesLeft;

        public Draft(ClusterImage image, int movesMax, int movesPerNodeMax)
        {
            _nodes = new NodeTable(image);
            _image = image;
            _loads = _nodes.Zeros();
            _movable = _nodes.Zeros();
            _slots = _nodes.Zeros();
            Array.Fill(_slots, movesPerNodeMax);
            _movesLeft = movesMax;
            foreach (var (_, topic) in image.Topics)
            {
                foreach (var partition in topic.Partitions) Count(partition);
            }
        }

        public List<PlannedMove> Moves { get; } = [];

        public bool HasNothingToDo => _movesLeft <= 0 || _nodes.Online.Length == 0 || (!IsDraining() && !FindPair(Level(), out _, out _));

        private void Count(PartitionImage partition)
        {
            _nodes.CountReplicas(partition, _loads);
            if (partition.Move is { } move)
            {
                _movesLeft--;
                TakeSlot(_nodes.PlaceOf(move.From));
                TakeSlot(_nodes.PlaceOf(move.To));
                return;
            }

            var place = PlaceIfMovable(_nodes, partition);
            if (place >= 0) _movable[place]++;
        }

        private void TakeSlot(int place)
        {
            if (place >= 0) _slots[place]--;
        }

        private bool CanGive(int place) => _slots[place] > 0 && _movable[place] > 0;

        private bool IsDraining()
        {
            for (var place = 0; place < _nodes.Nodes.Length; place++)
            {
                if (IsEmptied(_nodes.Nodes[place]) && CanGive(place)) return true;
            }

            return false;
        }

        /// <summary>Counts per topic, in an order that does not depend on hash codes.</summary>
        public void SpreadTopics()
        {
            foreach (var (_, topic) in _image.Topics) _topics.Add(new Spread(_nodes, topic));
            _topics.Sort((one, other) => string.CompareOrdinal(one.Name, other.Name));
        }

        public void EmptyDraining()
        {
            for (var from = 0; from < _nodes.Nodes.Length; from++)
            {
                if (!IsEmptied(_nodes.Nodes[from])) continue;
                foreach (var topic in _topics)
                {
                    while (_movesLeft > 0 && CanGive(from) && topic.Movable[from] > 0)
                    {
                        var to = Emptiest(topic.Held);
                        if (to < 0) return;
                        Move(topic, from, to);
                    }
                }
            }
        }

        public void Balance()
        {
            var level = Level();
            while (_movesLeft > 0 && FindPair(level, out var from, out var to))
            {
                var topic = MostUneven(from, to);
                Move(topic, from, to);
            }
        }

        /// <summary>The mean load. An overloaded node without movable partitions is excluded, because the other nodes could never reach that mean.</summary>
        private double Level()
        {
            var sum = _nodes.Online.Sum(place => (long)_loads[place]);
            var count = _nodes.Online.Length;
            foreach (var place in _nodes.Online.Where(place => _movable[place] == 0).OrderByDescending(place => _loads[place]))
            {
                if (count == 1 || _loads[place] <= (double)sum / count) break;
                sum -= _loads[place];
                count--;
            }

            return (double)sum / count;
        }

        /// <summary>The most loaded source and the least loaded target, if they differ enough. The source must be above the mean and the target below it, so that no step has to be undone later.</summary>
        private bool FindPair(double level, out int from, out int to)
        {
            from = -1;
            foreach (var place in _nodes.Online)
            {
                if (CanGive(place) && (from < 0 || _loads[place] > _loads[from])) from = place;
            }

            to = Emptiest(null);
            return from >= 0 && to >= 0 && _loads[from] > level && _loads[to] < level
                && _loads[from] - _loads[to] > Math.Max(1, TolerableShare * level);
        }

        /// <summary>The online node with the fewest partitions of a topic, then of all, that can take one more; −1 for none.</summary>
        private int Emptiest(int[]? inTopic)
        {
            var best = -1;
            foreach (var place in _nodes.Online)
            {
                if (_slots[place] <= 0) continue;
                if (best < 0 || Rank(place).CompareTo(Rank(best)) < 0) best = place;
            }

            return best;

            (int, int) Rank(int place) => (inTopic?[place] ?? 0, _loads[place]);
        }

        private Spread MostUneven(int from, int to)
        {
            Spread? best = null;
            foreach (var topic in _topics)
            {
                if (topic.Movable[from] > 0 && (best is null || topic.Difference(from, to) > best.Difference(from, to))) best = topic;
            }

            Check.That(best is not null);
            return best;
        }

        private void Move(Spread topic, int from, int to)
        {
            Check.That(from != to && _slots[from] > 0 && _slots[to] > 0);
            var number = topic.TakeNext(from, to);
            Moves.Add(new PlannedMove(new TopicPartition(topic.Name, number), _nodes.Nodes[from].Id, _nodes.Nodes[to].Id));
            _movesLeft--;
            _slots[from]--;
            _slots[to]--;
            _movable[from]--;
            _loads[from]--;
            _loads[to]++;
        }
    }

    /// <summary>The distribution of one topic over the nodes.</summary>
    private sealed class Spread
    {
        private readonly NodeTable _nodes;
        private readonly TopicImage _topic;
        private readonly int[] _next;

        public Spread(NodeTable nodes, TopicImage topic)
        {
            _nodes = nodes;
            _topic = topic;
            Held = nodes.Zeros();
            Movable = nodes.Zeros();
            _next = nodes.Zeros();
            foreach (var partition in topic.Partitions)
            {
                nodes.CountReplicas(partition, Held);
                var place = PlaceIfMovable(nodes, partition);
                if (place >= 0) Movable[place]++;
            }
        }

        public string Name => _topic.Name;

        public int[] Held { get; }

        /// <summary>Movable partitions that are not in the plan yet.</summary>
        public int[] Movable { get; }

        public int Difference(int from, int to) => Held[from] - Held[to];

        /// <summary>Takes the next movable partition of a node and counts it at the other one.</summary>
        /// <returns>The partition's number.</returns>
        public int TakeNext(int from, int to)
        {
            Check.That(Movable[from] > 0);
            while (PlaceIfMovable(_nodes, _topic.Partitions[_next[from]]) != from) _next[from]++;
            Movable[from]--;
            Held[from]--;
            Held[to]++;
            return _topic.Partitions[_next[from]++].Number;
        }
    }

    /// <summary>The node is drained. A node that is only shutting down keeps its replicas.</summary>
    private static bool IsEmptied(NodeImage node) => node is { Status: NodeStatus.Draining, IsDrained: true };

    /// <summary>The index of the online node that holds and leads the only replica; −1 if the partition must stay. A manually placed partition moves only if its node is drained or its assigned node is unknown.</summary>
    private static int PlaceIfMovable(NodeTable nodes, PartitionImage partition)
    {
        if (partition.Move is not null || partition.Replicas.Length != 1 || partition.Leader != partition.Replicas[0]) return -1;
        var place = nodes.PlaceOf(partition.Leader);
        if (place < 0) return -1;
        var node = nodes.Nodes[place];
        var isUnpinned = partition.Placed is null || (partition.Placed is [var only] && nodes.PlaceOf(only) < 0);
        return IsEmptied(node) || (node.Status == NodeStatus.Online && isUnpinned) ? place : -1;
    }
}
