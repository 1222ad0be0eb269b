using ActorBroker.Backup.Trash;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The trash on a disk of 100 MiB. The node evicts below 5 MiB, and refuses producers below 2 MiB.</summary>
public sealed class TrashSpaceTests : IAsyncLifetime, IDisposable
{
    private const int RecordsPerMiB = 16;

    private readonly Support.TemporaryFolder _folder = new();
    private readonly FailingFiles _files = new(isDurable: false) { DiskBytes = 100 * ByteSizes.MiB };
    private BrokerNode _node = null!;

    private long FreeMiB => _files.MeasureDisk(_folder["data"]).Usable / ByteSizes.MiB;

    public async Task InitializeAsync() => _node = await BrokerNode.StartAsync(new BrokerNodeOptions
    {
        DataFolder = _folder["data"],
        Files = _files,
        Set =
        [
            "broker.cluster.trash-retention=1h", "broker.storage.retention-check-interval=100ms", "broker.groups.offsets-partitions=2",
            "broker.storage.free-check-interval=50ms", "akka.loglevel=OFF",
        ],
    });

    public Task DisposeAsync() => _node.StopAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_restore_that_does_not_fit_changes_nothing_and_succeeds_once_there_is_room()
    {
        await CreateAsync(mebibytes: 20);
        await SucceedAsync("topics delete orders");
        LeaveFree(mebibytes: 15);

        var refusal = (await RunAsync("trash restore orders")).FailedWith(1).Error;

        Assert.Matches(@"needs 2[01](\.\d)? Mi?B on node 1, which has room for", refusal);
        Assert.DoesNotContain("orders", _node.Topics.Keys);
        LeaveFree(mebibytes: 30);
        await SucceedAsync("trash restore orders");
        Assert.Equal(20 * RecordsPerMiB, (await _node.ReadAsync("orders")).Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_source_of_an_unfinished_restore_outlasts_a_full_disk(bool restarts)
    {
        await AbandonRestoreAsync();

        if (restarts) await _node.StopAsync();
        LeaveFree(mebibytes: 1);
        if (restarts) await InitializeAsync();
        await Eventually.TrueAsync(async () => await RemedyAsync("disk-full") is not null);

        Assert.Contains("which has room for 0", (await RunAsync("trash restore orders")).FailedWith(1).Error, StringComparison.Ordinal);
        LeaveFree(mebibytes: 50);
        await SucceedAsync("trash restore orders");
        Assert.Equal(20 * RecordsPerMiB, (await _node.ReadAsync("orders")).Count);
    }

    [Fact]
    public async Task The_remedy_for_a_disk_that_an_abandoned_restore_fills_frees_it()
    {
        await AbandonRestoreAsync();
        LeaveFree(mebibytes: 1);
        await Eventually.TrueAsync(async () => await RemedyAsync("disk-full") is not null);

        await FollowRemedyAsync("disk-full", "topics delete orders");

        await Eventually.TrueAsync(() => FreeMiB >= 5);
    }

    [Fact]
    public async Task Giving_up_a_restore_leaves_only_its_source_in_the_trash()
    {
        await AbandonRestoreAsync();

        await SucceedAsync("topics delete orders");

        Assert.Equal(20 * RecordsPerMiB, Assert.Single((await RunAsync("trash list --json")).Json).GetProperty("records").GetInt64());
    }

    [Theory]
    [InlineData(true, "trash purge")]
    [InlineData(false, "topics alter orders")]
    public async Task The_remedy_for_a_filling_disk_frees_space(bool isDeleted, string remedy)
    {
        await CreateAsync(mebibytes: 20);
        if (isDeleted) await SucceedAsync("topics delete orders");
        LeaveFree(mebibytes: 8);

        await FollowRemedyAsync("disk-nearly-full", remedy);

        await Eventually.TrueAsync(() => FreeMiB >= 15);
        Assert.Null(await RemedyAsync("disk-nearly-full"));
    }

    private async Task AbandonRestoreAsync()
    {
        await CreateAsync(mebibytes: 20);
        await SucceedAsync("topics delete orders");
        using var admin = new BrokerAdmin(_node.Bootstrap);
        using var interruption = new CancellationTokenSource();
        var item = (await admin.ListTrashAsync("orders", default)).Items.Single();
        var restore = new TrashRestore(admin, item, "orders") { Progress = _ => interruption.Cancel() };
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => restore.RunAsync(interruption.Token));
    }

    private async Task FollowRemedyAsync(string check, string expected)
    {
        var command = await RemedyAsync(check);
        Assert.StartsWith($"actorbroker {expected}", command, StringComparison.Ordinal);
        (await CliRun.OfAsync(command!.Split(' ')[1..])).Ok();
    }

    private async Task<string?> RemedyAsync(string check) => (await RunAsync("doctor --json")).Json
        .Where(finding => finding.GetProperty("check").GetString() == check)
        .Select(finding => finding.GetProperty("command").GetString()).SingleOrDefault();

    /// <summary>Resizes a sparse file, which stands for another program's data.</summary>
    private void LeaveFree(int mebibytes)
    {
        using var file = File.OpenWrite(Path.Combine(_folder["data"], "ballast"));
        file.SetLength(file.Length + _files.MeasureDisk(_folder["data"]).Usable - (mebibytes * ByteSizes.MiB));
    }

    private async Task CreateAsync(int mebibytes)
    {
        await SucceedAsync("topics create orders --partitions 1 --config segment.bytes=1048576");
        var line = new string('x', ByteSizes.MiB / RecordsPerMiB);
        await File.WriteAllLinesAsync(_folder["lines"], Enumerable.Repeat(line, mebibytes * RecordsPerMiB));
        (await RunAsync("produce orders --compression none --file", _folder["lines"])).Ok();
    }

    private async Task SucceedAsync(string command) => (await RunAsync(command)).Ok();

    private Task<CliRun> RunAsync(string command, params string[] more) =>
        CliRun.OfAsync([.. command.Split(' '), .. more, "--bootstrap", _node.Bootstrap]);
}
