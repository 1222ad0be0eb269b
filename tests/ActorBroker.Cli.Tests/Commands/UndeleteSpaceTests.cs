using ActorBroker.Cli.Tests.Remedies;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Hidden topics on a <see cref="SmallDisk"/>.</summary>
public sealed class UndeleteSpaceTests : IAsyncLifetime
{
    private readonly SmallDisk _disk = new();

    private TrashCluster Cluster => _disk.Cluster;

    public Task InitializeAsync() => Cluster.FoundAsync();

    public Task DisposeAsync() => Cluster.DisposeAsync();

    [Fact]
    public async Task A_topic_on_70_percent_of_the_disk_is_undeleted_although_no_copy_fits()
    {
        await _disk.CreateAsync("orders", mebibytes: 70);
        await Cluster.SucceedAsync("topics delete orders");
        var freeMiB = _disk.FreeMiB;

        Assert.Contains("which has room for", await Cluster.RefusalAsync("trash restore orders --as copy"), StringComparison.Ordinal);
        await Cluster.SucceedAsync("trash restore orders");

        Assert.DoesNotContain("copy", Cluster.Node.Topics.Keys);
        Assert.Equal(70 * SmallDisk.RecordsPerMiB, (await Cluster.Node.ReadAsync("orders")).Count);
        Assert.InRange(_disk.FreeMiB, freeMiB - 1, freeMiB + 1);
    }

    [Fact]
    public async Task A_topic_that_would_free_next_to_nothing_is_kept_until_producers_are_refused()
    {
        await Cluster.CreateOrdersAsync();
        await _disk.CreateAsync("large", mebibytes: 1);
        _disk.LeaveFree(mebibytes: 3);
        await Cluster.SucceedAsync("topics delete large");
        await Eventually.TrueAsync(async () => await Cluster.EntriesAsync() is []);

        var small = await Cluster.HideOrdersAsync();
        await _disk.AwaitChecksAsync(20);

        Assert.Equal([small], await Cluster.EntriesAsync());
        _disk.LeaveFree(mebibytes: 1);
        await Eventually.TrueAsync(async () => await Cluster.EntriesAsync() is []);
    }

    [Fact]
    public async Task Deleted_topics_without_records_are_purged_for_space()
    {
        await DeleteEmptyTopicsAsync(count: 1);

        _disk.LeaveFree(mebibytes: 1);

        await Eventually.TrueAsync(async () => await Cluster.EntriesAsync() is [] && Cluster.FilesIn("partitions/empty0-0") is []);
    }

    [Fact]
    public async Task Doctor_names_a_trash_of_empty_topics_and_its_command_purges_them()
    {
        await DeleteEmptyTopicsAsync(count: 3);
        _disk.LeaveFree(mebibytes: 8);

        var finding = await new DoctorUser("--bootstrap", Cluster.Node.Bootstrap).ExpectAsync("disk-nearly-full", "1", "trash purge");
        await finding.RunAsync();

        Assert.Contains("its trash takes 1.5", finding.Finding, StringComparison.Ordinal);
        Assert.Empty(await Cluster.EntriesAsync());
    }

    [Fact]
    public async Task A_filling_disk_purges_only_the_oldest_hidden_topic()
    {
        foreach (var topic in (string[])["oldest", "orders", "live"]) await _disk.CreateAsync(topic, mebibytes: 20);
        await Cluster.SucceedAsync("topics delete oldest");
        var newer = await Cluster.HideOrdersAsync();

        _disk.LeaveFree(mebibytes: 3);

        await Eventually.TrueAsync(() => _disk.FreeMiB >= 22);
        Assert.Equal([newer], await Cluster.EntriesAsync());
        await Cluster.SucceedAsync("trash restore orders");
        Assert.Equal(20 * SmallDisk.RecordsPerMiB, (await Cluster.Node.ReadAsync("orders")).Count);
        Assert.Equal(20 * SmallDisk.RecordsPerMiB, (await Cluster.Node.ReadAsync("live")).Count);
    }

    private async Task DeleteEmptyTopicsAsync(int count)
    {
        foreach (var topic in Enumerable.Range(0, count).Select(number => $"empty{number}"))
        {
            await Cluster.SucceedAsync($"topics create {topic} --partitions 32");
            await Eventually.TrueAsync(
                () => Enumerable.Range(0, 32).All(number => Cluster.FilesIn($"partitions/{topic}-{number}") is not []));
            await Cluster.SucceedAsync($"topics delete {topic}");
        }
    }
}
