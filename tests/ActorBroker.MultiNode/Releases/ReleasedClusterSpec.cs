using ActorBroker.Versions;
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

    [Fact]
    public async Task A_cluster_fixture_exists_for_the_current_version()
    {
        var name = $"{Prefix}{Fixtures.Version}.zip";
        if (!Fixtures.IsRegenerating)
        {
            Assert.Contains(name, Fixtures.Named(Prefix));
            return;
        }

        await FixtureCluster.RunAsync(output, async cluster =>
        {
            await cluster.StartAsync(NodePrograms.Current, FixtureCluster.Ids);
            await cluster.AwaitVotersAsync();
            await new ClusterData(cluster).WriteAsync();
            await Task.WhenAll(FixtureCluster.Ids.Select(id => cluster.StopAsync(id)));
            Fixtures.Store(cluster.Folder, name);
        });
    }

    [Theory]
    [MemberData(nameof(Releases))]
    public Task The_cluster_of_each_release_opens_whole(string fixture) => FixtureCluster.RunAsync(output, async cluster =>
    {
        cluster.Unpack(fixture);
        var format = cluster.FormatOf(1);
        Assert.False(ClusterData.HasUnflushedTrash(cluster.Folder));

        await cluster.StartAsync(NodePrograms.Current, FixtureCluster.Ids);

        await new ClusterData(cluster).VerifyAsync(format);
        Assert.Equal(format == BrokerRelease.Previous.Format ? format : BrokerRelease.Current.Format, cluster.FormatOf(1));
        await cluster.RunToolAsync("doctor");
    });
}
