using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Three node programs go from a real earlier release to this version, back, and forward again, and the upgrade is
/// finalized.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class RollbackSpec(ITestOutputHelper output)
{
    private static readonly string Current = Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll");

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task Nodes_return_to_1_4_0_with_all_data_until_the_finalization() => RunAsync("89f73f31", async upgrade =>
    {
        var cluster = upgrade.Cluster;
        await upgrade.ReplaceAsync(1, Current, isKilled: false);
        Assert.Matches("node 2 runs an older.*node 3 runs an older", await Tool.RunAsync(cluster[2], "cluster upgrade finalize", 1));
        Assert.Matches(@"(?s)2 +1\.4\.0.*any node can return to 1\.4\.0", await Tool.RunAsync(cluster[2], "cluster upgrade status"));
        await upgrade.CompleteAsync();
        await RollingUpgradeSpec.CreateTopicAsync(cluster[1], "mistake");
        await Tool.RunAsync(cluster[1], "topics delete mistake");
        await upgrade.RollBackAsync();
        Assert.Contains("mistake", await Tool.RunAsync(cluster[2], "trash list"), StringComparison.Ordinal);
        Assert.Matches(@"upgrade to 1\.4\.0 was already finalized", await Tool.RunAsync(cluster[2], "cluster upgrade finalize"));
        Assert.Matches(@"(?s)1 +1\.4\.0.*any node can run 1\.4\.0 or", await Tool.RunAsync(cluster[2], "cluster upgrade status"));
        await upgrade.RepeatAndFinalizeAsync();
        await AssertLockedOutAsync(cluster[3], upgrade.Previous);
    });

    [Fact]
    public Task Nodes_return_to_1_3_0_with_all_data_until_the_finalization() => RunAsync("8ebbf0d1", async upgrade =>
    {
        var cluster = upgrade.Cluster;
        await upgrade.ReplaceAsync(1, Current, isKilled: false);
        Assert.Matches("node 2 runs an older.*node 3 runs an older", await Tool.RunAsync(cluster[2], "cluster upgrade finalize", 1));
        Assert.Matches(@"(?s)2 +1\.3\.0.*any node can return to 1\.3\.0", await Tool.RunAsync(cluster[2], "cluster upgrade status"));
        await upgrade.CompleteAsync();
        await upgrade.RollBackAsync();
        await upgrade.RepeatAndFinalizeAsync();
        await AssertLockedOutAsync(cluster[3], upgrade.Previous);
    });

    internal static string ProgramOf(string commit) =>
        Environment.GetEnvironmentVariable(RollingUpgradeSpec.EarlierNode)?.Split(Path.PathSeparator)
            .FirstOrDefault(path => path.Contains(commit, StringComparison.Ordinal))
        ?? throw new MultiNodeException($"there is no node of commit {commit}: run .ci/upgrade, which builds one");

    private Task RunAsync(string commit, Func<Upgrade, Task> steps) => Cluster.RunAsync(3, output, async cluster =>
    {
        var previous = ProgramOf(commit);
        cluster.KeepsEvents = true;
        await using var features = new FeatureLoad(cluster);
        foreach (var node in cluster.Nodes)
        {
            (node.NodeProgram, node.Config) = (previous, features.ConfigOf(node));
        }

        await cluster.StartAsync();
        await cluster.AwaitAllAsync(RollingUpgradeSpec.HasThreeVotersAsync, "the votes are with all nodes");
        await RollingUpgradeSpec.CreateTopicAsync(cluster[1], "orders");
        await RollingUpgradeSpec.CreateTopicAsync(cluster[1], "payments");
        await features.BeginAsync();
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
        var before = Hashes();

        node.NodeProgram = previous;
        node.Launch();

        Assert.Equal(1, await node.Process.EndAsync(Cluster.TimeLimit));
        Assert.Contains("was written by a newer version of the broker (format 8", node.Process.Tail(), StringComparison.Ordinal);
        Assert.Equal(before, Hashes());

        Dictionary<string, string> Hashes() => Directory.GetFiles(node.DataFolder, "*", SearchOption.AllDirectories)
            .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));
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
