using ActorBroker.Messages;
using ActorBroker.MultiNode.Roles;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.MultiNode.Year;

/// <summary>What happens to a cluster of the nodes 1 to 3, done as the manual says. Node 4 is a spare.</summary>
internal sealed class OrdinaryEvents(Cluster cluster, FeatureLoad features, NodeWarnings warnings)
{
    public static readonly int[] Members = [1, 2, 3];

    private const int Spare = 4;

    private TimeSpan _clockStep;
    private int _boots;

    public async Task UpgradeAsync()
    {
        foreach (var id in Members)
        {
            // What the released program has logged cannot be changed any more.
            await RebootAsync(id, warnings.Skip);
        }

        await Tool.RunAsync(cluster[1], "cluster upgrade finalize");
    }

    public async Task RebootInTurnAsync()
    {
        foreach (var id in Members)
        {
            await RebootAsync(id);
        }
    }

    public async Task StopForANightAsync()
    {
        await features.CommitAsync();    // an open transaction would time out
        await Task.WhenAll(Members.Select(cluster.StopAsync));
        _clockStep += TimeSpan.FromHours(14);
        await BootAsync(Members);
    }

    public Task MoveDataDirectoryAsync() => RebootAsync(1, node =>
    {
        var target = Path.Combine(node.Folder, "moved");
        CopyDirectory(node.DataFolder, target);
        Directory.Delete(node.DataFolder, recursive: true);
        node.DataFolder = target;
    });

    public async Task GrowAsync()
    {
        await BootAsync(Spare);
        await cluster.AwaitAllAsync(
            async node => (await ReplicatedLoad.PartitionsAsync(node)).Any(partition => partition.InSync.Contains(new NodeId(Spare))),
            "the new node has replicas");
    }

    public async Task BenchmarkAsync()
    {
        await Tool.RunAsync(cluster[1], "bench produce --records 1000");
        Assert.DoesNotContain("bench-", await Tool.RunAsync(cluster[1], "trash list"), StringComparison.Ordinal);
    }

    public async Task ShrinkAsync()
    {
        await Tool.RunAsync(cluster[1], $"cluster scale-down {Spare}");
        await cluster.StopAsync(Spare);
    }

    public Task ReplaceDiskAsync() => RebootAsync(2, node => Directory.Delete(node.DataFolder, recursive: true));

    /// <summary>The node starts once on the empty mount point, and then on its own volume again.</summary>
    public async Task MountLateAsync()
    {
        var volume = Path.Combine(cluster[3].Folder, "unmounted");
        await RebootAsync(3, node =>
        {
            Directory.Move(node.DataFolder, volume);
            Directory.CreateDirectory(node.DataFolder);
        });
        await RebootAsync(3, node =>
        {
            Directory.Delete(node.DataFolder, recursive: true);
            Directory.Move(volume, node.DataFolder);
        });
    }

    public async Task BackUpAndRestoreAsync()
    {
        await features.CommitAsync();    // a backup has only committed records
        var backup = Path.Combine(cluster[1].Folder, "backup");
        await RunAsync("backup", backup);
        await RunAsync("restore", backup, "--topics", "transfers", "--prefix", "restored-");
        await features.AwaitRoundsAsync("restored-transfers");

        async Task RunAsync(params string[] words)
        {
            var (exitCode, text) = await Tool.TryAsync(cluster[1], words);
            Assert.True(exitCode == 0, text);
        }
    }

    /// <summary>As <c>cp -r</c> to another disk: the files are new, and so are their times.</summary>
    private static void CopyDirectory(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
        {
            File.WriteAllBytes(Path.Combine(to, Path.GetFileName(file)), File.ReadAllBytes(file));
        }

        foreach (var directory in Directory.GetDirectories(from))
        {
            CopyDirectory(directory, Path.Combine(to, Path.GetFileName(directory)));
        }
    }

    private async Task RebootAsync(int id, Action<ClusterNode>? whileDown = null)
    {
        await Tool.RunAsync(cluster[id], $"cluster ok-to-stop {id} --wait");
        await cluster.StopAsync(id);
        whileDown?.Invoke(cluster[id]);
        await BootAsync(id);
    }

    private Task BootAsync(params int[] ids)
    {
        foreach (var id in ids)
        {
            cluster[id].RunOn(new Machine($"boot-{++_boots}", _clockStep));
        }

        return cluster.StartAsync(ids);
    }
}
