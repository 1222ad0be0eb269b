using System.Net;
using System.Net.Sockets;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Tests.Sessions;

/// <summary>Whatever the bind address, clients get an advertised address that they can reach.</summary>
public sealed class ListenerTests
{
    private const string Unsecured = "broker.security.unsecured-ports=kafka,akka";

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("127.0.0.1", true, false)]
    [InlineData("::ffff:127.0.0.1", true, false)]
    [InlineData("0.0.0.0", true, false)]
    [InlineData("::1", false, true)]
    [InlineData("::", true, true)]
    [InlineData("*", true, true)]
    [InlineData("", true, true)]
    [InlineData("\"[::1]\"", false, true)]
    [InlineData("localhost", true, null)]
    public async Task IPv4_and_IPv6_clients_get_a_reachable_address(string host, bool isForIPv4, bool? isForIPv6)
    {
        Skip.If(isForIPv6 == true && !Socket.OSSupportsIPv6, "needs IPv6: switch it on for this machine");
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { Set = [$"broker.kafka.host={host}", Unsecured] });
        foreach (var (address, isServed) in new[] { (IPAddress.Loopback, isForIPv4), (IPAddress.IPv6Loopback, isForIPv6 ?? false) })
        {
            if (isServed)
            {
                await using var client = await KafkaClient.ConnectAsync(address.ToString(), node.KafkaPort);
                var advertised = Assert.Single(
                    (await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12)).Brokers);
                await using var again = await KafkaClient.ConnectAsync(advertised.Host, advertised.Port);
                Assert.Equal(
                    advertised.NodeId,
                    Assert.Single((await again.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12)).Brokers).NodeId);
            }
        }

        await using var local = await KafkaClient.ConnectAsync(node);
    }

    [Fact]
    public async Task External_client_gets_external_addresses()
    {
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = """
                broker.security.unsecured-ports = kafka
                broker.kafka {
                  advertised-host = "broker-1"
                  listeners {
                    outside { advertised-host = "broker-1.example.com", advertised-port = 19094 }
                    local { host = "127.0.0.1" }
                  }
                }
                """,
        });

        Assert.Equal(
            ["broker-1:" + node.KafkaPort, "outside=broker-1.example.com:19094"],
            node.Advertised.Take(2).Select(address => address.ToString()));
        await using var inside = await KafkaClient.ConnectAsync(node);
        await inside.CreateTopicAsync("t");
        Assert.Equal(("broker-1", node.KafkaPort), await AdvertisedAsync(inside));
        var local = node.Advertised.Single(address => address.Listener == "local");
        await using var client = await KafkaClient.ConnectAsync(local.Host, local.Port);
        Assert.Equal((local.Host, local.Port), await AdvertisedAsync(client));
        Assert.Equal(0, await client.ProduceAsync("t", 0, "x"));
    }

    [Fact]
    public async Task Node_bound_to_all_addresses_advertises_its_host_name_to_peers()
    {
        await using var node = await BrokerNode.StartAsync(new() { Set = ["akka.remote.dot-netty.tcp.hostname=0.0.0.0", Unsecured] });
        Assert.DoesNotContain("0.0.0.0", node.AkkaAddress, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(
        "broker.kafka.advertised-host=0.0.0.0", "broker.kafka.advertised-host = 0.0.0.0 is not an address that a client can connect to")]
    [InlineData(
        "broker.kafka.listeners.outside={ advertised-host = \"::\" }",
        "broker.kafka.listeners.outside.advertised-host = :: is not an address")]
    [InlineData("broker.kafka.advertised-host=localhost:9092", "broker.kafka.advertised-host = localhost:9092 is not an address")]
    [InlineData("broker.kafka.advertised-host=PLAINTEXT://b", "broker.kafka.advertised-host = PLAINTEXT://b is not an address")]
    [InlineData("broker.kafka.advertised-host=255.255.255.255", "broker.kafka.advertised-host = 255.255.255.255 is not an address")]
    [InlineData("broker.kafka.advertised-host=ff02::1", "broker.kafka.advertised-host = ff02::1 is not an address")]
    [InlineData("broker.kafka.host=224.0.0.1", "broker.kafka.host = 224.0.0.1 is not a host address")]
    [InlineData("broker.kafka.host=localhost:9092", "broker.kafka.host = localhost:9092 is not a host address")]
    [InlineData("broker.kafka.advertised-host=::ffff:0.0.0.0", "broker.kafka.advertised-host = ::ffff:0.0.0.0 is not an address")]
    [InlineData("broker.kafka.listeners.outside={ prot = 1 }", "broker.kafka.listeners.outside.prot is unknown")]
    [InlineData("broker.kafka.listeners.outside={ port = http }", "broker.kafka.listeners.outside.port = http is not a whole number")]
    [InlineData("broker.kafka.host=no.such.host.invalid", "cannot listen for Kafka clients on no.such.host.invalid:0")]
    public async Task Invalid_address_is_reported(string setting, string message)
    {
        var refusal = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(new() { Set = [setting, Unsecured] }));
        Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>The advertised address, which must be the same in every response.</summary>
    private static async Task<(string Host, int Port)> AdvertisedAsync(KafkaClient client)
    {
        var metadata = Assert.Single((await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = null }, 12)).Brokers);
        var cluster = Assert.Single(
            (await client.AskAsync<DescribeClusterResponse>(new DescribeClusterRequest { EndpointType = 1 }, 1)).Brokers);
        var coordinator = await Eventually.GetAsync(
            () => client.AskAsync<FindCoordinatorResponse>(new FindCoordinatorRequest { Key = "g" }, 3),
            response => response.ErrorCode == 0, TimeSpan.FromSeconds(30));
        Assert.Equal((metadata.Host, metadata.Port), (cluster.Host, cluster.Port));
        Assert.Equal((metadata.Host, metadata.Port), (coordinator.Host, coordinator.Port));
        return (metadata.Host, metadata.Port);
    }
}
