using ActorBroker.Client;
using ActorBroker.MultiNode.Support;
using Akka.Actor;

namespace ActorBroker.Node.Tests;

/// <summary>A client whose contact points are Akka addresses asks the nodes there for their Kafka addresses.</summary>
public sealed class AkkaContactPointTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task A_client_produces_and_consumes()
    {
        await using var node = await BrokerNode.StartAsync();
        using var system = ApplicationOf(node);
        var client = BrokerClient.Get(system);
        await using var producer = client.CreateProducer<string, string>();
        await using var consumer = client.CreateConsumer<string, string>(new() { GroupId = "billing" });

        await producer.SendAsync(new("orders", "alice", "three apples"));
        consumer.Subscribe("orders");

        var record = await consumer.FirstAsync().AsTask().WaitAsync(TimeLimit);
        Assert.Equal(("alice", "three apples"), (record.Key, record.Value));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_client_continues_when_its_node_is_back_on_another_Kafka_port()
    {
        using var folder = new TemporaryFolder();
        var options = new BrokerNodeOptions { DataFolder = folder.Path, AkkaPort = FreePorts.Take(), KafkaPort = FreePorts.Take() };
        await using var first = await BrokerNode.StartAsync(options);
        using var system = ApplicationOf(first);
        await using var producer = BrokerClient.Get(system).CreateProducer<string, string>();
        await producer.SendAsync(new("orders", "alice", "before"));

        await first.StopAsync();
        await using var second = await BrokerNode.StartAsync(options with { KafkaPort = FreePorts.Take() });
        await producer.SendAsync(new("orders", "alice", "after")).WaitAsync(TimeLimit * 2);

        Assert.Equal(["before", "after"], (await second.ReadAsync("orders")).Select(record => record.ValueText));
    }

    [Fact]
    public async Task A_client_in_the_actor_system_of_a_node_names_that_system()
    {
        var options = new BrokerNodeOptions { Config = """actorbroker.client.contact-points = ["akka://ActorBroker"]""" };
        await using var node = await BrokerNode.StartAsync(options);

        await BrokerClient.Get(node.System).Admin.CreateTopicAsync(new NewTopic("orders"));

        Assert.Contains("orders", node.Topics.Keys);
    }

    [Fact]
    public async Task An_Akka_address_without_a_node_is_named_with_the_remedy()
    {
        var address = $"akka.tcp://ActorBroker@127.0.0.1:{FreePorts.Take()}";
        using var system = ActorSystem.Create("shop", $$"""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
            akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
            actorbroker.client.contact-points = ["{{address}}"]
            actorbroker.client { connect-timeout = 100ms, request-timeout = 1s, first-contact-timeout = 0s }
            """);

        var failure = await Assert.ThrowsAnyAsync<BrokerException>(
            () => BrokerClient.Get(system).Admin.ListTopicsAsync(timeout: TimeLimit));

        Assert.Contains(address, failure.Message, StringComparison.Ordinal);
        Assert.Contains("no node answers at this Akka address", failure.Message, StringComparison.Ordinal);
    }

    private static ActorSystem ApplicationOf(BrokerNode node) => ActorSystem.Create("shop", $$"""
        akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote }
        akka.remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
        actorbroker.client.contact-points = ["{{node.AkkaAddress}}"]
        """);
}
