using ActorBroker.Client.Tests.Support;
using ActorBroker.Kafka;
using ActorBroker.Log;
using static ActorBroker.Client.Tests.Consuming.RecordStore;

namespace ActorBroker.Client.Tests.Consuming;

public sealed class LostObjectTests
{
    [Fact]
    public async Task Error_names_the_unreadable_offset_and_where_to_find_the_cause()
    {
        await using var node = await BrokerNode.StartAsync();
        using var system = Applications.Remote("", node.Bootstrap);
        var client = BrokerClient.Get(system);
        await Outcome(client.Admin.CreateTopicAsync(new NewTopic("t", 1)));
        using var lost = node.Faults.Refuse(ApiKey.Fetch, ErrorCode.CorruptMessage, topic: "t");
        await using var consumer = client.CreateConsumer<string, string>();
        consumer.Assign(new TopicPartitionStart(At("t"), Start.At(Offset.Zero)));

        var error = await Assert.ThrowsAnyAsync<BrokerException>(() => ReadAsync(consumer, 1));

        Assert.Contains("records at offset 0 are missing or damaged; see the log of the", error.Message, StringComparison.Ordinal);
    }
}
