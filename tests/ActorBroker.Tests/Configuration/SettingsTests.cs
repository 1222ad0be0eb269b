using ActorBroker.Log;
using ActorBroker.Messages.Configuration;

namespace ActorBroker.Tests.Configuration;

public sealed class SettingsTests
{
    [Fact]
    public void The_defaults_are_valid() => Assert.Equal(1, Read().NodeId.Value);

    [Theory]
    [InlineData("broker.kafka.port=65536", "broker.kafka.port = 65536 is above the limit of 65535. Lower it.")]
    [InlineData("broker.kafka.port=-1", "broker.kafka.port = -1 is below the limit of 0. Raise it.")]
    [InlineData("broker.node-id=-1", "broker.node-id = -1 is below the limit of 0. Raise it.")]
    [InlineData("broker.kafka.request-bytes-max=2g", "broker.kafka.request-bytes-max = 2g is above the limit of 1g. Lower it.")]
    [InlineData("broker.log.segment-bytes=1k", "broker.log.segment-bytes = 1k is below the limit of 1m. Raise it.")]
    [InlineData("broker.kafka.idle-timeout=10ms", "broker.kafka.idle-timeout = 10ms is below the limit of 1s. Raise it.")]
    [InlineData("broker.groups.members-max=0", "broker.groups.members-max = 0 is below the limit of 1. Raise it.")]
    [InlineData("broker.kafka.connections-max=0", "broker.kafka.connections-max = 0 is below the limit of 1. Raise it.")]
    [InlineData("broker.kafka.fetch-bytes-max=2g", "broker.kafka.fetch-bytes-max = 2g is above the limit of 1g. Lower it.")]
    [InlineData("broker.kafka.request-timeout=1ms", "broker.kafka.request-timeout = 1ms is below the limit of 100ms. Raise it.")]
    [InlineData(
        "broker.topics.default-partitions=20000", "broker.topics.default-partitions = 20000 is above the limit of 10000. Lower it.")]
    [InlineData(
        "broker.topics.default-replication-factor=0", "broker.topics.default-replication-factor = 0 is below the limit of 1. Raise it.")]
    [InlineData("broker.storage.ack-flush-threads=257", "broker.storage.ack-flush-threads = 257 is above the limit of 256. Lower it.")]
    [InlineData(
        "broker.validation-dispatcher.dedicated-thread-pool.thread-count=abc",
        "broker.validation-dispatcher.dedicated-thread-pool.thread-count = abc is not a whole number")]
    [InlineData("broker.storage.flush-threads=65", "broker.storage.flush-threads = 65 is above the limit of 64. Lower it.")]
    [InlineData("broker.log.flush-policy=sometimes", "broker.log.flush-policy = sometimes is unknown. Use one of: ")]
    [InlineData(
        "akka.cluster.seed-nodes=akka.tcp://ActorBroker@127.0.0.1:1",
        "akka.cluster.seed-nodes = akka.tcp://ActorBroker@127.0.0.1:1 is not a list. ")]
    [InlineData("akka.cluster.seed-nodes=[\"nonsense\"]", "akka.cluster.seed-nodes: nonsense is not an address of a node. ")]
    [InlineData(
        "akka.cluster.seed-nodes=[\"akka.tcp://Other@127.0.0.1:2551\"]",
        "akka.cluster.seed-nodes: akka.tcp://Other@127.0.0.1:2551 is not an address of a node. ")]
    [InlineData(
        "akka.cluster.seed-nodes=[\"akka.tcp://ActorBroker\"]",
        "akka.cluster.seed-nodes: akka.tcp://ActorBroker is not an address of a node. ")]
    [InlineData("broker.groups.session-timeout-min=1h", "broker.groups.session-timeout-max = 30m is below the limit of 1h. Raise it.")]
    public void Out_of_range_setting_is_reported_with_its_value_limit_and_remedy(string setting, string message) =>
        Assert.StartsWith(message, Assert.Throws<SettingsException>(() => Read(setting)).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("broker.kafka.port=many", "broker.kafka.port = many is not a whole number")]
    [InlineData("broker.kafka.port=9999999999999999999999", "broker.kafka.port = 9999999999999999999999 is not a whole number")]
    [InlineData(
        "broker.topics.default-replication-factor=some",
        "broker.topics.default-replication-factor = some is neither a whole number nor auto")]
    [InlineData("broker.log.segment-bytes=large", "broker.log.segment-bytes = large is not a size, such as 512b, 64k, 16m or 1g")]
    [InlineData("broker.kafka.idle-timeout=soon", "broker.kafka.idle-timeout = soon is not a time, such as 500ms, 10s, 5m, 12h or 7d")]
    [InlineData("broker.topics.auto-create=perhaps", "broker.topics.auto-create = perhaps is not one of: on, off, true, false")]
    [InlineData("broker.log.retention-age=forever", "broker.log.retention-age = forever is not a time")]
    public void Unparsable_setting_is_reported_with_its_value(string setting, string message) =>
        Assert.StartsWith(message, Assert.Throws<SettingsException>(() => Read(setting)).Message, StringComparison.Ordinal);

