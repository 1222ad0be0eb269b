using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>A single node with partitions of random sizes grows into a cluster of small and unequal disks, with default settings. It is
/// then drained, disks are replaced, and another program takes space. <see cref="SpaceChecker"/> watches all along. What did not fit is
/// reported, and moves once there is space.</summary>
internal sealed class SmallDisks(int seed, Trace trace) : ClusterScenario(seed, nodeCount: 4, trace, Lasting)
{
    /// <summary>The defaults of the node program. An embedded node has no trash and no reserves.</summary>
    private const string Lasting = $"broker.data-dir = \"{Node.DataFolder}\", broker.cluster.trash-retention = 24h";
    private const string Single = "single", Grown = "grown", Large = "large", Steady = "steady", Deleted = "deleted";
    private const int SinglePartitions = 6, GrownPartitions = 2, RecordBytes = 50_000, LargeDiskBytes = 200 << 20;
    private static readonly TimeSpan StepTime = TimeSpan.FromSeconds(25), Limit = TimeSpan.FromMinutes(2);

    private readonly Dictionary<TopicPartition, long> _bytes = [];
    private SpaceChecker? _checker;

    protected override int InitialNodes => 1;

    protected override string Summary => $"{_checker?.Moves} moves of {_bytes.Values.Sum() >> 10} KiB";

    private Node First => Nodes[0];

    /// <summary>It has the live topic and the trash that a copy would harm.</summary>
    private Node Small => Nodes[1];

    private ClusterImage Image => Nodes.Select(node => node.Metadata.Current).MaxBy(image => image.Version)!;

    private SpaceChecker Checker => _checker ??= new(World, Nodes, () => Image, _bytes.GetValueOrDefault);

    protected override async Task RunAsync()
    {
        Array.ForEach(Nodes, node => node.Disk.Size = node == First ? LargeDiskBytes : World.Random.Next(3 << 20, 7 << 20));
        await CreateAsync(new NewTopic(Single, SinglePartitions, ReplicationFactor: 1), recordsMin: 1, recordsMax: 70);
        await CreateAsync(new NewTopic(Grown, GrownPartitions), recordsMin: 1, recordsMax: 12);
        await CreateAsync(new NewTopic(Large, Partitions: 1, ReplicationFactor: 1), recordsMin: 70, recordsMax: 70);
        await MoveLargeAsync(First);
        await Client.Admin.AlterConfigsAsync(Large, new Dictionary<string, string> { ["follower.replication.throttled.replicas"] = "*" });
        _ = Checker.WatchAsync();
        try
        {
            await JoinAsync(Small);
            await CreateOnSmallNodeAsync(Deleted);
            await Client.Admin.DeleteTopicAsync(Deleted);
            await RequireAsync("the topic is in the trash", () => Image.HiddenTopics.Any());
            await CreateOnSmallNodeAsync(Steady);
            var load = new SteadyLoad(World, Client, Steady, partitions: 1);
            load.Start();
            await ChangeClusterAsync();
            await EnlargeDisksAsync();
            (await load.StopAndCheckAsync()).ToList().ForEach(Report);
        }
        finally
        {
            Checker.Problems.ToList().ForEach(Report);
        }
    }

    private async Task ChangeClusterAsync()
    {
        await World.Pause(StepTime);
        await JoinAsync(Nodes[2]);
        await World.Pause(StepTime);
        await JoinAsync(Nodes[3]);
        Func<Task>[] steps = [ReplaceDiskAsync, TakeSpaceBeforeCopyAsync, TakeSpaceDuringCopyAsync];
        World.Random.Shuffle(steps);
        foreach (var step in steps)
        {
            await World.Pause(StepTime);
            await step();
        }

        await Client.Admin.DrainNodeAsync(First.Id);
        await World.Pause(StepTime);
        if (!await WithinAsync(Limit, () => IsDrained() || Nodes.Any(node => node.Metadata.SpaceWait is not null)))
        {
            Report("the drain makes no progress, and nothing says why");
        }
    }

    /// <summary>The replicas that are lost have other copies, but may not fit on the new disk.</summary>
    private async Task ReplaceDiskAsync()
    {
        var node = Nodes[World.Random.Next(2, Nodes.Length)];
        var partitions = Image.Topics.Values.SelectMany(topic => topic.Partitions).Where(partition => partition.Involves(node.Id));
        if (partitions.Any(partition => partition is not { Replicas.Length: 3, Move: null, OutOfSync: null })) return;
        node.Replace();
        (node.Disk.Size, node.IsKeptDown) = (World.Random.Next(2 << 20, 3 << 20), false);
        await JoinAsync(node);
    }

