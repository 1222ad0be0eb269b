using ActorBroker.Client.Tests.Support;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Transactions;

/// <summary>A node, and a client whose responses can be intercepted. If it is started with <c>isOld</c>, the node appears to support only
/// the classic group protocol and transaction version 1.</summary>
internal sealed class TransactionNode : IAsyncDisposable
{
    public const string Id = "billing-1";

    private readonly BrokerNode _node;
    private readonly ActorSystem _system;

    private TransactionNode(BrokerNode node)
    {
        _node = node;
        _system = Applications.Remote(
            Network, "actorbroker.client.consumer { heartbeat-interval = 50ms, session-timeout = 30s }", node.Bootstrap);
        Client = BrokerClient.Get(_system);
    }

    public InterceptingNetwork Network { get; } = new();

    public BrokerClient Client { get; }

    public static Task<TransactionNode> StartAsync(bool isOld = false, params (string Topic, int Partitions)[] topics) =>
        StartOnAsync(clock: null, isOld, topics);

    /// <param name="clock">The node's clock. Transaction timeouts are measured by its wall-clock time.</param>
    public static async Task<TransactionNode> StartOnAsync(TimeProvider? clock, bool isOld, params (string Topic, int Partitions)[] topics)
    {
        var node = new TransactionNode(await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Clock = clock,
            Set = ["broker.groups.session-timeout-min=100ms", "broker.groups.consumer.heartbeat-interval-min=50ms"],
        }));
        if (isOld)
        {
            node.Network.Intercept = (request, response) =>
                InterceptingNetwork.WithOldGroups(request, InterceptingNetwork.WithOldTransactions(request, response));
        }

        foreach (var (topic, partitions) in topics)
        {
            await Outcome(node.Client.Admin.CreateTopicAsync(new NewTopic(topic, partitions)));
        }

        return node;
    }

    public Producer<string, string> Producer(TimeSpan? transactionTimeout = null, string id = Id) =>
        Client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = id, TransactionTimeout = transactionTimeout });

    /// <summary>Creates a consumer whose offsets are committed by transactions.</summary>
    public Consumer<string, string> Member(string group = "g") => Client.CreateConsumer(new ConsumerOptions<string, string>
    {
        GroupId = group,
        CommitMode = CommitMode.Manual,
    });

    /// <summary>All values of a topic as they are when it is called, partition by partition.</summary>
    public async Task<string[]> ReadAsync(string topic, IsolationLevel level = IsolationLevel.ReadCommitted)
    {
        var partitions = (await Outcome(Client.Admin.DescribeTopicsAsync([topic])))[0].Partitions.Select(
            partition => new TopicPartition(topic, partition.Number)).ToArray();
        var ends = await Outcome(Client.Admin.OffsetsAsync(partitions, OffsetSpec.Latest with { IsolationLevel = level }));
        await using var consumer = Client.CreateConsumer(new ConsumerOptions<string, string> { IsolationLevel = level });
        consumer.Assign(
            partitions.Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset }));
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        var read = new List<(int Partition, string Value)>();
        await foreach (var record in consumer.WithCancellation(timeout.Token))
        {
            read.Add((record.Partition, record.Value));
        }

        return [.. read.OrderBy(each => each.Partition).Select(each => each.Value)];
    }

    public async Task<long?> CommittedOffsetAsync(string topic, string group = "g") =>
        (await Outcome(Client.Admin.GroupOffsetsAsync(group))).TryGetValue(new TopicPartition(topic, 0), out var committed)
            ? committed.Offset.Value
            : null;

    public async ValueTask DisposeAsync()
    {
        await _system.Terminate();
        await _node.DisposeAsync();
    }

    public static Task<T> Outcome<T>(Task<T> task) => task.WaitAsync(TimeSpan.FromSeconds(60));

    public static Task Outcome(Task task) => task.WaitAsync(TimeSpan.FromSeconds(60));
}
