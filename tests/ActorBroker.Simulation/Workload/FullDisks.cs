using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;
using ActorBroker.Storage;

namespace ActorBroker.Simulation.Workload;

/// <summary>Small disks are filled by replication and by another program. No acknowledged record is lost, deletions keep working, and
/// every node recovers in the process that it started with.</summary>
internal sealed class FullDisks(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, $"{Settings}\nbroker.partition.idle-timeout = {(seed % 2 == 0 ? 1 : 60)}s")
{
    private const string Settings = """
        broker.data-dir = "/data"
        broker.storage { free-percent-min = 50, free-bytes-min = 800k, retention-check-interval = 1s }
        """;

    // The free-space threshold equals free-bytes-min in the settings above.
    private const int FreeBytesThreshold = 800 * 1024, SmallBytes = 4 << 20, LargeBytes = 64 << 20, RecordBytes = 16 * 1024;
    private const string Bulk = "bulk", Steady = "steady";
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);
    private int _acknowledged;

    protected override string Summary => $"{_acknowledged} records through full disks";

    private ActorBroker.Cluster.ClusterImage Image => Nodes.Select(node => node.Metadata.Current).MaxBy(image => image.Version)!;

    protected override async Task RunAsync()
    {
        var small = AnyNode;
        Array.ForEach(Nodes, node => node.Disk.Size = node == small ? SmallBytes : LargeBytes);
        var processes = Array.ConvertAll(Nodes, node => node.Machine);
        await Client.Admin.CreateTopicAsync(new NewTopic(Steady, Nodes.Length, Nodes.Length));
        await Client.Admin.CreateTopicAsync(
            new NewTopic(Bulk, Nodes.Length, Nodes.Length, new Dictionary<string, string> { ["segment.bytes"] = "100000" }));

        await FillByReplicationAsync(small);
        await RunShortOnAMajorityAsync();
        await CommitOffsetsOnFullDisksAsync();
        await FillUnderLoadAsync([AnyNode]);
        await FillUnderLoadAsync(Nodes);
        await DeleteOnFullDisksAsync();
        if (!processes.SequenceEqual(Nodes.Select(node => node.Machine)))
        {
            Report("a node was restarted");
        }

        await StartOnFullDiskAsync(AnyNode);
    }

    private static long Free(Node node) => node.Disk.MeasureDisk("/").Usable;

    private static DiskSpace SpaceOf(Node node) => NodeStorage.Of(node.Machine!.System).Space;

    private static bool HasFailedReplica(Node node) => node.Directory.Routes.Values.Any(route => route.IsOffline);

    private static void Fill(Node node, int leaving = 0) => node.Disk.BytesMax = node.Disk.BytesUsed + leaving;

    private async Task FillByReplicationAsync(Node small)
    {
        await WriteAsync(Steady, Nodes.Length, bytes: 10);
        await WriteBulkAsync(SmallBytes * 3 / 2);
        await RequireAsync("the small node leaves the ISR", () => Image.Topic(Bulk)!.Partitions.All(each => each.OutOfSync is not null));

        // The small node stays in the ISR of idle partitions, so it would normally get their leadership back 30 s after it loses it.
        var heal = Isolate(small);
        await RequireAsync("other nodes lead", () => Image.Topic(Steady)!.Partitions.All(each => each.Leader != small.Id));
        heal();
        Node[] others = [.. Nodes.Where(node => node != small)];
        var (elections, used) = (small.Directory.Elections, small.Disk.BytesUsed);
        var reads = others.Sum(node => node.Disk.BytesRead);
        await World.Pause(TimeSpan.FromSeconds(45));
        Require("a follower stops before its disk is full", Free(small) >= FreeBytesThreshold / 8 && !HasFailedReplica(small));
        Require("a follower that is short of space takes no records", small.Disk.BytesUsed - used < RecordBytes);
        Require("its leaders do not keep sending", others.Sum(node => node.Disk.BytesRead) - reads < FreeBytesThreshold);
        Require("it does not become a leader", small.Directory.Elections == elections);

        await SetRetentionAsync(200_000);
        await RequireHealthyAsync("retention has freed the follower's disk");
        await SetRetentionAsync(-1);
    }

    private async Task RunShortOnAMajorityAsync()
    {
        await using var producer = Client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = "before-the-shortage" });
        await using var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(new ProducerRecord<string, string>(Bulk, null, "committed later") { Partition = 0 });
        var name = new TopicPartition(Bulk, 0);
        var leader = Nodes.First(node => node.Directory.FindLeader(name) is not null);
        var followers = Array.FindAll(Nodes, node => node != leader);
        Array.ForEach(followers, node => Fill(node, leaving: FreeBytesThreshold * 3 / 4));
        await World.Pause(TimeSpan.FromSeconds(2));

        var batch = new BatchWriter();
        batch.Add(-1, NullableBytes.Null, new byte[1]);
        using var connection = await Calls.TryConnectAsync(leader.Id.Value);
        var response = await Calls.TryAskAsync<ProduceResponse>(connection!, new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = Bulk, PartitionData = [new() { Index = 0, Records = batch.ToArray() }] }],
        });
        var error = (ErrorCode?)response?.Responses[0].PartitionResponses[0].ErrorCode;
        Require($"a producer gets a retriable error without a majority, not '{error}'", error == ErrorCode.NotEnoughReplicas);

        var metrics = leader.Directory.Find(name)!.Metrics!;
        var end = metrics.HighWatermark;
        await transaction.CommitAsync();
        await RequireAsync("the transaction's marker commits", () => metrics.HighWatermark > end);
        await MakeRoomAsync("the majority has space again");
    }

    /// <summary>Internal topics still accept writes when producers are already refused, but leave the last free bytes for
    /// deletions.</summary>
    private async Task CommitOffsetsOnFullDisksAsync()
    {
        var partition = new TopicPartition(Steady, 0);
        await CommitAsync();
        Array.ForEach(Nodes, node => Fill(node, leaving: FreeBytesThreshold / 2));
        await World.Pause(TimeSpan.FromSeconds(2));
        await CommitAsync();

        var coordinator = Nodes.MaxBy(node => node.Directory.Routes.Where(route => route.Key.Topic == "__consumer_offsets")
            .Sum(route => route.Value.Role == Partitions.PartitionRole.Leader ? route.Value.Metrics!.End : 0))!;
        Fill(coordinator, leaving: FreeBytesThreshold / 10);
        await World.Pause(TimeSpan.FromSeconds(2));
        Fill(coordinator, leaving: FreeBytesThreshold / 10);    // again: the votes for its successors may have released a reserve
        await World.Pause(TimeSpan.FromSeconds(2));
        var bytes = OffsetBytes(coordinator);
        await CommitAsync();
        Require("another node takes over the offsets of a node whose disk is nearly full", OffsetBytes(coordinator) == bytes);
        await MakeRoomAsync("the coordinators have space again");

        Task CommitAsync() =>
            Client.Admin.AlterGroupOffsetsAsync("group", new Dictionary<TopicPartition, Offset> { [partition] = Offset.Zero });

        static long OffsetBytes(Node node) =>
            node.Directory.Routes.Where(route => route.Key.Topic == "__consumer_offsets").Sum(route => route.Value.Metrics!.Bytes);
    }

    /// <summary>The disks stay completely full even if the node frees space, so writes of segments, votes and the metadata log all
    /// fail.</summary>
    private async Task FillUnderLoadAsync(Node[] full)
    {
        var topic = $"load-{full.Length}";
        await Client.Admin.CreateTopicAsync(new NewTopic(topic, Nodes.Length, Nodes.Length));
        await Client.Admin.CreateTopicAsync(new NewTopic($"{topic}-deleted", Nodes.Length, Nodes.Length));
        await WriteAsync($"{topic}-deleted", Nodes.Length, bytes: 10);
        var load = new SteadyLoad(World, Client, topic, Nodes.Length);
        load.Start();
        await World.Pause(TimeSpan.FromSeconds(1) + World.UpTo(TimeSpan.FromSeconds(1)));
        Array.ForEach(full, node => node.Disk.BytesMax = 0);
        var deletion = Client.Admin.DeleteTopicAsync($"{topic}-deleted");
        // Substitute is set only while the node's controller is stopped.
        await RequireAsync("the metadata log fails", () => full.Any(node => node.Metadata.Substitute is not null));
        await World.Pause(TimeSpan.FromSeconds(2) + World.UpTo(TimeSpan.FromSeconds(8)));

        await MakeRoomAsync($"{full.Length} full disks have space again");
        await deletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (Image.Topic($"{topic}-deleted") is not null)
        {
            await Client.Admin.DeleteTopicAsync($"{topic}-deleted");
        }

        await RequireAsync("the deleted topic's data is gone", () =>
            !Nodes.SelectMany(node => node.Folders).Any(folder => folder.Contains("deleted", StringComparison.Ordinal)));
        (await load.StopAndCheckAsync()).ToList().ForEach(Report);
        _acknowledged += load.Acknowledged;
    }

    private async Task DeleteOnFullDisksAsync()
    {
        await WriteBulkAsync(FreeBytesThreshold * 3 / 2);
        await RequireHealthyAsync("all replicas have the records");
        var load = new SteadyLoad(World, Client, Steady + "-deleting", Nodes.Length);
        await Client.Admin.CreateTopicAsync(new NewTopic(Steady + "-deleting", Nodes.Length, Nodes.Length));
        load.Start();
        await World.Pause(TimeSpan.FromSeconds(3));
        Array.ForEach(Nodes, node => Fill(node));
        await World.Pause(TimeSpan.FromSeconds(8));

        await SetRetentionAsync(1);
        await RequireHealthyAsync("retention has freed disks that another program filled");
        (await load.StopAndCheckAsync()).ToList().ForEach(Report);
        _acknowledged += load.Acknowledged;
        await MakeRoomAsync("the other program is gone");
    }

    private async Task StartOnFullDiskAsync(Node node)
    {
        await World.Pause(TimeSpan.FromSeconds(3));
        Fill(node);
        await RequireAsync("the reserve for deletions is released", () => Free(node) > 0);
        node.Kill();
        Fill(node);
        node.Start();
        var ready = node.ReadyAsync();
        await RequireAsync("a node starts on a full disk", () => ready.IsCompletedSuccessfully);
        await Client.Admin.DeleteTopicAsync(Bulk);
        await RequireAsync("it deletes a topic", () => !node.Folders.Any(folder => folder.StartsWith(Bulk, StringComparison.Ordinal)));
        Require("it has not failed", node.Metadata.Substitute is null && !HasFailedReplica(node));
        await MakeRoomAsync("the restarted node has space again");
    }

    private Task WriteBulkAsync(int bytes) => WriteAsync(Bulk, bytes / RecordBytes, RecordBytes);

    private async Task WriteAsync(string topic, int count, int bytes)
    {
        await using var producer = Client.CreateProducer<string, string>();
        var value = new char[bytes];
        for (var i = 0; i < count; i++, _acknowledged++)
        {
            World.Random.GetItems<char>("0123456789abcdefghijklmnopqrstuvwxyz", value);    // so that compression saves little
            await producer.SendAsync(new ProducerRecord<string, string>(topic, null, new string(value)) { Partition = i % Nodes.Length });
        }
    }

    private Task SetRetentionAsync(long bytes) =>
        Client.Admin.AlterConfigsAsync(Bulk, new Dictionary<string, string> { ["retention.bytes"] = $"{bytes}" });

    private Task MakeRoomAsync(string when)
    {
        Array.ForEach(Nodes, node => node.Disk.BytesMax = long.MaxValue);
        return RequireHealthyAsync(when);
    }

    private async Task RequireHealthyAsync(string when)
    {
        if (!await WithinAsync(Limit, () => !Faults().Any()))
        {
            throw new TimeoutException($"{Limit.TotalSeconds} s after {when}: {string.Join("; ", Faults().Take(5))}");
        }

        IEnumerable<string> Faults() => Nodes.Select(node =>
                SpaceOf(node).Shortage is not null ? $"node {node.Id} has only {Free(node)} bytes free"
                : node.Metadata.Substitute is not null ? $"node {node.Id} has no controller"
                : HasFailedReplica(node) ? $"node {node.Id} has an offline replica"
                : null)
            .OfType<string>().Concat(LeaderInvariant.Violations(Nodes));
    }

    private void Require(string what, bool holds)
    {
        if (!holds)
        {
            Report($"expected: {what}");
        }
    }

    private async Task RequireAsync(string what, Func<bool> condition)
    {
        if (!await WithinAsync(Limit, condition))
        {
            throw new TimeoutException($"expected within {Limit.TotalSeconds} s: {what}");
        }
    }
}
