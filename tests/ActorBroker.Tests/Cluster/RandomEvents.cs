using ActorBroker.Cluster;

namespace ActorBroker.Tests.Cluster;

/// <summary>Random events over a few topics, nodes and reassignments, so that many apply to the current state and many do not.</summary>
internal sealed class RandomEvents(int seed)
{
    private static readonly string[] Names = ["orders", "payments", "audit", "clicks"];
    private static readonly Guid[] Ids = [.. Enumerable.Range(1, 6).Select(number => new Guid(number, 0, 0, new byte[8]))];
    private readonly Random _random = new(seed);

    public IMetadataEvent[] Record() => [.. Enumerable.Range(0, _random.Next(1, 4)).Select(_ => Next())];

    public IMetadataEvent Next() => _random.Next(24) switch
    {
        0 => new ClusterCreated(Id()),
        1 =>
            new NodeRegistered(
                Node(), Small(), Id(), $"host-{Small()}", 9092 + Small(), _random.Next(2) == 0 ? null : "rack-a",
                $"akka.tcp://node@10.0.0.{Small()}:2552"),
        2 => new NodeStatusChanged(Node(), Coin(), Coin(), Coin(), Coin()),
        3 => new NodeRemoved(Node()),
        4 or 5 or 6 => new TopicCreated(Id(), Name(), _random.Next(8) == 0, Replicas(), Configs()),
        7 => new TopicDeleted(Id(), Name()),
        8 => new PartitionsAdded(Name(), Replicas()),
        9 => new TopicConfigured(_random.Next(4) == 0 ? "" : Name(), Configs()),
        10 or 11 => new LeadersElected(Node(), [.. Enumerable.Range(0, _random.Next(1, 3)).Select(_ => Led())]),
        12 or 13 =>
            new MovesStarted(
                [.. Enumerable.Range(0, _random.Next(1, 5))
                    .Select(_ => new StartedMove(Id(), Partition(), MoveNumber(), NodeOrNone(), NodeOrNone()))]),
        14 => _random.Next(2) == 0
            ? new MoveFinished(Id(), Partition(), Coin() ? MoveNumber() : -MoveNumber(), _random.Next(-1, 6), NodeOrNone())
            : new MoveCancelled(Id(), Partition(), MoveNumber()),
        15 =>
            new PartitionsPlaced(
                [.. Enumerable.Range(0, _random.Next(1, 5)).Select(
                    _ => new PlacedPartition(Id(), Partition(), _random.Next(-1, 4), Coin() ? null : Coin() ? [-1, -1] : Nodes()))]),
        16 => new NodeThrottled(Node(), new NodeThrottle(Coin() ? 1 + Small() : null, Coin() ? 1 + Small() : null)),
        17 or 18 =>
            new InSyncChanged(
                [.. Enumerable.Range(0, _random.Next(1, 4))
                    .Select(_ => new LaggingReplicas(Id(), Partition(), _random.Next(-1, 6), [Node(), Node()]))]),
        19 =>
            new ReplicasGivenUp(
                [.. Enumerable.Range(0, _random.Next(1, 4))
                    .Select(_ => new RemainingReplica(Id(), Partition(), Node(), _random.Next(-1, 9)))], Coin() ? null : [Id()]),
        20 =>
            new QuotaConfigured(
                new QuotaEntity(Coin() ? QuotaEntity.ClientId : QuotaEntity.Ip, Coin() ? null : Name()),
                Coin() ? [] : new() { [QuotaKey.ProducerByteRate] = 1.5 + Small() }),
        21 => new GroupConfigured(Name(), Coin() ? null : 6000 + Small(), Coin() ? null : 500 + Small()),
        22 => new PartitionsBalanced([new BalancedPartition(Id(), Partition(), Nodes(), NodeOrNone())]),
        _ => new ProducerIdsReserved(_random.Next(10_000)),
    };

    public int Below(int end) => _random.Next(end);

    private LedTopic Led()
    {
        var partitions = Enumerable.Range(0, _random.Next(0, 4)).Select(_ => Partition()).ToArray();
        return new LedTopic(
            Id(), partitions, [.. Enumerable.Range(0, _random.Next(partitions.Length + 3)).Select(_ => _random.Next(-1, 6))]);
    }

    private int[][] Replicas() => [.. Enumerable.Range(0, _random.Next(1, 5)).Select(_ => Nodes())];

    /// <summary>A replica list of one or three nodes.</summary>
    private int[] Nodes()
    {
        var first = Node();
        return Coin() ? [first] : [first, (first + 1) % 4, (first + 3) % 4];
    }

    private Dictionary<string, string> Configs() =>
        Enumerable.Range(0, _random.Next(3)).ToDictionary(number => $"setting.{number}", _ => $"\"ü {Small()}");

    private Guid Id() => Ids[_random.Next(Ids.Length)];

    private string Name() => Names[_random.Next(Names.Length)];

    private int Node() => _random.Next(4);

    private int MoveNumber() => 1 + Small();

    private int NodeOrNone() => _random.Next(-1, 4);

    /// <summary>A partition number, which is sometimes negative or beyond the topic's last partition.</summary>
    private int Partition() => _random.Next(10) == 0 ? _random.Next(-2, 9) : _random.Next(4);

    private int Small() => _random.Next(5);

    private bool Coin() => _random.Next(2) == 0;
}
