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

    [Theory]
    [InlineData("1.3.0", 6, @"remove broker.cluster.auto-finalize.*can return to 1\.3\.0.*the trash.*without a copy.*upgrade finalize")]
    [InlineData("1.4.0", 7, @"can return to 1\.4\.0\s+waiting: undeleting a topic without a copy; "
        + @"the return of a data directory that another one has replaced\s+next: verify.*upgrade finalize")]
    public async Task An_upgrade_waits_and_says_so_until_it_is_finalized(string release, int format, string status)
    {
        await using var node = await StartAsync(release, Hold);

        Assert.Matches($"(?s){status}", (await RunAsync(node, "cluster upgrade status")).Ok().Output);
        Assert.Matches($"(?s)upgrade-pending.*can return to {release}", (await RunAsync(node, "doctor --json")).Output);
        Assert.Equal($"format={format}", FormatOf(node));

        Assert.Contains("is finalized", (await RunAsync(node, "cluster upgrade finalize")).Ok().Output, StringComparison.Ordinal);

        Assert.Equal("format=8", FormatOf(node));
        Assert.Equal(
            "finalized: any node can run 1.5.0 or a later release", (await RunAsync(node, "cluster upgrade status")).Ok().Lines[^1]);
        Assert.Contains("was already", (await RunAsync(node, "cluster upgrade finalize")).Ok().Output, StringComparison.Ordinal);
        Assert.DoesNotContain("upgrade-pending", (await RunAsync(node, "doctor --json")).Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("1.3.0")]
    [InlineData("1.4.0")]
    public async Task A_new_cluster_and_an_embedded_node_start_finalized(string? release)
    {
        await using var node = await StartAsync(release, release is null ? [Hold] : []);

        var status = (await RunAsync(node, "cluster upgrade status --json")).Json.Single();
        Assert.True(status.GetProperty("finalized").GetBoolean());
        Assert.Equal("1.5.0", status.GetProperty("oldestRelease").GetString());
        Assert.Equal("format=8", FormatOf(node));
    }

    [Fact]
    public async Task A_finalization_to_the_version_of_1_4_0_keeps_the_rollback_to_that_release()
    {
        await using var node = await StartAsync("1.3.0", Hold);
        using var admin = new BrokerAdmin(node.Bootstrap);

        await admin.FinalizeUpgradeAsync(new NodeId(1), 12, default);

        var status = (await RunAsync(node, "cluster upgrade status --json")).Json.Single();
        Assert.False(status.GetProperty("finalized").GetBoolean());
        Assert.Equal("1.4.0", status.GetProperty("rollbackRelease").GetString());
        Assert.Empty(status.GetProperty("nodes")[0].GetProperty("newSettings").EnumerateArray());
        Assert.Equal("format=7", FormatOf(node));
    }

    [Theory]
    [InlineData("1.3.0", 11)]
    [InlineData("1.4.0", 12)]
    public async Task A_lower_or_unknown_version_is_refused(string release, int held)
    {
        await using var node = await StartAsync(release, Hold);
        using var admin = new BrokerAdmin(node.Bootstrap);

        foreach (var version in (int[])[-1, held - 1, 999])
        {
            var refusal = await Assert.ThrowsAnyAsync<BrokerException>(() => admin.FinalizeUpgradeAsync(new NodeId(1), version, default));
            Assert.Contains($"cannot become {version}: it is {held}", refusal.Message, StringComparison.Ordinal);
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
