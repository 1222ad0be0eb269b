using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Three node programs go from the real 1.3.0 to this version, back, and forward again, and the upgrade is finalized.</summary>
[Trait(Tier.Name, Tier.Integration)]
[Trait(Tier.Name, Tier.Gate)]
public sealed class RollbackSpec(ITestOutputHelper output)
{
    private static readonly string Current = Path.Combine(AppContext.BaseDirectory, "actorbroker-node.dll");

    private static string Previous => Environment.GetEnvironmentVariable(RollingUpgradeSpec.EarlierNode)?.Split(Path.PathSeparator)
        .FirstOrDefault(path => path.Contains("8ebbf0d1", StringComparison.Ordinal))
        ?? throw new MultiNodeException("there is no node of 1.3.0: run .ci/upgrade, which builds one");

    [Fact]
    public Task Nodes_return_to_the_previous_release_with_all_data_until_the_finalization() => Cluster.RunAsync(3, output, async cluster =>
    {
        cluster.KeepsEvents = true;
        await using var features = new FeatureLoad(cluster);
        foreach (var node in cluster.Nodes)
        {
            (node.NodeProgram, node.Config) = (Previous, features.ConfigOf(node));
        }

        await cluster.StartAsync();
        await cluster.AwaitAllAsync(RollingUpgradeSpec.HasThreeVotersAsync, "the votes are with all nodes");
        await RollingUpgradeSpec.CreateTopicAsync(cluster[1], "orders");
        await RollingUpgradeSpec.CreateTopicAsync(cluster[1], "payments");
        await features.BeginAsync();
        await using var load = await ReplicatedLoad.StartAsync(cluster, output);

        await ReplaceAsync(1, Current, isKilled: false);
        Assert.Matches("node 2 runs an older.*node 3 runs an older", await RunToolAsync(cluster[2], "cluster upgrade finalize", 1));
        Assert.Matches(@"(?s)2 +1\.3\.0.*any node can return to 1\.3\.0", await RunToolAsync(cluster[2], "cluster upgrade status"));
        await ReplaceAsync(2, Current, isKilled: true);
        await ReplaceAsync(3, Current, isKilled: false, node => Task.Run(() => Directory.Delete(node.DataFolder, recursive: true)));
        await features.AwaitMaintenanceAsync();

        await ReplaceAsync(3, Previous, isKilled: true);
        await ReplaceAsync(2, Previous, isKilled: false, FailToStartAsync);
        await ReplaceAsync(1, Previous, isKilled: true);
        await features.VerifyAsync();

        await ReplaceAsync(1, Current, isKilled: true);
        await ReplaceAsync(2, Current, isKilled: false);
        await ReplaceAsync(3, Current, isKilled: false);
        await load.RunFaultAsync("the upgrade is finalized", () => RunToolAsync(cluster[1], "cluster upgrade finalize"));
        await features.VerifyAsync();
        await load.VerifyAsync();
        await AssertLockedOutAsync(cluster[3]);

        async Task ReplaceAsync(int id, string program, bool isKilled, Func<ClusterNode, Task>? whileDown = null)
        {
            await load.RunFaultAsync(
                $"node {id} is {(isKilled ? "killed" : "stopped")}, and becomes {(program == Current ? "new" : "old")}",
                async () =>
                {
                    await (isKilled ? cluster.Kill9Async(id) : cluster.StopAsync(id));
                    await (whileDown?.Invoke(cluster[id]) ?? Task.CompletedTask);
                    cluster[id].NodeProgram = program;
                    await cluster.StartAsync(id);
                    await features.AwaitInSyncAsync();
                });
            await features.WriteAsync(cluster[id]);
        }
    });

    private static async Task FailToStartAsync(ClusterNode node)
    {
        using var busy = new TcpListener(IPAddress.Loopback, node.KafkaPort);
        busy.Start();
        node.Launch();
        Assert.Equal(1, await node.Process.EndAsync(Cluster.TimeLimit));
    }

    private static async Task AssertLockedOutAsync(ClusterNode node)
    {
        await node.Process.KillAsync();
        var before = Hashes();

        node.NodeProgram = Previous;
        node.Launch();

        Assert.Equal(1, await node.Process.EndAsync(Cluster.TimeLimit));
        Assert.Contains("was written by a newer version of the broker (format 7", node.Process.Tail(), StringComparison.Ordinal);
        Assert.Equal(before, Hashes());

        Dictionary<string, string> Hashes() => Directory.GetFiles(node.DataFolder, "*", SearchOption.AllDirectories)
            .ToDictionary(file => file, file => Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file))));
    }

    private static async Task<string> RunToolAsync(ClusterNode node, string command, int exitCode = 0)
    {
        await using var tool = new MultiNodeProcess(
            "tool", Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll"),
            [.. command.Split(' '), "--bootstrap", $"127.0.0.1:{node.KafkaPort}"], Path.Combine(node.Folder, "tool.log"));
        tool.Start();
        Assert.True(await tool.EndAsync(Cluster.TimeLimit) == exitCode, tool.Tail());
        return tool.Tail();
    }
}
