using ActorBroker.Client.Tests.Support;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using static ActorBroker.Client.Tests.Consuming.RecordStore;

namespace ActorBroker.Client.Tests.Consuming;

/// <summary>A consumer in an actor system of its own, over the network.</summary>
public sealed class RemoteConsumerTests
{
    [Fact]
    public async Task Remote_group_consumer_resumes_after_a_node_restart()
    {
        var folder = Path.Combine(Path.GetTempPath(), $"actorbroker-tests-{Guid.NewGuid():N}");
        var options = new BrokerNodeOptions { DataFolder = folder, KafkaPort = FreePorts.Take() };
        var node = await BrokerNode.StartAsync(options);
        using var system = Applications.Remote(
            "actorbroker.client.consumer { heartbeat-interval = 100ms, commit-interval = 20ms }", node.Bootstrap);
        var client = BrokerClient.Get(system);
        await Outcome(client.Admin.CreateTopicAsync(new NewTopic("t", 1)));
        await using var producer = client.CreateProducer<string, string>();
        for (var i = 0; i < 50; i++)
        {
            await Outcome(producer.SendAsync(new("t", "k", $"{i}")));
        }

        await using (var consumer = client.CreateConsumer<string, string>(new() { GroupId = "g" }))
        {
            consumer.Subscribe("t");
            await using var records = new ConsumerEnumeration(consumer);
            Assert.Equal(Enumerable.Range(0, 50).Select(i => $"{i}"), await records.NextAsync(50));
            var next = records.MoveNextAsync();
            await Outcome(node.StopAsync());
            node = await BrokerNode.StartAsync(options);
            await Outcome(producer.SendAsync(new("t", "k", "after")));
            Assert.True(await Outcome(next));
            Assert.Equal(("after", new TopicPartition("t", 0)), (records.Current.Value, records.Current.TopicPartition));
        }

        await Outcome(system.Terminate());
        await node.DisposeAsync();
        Directory.Delete(folder, recursive: true);
    }
}
