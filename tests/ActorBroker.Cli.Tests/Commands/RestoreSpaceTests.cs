using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The restore of a backup onto a <see cref="SmallDisk"/>.</summary>
public sealed class RestoreSpaceTests : IAsyncLifetime, IDisposable
{
    private readonly SmallDisk _disk = new();
    private readonly TemporaryFolder _backup = new();

    private TrashCluster Cluster => _disk.Cluster;

    public async Task InitializeAsync()
    {
        await Cluster.FoundAsync();
        await _disk.CreateAsync("orders", mebibytes: 8);
        await Cluster.SucceedAsync("backup", _backup["backup"]);
    }

    public Task DisposeAsync() => Cluster.DisposeAsync();

    public void Dispose() => _backup.Dispose();

    [Fact]
    public async Task A_backup_that_fits_only_at_the_cost_of_the_trash_creates_nothing_and_is_restored_once_there_is_room()
    {
        var hidden = await Cluster.HideOrdersAsync();
        _disk.LeaveFree(mebibytes: 11);

        var refused = await Cluster.RunAsync("restore", _backup["backup"]);

        Assert.Equal(1, refused.ExitCode);
        Assert.Matches(@"nothing was written: the copy needs 8(\.\d)? Mi?B on node 1, which has room for [56]", refused.Error);
        Assert.DoesNotContain("orders", Cluster.Node.Topics.Keys);
        _disk.LeaveFree(mebibytes: 16);
        await Cluster.SucceedAsync("restore", _backup["backup"]);
        Assert.Equal(8 * SmallDisk.RecordsPerMiB, (await Cluster.Node.ReadAsync("orders")).Count);
        Assert.Equal([hidden], await Cluster.EntriesAsync());
    }

    [Fact]
    public async Task A_replica_that_is_placed_on_a_node_without_room_gets_no_record()
    {
        await Cluster.StartAsync(2);
        await Cluster.SucceedAsync("cluster drain 2");
        _disk.LeaveFree(mebibytes: 11);

        var refused = await Cluster.RunAsync("restore --prefix old-", _backup["backup"]);

        Assert.Equal(1, refused.ExitCode);
        Assert.Matches(@"needs 8(\.\d)? Mi?B on node 1, which has room for .* Unfinished in the cluster: old-orders", refused.Error);
        Assert.Empty(await Cluster.Node.ReadAsync("old-orders"));
    }
}
