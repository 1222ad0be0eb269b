using System.IO.Compression;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>A node of this version on the data directory of an earlier release.</summary>
public sealed class ClusterUpgradeTests : IDisposable
{
    private const string Hold = "broker.cluster.auto-finalize=off";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task An_upgrade_waits_and_says_so_until_it_is_finalized()
    {
        await using var node = await StartAsync("1.5.0", Hold);

        var status = (await RunAsync(node, "cluster upgrade status")).Ok().Output;
        Assert.Matches(@"(?s)can return to 1\.5\.0\s+waiting: [^\n]*waits for sinks[^\n]*\s+next: verify.*upgrade finalize", status);
        Assert.Matches(@"(?s)upgrade-pending.*can return to 1\.5\.0", (await RunAsync(node, "doctor --json")).Output);
        Assert.Equal("format=8", FormatOf(node));

        Assert.Contains("is finalized", (await RunAsync(node, "cluster upgrade finalize")).Ok().Output, StringComparison.Ordinal);

        Assert.Equal("format=9", FormatOf(node));
        Assert.Equal(
            "finalized: any node can run 2.0.0 or a later release", (await RunAsync(node, "cluster upgrade status")).Ok().Lines[^1]);
        Assert.Contains("was already", (await RunAsync(node, "cluster upgrade finalize")).Ok().Output, StringComparison.Ordinal);
        Assert.DoesNotContain("upgrade-pending", (await RunAsync(node, "doctor --json")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, Hold)]
    [InlineData("1.4.0", Hold)]
    [InlineData("1.5.0", "broker.cluster.auto-finalize=on")]
    public async Task A_new_a_migrated_and_an_automatic_cluster_start_finalized(string? release, string setting)
    {
        await using var node = await StartAsync(release, setting);

        var status = (await RunAsync(node, "cluster upgrade status --json")).Json.Single();
        Assert.True(status.GetProperty("finalized").GetBoolean());
        Assert.Equal("2.0.0", status.GetProperty("oldestRelease").GetString());
        Assert.Equal("format=9", FormatOf(node));
    }

    [Fact]
    public async Task A_lower_or_unknown_version_is_refused()
    {
        await using var node = await StartAsync("1.5.0", Hold);
        using var admin = new BrokerAdmin(node.Bootstrap);

        foreach (var version in (int[])[-1, 12, 999])
        {
            var refusal = await Assert.ThrowsAnyAsync<BrokerException>(() => admin.FinalizeUpgradeAsync(new NodeId(1), version, default));
            Assert.Contains($"cannot become {version}: it is 13", refusal.Message, StringComparison.Ordinal);
        }
    }

    private static string FormatOf(BrokerNode node) => File.ReadAllLines(Path.Combine(node.DataFolder, "node.properties"))[^1];

    private static Task<CliRun> RunAsync(BrokerNode node, string command) =>
        CliRun.OfAsync([.. command.Split(' '), "--bootstrap", node.Bootstrap]);

    /// <param name="release">The release that wrote the directory; null for a new cluster.</param>
    private async Task<BrokerNode> StartAsync(string? release, params string[] settings)
    {
        if (release is not null)
        {
            await ZipFile.ExtractToDirectoryAsync(GetType().Assembly.GetManifestResourceStream($"release-{release}.zip")!, _folder["data"]);
        }

        return await BrokerNode.StartAsync(new BrokerNodeOptions { DataFolder = _folder["data"], Set = settings });
    }
}
