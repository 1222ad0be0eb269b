using System.Net;
using System.Net.Sockets;
using ActorBroker.Client;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Three node programs go from the last release to this version, back, and forward again, and the upgrade is finalized.
/// </summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class RollingUpgradeSpec(ITestOutputHelper output)
{
    private static readonly string Current = NodePrograms.Current;

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task Nodes_return_to_the_last_release_with_all_data_until_the_finalization() => RunAsync(async upgrade =>
    {
        var cluster = upgrade.Cluster;
        await upgrade.ReplaceAsync(1, Current, isKilled: false);
        Assert.Matches("node 2 runs an older.*node 3 runs an older", await Tool.RunAsync(cluster[2], "cluster upgrade finalize", 1));
        Assert.Matches(@"(?s)2 +1\.5\.0.*any node can return to 1\.5\.0", await Tool.RunAsync(cluster[2], "cluster upgrade status"));
        await AssertOperableAsync(cluster[2]);
        await upgrade.CompleteAsync();
        await CreateTopicAsync(cluster[1], "mistake");
        await Tool.RunAsync(cluster[1], "topics delete mistake");
        await upgrade.RollBackAsync();
        Assert.Contains("mistake", await Tool.RunAsync(cluster[2], "trash list"), StringComparison.Ordinal);
        Assert.Matches(@"upgrade to 1\.5\.0 was already finalized", await Tool.RunAsync(cluster[2], "cluster upgrade finalize"));
        Assert.Matches(@"(?s)1 +1\.5\.0.*any node can run 1\.5\.0 or", await Tool.RunAsync(cluster[2], "cluster upgrade status"));
        await upgrade.RepeatAndFinalizeAsync();
        await AssertLockedOutAsync(cluster[3], upgrade.Previous);
    });

    /// <summary>Founds the cluster, with the topics that the loads need.</summary>
    internal static async Task FoundAsync(Cluster cluster, FeatureLoad features, params int[] ids)
    {
        await cluster.StartAsync(ids);
        await cluster.AwaitAllAsync(HasThreeVotersAsync, "the votes are with all nodes");
        await CreateTopicAsync(cluster[1], "orders");
        await CreateTopicAsync(cluster[1], "payments");
        await features.BeginAsync();
    }

    internal static async Task<bool> HasThreeVotersAsync(ClusterNode node)
    {
        using var admin = node.Admin();
        return (await admin.DescribeQuorumAsync()).Members.Count(member => member.IsVoter) == 3;
    }

    private static async Task CreateTopicAsync(ClusterNode node, string name)
    {
        using var admin = node.Admin();
        await admin.CreateTopicAsync(new NewTopic(name, ReplicatedLoad.Partitions, ReplicationFactor: 3), timeout: Cluster.TimeLimit);
    }

    /// <summary>This version's tool reaches the nodes of both releases, each with the requests that it knows.</summary>
    private static async Task AssertOperableAsync(ClusterNode node)
    {
        await CreateTopicAsync(node, "scratch");
        await Tool.RunAsync(node, "cluster scrub scratch --wait");
        await Tool.RunAsync(node, "topics delete scratch");
        await Tool.RunAsync(node, "trash restore scratch");
        await Tool.RunAsync(node, "topics delete scratch");
        await Tool.RunAsync(node, "trash purge scratch");
        await Tool.RunAsync(node, "trash restore scratch", exitCode: 1);
    }

    private Task RunAsync(Func<Upgrade, Task> steps) => Cluster.RunAsync(3, output, async cluster =>
    {
        var previous = NodePrograms.LastRelease;
        cluster.KeepsEvents = true;
        await using var features = new FeatureLoad(cluster);
        foreach (var node in cluster.Nodes)
        {
            (node.NodeProgram, node.Config) = (previous, features.ConfigOf(node));
        }

        await FoundAsync(cluster, features);
        await using var load = await ReplicatedLoad.StartAsync(cluster, output);
        await steps(new Upgrade(cluster, previous, features, load));
    });

    private static async Task FailToStartAsync(ClusterNode node)
    {
        using var busy = new TcpListener(IPAddress.Loopback, node.KafkaPort);
        busy.Start();
        node.Launch();
        Assert.Equal(1, await node.Process.EndAsync(Cluster.TimeLimit));
    }

    private static async Task AssertLockedOutAsync(ClusterNode node, string previous)
    {
        await node.Process.KillAsync();
        var before = Fixtures.HashesOf(node.DataFolder);

        node.NodeProgram = previous;
        node.Launch();

        Assert.Equal(1, await node.Process.EndAsync(Cluster.TimeLimit));
        Assert.Contains("was written by a newer version of the broker (format 9", node.Process.Tail(), StringComparison.Ordinal);
        Assert.Equal(before, Fixtures.HashesOf(node.DataFolder));
    }

    private sealed record Upgrade(Cluster Cluster, string Previous, FeatureLoad Features, ReplicatedLoad Load)
    {
        /// <summary>Node 1 is upgraded already.</summary>
        public async Task CompleteAsync()
        {
            await ReplaceAsync(2, Current, isKilled: true);
            await ReplaceAsync(3, Current, isKilled: false, node => Task.Run(() => Directory.Delete(node.DataFolder, recursive: true)));
            await Features.AwaitMaintenanceAsync();
        }

        public async Task RollBackAsync()
        {
            await ReplaceAsync(3, Previous, isKilled: true);
            await ReplaceAsync(2, Previous, isKilled: false, FailToStartAsync);
            await ReplaceAsync(1, Previous, isKilled: true);
            await Features.VerifyAsync();
        }

        public async Task RepeatAndFinalizeAsync()
        {
            await ReplaceAsync(1, Current, isKilled: true);
            await ReplaceAsync(2, Current, isKilled: false);
            await ReplaceAsync(3, Current, isKilled: false);
            await Load.RunFaultAsync("the upgrade is finalized", () => Tool.RunAsync(Cluster[1], "cluster upgrade finalize"));
            await Features.VerifyAsync();
            await Load.VerifyAsync();
        }

        public async Task ReplaceAsync(int id, string program, bool isKilled, Func<ClusterNode, Task>? whileDown = null)
        {
            await Load.RunFaultAsync(
                $"node {id} is {(isKilled ? "killed" : "stopped")}, and becomes {(program == Current ? "new" : "old")}",
                async () =>
                {
                    await (isKilled ? Cluster.Kill9Async(id) : Cluster.StopAsync(id));
                    await (whileDown?.Invoke(Cluster[id]) ?? Task.CompletedTask);
                    Cluster[id].NodeProgram = program;
                    await Cluster.StartAsync(id);
                    await Features.AwaitInSyncAsync();
                });
            await Features.WriteAsync(Cluster[id]);
        }
    }
}
