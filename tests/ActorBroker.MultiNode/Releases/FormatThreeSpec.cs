using System.IO.Compression;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Opens a data folder that was written in on-disk format 3. The fixture holds what that format adds: group settings, and the
/// ACLs, quotas and topic settings that format 2 rejects.</summary>
public sealed class FormatThreeSpec
{
    private const sbyte Group = 32;

    [Fact]
    public async Task A_format_3_folder_opens_whole()
    {
        using var folder = new TemporaryFolder();
        await ZipFile.ExtractToDirectoryAsync(typeof(FormatThreeSpec).Assembly.GetManifestResourceStream("format-3.zip")!, folder.Path);
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = folder.Path });
        await using var client = await KafkaClient.ConnectAsync(node);
        using var admin = new BrokerAdmin(node.Bootstrap);

        Assert.Equal(["a", "b"], await client.ConsumeAsync("orders", 0));
        Assert.Equal("200", (await admin.DescribeConfigsAsync("orders")).Single(config => config.Name == "segment.bytes").Value);
        Assert.Equal("Group:devs", Assert.Single(await admin.ListAclsAsync()).Principal);
        Assert.Equal(5, Assert.Single(await admin.ListQuotasAsync()).Limits["controller_mutation_rate"]);
        var request = new DescribeConfigsRequest { Resources = [new() { ResourceType = Group, ResourceName = "billing" }] };
        var configs = (await client.AskAsync<DescribeConfigsResponse>(request, 4)).Results[0].Configs;
        Assert.Equal("60000", configs.Single(config => config.Name == "consumer.session.timeout.ms").Value);
    }
}
