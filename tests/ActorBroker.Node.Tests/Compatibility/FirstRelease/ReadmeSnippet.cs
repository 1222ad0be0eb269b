using ActorBroker.Client;
using Akka.Actor;
using Akka.Configuration;

namespace ActorBroker.Samples;

/// <summary>The README's program of that release. Only the port is a parameter, and the first line is returned instead of printed.</summary>
internal static class ReadmeSnippet
{
    public static async Task<string?> RunAsync(int port)
    {
        using var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString($$"""
            akka { actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            actorbroker.client.contact-points = ["akka.tcp://ActorBroker@127.0.0.1:{{port}}"]
            """));
        var client = BrokerClient.Get(system);

        await using var producer = client.CreateProducer<string, string>();
        var stored = await producer.SendAsync(new ProducerRecord<string, string>("orders", "alice", "three apples"));

        await using var consumer = client.CreateConsumer(new ConsumerOptions<string, string> { GroupId = "billing" });
        consumer.Subscribe("orders");
        await foreach (var record in consumer)
        {
            return $"{record.TopicPartition} @ {record.Offset}: {record.Key} = {record.Value}";
        }

        return null;
    }
}
