using ActorBroker.Node.Tests;

namespace ActorBroker.Ingest.Tests;

public sealed class SettingsTests
{
    [Theory]
    [InlineData("write-keys.k.topic = __consumer_offsets", "internal topic")]
    [InlineData("write-keys.k.topic = __schemas", "internal topic")]
    [InlineData("write-keys.k.otlp-prefix = __connect", "internal topic")]
    [InlineData("write-keys.k.topic = \"a b\"", "write-keys.k.topic")]
    [InlineData("write-keys.k.origins = [\"https://a.example\"]", "allows nothing")]
    [InlineData("write-keys.k { topic = t, origins = [\"shop.example\"] }", "not an origin")]
    [InlineData("write-keys.k { topic = t, origins = [\"https://*.example\"] }", "not an origin")]
    [InlineData("write-keys.k { topic = t, origins = [\"https://a.example/shop\"] }", "not an origin")]
    [InlineData("write-keys.k { topic = t, origin = x }", "Did you mean")]
    [InlineData("write-keys.k { topic = [a, b] }", "takes one value")]
    [InlineData("write-keys { \"a.b\" { topic = t } }", "not a valid key")]
    [InlineData("port = 4318, grpc-port = 4318", "a port of its own")]
    [InlineData("tls = on", "broker.security.certificate")]
    public async Task A_wrong_setting_stops_the_start_and_is_named(string setting, string cause)
    {
        var refusal = await Assert.ThrowsAsync<NodeStartException>(
            () => BrokerNode.StartAsync(new BrokerNodeOptions { Config = $"broker.ingest {{ {setting} }}" }));

        Assert.Contains(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_rollback_needs_the_section_removed_only_if_the_user_has_written_it()
    {
        var options = new BrokerNodeOptions { IsEmbedded = false, Release = new("next", Version: 99, Format: 99, "broker.ingest") };

        Assert.Empty(NodeConfig.NewSettingsIn(options));
        Assert.Equal(["broker.ingest"], NodeConfig.NewSettingsIn(options with { Set = ["broker.ingest.port=4318"] }));
    }

    [Theory]
    [InlineData("broker.ingest.host = \"0.0.0.0\"", true)]
    [InlineData("broker.ingest { host = \"0.0.0.0\", write-keys.shop.topic = clicks }", false)]
    [InlineData("", false)]
    public void A_port_that_takes_OTLP_from_any_client_is_a_warning(string settings, bool warns)
    {
        var config = NodeConfig.Build(new() { Config = $"broker {{ kafka.host = \"0.0.0.0\", ingest.port = 4318 }}\n{settings}" });

        var warnings = NodeSecurity.SecurityWarnings(BrokerSettings.Read(config), config);

        Assert.Equal(warns, warnings.Any(warning => warning.Contains("ingest port", StringComparison.Ordinal)));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_node_loads_nothing_for_a_port_that_is_off_and_names_a_port_that_is_taken()
    {
        string[] arguments = ["--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0"];
        using NodeProcess plain = NodeProcess.Start(arguments), open = NodeProcess.Start([.. arguments, "--set", "broker.ingest.port=0"]);
        Assert.DoesNotContain("ingest", await plain.ReadyAsync());
        var port = (await open.ReadyAsync())["ingest"].Split(':')[1];

        using var second = NodeProcess.Start([.. arguments, "--set", $"broker.ingest.grpc-port={port}"]);

        Assert.Contains("broker.ingest.grpc-port", (await second.EndAsync()).Errors, StringComparison.Ordinal);
        Assert.NotEqual(true, plain.HasLoaded("ActorBroker.Ingest.dll"));
        Assert.NotEqual(true, open.HasLoaded("Grpc."));
    }
}
