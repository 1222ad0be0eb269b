using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Deleted topics, and the records that a shortened retention has removed.</summary>
public sealed class TrashTests : IAsyncLifetime
{
    private const string All = "0=a 1=b 2=c ";
    private const string FolderOfDeleted = "partitions/orders-0";
    private const string Tiered =
        "--config remote.storage.enable=true --config remote.log.upload.interval.ms=100 --config local.retention.bytes=0";

    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly TrashCluster _cluster = new();

    private BrokerAdmin Admin => _cluster.Admin;

    private string Data => _cluster.Node.DataFolder;

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task A_deleted_topic_returns_with_its_settings_and_offsets_although_its_name_was_used_again()
    {
        await CreateAsync("--config max.message.bytes=5000");
        await Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Orders] = new(2) });
        await _cluster.SucceedAsync("topics delete orders");
        await _cluster.SucceedAsync("topics create orders");
        Assert.Empty(await Admin.GroupOffsetsAsync("billing"));
        await Admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Orders] = new(0) });
        Assert.Contains("topic orders exists", (await _cluster.RunAsync("trash restore orders")).Error, StringComparison.Ordinal);

        var purge = await _cluster.RunAsync("topics delete orders --purge");
        Assert.Contains("still holds an earlier", purge.Error, StringComparison.Ordinal);
        await _cluster.SucceedAsync("trash restore orders");

        Assert.Equal(All, await _cluster.ReadAsync("orders"));
        Assert.Equal(2, await _cluster.Node.CommittedAsync("billing", "orders"));
        Assert.Contains(await Admin.DescribeConfigsAsync("orders"), config => config is { Name: "max.message.bytes", Value: "5000" });
    }

    [Theory]
    [InlineData("")]
    [InlineData(Tiered)]
    public async Task What_a_shortened_retention_removes_returns_unless_DeleteRecords_names_it(string settings)
    {
        await CreateAsync(settings);
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=1 --yes");
        await Eventually.TrueAsync(async () => (await Admin.OffsetsAsync([Orders], OffsetSpec.Earliest))[Orders].Offset.Value == 3);
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=-1");
        await _cluster.WriteAsync("d");
        await Admin.DeleteRecordsAsync(Orders, new Offset(1));

        await _cluster.SucceedAsync("trash restore orders --as copy");

        Assert.Equal(("1=b 2=c 3=d ", "3=d "), (await _cluster.ReadAsync("copy"), await _cluster.ReadAsync("orders")));
    }

    [Fact]
    public async Task Uploaded_segments_bypass_the_trash_and_are_still_restored()
    {
        await CreateAsync(Tiered);
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=86400000");

        await _cluster.WriteAsync("d");

        await Eventually.TrueAsync(() => !File.Exists(Path.Combine(Data, "partitions", "orders-0", $"{3:D20}.log")));
        Assert.Empty(_cluster.SegmentsIn("trash"));
        await _cluster.SucceedAsync("trash restore orders --as copy");
        Assert.Equal(All + "3=d ", await _cluster.ReadAsync("copy"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("--renumber")]
    public async Task Restoring_a_backup_leaves_no_entry(string option)
    {
        await CreateAsync("");
        (await _cluster.RunAsync("backup", _cluster.Folder["backup"])).Ok();

        (await _cluster.RunAsync($"restore {option} --prefix old-", _cluster.Folder["backup"])).Ok();

        Assert.Equal(All, await _cluster.ReadAsync("old-orders"));
        Assert.Empty((await _cluster.RunAsync("trash list --json")).Ok().Json);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_benchmark_leaves_no_entry()
    {
        await _cluster.SucceedAsync("bench produce --records 10");

        Assert.Empty((await _cluster.RunAsync("trash list --json")).Ok().Json);
    }

    [Theory]
    [InlineData("", "topics delete orders")]
    [InlineData(Tiered, "topics delete orders")]
    [InlineData("", "topics alter orders --config retention.ms=1 --yes")]
    public async Task The_list_shows_the_size_and_the_records_of_an_entry(string settings, string mistake)
    {
        await CreateAsync(settings);
        await _cluster.SucceedAsync(mistake);
        var folder = mistake == "topics delete orders" ? FolderOfDeleted : "trash";
        await Eventually.TrueAsync(() => _cluster.SegmentsIn(folder).Length > 0);

        var entry = (await _cluster.RunAsync("trash list --json")).Json.Single();

        var bytes = _cluster.SegmentsIn(folder).Sum(file => new FileInfo(file).Length);
        bytes += folder == FolderOfDeleted ? ReplicaSpace.OverheadBytes : 0;
        Assert.Equal((3, bytes), (entry.GetProperty("records").GetInt64(), entry.GetProperty("bytes").GetInt64()));
    }

    [Fact]
    public async Task A_purge_erases_the_files_and_the_objects()
    {
        await CreateAsync(Tiered);
        await _cluster.SucceedAsync("topics delete orders");
        Assert.Equal("deleted", (await _cluster.RunAsync("trash list --json")).Json.Single().GetProperty("kind").GetString());
        Assert.NotEmpty(_cluster.FilesIn(FolderOfDeleted));
        Assert.NotEmpty(_cluster.FilesIn("objects/topics"));

        await _cluster.SucceedAsync("trash purge orders");

        await Eventually.TrueAsync(() => _cluster.FilesIn(FolderOfDeleted).Length + _cluster.FilesIn("objects/topics").Length == 0);
        Assert.Contains("the trash has no topic", await _cluster.RefusalAsync("trash restore orders"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Older_metadata_raises_alarms_and_the_topic_that_it_lacks_can_be_restored()
    {
        await _cluster.StopAsync();
        var older = _cluster.FilesIn("metadata").ToDictionary(file => file, File.ReadAllBytes);
        await _cluster.StartAsync();
        await CreateAsync("");
        await _cluster.StopAsync();
        Array.ForEach(_cluster.FilesIn("metadata"), File.Delete);
        foreach (var (file, bytes) in older) await File.WriteAllBytesAsync(file, bytes);
        await _cluster.StartAsync();

        await Eventually.TrueAsync(async () => await AlarmsAsync() is ["rollback", "set-aside"]);
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal(All, await _cluster.ReadAsync("orders"));
        await _cluster.SucceedAsync("trash purge --kind rollback");
        await _cluster.SucceedAsync("trash purge orders");
        Assert.Empty(await AlarmsAsync());

        async Task<string?[]> AlarmsAsync() => [.. (await _cluster.RunAsync("doctor --json")).Json
            .Where(each => each.GetProperty("severity").GetString() == "problem").Select(each => each.GetProperty("check").GetString())];
    }

    [Fact]
    public async Task A_node_behind_its_object_store_serves_the_uploaded_records_that_it_knows()
    {
        await CreateAsync(Tiered);
        await _cluster.StopAsync();
        var older = _cluster.FilesIn("metadata").Concat(_cluster.FilesIn("partitions")).Concat(_cluster.FilesIn("written-ends"))
            .ToDictionary(file => file, File.ReadAllBytes);
        var manifests = Manifests();
        await _cluster.StartAsync();
        await _cluster.WriteAsync("d");
        await Eventually.TrueAsync(() => Manifests().Except(manifests).Any());
        await _cluster.StopAsync();
        Array.ForEach([.. manifests, .. _cluster.FilesIn("metadata"), .. _cluster.FilesIn("partitions")], File.Delete);
        foreach (var (file, bytes) in older) await File.WriteAllBytesAsync(file, bytes);
        await _cluster.StartAsync();

        Assert.Equal(All, await _cluster.ReadAsync("orders"));

        string[] Manifests() =>
            [.. _cluster.FilesIn("objects").Where(file => Path.GetFileName(Path.GetDirectoryName(file)) == "manifests")];
    }

    private async Task CreateAsync(string settings)
    {
        await _cluster.CreateOrdersAsync(settings);
        await Eventually.TrueAsync(() => settings != Tiered || !File.Exists(Path.Combine(Data, "partitions", "orders-0", $"{0:D20}.log")));
    }
}
