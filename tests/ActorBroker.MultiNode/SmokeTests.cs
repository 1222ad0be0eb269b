using ActorBroker.Client;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.MultiNode;

/// <summary>Records go from a producer to a consumer group, through nodes in the test's process.</summary>
public sealed class SmokeTests
{
    private const string Topic = "orders";
    private const int Partitions = 3;

    [Fact]
    public async Task One_node_serves_records_and_committed_offsets_across_a_restart()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path };
        await using (var node = await BrokerNode.StartAsync(options))
        {
            await CreateTopicAsync(node, replicas: 1);
            await RoundTripAsync(node, "before");
        }

        await using var restarted = await BrokerNode.StartAsync(options);
        await RoundTripAsync(restarted, "after");
        Assert.Equal(2 * Partitions, (await restarted.ReadAsync(Topic)).Count);
    }

    [Fact]
    public async Task Three_nodes_serve_records_and_committed_offsets_after_one_has_stopped()
    {
        await using var one = await BrokerNode.StartAsync();
        await using var two = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 2, Seeds = [one.AkkaAddress] });
        await using var three = await BrokerNode.StartAsync(new BrokerNodeOptions { NodeId = 3, Seeds = [one.AkkaAddress] });
        await CreateTopicAsync(one, replicas: 3);
        await RoundTripAsync(one, "before");

        await three.StopAsync();

        await RoundTripAsync(two, "after");
    }

    private static async Task CreateTopicAsync(BrokerNode node, int replicas)
    {
        using var admin = new BrokerAdmin(node.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic(Topic, Partitions, replicas));
    }

    /// <summary>Writes one record to each partition. The group reads just these, since it has committed all earlier ones.</summary>
    private static async Task RoundTripAsync(BrokerNode node, string value)
    {
        using var system = ActorSystem.Create(
            "smoke", $$"""akka.loglevel = ERROR, actorbroker.client.contact-points = ["{{node.Bootstrap}}"]""");
        using var limit = new CancellationTokenSource(Cluster.TimeLimit);
        var client = BrokerClient.Get(system);
        await using var producer = client.CreateProducer<string, string>();
        for (var partition = 0; partition < Partitions; partition++)
        {
            await producer.SendAsync(new ProducerRecord<string, string>(Topic, "alice", value) { Partition = partition }, limit.Token);
        }

        await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "billing" });
        consumer.Subscribe(Topic);
        var read = new List<(int, string)>();
        await foreach (var record in consumer.WithCancellation(limit.Token))
        {
            read.Add((record.Partition, record.Value));
            if (read.Count == Partitions)
            {
                await consumer.CommitAsync();
                break;
            }
        }

        Assert.Equal(Enumerable.Range(0, Partitions).Select(partition => (partition, value)), read.Order());
    }
}
