using ActorBroker.Messages.Configuration;

namespace ActorBroker.Tests.Conventions;

/// <summary>Every shipped configuration file must load.</summary>
public sealed class ConfigFilesTests
{
    public static TheoryData<string> All =>
        [.. Repository.Files("config").Append("broker.hocon").Where(path => path.EndsWith(".hocon", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(All))]
    public void A_shipped_configuration_file_loads(string path)
    {
        var settings = Shipped(path);

        Assert.False(string.IsNullOrEmpty(settings.DataDir));
    }

    /// <summary>The README starts one node, then three. The first of the three is the same node.</summary>
    [Fact]
    public void First_of_three_nodes_keeps_the_data_of_the_single_node()
    {
        var (alone, first) = (Shipped("broker.hocon"), Shipped("config/three-nodes/node-1.hocon"));

        Assert.Equal((alone.DataDir, alone.NodeId), (first.DataDir, first.NodeId));
    }

    [Fact]
    public void A_file_with_a_value_out_of_bounds_does_not_load() =>
        Assert.Throws<SettingsException>(() => Load(new BrokerNodeOptions { Config = "broker.kafka.port = 99999999" }));

    private static BrokerSettings Shipped(string path) => Load(new BrokerNodeOptions { ConfigFile = Path.Combine(Repository.Root, path) });

    private static BrokerSettings Load(BrokerNodeOptions options) =>
        BrokerSettings.Read(NodeConfig.Build(options with { IsEmbedded = false }));
}
