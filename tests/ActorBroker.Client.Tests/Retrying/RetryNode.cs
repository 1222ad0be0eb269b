using ActorBroker.Client.Tests.Support;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Retrying;

[CollectionDefinition(nameof(RetryNode))]
public sealed class SharesRetryNode : ICollectionFixture<RetryNode>;

/// <summary>One node and client shared by the retry tests. Each test uses one name for its topic and its group.</summary>
public sealed class RetryNode : IAsyncLifetime
{
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    public BrokerNode Node { get; private set; } = null!;

    public ActorSystem System { get; private set; } = null!;

    public BrokerClient Client => BrokerClient.Get(System);

    public async Task InitializeAsync()
    {
        Node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.groups.consumer.heartbeat-interval-min=50ms"] });
        System = Applications.Remote(
            "actorbroker.client { connect-timeout = 20s, first-contact-timeout = 60s, consumer.commit-interval = 20ms }", Node.Bootstrap);
    }

    public async Task DisposeAsync()
    {
        await System.Terminate();
        await Node.DisposeAsync();
    }

    /// <param name="values">The first letter of each is its key.</param>
    public async Task WriteAsync(string topic, IEnumerable<string> values, int partitions = 1)
    {
        await Client.Admin.EnsureTopicAsync(new NewTopic(topic, partitions));
        await using var producer = Client.CreateProducer<string, string>();
        await Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, value[..1], value) { Headers = [new("trace", [7])] })));
    }

    public async Task<long?> CommittedOffsetAsync(string name) =>
        (await Client.Admin.GroupOffsetsAsync(name)).GetValueOrDefault(new TopicPartition(name, 0))?.Offset.Value;

    public Task UntilCommittedAsync(string name, long position) =>
        Eventually.GetAsync(() => CommittedOffsetAsync(name), found => found == position);

    public Task<List<DeadLetter>> DeadLettersAsync(string name, int count) =>
        Eventually.GetAsync(
            () => Client.Admin.ReadDeadLettersAsync($"{name}.dead-letters").ToListAsync().AsTask(), letters => letters.Count >= count);
}