    [Fact]
    public void Any_topic_setting_has_a_default_under_its_own_name_with_or_without_quotes()
    {
        var options = new BrokerNodeOptions
        {
            Config = """broker.log { retention-age = 1d, defaults { min.insync.replicas = 2, "retention.ms" = 5000, compression.type = """
                + """gzip } }""",
            Set = ["broker.log.defaults.compression.type=lz4"],
        };

        var defaults = BrokerSettings.Read(NodeConfig.Build(options)).TopicDefaults;

        Assert.Equal((2, TimeSpan.FromSeconds(5), CompressionCodec.Lz4), (defaults.InSyncMin, defaults.RetentionAge, defaults.Compression));
        Assert.StartsWith(
            "broker.log.defaults: compression.type=brotli cannot be used",
            Assert.Throws<SettingsException>(() => Read("broker.log.defaults.compression.type=brotli")).Message, StringComparison.Ordinal);
        Assert.StartsWith(
            "broker.log.defaults: no.such is not a topic setting here",
            Assert.Throws<SettingsException>(() => Read("broker.log.defaults.no.such=1")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Later_source_overrides_an_earlier_one()
    {
        var options = new BrokerNodeOptions
        {
            Config = "broker { kafka.port = 1, node-id = 2, rack = a }",
            Set = ["broker.kafka.port=3", "broker.rack=b"],
            KafkaPort = 4,
        };
        var settings = BrokerSettings.Read(NodeConfig.Build(options));
        Assert.Equal((4, 2, "b"), (settings.Kafka.Listeners[0].Port, settings.NodeId.Value, settings.Rack));
    }

    [Fact]
    public async Task Invalid_setting_fails_startup_with_a_message()
    {
        var cause = await Assert.ThrowsAsync<NodeStartException>(
            () => BrokerNode.StartAsync(new BrokerNodeOptions { Set = ["broker.kafka.connections-max=0"] }));
        Assert.Equal("--set: broker.kafka.connections-max = 0 is below the limit of 1. Raise it.", cause.Message);
    }

    [Theory]
    [InlineData("broker.kafka.port")]
    [InlineData("=4")]
    public void A_setting_without_path_or_value_is_refused(string setting) =>
        Assert.Contains(setting, Assert.Throws<NodeStartException>(() => Read(setting)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_setting_is_text_unless_it_is_a_list_a_section_or_a_reference() =>
        Assert.Equal("C:\\a b, c=d # e", Read("broker.rack=C:\\a b, c=d # e").Rack);

    [Fact]
    public async Task Invalid_value_is_reported_with_its_line()
    {
        var cause = await Assert.ThrowsAsync<NodeStartException>(
            () => BrokerNode.StartAsync(new BrokerNodeOptions { Config = "broker {\n  kafka.host = x\n  kafka.port = http\n}" }));
        Assert.Equal("configuration line 3: broker.kafka.port = http is not a whole number", cause.Message);
    }

    [Theory]
    [InlineData("broker.kafka.prot = 1", "broker.kafka.prot is unknown. Did you mean broker.kafka.port?")]
    [InlineData("broker.prot = 1", "broker.prot is unknown. Did you mean broker.http.port?")]
    [InlineData("broker { log { flush-polcy = os } }", "broker.log.flush-polcy is unknown. Did you mean broker.log.flush-policy?")]
    [InlineData("broker.kafka = 9092", "broker.kafka is a section: its settings go in braces")]
    [InlineData("broker.kafka.port { number = 1 }", "broker.kafka.port takes one value, not a section")]
    [InlineData("broker.kafka.port = [1]", "broker.kafka.port takes one value, not a list")]
    [InlineData("broker = 1", "broker is a section")]
    [InlineData("brokr { node-id = 1 }", "brokr is unknown, and nothing refers to it. Did you mean broker?")]
    [InlineData("akak.loglevel = DEBUG", "akak is unknown, and nothing refers to it. Did you mean akka?")]
    [InlineData("node-id = 4", "node-id is unknown, and nothing refers to it. Did you mean broker.node-id?")]
    public void Unknown_key_is_reported_with_the_closest_match(string text, string message) =>
        Assert.StartsWith(
            $"configuration: {message}", Assert.Throws<NodeStartException>(
                () => NodeConfig.Build(new BrokerNodeOptions { IsEmbedded = false, Config = text })).Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("mine = 5, broker.node-id = ${mine}")]
    [InlineData("broker.io-dispatcher { throughput = 5, dedicated-thread-pool.thread-count = 5 }")]
    [InlineData("akka.what.only.akka = knows")]
    [InlineData("actorbroker.client.contact-points = []")]
    public void Settings_of_other_components_are_accepted(string text) =>
        NodeConfig.Build(new BrokerNodeOptions { IsEmbedded = false, Config = text });

    [Fact]
    public void An_application_may_keep_its_own_settings_beside_those_of_its_node() =>
        Assert.Equal(1, NodeConfig.Build(new BrokerNodeOptions { Config = "shop.size = 1" }).GetInt("shop.size"));

    private static BrokerSettings Read(params string[] settings) =>
        BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions { Set = settings }));
}
