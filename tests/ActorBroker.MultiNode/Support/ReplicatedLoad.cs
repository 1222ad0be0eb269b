using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Roles;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Support;

/// <summary>Load on two replicated topics during faults: orders by <see cref="ProduceLoad"/>, which measures the broker's unavailability,
/// and payments by <see cref="ClientLoad"/>, which measures what an application sees.</summary>
internal sealed class ReplicatedLoad : IAsyncDisposable
{
    public const int Partitions = 3;

    /// <summary>The number of records per partition that demonstrates progress.</summary>
    private const int ProgressRecords = 50;

    /// <summary>Five times what an idle machine needs, because the test machine may be busy.</summary>
    private static readonly TimeSpan GapMax = TimeSpan.FromSeconds(10);

    private readonly Cluster _cluster;
    private readonly ITestOutputHelper _output;
    private readonly ProduceLoad _orders;
    private readonly ClientLoad _payments;

    private ReplicatedLoad(Cluster cluster, ITestOutputHelper output)
    {
        (_cluster, _output) = (cluster, output);
        _orders = ProduceLoad.Start(cluster, "orders", Partitions);
        _payments = ClientLoad.Start(cluster, "payments", Partitions);
    }

    /// <param name="replicas">The initial replication factor.</param>
    public static async Task<ReplicatedLoad> StartAsync(Cluster cluster, ITestOutputHelper output, int replicas)
    {
        await cluster[1].CreateTopicAsync("orders", Partitions, replicas);
        await cluster[1].CreateTopicAsync("payments", Partitions, replicas);
        return await StartAsync(cluster, output);
    }

    /// <summary>Starts on existing topics orders and payments, with <see cref="Partitions"/> each.</summary>
    public static async Task<ReplicatedLoad> StartAsync(Cluster cluster, ITestOutputHelper output)
    {
        // As in Kafka, a log accepts an unknown producer at any sequence number. If a new partition rejects the producer's first batch and
        // accepts the second, the first is lost. So wait for the leaders before producing.
        await cluster.AwaitAllAsync(KnowsLeadersAsync, "all nodes know the leaders");
        var load = new ReplicatedLoad(cluster, output);
        await load._orders.AdvanceAsync(ProgressRecords);
        return load;
    }

    /// <summary>Whether all partitions of both topics have this many replicas and no reassignment in progress.</summary>
    /// <param name="lost">A node that has none of them.</param>
    public static bool IsReplicated(ImageSummary image, int replicas, int lost = 0) => ((string[])["orders", "payments"]).All(
        name => image.Topic(name) is { IsStable: true } topic
            && topic.Partitions.All(partition => partition.Replicas.Count == replicas && !partition.Replicas.Contains(lost)));

    /// <summary>Waits until all running nodes report this many in-sync replicas for each partition.</summary>
    /// <param name="except">A node whose metadata may be stale.</param>
    public Task AwaitInSyncAsync(int replicas, int except = 0) => _cluster.AwaitAllAsync(
        async node => node.Id == except
            || (await PartitionsAsync(node)).All(partition => partition.Leader != NodeId.None && partition.InSync.Length == replicas),
        $"{replicas} replicas are in sync");

    /// <summary>Waits until a node is in the ISR of both topics and of their consumer's offsets. Having all records is not enough: the
    /// vote of a replica that lost its log counts only after the leader has confirmed it.</summary>
    public Task AwaitCaughtUpAsync(ClusterNode node) => _cluster.AwaitAllAsync(
        async each =>
        {
            using var admin = each.Admin();
            var topics = await admin.DescribeTopicsAsync(["orders", "payments", "__consumer_offsets"]);
            return topics.SelectMany(topic => topic.Partitions).All(partition => partition.InSync.Contains(new NodeId(node.Id)));
        },
        $"node {node.Id} is in sync");

    /// <summary>All partitions of both topics, as a node describes them to clients.</summary>
    public static async Task<IEnumerable<PartitionDescription>> PartitionsAsync(ClusterNode node)
    {
        using var admin = node.Admin();
        return (await admin.DescribeTopicsAsync(["orders", "payments"])).SelectMany(topic => topic.Partitions);
    }

    /// <summary>Runs a fault, waits until all partitions acknowledge and serve records again, and reports the longest gap.</summary>
    /// <param name="gapMax">Null allows the time of a failover.</param>
    public async Task RunFaultAsync(string what, Func<Task> injectFault, TimeSpan? gapMax = null)
    {
        _orders.ForgetGaps();
        _payments.ForgetGaps();
        await injectFault();
        await _orders.AdvanceAsync(ProgressRecords);
        Assert.True(await _payments.ReadAsync(), $"{what}: librdkafka's consumer makes no progress: {_payments}");
        _output.WriteLine(
            $"{what}: nothing acknowledged for {_orders.LongestGap.TotalMilliseconds:F0} ms, by librdkafka for "
                + $"{_payments.LongestGap.TotalMilliseconds:F0} ms");
        Assert.InRange(_orders.LongestGap, TimeSpan.Zero, gapMax ?? GapMax);
    }

    /// <summary>Waits until this many more records are acknowledged in each partition.</summary>
    public Task AdvanceAsync(int records) => _orders.AdvanceAsync(records);

    /// <summary>Stops the load. Asserts that each acknowledged record is at its offset, once and in order, and that the consumers skipped
    /// none.</summary>
    public async Task VerifyAsync()
    {
        await _payments.VerifyAsync(_output);
        await _orders.StopAsync();
        _orders.Describe(_output);
        await _orders.VerifyAsync();
    }

    private static async Task<bool> KnowsLeadersAsync(ClusterNode node)
    {
        await using var client = await node.ConnectAsync();
        var metadata = await client.AskAsync<MetadataResponse>(
            new MetadataRequest { Topics = [new() { Name = "orders" }, new() { Name = "payments" }] }, 9);
        return metadata.Topics.All(
            topic => topic.Partitions.Count == Partitions && topic.Partitions.All(partition => partition.LeaderId > 0));
    }

    public async ValueTask DisposeAsync()
    {
        await _payments.DisposeAsync();
        await _orders.DisposeAsync();
    }
}
