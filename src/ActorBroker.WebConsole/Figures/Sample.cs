using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.WebConsole.Figures;

/// <summary>Records and bytes a second.</summary>
internal readonly record struct Rates(double RecordsIn, double BytesIn, double RecordsOut, double BytesOut)
{
    public static Rates operator +(Rates a, Rates b) => new(a.RecordsIn + b.RecordsIn, a.BytesIn + b.BytesIn, a.RecordsOut + b.RecordsOut, a.BytesOut + b.BytesOut);
}

/// <summary>A node that has answered.</summary>
/// <param name="Rates">Of all topics but the cluster's own.</param>
internal sealed record NodeSample(NodeFigures Figures, Rates Rates, long Bytes, int Fenced);

/// <summary>The numbers of all nodes at one moment. Nothing in it changes once it is made.</summary>
internal sealed class Sample
{
    private readonly Dictionary<NodeId, NodeSample> _nodes = [];
    private readonly Dictionary<string, (Rates Rates, long Bytes)> _topics = [];
    private readonly Dictionary<TopicPartition, ReplicaFigures> _led = [];
    private readonly Dictionary<(TopicPartition, NodeId), long> _replicaBytes = [];

    /// <param name="before">Rates are differences to it; null: there are none yet.</param>
    /// <param name="since">The time since then.</param>
    /// <param name="states">Of groups, by name; null: not all nodes have told them.</param>
    public Sample(IReadOnlyDictionary<NodeId, NodeFigures> nodes, IReadOnlyDictionary<string, string>? states, Sample? before, TimeSpan since)
    {
        foreach (var (node, figures) in nodes)
        {
            Add(node, figures, before?.Node(node)?.Figures, since.TotalSeconds);
        }

        Positions = nodes.Values.SelectMany(node => node.Positions).DistinctBy(each => (each.GroupId, each.Partition)).ToLookup(each => each.GroupId);
        States = states ?? new Dictionary<string, string>();
    }

    /// <summary>By group.</summary>
    public ILookup<string, PositionFigures> Positions { get; }

    /// <summary>By group.</summary>
    public IReadOnlyDictionary<string, string> States { get; }

    public IEnumerable<string> Groups => States.Keys.Union(Positions.Select(group => group.Key));

    public IEnumerable<KeyValuePair<string, Rates>> TopicRates => _topics.Select(topic => KeyValuePair.Create(topic.Key, topic.Value.Rates));

    /// <summary>Why a node that is online has no figures here; null: all have.</summary>
    public string? Trouble { get; init; }

    /// <summary>Those that were asked, and have not answered.</summary>
    public IReadOnlyCollection<NodeId> Silent { get; init; } = [];

    /// <summary>What brokers, connectors and the registry keep for themselves.</summary>
    public static bool IsInternal(string topic) => OwnNames.HasPrefix(topic);

    /// <returns>Null: it has not answered.</returns>
    public NodeSample? Node(NodeId node) => _nodes.GetValueOrDefault(node);

    public Rates RatesOf(string topic) => _topics.GetValueOrDefault(topic).Rates;

    /// <summary>At its leaders: the other replicas have as much again.</summary>
    public long BytesOf(string topic) => _topics.GetValueOrDefault(topic).Bytes;

    /// <returns>Null: no leader has told of it.</returns>
    public ReplicaFigures? Led(TopicPartition partition) => _led.TryGetValue(partition, out var figures) ? figures : null;

    public long BytesAt(TopicPartition partition, NodeId node) => _replicaBytes.GetValueOrDefault((partition, node));

    /// <returns>Null: the partition's end is not known.</returns>
    public long? LagOf(PositionFigures position) => Led(position.Partition) is { } led ? Math.Max(0, led.HighWatermark - position.Offset) : null;

    private void Add(NodeId node, NodeFigures figures, NodeFigures? before, double seconds)
    {
        var earlier = before?.Topics.ToDictionary(topic => topic.Name);
        var (total, bytes, fenced) = (default(Rates), 0L, 0);
        foreach (var topic in figures.Topics)
        {
            var rates = earlier is null ? default : RatesBetween(earlier.GetValueOrDefault(topic.Name), topic, seconds);
            var sum = _topics.GetValueOrDefault(topic.Name);
            foreach (var replica in topic.Replicas)
            {
                var partition = new TopicPartition(topic.Name, replica.Partition);
                _replicaBytes[(partition, node)] = replica.Bytes;
                if (replica is { IsLeader: true, HighWatermark: >= 0 } && _led.TryAdd(partition, replica)) sum.Bytes += replica.Bytes;
                bytes += replica.Bytes;
                fenced += replica.IsFenced ? 1 : 0;
            }

            _topics[topic.Name] = (sum.Rates + rates, sum.Bytes);
            total += IsInternal(topic.Name) ? default : rates;
        }

        _nodes[node] = new NodeSample(figures, total, bytes, fenced);
    }

    /// <summary>Counts begin anew with a node, and with a topic that is made again.</summary>
    private static Rates RatesBetween(TopicFigures? before, TopicFigures now, double seconds)
    {
        return new(Rate(before?.RecordsIn, now.RecordsIn), Rate(before?.BytesIn, now.BytesIn), Rate(before?.RecordsOut, now.RecordsOut), Rate(before?.BytesOut, now.BytesOut));

        double Rate(long? from, long to) => Math.Round(Math.Max(0, to - (from ?? 0)) / Math.Max(seconds, 0.001), 2);
    }
}
