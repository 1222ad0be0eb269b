using ActorBroker.Messages.Door;
using Akka.Actor;
using Akka.Configuration;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>An external actor system uses one node's Akka gateway to reach partitions that other nodes lead.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class GatewaySpec(ITestOutputHelper output)
{
    private const int Partitions = 4;
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Fact]
    public Task Any_node_produces_to_and_consumes_from_all_partitions() => Cluster.RunAsync(2, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster[1].CreateTopicAsync("orders", Partitions);
        await cluster.AwaitImagesAsync(image => image.Topic("orders")?.IsSpreadOver(2) == true, "partitions on both nodes");

        using var shop = ActorSystem.Create("shop", ConfigurationFactory.ParseString("""
            akka { loglevel = OFF, stdout-loglevel = OFF, actor.provider = remote, remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 } }
            """).WithFallback(BrokerGateway.Config));
        var gateway = shop.ActorSelection(cluster[1].AkkaAddress + BrokerGateway.Path);

        for (var partition = 0; partition < Partitions; partition++)
        {
            var written = await gateway.Ask<Produced>(
                new Produce("orders", "key", $"value {partition}") { Partition = partition }, TimeLimit);
            var read = await gateway.Ask<Records>(new Read("orders", partition, written.Offset), TimeLimit);
            Assert.Equal($"value {partition}", Assert.Single(read.Items).ValueText);
        }

        await shop.Terminate();
    });
}
