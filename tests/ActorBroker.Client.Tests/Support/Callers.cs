using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Tests.Support;

/// <summary>Exercises each kind of client call against an unreachable cluster.</summary>
internal static class Callers
{
    private static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>Runs an admin call, a send and three kinds of consumer concurrently, and returns each one's exception.</summary>
    public static Task<BrokerUnavailableException[]> FailAsync(ActorSystem system)
    {
        var client = BrokerClient.Get(system);
        Task[] calls =
        [
            client.Admin.ListTopicsAsync(),
            client.CreateProducer<string, string>().SendAsync(new ProducerRecord<string, string>("orders", "key", "value")),
            ReadAsync(client, consumer => consumer.Subscribe("orders")),
            ReadAsync(client, consumer => consumer.Assign(Orders)),
            ReadAsync(client, consumer => consumer.Assign(new TopicPartitionStart(Orders, Start.At(new Offset(5))))),
        ];
        return Task.WhenAll(calls.Select(call => Assert.ThrowsAsync<BrokerUnavailableException>(() => FakeCluster.Outcome(call))));
    }

    private static async Task ReadAsync(BrokerClient client, Action<Consumer<string, string>> begin)
    {
        var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "billing" });
        begin(consumer);
        await foreach (var record in consumer)
        {
            Assert.Fail($"There is no broker, and yet a record: {record}");
        }
    }
}
