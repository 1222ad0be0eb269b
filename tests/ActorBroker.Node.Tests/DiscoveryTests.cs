using ActorBroker.Messages;
using Akka.Configuration;

namespace ActorBroker.Node.Tests;

public sealed class DiscoveryTests
{
    [Fact]
    public void The_host_name_gives_the_ID_the_advertised_names_and_the_seeds()
    {
        var config = Build("my-kafka-12.elsewhere", "akka.remote.dot-netty.tcp.port=2600", "broker.discovery.seed-count=2");

        Assert.Equal(new NodeId(12), BrokerSettings.Read(config).NodeId);
        Assert.Equal("my-kafka-12.nodes.test", config.GetString("broker.kafka.advertised-host"));
        Assert.Equal("my-kafka-12.nodes.test", config.GetString("akka.remote.dot-netty.tcp.public-hostname"));
        Assert.Equal(
            ["akka.tcp://ActorBroker@my-kafka-0.nodes.test:2600", "akka.tcp://ActorBroker@my-kafka-1.nodes.test:2600"],
            config.GetStringList("akka.cluster.seed-nodes"));
    }

    [Fact]
    public void Explicit_settings_override_derived_ones() =>
        Assert.Equal(7, Build("kafka-0", "broker.node-id=7").GetInt("broker.node-id"));

    [Theory]
    [InlineData("kafka")]
    [InlineData("kafka-")]
    [InlineData("kafka-01")]
    [InlineData("kafka-99999999999")]
    [InlineData("a\"b-1")]
    public void A_host_name_without_an_ID_stops_the_start(string host) =>
        Assert.Contains($"this host is '{host}'", Assert.Throws<NodeStartException>(() => Build(host)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("broker.discovery.domain", "nodes.test:2551")]
    [InlineData("broker.discovery.seed-count", "0")]
    [InlineData("akka.remote.dot-netty.tcp.port", "0")]
    public void An_unusable_setting_is_named(string key, string value) =>
        Assert.Contains(key, Assert.Throws<NodeStartException>(() => Build("kafka-0", $"{key}={value}")).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData(3, false, 2)]
    [InlineData(3, true, 1)]
    [InlineData(1, false, 1)]
    public void Only_a_new_node_among_several_seeds_waits_for_a_second_member(int seeds, bool knowsPeers, int members)
    {
        var config = NodeConfig.WithPeers(
            Build("kafka-0", $"broker.discovery.seed-count={seeds}"),
            new NodeId(0),
            knowsPeers ? [(new NodeId(1), "akka.tcp://ActorBroker@kafka-1.nodes.test:2551")] : []);

        Assert.Equal(members, config.GetInt("akka.cluster.min-nr-of-members", 1));
    }

    private static Config Build(string host, params string[] more) => NodeConfig.Build(
        new() { IsEmbedded = false, Set = ["broker.discovery.domain=nodes.test", $"broker.discovery.host-name={host}", .. more] });
}
