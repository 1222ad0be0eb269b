using System.IO.Compression;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class TrashTests : IAsyncLifetime, IDisposable
{
    private const string All = "0=a 1=b 2=c ";
    private const string Tiered =
        "--config remote.storage.enable=true --config remote.log.upload.interval.ms=100 --config local.retention.bytes=0";

    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly Support.TemporaryFolder _folder = new();
    private BrokerNode _node = null!;

    private string Data => _folder["data"];

    public async Task InitializeAsync() => _node = await BrokerNode.StartAsync(new BrokerNodeOptions
    {
        DataFolder = Data,
        Set =
        [
            "broker.cluster.trash-retention=1h", "broker.storage.retention-check-interval=100ms", "broker.groups.offsets-partitions=2",
            "broker.groups.offsets-retention-check-interval=100ms", "akka.loglevel=OFF",
        ],
    });

    public Task DisposeAsync() => _node.StopAsync();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_deleted_topic_returns_with_its_settings_and_offsets_although_its_name_was_used_again()
    {
        using var admin = new BrokerAdmin(_node.Bootstrap);
        await CreateAsync("--config max.message.bytes=5000");
        await admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Orders] = new(2) });
        await SucceedAsync("topics delete orders");
        await SucceedAsync("topics create orders");
        Assert.Empty(await admin.GroupOffsetsAsync("billing"));
        await admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Orders] = new(0) });
        Assert.Contains("topic orders exists", (await RunAsync("trash restore orders")).Error, StringComparison.Ordinal);

        Assert.Contains("still holds an earlier", (await RunAsync("topics delete orders --purge")).Error, StringComparison.Ordinal);
        await SucceedAsync("trash restore orders");

        Assert.Equal(All, await ReadAsync("orders"));
        Assert.Equal(2, await _node.CommittedAsync("billing", "orders"));
        Assert.Contains(await admin.DescribeConfigsAsync("orders"), config => config is { Name: "max.message.bytes", Value: "5000" });
    }

    [Theory]
    [InlineData("")]
    [InlineData(Tiered)]
    public async Task What_a_shortened_retention_removes_returns_unless_DeleteRecords_names_it(string settings)
    {
        using var admin = new BrokerAdmin(_node.Bootstrap);
        await CreateAsync(settings);
        await SucceedAsync("topics alter orders --config retention.ms=1");
        await Eventually.TrueAsync(async () => (await admin.OffsetsAsync([Orders], OffsetSpec.Earliest))[Orders].Offset.Value == 3);
        await SucceedAsync("topics alter orders --config retention.ms=-1");
        await WriteAsync("d");
        await admin.DeleteRecordsAsync(Orders, new Offset(1));

        await SucceedAsync("trash restore orders --as copy");

        Assert.Equal(("1=b 2=c 3=d ", "3=d "), (await ReadAsync("copy"), await ReadAsync("orders")));
    }

    [Fact]
    public async Task A_restore_refuses_before_it_creates_the_topic_while_a_group_has_members()
    {
        using var admin = new BrokerAdmin(_node.Bootstrap);
        await CreateAsync("");
        await SucceedAsync("topics create other");
        await admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [Orders] = new(2) });
        await SucceedAsync("topics delete orders");
        using var member = await Why.ConsumerProtocolMember.ConnectAsync(_node, "billing", "consumer", topic: "other");
        await member.HeartbeatAsync(epoch: 0);

        var refusal = (await RunAsync("trash restore orders")).FailedWith(1).Error;

        Assert.Null(await admin.FindTopicAsync("orders"));
        Assert.Contains("group billing has 1 member", refusal, StringComparison.Ordinal);
        await member.HeartbeatAsync(epoch: -1);
        await SucceedAsync("trash restore orders");
        Assert.Equal(2, await _node.CommittedAsync("billing", "orders"));
    }

    [Fact]
    public async Task Uploaded_segments_bypass_the_trash_and_are_still_restored()
    {
        await CreateAsync(Tiered);
        await SucceedAsync("topics alter orders --config retention.ms=86400000");

        await WriteAsync("d");

        await Eventually.TrueAsync(() => !File.Exists(Path.Combine(Data, "partitions", "orders-0", $"{3:D20}.log")));
        Assert.DoesNotContain(FilesIn("trash"), file => file.EndsWith(".log", StringComparison.Ordinal));
        await SucceedAsync("trash restore orders --as copy");
        Assert.Equal(All + "3=d ", await ReadAsync("copy"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("--renumber")]
    public async Task Restoring_a_backup_leaves_no_entry(string option)
    {
        await CreateAsync("");
        (await RunAsync("backup", _folder["backup"])).Ok();

        (await RunAsync($"restore {option} --prefix old-", _folder["backup"])).Ok();

        Assert.Equal(All, await ReadAsync("old-orders"));
        Assert.Empty((await RunAsync("trash list --json")).Ok().Json);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_benchmark_leaves_no_entry()
    {
        await SucceedAsync("bench produce --records 10");

        Assert.Empty((await RunAsync("trash list --json")).Ok().Json);
    }

    [Theory]
    [InlineData("", "topics delete orders")]
    [InlineData(Tiered, "topics delete orders")]
    [InlineData("", "topics alter orders --config retention.ms=1")]
    public async Task The_list_shows_the_size_and_the_records_of_an_entry(string settings, string mistake)
    {
        await CreateAsync(settings);
        await SucceedAsync(mistake);
        await Eventually.TrueAsync(() => FilesIn("trash").Any(file => file.EndsWith(".log", StringComparison.Ordinal)));

        var entry = (await RunAsync("trash list --json")).Json.Single();

        var bytes = FilesIn("trash").Where(file => file.EndsWith(".log", StringComparison.Ordinal)).Sum(file => new FileInfo(file).Length);
        Assert.Equal((3, bytes), (entry.GetProperty("records").GetInt64(), entry.GetProperty("bytes").GetInt64()));
    }

    [Fact]
    public async Task A_purge_erases_the_files_and_the_objects()
    {
        await CreateAsync(Tiered);
        await SucceedAsync("topics delete orders");
        Assert.Equal("deleted", (await RunAsync("trash list --json")).Json.Single().GetProperty("kind").GetString());
        Assert.NotEmpty(FilesIn("trash"));

        await SucceedAsync("trash purge orders");

        await Eventually.TrueAsync(() => FilesIn("trash").Length + FilesIn("objects/topics").Length == 0);
        Assert.Contains("the trash has no topic", (await RunAsync("trash restore orders")).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damage_in_the_trash_stops_a_restore_until_the_loss_is_accepted()
    {
        await CreateAsync("");
        await WriteAsync("d");
        await SucceedAsync("topics delete orders");
        await SucceedAsync("trash restore orders --as intact");
        var segment = FilesIn("trash").Single(file => file.EndsWith(".log", StringComparison.Ordinal));
        var bytes = await File.ReadAllBytesAsync(segment);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(segment, bytes);

        Assert.Contains("offsets 3 to 3 of partition 0", (await RunAsync("trash restore orders")).Error, StringComparison.Ordinal);
        Assert.Contains("restore-unfinished", (await RunAsync("doctor --json")).Output, StringComparison.Ordinal);
        await RunAsync("trash restore orders --accept-loss");

        Assert.Equal(All, await ReadAsync("orders"));
    }

    [Fact]
    public async Task Older_metadata_raises_alarms_and_the_topic_that_it_lacks_can_be_restored()
    {
        await _node.StopAsync();
        var older = FilesIn("metadata").ToDictionary(file => file, File.ReadAllBytes);
        await InitializeAsync();
        await CreateAsync("");
        await _node.StopAsync();
        Array.ForEach(FilesIn("metadata"), File.Delete);
        foreach (var (file, bytes) in older) await File.WriteAllBytesAsync(file, bytes);
        await InitializeAsync();

        await Eventually.TrueAsync(async () => await AlarmsAsync() is ["rollback", "set-aside"]);
        await SucceedAsync("trash restore orders");
        Assert.Equal(All, await ReadAsync("orders"));
        await SucceedAsync("trash purge --kind rollback");
        await SucceedAsync("trash purge orders");
        Assert.Empty(await AlarmsAsync());

        async Task<string?[]> AlarmsAsync() => [.. (await RunAsync("doctor --json")).Json
            .Where(each => each.GetProperty("severity").GetString() == "problem").Select(each => each.GetProperty("check").GetString())];
    }

    [Fact]
    public async Task A_node_behind_its_object_store_serves_the_uploaded_records_that_it_knows()
    {
        await CreateAsync(Tiered);
        await _node.StopAsync();
        var older = FilesIn("metadata").Concat(FilesIn("partitions")).Concat(FilesIn("written-ends"))
            .ToDictionary(file => file, File.ReadAllBytes);
        var manifests = Manifests();
        await InitializeAsync();
        await WriteAsync("d");
        await Eventually.TrueAsync(() => Manifests().Except(manifests).Any());
        await _node.StopAsync();
        Array.ForEach([.. manifests, .. FilesIn("metadata"), .. FilesIn("partitions")], File.Delete);
        foreach (var (file, bytes) in older) await File.WriteAllBytesAsync(file, bytes);
        await InitializeAsync();

        Assert.Equal(All, await ReadAsync("orders"));

        string[] Manifests() => [.. FilesIn("objects").Where(file => Path.GetFileName(Path.GetDirectoryName(file)) == "manifests")];
    }

    [Fact]
    public async Task The_trash_of_format_7_is_restored()
    {
        await _node.StopAsync();
        Directory.Delete(Data, recursive: true);
        await ZipFile.ExtractToDirectoryAsync(GetType().Assembly.GetManifestResourceStream("release-1.4.0.zip")!, Data);
        await InitializeAsync();

        await SucceedAsync("trash restore gone");

        Assert.Equal("0=deleted ", await ReadAsync("gone"));
    }

    private string[] FilesIn(string folder) => Path.Combine(Data, folder) is var path && Directory.Exists(path)
        ? Directory.GetFiles(path, "*", SearchOption.AllDirectories)
        : [];

    private async Task CreateAsync(string settings)
    {
        await SucceedAsync($"topics create orders --partitions 1 {settings}");
        await WriteAsync("a", "b", "c");
        await Eventually.TrueAsync(() => settings != Tiered || !File.Exists(Path.Combine(Data, "partitions", "orders-0", $"{0:D20}.log")));
    }

    private async Task WriteAsync(params string[] values)
    {
        await File.WriteAllLinesAsync(_folder["lines"], values);
        (await RunAsync("produce orders --file", _folder["lines"])).Ok();
    }

    private async Task<string> ReadAsync(string topic) => (await RunAsync($"consume {topic} --format", "%o=%v ")).Ok().Output;

    private async Task SucceedAsync(string command) => (await RunAsync(command)).Ok();

    private Task<CliRun> RunAsync(string command, params string[] more) =>
        CliRun.OfAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), .. more, "--bootstrap", _node.Bootstrap]);
}