    /// <summary>The metadata leader usually still has a report of much space when the copy begins.</summary>
    private Task TakeSpaceBeforeCopyAsync() => WithSpaceOnSmallNodeAsync(async () =>
    {
        Checker.LeaveRoom(Small, bytes: 400_000);
        await World.Pause(Small.Settings.Space.CheckInterval);
        try
        {
            await MoveLargeAsync(Small);
        }
        catch (BrokerException refused) when (refused.Message.Contains("has room for", StringComparison.Ordinal))
        {
            // A new report has arrived in between.
        }
    });

    /// <summary>The disk falls below the mark for purging, and only the copy's end brings it above again.</summary>
    private Task TakeSpaceDuringCopyAsync() => WithSpaceOnSmallNodeAsync(async () =>
    {
        await ThrottleAsync(100_000);
        await MoveLargeAsync(Small);
        var name = new TopicPartition(Large, 0);
        await RequireAsync("the copy has begun", () => Small.Directory.FindAny(name)?.Metrics?.Bytes > 500_000);
        Checker.LeaveRoom(Small, bytes: -50_000);
        await RequireAsync("the copy is cancelled", () => !Image.Partition(name)!.Involves(Small.Id));
        await ThrottleAsync(long.MaxValue);
    });

    private async Task WithSpaceOnSmallNodeAsync(Func<Task> step)
    {
        var size = Small.Disk.Size;
        Small.Disk.Size += 12 << 20;
        await World.Pause(StepTime);
        await step();
        await World.Pause(StepTime);
        await MoveLargeAsync(First);
        (Small.Disk.Size, Small.Disk.BytesMax) = (Math.Max(size, Small.Disk.BytesUsed + (1 << 20)), long.MaxValue);
        Checker.OnSpaceTaken();
    }

    private Task MoveLargeAsync(Node to) => Client.Admin.ReassignPartitionsAsync([new TopicPartition(Large, 0)], [to.Id]);

    private Task ThrottleAsync(long rate) =>
        Client.Admin.AlterConfigsAsync(Small.Id, new Dictionary<string, string> { ["follower.replication.throttled.rate"] = $"{rate}" });

    private async Task EnlargeDisksAsync()
    {
        Array.ForEach(Nodes, node => node.Disk.Size = LargeDiskBytes);
        await RequireAsync("the drain ends once there is space", IsDrained);
        await RequireAsync("the default topic has three replicas", () => Image.Topic(Grown)!.Partitions.All(HasThreeReplicas));
        await RequireAsync("no node reports a wait", () => Nodes.All(node => node.Metadata.SpaceWait is null));
        await RequireAsync("every replica is in sync", () => !LeaderInvariant.Violations(Nodes).Any());
        if (Image.Topic(Single)!.Partitions.Any(partition => partition.Replicas.Length != 1)) Report("a chosen replication factor changed");
        foreach (var (name, bytes) in _bytes)
        {
            var shortest = Image.Partition(name)!.Replicas.Min(node => Nodes[node.Value - 1].LogOf(name).Length);
            if (shortest < bytes) Report($"a replica of {name} has {shortest} of {bytes} bytes");
        }

        static bool HasThreeReplicas(PartitionImage partition) => partition is { Replicas.Length: 3, Move: null };
    }

    private bool IsDrained() => !Image.Topics.Values.SelectMany(topic => topic.Partitions).Any(partition => partition.Involves(First.Id));

    private async Task CreateAsync(NewTopic topic, int recordsMin, int recordsMax)
    {
        await Client.Admin.CreateTopicAsync(topic);
        for (var number = 0; number < topic.Partitions; number++)
        {
            await WriteAsync(topic.Name, number, World.Random.Next(recordsMin, recordsMax + 1));
            var name = new TopicPartition(topic.Name, number);
            _bytes[name] = First.LogOf(name).Length;
        }
    }

    private async Task CreateOnSmallNodeAsync(string topic)
    {
        await Client.Admin.CreateTopicAsync(new NewTopic(topic, Partitions: 1, ReplicationFactor: 1));
        await Client.Admin.ReassignPartitionsAsync([new TopicPartition(topic, 0)], [Small.Id]);
        await RequireAsync($"{topic} is on the small node", () => Image.Topic(topic)!.Partitions[0] is { Move: null } only
            && only.Leader == Small.Id);
        await WriteAsync(topic, 0, topic == Deleted ? 4 : 0);
    }

    private async Task WriteAsync(string topic, int partition, int records)
    {
        await using var producer = Client.CreateProducer<string, byte[]>();
        for (var i = 0; i < records; i++)
        {
            var value = new byte[RecordBytes];
            World.Random.NextBytes(value);
            await producer.SendAsync(new ProducerRecord<string, byte[]>(topic, null, value) { Partition = partition });
        }
    }

    private Task JoinAsync(Node node)
    {
        node.Start();
        return RequireAsync($"node {node.Id} has joined", () => node.Metadata.Current.IsOnline(node.Id));
    }

    private async Task RequireAsync(string what, Func<bool> condition)
    {
        if (!await WithinAsync(Limit, condition)) throw new TimeoutException($"expected within {Limit}: {what}");
    }
}
