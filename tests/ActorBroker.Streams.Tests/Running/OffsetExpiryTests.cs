using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Streams.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Streams.Tests.Running;

public sealed class OffsetExpiryTests
{
    [Fact]
    public async Task Offsets_of_topologies_and_transactions_outlast_those_of_other_groups()
    {
        await using var node = await BrokerNode.StartAsync(
            new BrokerNodeOptions { Set = ["broker.groups.offsets-retention=1s", "broker.groups.offsets-retention-check-interval=50ms"] });
        using var system = StreamNode.NewSystem(node.Bootstrap, "app");
        var (client, offsets) = (BrokerClient.Get(system), new Dictionary<TopicPartition, Offset> { [new("in", 0)] = new(1) });
        await client.Admin.CreateTopicAsync(new NewTopic("in", 1));
        await using var producer = client.CreateProducer<string, string>(new() { TransactionalId = "copy" });
        await using (var transaction = await producer.BeginTransactionAsync())
        {
            await producer.SendAsync(new("in", "k", "v"));
            await transaction.SendOffsetsAsync("transactional", offsets);
            await transaction.CommitAsync();
        }

        var topology = new Topology("counts").AtLeastOnce();
        topology.Stream<string, string>("in").Count("counted");
        using var stop = new CancellationTokenSource();
        var running = topology.RunAsync(system, ct: stop.Token);
        await Eventually.TrueAsync(() => HasOffsetsAsync("counts"));
        await stop.CancelAsync();
        await running;

        // The second one expires well after the others would have.
        foreach (var plain in (string[])["first", "second"])
        {
            await client.Admin.AlterGroupOffsetsAsync(plain, offsets);
            await Eventually.TrueAsync(async () => !await HasOffsetsAsync(plain));
        }

        Assert.Equal((true, true), (await HasOffsetsAsync("counts"), await HasOffsetsAsync("transactional")));

        async Task<bool> HasOffsetsAsync(string group) => (await client.Admin.GroupOffsetsAsync(group)).Count > 0;
    }
}
