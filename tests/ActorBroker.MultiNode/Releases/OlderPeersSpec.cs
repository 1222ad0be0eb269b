using ActorBroker.Versions;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Releases;

/// <summary>One node is upgraded in a cluster of the last release that is not finalized. It refuses, and each step that it prints is
/// followed.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class OlderPeersSpec(ITestOutputHelper output)
{
    private const int Format = 7;

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task A_node_changes_nothing_until_all_others_are_stopped() => RunAsync(async cluster =>
    {
        var before = Fixtures.HashesOf(cluster.DataFolderOf(3));

        Assert.Matches("has format 7, and another release still runs at .*, .*stop all nodes", await RefusalOfNode3Async(cluster));
        Assert.Equal(before, Fixtures.HashesOf(cluster.DataFolderOf(3)));

        await cluster.StopAsync(1, 2);
        await cluster.StartAsync(NodePrograms.Current, FixtureCluster.Ids);
        Assert.Contains("to format 9; earlier releases cannot open it", cluster[3].Tail());
        await new ClusterData(cluster).VerifyAsync(Format);
        Assert.Contains("finalized: any node can run 2.0.0", await cluster.RunToolAsync("cluster", "upgrade", "status"));
    });

    [Theory]
    [InlineData(false, "start this node with its earlier release")]
    [InlineData(true, "is not finalized")]
    public Task A_node_joins_after_the_finalization(bool isDiskReplaced, string advice) => RunAsync(async cluster =>
    {
        if (isDiskReplaced) Directory.Delete(cluster.DataFolderOf(3), recursive: true);
        Assert.Contains(advice, await RefusalOfNode3Async(cluster));

        await cluster.StartAsync(NodePrograms.LastRelease, 3);
        await cluster.AwaitVotersAsync();
        await cluster.RunToolAsync("cluster", "upgrade", "finalize");
        await FixtureCluster.AwaitAsync(() => Task.FromResult(cluster.FormatOf(3) == BrokerRelease.Previous.Format), "node 3 knows that");
        await cluster.StopAsync(3);
        await cluster.StartAsync(NodePrograms.Current, 3);

        await new ClusterData(cluster).VerifyAsync(Format);
        Assert.Contains("any node can return to 1.5.0", await cluster.RunToolAsync("cluster", "upgrade", "status"));
    });

    private static async Task<string> RefusalOfNode3Async(FixtureCluster cluster)
    {
        cluster.Launch(3, NodePrograms.Current);
        Assert.Equal(1, await cluster[3].EndAsync(Cluster.TimeLimit));
        return cluster[3].Tail();
    }

    /// <summary>Nodes 1 and 2 run.</summary>
    private Task RunAsync(Func<FixtureCluster, Task> spec) => FixtureCluster.RunAsync(output, async cluster =>
    {
        cluster.Unpack("cluster-1.5.0-unfinalized.zip");
        await cluster.StartAsync(NodePrograms.LastRelease, FixtureCluster.Ids);
        await cluster.AwaitVotersAsync();
        await cluster.StopAsync(3);
        await spec(cluster);
    });
}
