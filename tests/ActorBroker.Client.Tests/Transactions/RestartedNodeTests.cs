using ActorBroker.Client.Tests.Support;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using static ActorBroker.Client.Tests.Transactions.TransactionNode;

namespace ActorBroker.Client.Tests.Transactions;

/// <summary>Transactions whose producer does not come back.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class RestartedNodeTests
{
    [Fact]
    public async Task Abandoned_transaction_is_aborted_after_a_node_restart()
    {
        var folder = Path.Combine(Path.GetTempPath(), $"actorbroker-tests-{Guid.NewGuid():N}");
        var options = new BrokerNodeOptions { DataFolder = folder };
        var node = await BrokerNode.StartAsync(options);
        using (var system = Applications.Remote("", node.Bootstrap))
        {
            var client = BrokerClient.Get(system);
            await Outcome(client.Admin.CreateTopicAsync(new NewTopic("t", 1)));
            await using var producer = client.CreateProducer(
                new ProducerOptions<string, string> { TransactionalId = Id, TransactionTimeout = TimeSpan.FromSeconds(5) });
            await Outcome(producer.BeginTransactionAsync());
            await Outcome(producer.SendAsync(new("t", "k", "left open")));
            await Outcome(node.StopAsync());
            await Outcome(system.Terminate());
        }

        node = await BrokerNode.StartAsync(options);
        using (var admin = new BrokerAdmin(node.Bootstrap))
        {
            var partition = new TopicPartition("t", 0);
            await Eventually.TrueAsync(async () =>
                (await admin.OffsetsAsync(
                    [partition], OffsetSpec.Latest with { IsolationLevel = IsolationLevel.ReadCommitted }))[partition].Offset.Value == 2);
        }

        await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
