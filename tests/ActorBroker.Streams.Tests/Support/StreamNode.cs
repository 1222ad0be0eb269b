using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Testing;
using Akka.Actor;
using Akka.Streams;

namespace ActorBroker.Streams.Tests.Support;

/// <summary>A broker node, and an actor system whose client is connected to it.</summary>
public sealed class StreamNode : IAsyncLifetime
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);
    private BrokerNode? _node;
    private int _topics;

    public string Bootstrap => _node!.Bootstrap;

    public NodeFaults Faults => _node!.Faults;

    public ActorSystem System { get; private set; } = null!;

    public BrokerClient Client { get; private set; } = null!;

    public IMaterializer Materializer { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        _node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.groups.consumer.heartbeat-interval-min=50ms"] });
        System = NewSystem();
        Client = BrokerClient.Get(System);
        Materializer = System.Materializer();
    }

    public async Task DisposeAsync()
    {
        await System.Terminate();
        await _node!.DisposeAsync();
    }

    /// <summary>Creates the actor system of another application.</summary>
    public ActorSystem NewSystem(string clientId = "app") => NewSystem(Bootstrap, clientId);

    public static ActorSystem NewSystem(string bootstrap, string clientId) => ActorSystem.Create("app", $$"""
        akka { loglevel = OFF, stdout-loglevel = OFF }
        actorbroker.client.first-contact-timeout = 60s
        actorbroker.client { client-id = {{clientId}}, contact-points = ["{{bootstrap}}"], consumer { heartbeat-interval = 50ms } }
        """);

    public static Task<T> WithTimeout<T>(Task<T> task) => task.WaitAsync(WaitTimeout);

    public static Task WithTimeout(Task task) => task.WaitAsync(WaitTimeout);

    public async Task<string> NewTopicAsync(int partitions = 1, bool isCompacted = false)
    {
        var name = $"topic-{Interlocked.Increment(ref _topics)}";
        var configs = isCompacted ? new Dictionary<string, string> { ["cleanup.policy"] = "compact" } : null;
        await WithTimeout(Client.Admin.CreateTopicAsync(new NewTopic(name, partitions, Configs: configs)));
        return name;
    }

    /// <summary>Produces "0", "1" and so on, each to the partition that the function selects.</summary>
    public async Task FillAsync(string topic, int count, Func<int, int>? partition = null)
    {
        await using var producer = Client.CreateProducer<string, string>();
        await WithTimeout(Task.WhenAll(Enumerable.Range(0, count).Select(i =>
            producer.SendAsync(new(topic, $"{i}", $"{i}") { Partition = partition?.Invoke(i) ?? 0 }))));
    }

    /// <summary>The sum of a group's committed offsets over all partitions of a topic.</summary>
    public async Task<long> CommittedAsync(string group, string topic) =>
        (await WithTimeout(Client.Admin.GroupOffsetsAsync(group))).Where(each => each.Key.Topic == topic)
            .Sum(each => each.Value.Offset.Value);

    /// <summary>All values that are in a topic now.</summary>
    public async Task<string[]> ReadAsync(string topic) => [.. (await ReadAsync<string, string>(topic)).Select(record => record.Value)];

    /// <summary>All records that are in a topic now.</summary>
    /// <param name="topology">Supplies the key deserializer; null for the default.</param>
    public async Task<ConsumeResult<TKey, TValue>[]> ReadAsync<TKey, TValue>(string topic, Topology? topology = null)
    {
        var partitions = (await WithTimeout(Client.Admin.DescribeTopicsAsync([topic])))[0].Partitions.Select(
            partition => new TopicPartition(topic, partition.Number)).ToArray();
        var committed = OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted };
        var ends = await WithTimeout(Client.Admin.OffsetsAsync(partitions, committed));
        await using var consumer = Client.CreateConsumer(
            new ConsumerOptions<TKey, TValue>
            {
                IsolationLevel = IsolationLevel.ReadCommitted,
                KeyDeserializer = topology?.SerdeOf<TKey>().Deserializer,
            });
        consumer.Assign(
            partitions.Select(partition => new TopicPartitionStart(partition, Start.Earliest) { End = ends[partition].Offset }));
        using var timeout = new CancellationTokenSource(WaitTimeout);
        var records = new List<ConsumeResult<TKey, TValue>>();
        await foreach (var record in consumer.WithCancellation(timeout.Token))
        {
            records.Add(record);
        }

        return [.. records];
    }
}
