using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

/// <summary>A cluster whose topic has a known traffic and size per partition. It makes the nodes' reports, and carries out plans.</summary>
internal sealed class LoadedCluster
{
    public const string Topic = "orders";
    public const double MiB = ByteSizes.MiB;
    public const long GiB = ByteSizes.GiB;

    public LoadedCluster(ClusterImage image)
    {
        State = MetadataState.Empty with { Image = image };
        (Rates, Sizes) = (new double[Partitions.Length], new long[Partitions.Length]);
    }

    public MetadataState State { get; set; }

    public ClusterImage Image => State.Image;

    public PartitionImage[] Partitions => [.. Image.Topics[Topic].Partitions];

    /// <summary>Bytes per second, by partition.</summary>
    public double[] Rates { get; }

    public long[] Sizes { get; }

    public ClusterLimits Limits { get; set; } = new(64, 32, default, default, default, default, default, 1000);

    public Func<ReportLoad, ReportLoad> Adjust { get; set; } = report => report;

    /// <summary>Whether a count-based balancer would move anything.</summary>
    public bool IsUnevenByCount =>
        Balancer.Plan(Image, 99, 99).Count + ReplicaBalancer.Plan(Image, 99, 99).Count + LeaderBalancer.Plan(Image, 99).Count > 0;

    public double[] TrafficByNode() => [.. InService().Select(node => Led(node).Sum(each => Rates[each.Number]))];

    public double[] DiskByNode() => [.. InService().Select(node => Held(node).Sum(each => (double)Sizes[each.Number]))];

    public ReportLoad[] Reports() => [.. Image.Nodes.Keys.Select(node => Adjust(new ReportLoad(
        node.Value, LoadSettings.Default.Window, IsComplete: true,
        [.. Led(node).Select(each => new PartitionTraffic(Image.Topics[Topic].Id, each.Number, Traffic.Steady(Rates[each.Number], 0)))],
        default,
        [.. Held(node).Select(each => new ReplicaSize(Image.Topics[Topic].Id, each.Number, Sizes[each.Number]))],
        OtherDiskBytes: 0, FreeBytes: long.MaxValue)))];

    public LoadPlan Plan(LoadKind? unfinished = null, bool mustBeSustained = true) =>
        new LoadPlanner(Image, Reports(), Limits, _ => false).Plan(mustBeSustained, unfinished);

    /// <summary>Plans and carries out steps until there are none.</summary>
    public List<LoadStep> Balance(Action<LoadPlan>? check = null)
    {
        List<LoadStep> steps = [];
        for (var plan = Plan(); plan.Steps.Length > 0; plan = Plan(plan.Unfinished))
        {
            check?.Invoke(plan);
            steps.AddRange(plan.Steps);
            Assert.True(steps.Count <= 2 * Rates.Length, "planning does not converge");
            State = State.Apply(LoadBalancer.EventsOf(plan.Steps, Image, State.MoveNumbersEnd), 0);
            FinishMoves();
        }

        return steps;
    }

    /// <summary>Lets the count-based balancers finish, as they do before any step by load.</summary>
    public void BalanceByCount()
    {
        var id = Image.Topics[Topic].Id;
        FinishMoves();
        while (IsUnevenByCount)
        {
            if (Balancer.Plan(Image, 1, 1).Concat(ReplicaBalancer.Plan(Image, 1, 1)).ToArray() is [var (name, from, to), ..])
            {
                State = State.Apply(new MovesStarted([new(id, name.Partition, State.MoveNumbersEnd, from.Value, to.Value)]));
            }
            else
            {
                var (partition, order) = LeaderBalancer.Plan(Image, 1)[0];
                State = State.Apply(new PartitionsPlaced([new(id, partition.Partition, -1, [.. order.Select(node => node.Value)])]))
                    .Apply(new PartitionsPlaced([new(id, partition.Partition, -1)]));
            }

            FinishMoves();
        }
    }

    /// <summary>Also lets the preferred leaders lead.</summary>
    private void FinishMoves()
    {
        while (Array.Find(Partitions, each => each.IsReassigning) is { Move: { } move } partition)
        {
            State = State.Apply(
                new MoveFinished(Image.Topics[Topic].Id, partition.Number, move.Number, partition.Epoch.Value, partition.Leader.Value));
        }

        var led = Array.ConvertAll(Partitions, each => each with { Leader = Image.PreferredLeaderOf(each) });
        State = State with { Image = Image.WithTopic(Topic, led) };
    }

    private IEnumerable<NodeId> InService() =>
        Image.OnlineNodes.Where(node => node.Status == NodeStatus.Online).Select(node => node.Id);

    private IEnumerable<PartitionImage> Led(NodeId node) => Partitions.Where(each => each.Leader == node);

    private IEnumerable<PartitionImage> Held(NodeId node) => Partitions.Where(each => each.Replicas.Contains(node));
}
