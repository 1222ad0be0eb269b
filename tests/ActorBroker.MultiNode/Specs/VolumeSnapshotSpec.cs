using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A node comes back with an older copy of its volume, or without it.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class VolumeSnapshotSpec(ITestOutputHelper output)
{
    [Fact]
    public Task A_copy_is_refused_at_another_address_and_catches_up_at_its_own() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        await using var load = await ReplicatedLoad.StartAsync(cluster, output, replicas: 3);
        var (clone, snapshot) = (cluster.AddExtraNode(3, cluster[1].AkkaAddress), Path.Combine(cluster[3].Folder, "snapshot"));
        cluster.Pause(3);
        Copy(cluster[3].DataFolder, snapshot);
        cluster.Resume(3);
        Copy(snapshot, clone.DataFolder);
        await cluster[1].CreateTopicAsync("later", 1, 3);
        await cluster.AwaitSameImagesAsync();
        await load.AdvanceAsync(100);
        await cluster.StopAsync(3);

        clone.Launch();
        Assert.Equal(1, await clone.Process.EndAsync(Cluster.TimeLimit));
        Assert.Contains("is an older copy", clone.Process.Tail(), StringComparison.Ordinal);

        cluster[3].DataFolder = snapshot;
        await cluster.StartAsync(3);
        await load.AwaitInSyncAsync(3);
        await load.RunFaultAsync("node 1 is killed", () => cluster.Kill9Async(1));
        await load.VerifyAsync();
    });

    [Fact]
    public Task A_first_seed_without_its_volume_exits_instead_of_the_intact_majority() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        await cluster[1].CreateTopicAsync("orders", 1, 3);
        await cluster.AwaitSameImagesAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => cluster.Kill9Async(node.Id)));
        (var volume, cluster[1].DataFolder) = (cluster[1].DataFolder, Path.Combine(cluster[1].Folder, "mount-point"));

        await cluster.StartAsync(1);
        await cluster.StartAsync(2, 3);

        Assert.Equal(1, await cluster[1].Process.EndAsync(Cluster.TimeLimit));
        Assert.Contains("mount that seed's volume", cluster[1].Process.Tail(), StringComparison.Ordinal);
        cluster[1].DataFolder = volume;
        await cluster.StartAsync(1);
        await cluster.AwaitImagesAsync(image => image.Topic("orders")?.IsStable == true, "all have the topic");
    });

    private static void Copy(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories).Where(file => Path.GetExtension(file) != ".lock"))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(file, target);
        }
    }
}
