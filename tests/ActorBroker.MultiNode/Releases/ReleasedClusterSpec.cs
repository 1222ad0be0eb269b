using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Each release adds the folders of three stopped nodes to the repository as <c>cluster-VERSION.zip</c>, with their object store,
/// their connectors' files and a backup. All later versions must open them.</summary>
/// <remarks>In <c>cluster-1.5.0-unfinalized.zip</c>, release 1.4.0 has founded the cluster and written the orders and payments.</remarks>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReleasedClusterSpec(ITestOutputHelper output)
{
    private const string Prefix = "cluster-";

    public static TheoryData<string> Releases => [.. Fixtures.Named(Prefix)];

    [Theory]
    [MemberData(nameof(Releases))]
    public Task The_cluster_of_each_release_opens_whole(string fixture) => FixtureCluster.RunAsync(output, async cluster =>
    {
        cluster.Unpack(fixture);
        var format = cluster.FormatOf(1);

        await cluster.StartAsync(FixtureCluster.CurrentNode, FixtureCluster.Ids);

        await new ClusterData(cluster, Tool.Command).VerifyAsync(format);
    });

    [Fact]
    public Task Write() => FixtureCluster.RunAsync(output, async cluster =>
    {
        var words = Environment.GetEnvironmentVariable("FIXTURE")!.Split(' ');
        var (name, format, node, tool) = (words[0], int.Parse(words[1]), words[2], words[3]);
        var data = new ClusterData(cluster, [tool]);
        await cluster.StartAsync(words.Length > 4 ? words[4] : node, FixtureCluster.Ids, format);
        await cluster.AwaitVotersAsync();
        Assert.Equal(format, cluster.FormatOf(1));
        await data.WriteAsync(format, ..2);
        foreach (var id in words.Length > 4 ? FixtureCluster.Ids : [])
        {
            await cluster.StopAsync(id);
            await cluster.StartAsync(node, [id], format);
            await cluster.AwaitVotersAsync();
        }

        await data.WriteAsync(format, 2..);
        await Task.WhenAll(FixtureCluster.Ids.Select(id => cluster.StopAsync(id)));
        Assert.Equal(format, cluster.FormatOf(1));
        Fixtures.Store(cluster.Folder, $"{Prefix}{name}.zip");
    });
}
