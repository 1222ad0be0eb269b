using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Restores that copy, on a <see cref="SmallDisk"/>.</summary>
public sealed class TrashSpaceTests : IAsyncLifetime
{
    private const string Copy = "copy", Restore = $"trash restore orders --as {Copy}";

    private readonly SmallDisk _disk = new();
    private readonly TrashCluster _cluster;

    public TrashSpaceTests() => _cluster = _disk.Cluster;

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_restore_that_does_not_fit_changes_nothing_and_succeeds_once_there_is_room()
    {
        await _disk.CreateAsync("orders", mebibytes: 20);
        await _cluster.SucceedAsync("topics delete orders");
        _disk.LeaveFree(mebibytes: 15);

        var refusal = (await _cluster.RunAsync(Restore)).FailedWith(1).Error;

        Assert.Matches(@"needs 2[01](\.\d)? Mi?B on node 1, which has room for", refusal);
        Assert.DoesNotContain(Copy, _cluster.Node.Topics.Keys);
        _disk.LeaveFree(mebibytes: 30);
        await _cluster.SucceedAsync(Restore);
        Assert.Equal(20 * SmallDisk.RecordsPerMiB, (await _cluster.Node.ReadAsync(Copy)).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_source_of_an_unfinished_restore_outlasts_a_full_disk(bool restarts)
    {
        await AbandonRestoreAsync();

        if (restarts) await _cluster.StopAsync();
        _disk.LeaveFree(mebibytes: 1);
        if (restarts) await _cluster.StartAsync();
        await Eventually.TrueAsync(async () => await _cluster.RemedyAsync("disk-full") is not null);

        Assert.Contains("which has room for 0", (await _cluster.RunAsync(Restore)).FailedWith(1).Error, StringComparison.Ordinal);
        _disk.LeaveFree(mebibytes: 50);
        await _cluster.SucceedAsync(Restore);
        Assert.Equal(20 * SmallDisk.RecordsPerMiB, (await _cluster.Node.ReadAsync(Copy)).Count);
    }

    [Fact]
    public async Task The_remedy_for_a_disk_that_an_abandoned_restore_fills_frees_it()
    {
        await AbandonRestoreAsync();
        _disk.LeaveFree(mebibytes: 1);
        await Eventually.TrueAsync(async () => await _cluster.RemedyAsync("disk-full") is not null);

        await _cluster.FollowRemedyAsync("disk-full", $"topics delete {Copy}");

        await Eventually.TrueAsync(() => _disk.FreeMiB >= 5);
    }

    [Fact]
    public async Task Giving_up_a_restore_leaves_only_its_source_in_the_trash()
    {
        await AbandonRestoreAsync();

        await _cluster.SucceedAsync($"topics delete {Copy}");

        var entry = Assert.Single((await _cluster.RunAsync("trash list --json")).Json);
        Assert.Equal(20 * SmallDisk.RecordsPerMiB, entry.GetProperty("records").GetInt64());
    }

    [Fact]
    [Trait("Remedy", "restore-unfinished")]
    public async Task The_remedy_for_an_abandoned_restore_completes_it()
    {
        await AbandonRestoreAsync();
        var user = new DoctorUser("--bootstrap", _cluster.Node.Bootstrap);

        await user.FollowAsync("restore-unfinished", Copy, "trash restore");

        Assert.Equal(20 * SmallDisk.RecordsPerMiB, (await _cluster.Node.ReadAsync(Copy)).Count);
        await user.ExpectQuietAsync();
    }

    [Theory]
    [Trait("Remedy", "disk-nearly-full")]
    [Trait("Remedy", "disk-full")]
    [InlineData("disk-nearly-full", 8, true, "trash purge")]
    [InlineData("disk-nearly-full", 8, false, "topics alter orders")]
    [InlineData("disk-full", 1, false, "topics alter orders")]
    public async Task The_remedy_for_a_filling_disk_frees_space(string check, int freeMiB, bool isDeleted, string remedy)
    {
        const int Records = 30 * SmallDisk.RecordsPerMiB;
        await _disk.CreateAsync("orders", mebibytes: 30);
        if (isDeleted) await _cluster.SucceedAsync("topics delete orders");
        _disk.LeaveFree(freeMiB);
        var user = new DoctorUser("--bootstrap", _cluster.Node.Bootstrap);

        await user.FollowAsync(check, "1", remedy);

        await Eventually.TrueAsync(() => _disk.FreeMiB >= freeMiB + 12);
        await user.ExpectQuietAsync();
        if (!isDeleted) Assert.InRange((await _cluster.Node.ReadAsync("orders")).Count, (Records / 2) - 1, Records * 2 / 3);
    }

    [Fact]
    public async Task A_retention_limit_far_below_the_default_segment_size_is_applied()
    {
        await _disk.CreateAsync("orders", mebibytes: 20, $"retention.bytes={ByteSizes.MiB}");

        await Eventually.TrueAsync(() => _cluster.SegmentsIn("partitions/orders-0").Sum(SizeOf) <= 9 * ByteSizes.MiB);

        static long SizeOf(string path) => new FileInfo(path) is { Exists: true } file ? file.Length : 0;
    }

    private async Task AbandonRestoreAsync()
    {
        await _disk.CreateAsync("orders", mebibytes: 20);
        await _cluster.SucceedAsync("topics delete orders");
        using var interruption = new CancellationTokenSource();
        var item = (await _cluster.Admin.ListTrashAsync("orders", default)).Items.Single();
        var restore = new TrashRestore(_cluster.Admin, item, Copy) { Progress = _ => interruption.Cancel() };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => restore.RunAsync(interruption.Token));
    }
}
