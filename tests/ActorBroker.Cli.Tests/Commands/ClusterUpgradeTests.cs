using System.IO.Compression;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>A node of this version on the data directory of 1.3.0.</summary>
public sealed class ClusterUpgradeTests : IDisposable
{
    private const string Hold = "broker.cluster.auto-finalize=off";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_upgrade_waits_and_says_so_until_it_is_finalized()
    {
        await using var node = await StartAsync(isUpgraded: true, Hold);

        var status = (await RunAsync(node, "cluster upgrade status")).Ok().Output;
        Assert.Matches(@"(?s)remove broker.cluster.auto-finalize.*can return to 1\.3\.0.*the trash.*upgrade finalize", status);
        Assert.Contains("upgrade-pending", (await RunAsync(node, "doctor --json")).Output, StringComparison.Ordinal);
        Assert.Equal("format=6", FormatOf(node));

        Assert.Contains("is finalized", (await RunAsync(node, "cluster upgrade finalize")).Ok().Output, StringComparison.Ordinal);

        Assert.Equal("format=7", FormatOf(node));
        Assert.Equal(
            "finalized: any node can run 1.4.0 or a later release", (await RunAsync(node, "cluster upgrade status")).Ok().Lines[^1]);
        Assert.Contains("was already", (await RunAsync(node, "cluster upgrade finalize")).Ok().Output, StringComparison.Ordinal);
        Assert.DoesNotContain("upgrade-pending", (await RunAsync(node, "doctor --json")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_new_cluster_and_an_embedded_node_start_finalized(bool isUpgraded)
    {
        await using var node = await StartAsync(isUpgraded, isUpgraded ? [] : [Hold]);

        var status = (await RunAsync(node, "cluster upgrade status --json")).Json.Single();
        Assert.True(status.GetProperty("finalized").GetBoolean());
        Assert.Equal("1.4.0", status.GetProperty("oldestRelease").GetString());
        Assert.Equal("format=7", FormatOf(node));
    }

    [Fact]
    public async Task A_lower_or_unknown_version_is_refused()
    {
        await using var node = await StartAsync(isUpgraded: true, Hold);
        using var admin = new BrokerAdmin(node.Bootstrap);

        foreach (var version in (int[])[-1, 10, 999])
        {
            var refusal = await Assert.ThrowsAnyAsync<BrokerException>(() => admin.FinalizeUpgradeAsync(new NodeId(1), version, default));
            Assert.Contains($"cannot become {version}: it is 11", refusal.Message, StringComparison.Ordinal);
        }
    }

    private static string FormatOf(BrokerNode node) => File.ReadAllLines(Path.Combine(node.DataFolder, "node.properties"))[^1];

    private static Task<CliRun> RunAsync(BrokerNode node, string command) =>
        CliRun.OfAsync([.. command.Split(' '), "--bootstrap", node.Bootstrap]);

    private async Task<BrokerNode> StartAsync(bool isUpgraded, params string[] settings)
    {
        if (isUpgraded)
        {
            await ZipFile.ExtractToDirectoryAsync(GetType().Assembly.GetManifestResourceStream("release-1.3.0.zip")!, _folder["data"]);
        }

        return await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = _folder["data"], Set = settings });
    }
}
