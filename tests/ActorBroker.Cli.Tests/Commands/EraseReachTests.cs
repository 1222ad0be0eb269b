using System.Text;
using ActorBroker.Cli.Administration;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>The places that an erasure reaches, searched for its bytes.</summary>
public sealed class EraseReachTests : IAsyncLifetime
{
    private const string Secret = """{"user":"ann","note":"secret"}""", Kept = """{"user":"bob"}""";
    private const string ByField = "--field user=ann --yes";

    private TrashCluster _cluster = new();

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("true", "ann")]
    [InlineData("false", "ann")]
    [InlineData("false", ByField)]
    public async Task An_erasure_in_a_copy_reaches_the_deleted_topic_that_it_came_from(string isIndexed, string selection)
    {
        await CreateAsync($"--config key.index={isIndexed}");
        var hidden = await _cluster.HideOrdersAsync();
        await _cluster.SucceedAsync("trash restore orders --as copy");

        var report = (await _cluster.SucceedAsync($"erase copy {selection} --wait")).Output;

        Assert.Contains($"in topic {hidden}:", report, StringComparison.Ordinal);
        Assert.DoesNotContain("- the topic", report, StringComparison.Ordinal);
        Assert.Empty(FilesWith("secret"));
        await _cluster.SucceedAsync("trash restore orders");
        Assert.Equal($"1={Kept} ", await _cluster.ReadAsync("orders"));
    }

    [Fact]
    public async Task The_client_follows_copies_of_copies_and_another_process_can_wait_for_that()
    {
        await CreateAsync("--config key.index=true");
        await _cluster.HideOrdersAsync();
        await _cluster.SucceedAsync("trash restore orders --as first.copy");
        await _cluster.SucceedAsync("topics delete first.copy");
        await _cluster.SucceedAsync("trash restore first.copy --as second");
        var keys = _cluster.Admin.Keys("second");

        var erasure = await keys.EraseAsync("ann"u8.ToArray());
        await keys.GetErasure(erasure.Id).WaitAsync();

        Assert.Empty(FilesWith("secret"));
        Assert.DoesNotContain(erasure.OtherCopies, copy => copy.Contains("restored", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("orders", "ann")]
    [InlineData("orders", ByField)]
    [InlineData("copy", ByField)]
    public async Task What_a_shortened_retention_has_removed_leaves_the_trash_also_without_wait(string topic, string selection)
    {
        await CreateAsync("");
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=1 --yes");
        await Eventually.TrueAsync(() => _cluster.SegmentsIn("trash").Length > 0);
        if (topic == "copy") await _cluster.SucceedAsync("trash restore orders --as copy");

        await _cluster.SucceedAsync($"erase {topic} {selection}");

        Assert.Empty(FilesWith("secret"));
        Assert.NotEmpty(FilesWith("bob"));
    }

    [Fact]
    public async Task A_pattern_selects_deleted_topics_too()
    {
        await CreateAsync("");
        await _cluster.HideOrdersAsync();

        await _cluster.SucceedAsync($"erase ord* {ByField} --wait");

        Assert.Empty(FilesWith("secret"));
    }

    [Fact]
    public async Task A_field_is_found_in_aborted_open_and_delayed_records()
    {
        await CreateAsync("");
        var client = await ClientSystem.StartAsync(_cluster.Admin.Options);
        using var system = client.System;
        await using var producer = client.CreateProducer(new ProducerOptions<string, string> { TransactionalId = "writer" });
        var aborted = await producer.BeginTransactionAsync();
        await producer.SendAsync(new("orders", null, Secret));
        await aborted.AbortAsync();
        await _cluster.ProduceAsync("orders --header deliver-after=1h", [Secret, """{"user":"later"}"""]);
        var open = await producer.BeginTransactionAsync();
        await Task.WhenAll(producer.SendAsync(new("orders", null, Secret)), producer.SendAsync(new("orders", null, Kept)));

        var erased = await _cluster.SucceedAsync($"erase orders {ByField} --wait --json");
        await open.CommitAsync();

        Assert.Equal(4, erased.Json.Single().GetProperty("records").GetInt64());
        Assert.Empty(FilesWith("secret"));
        Assert.NotEmpty(FilesWith("later"));
        await Eventually.GetAsync(() => _cluster.SucceedAsync("consume orders"), run => run.Lines is [Kept, Kept]);
    }

    [Fact]
    public async Task The_key_lists_of_the_bucket_hide_no_record_that_is_erased_by_its_offset()
    {
        await CreateAsync("--config remote.storage.enable=true --config remote.log.upload.interval.ms=100");
        await Eventually.TrueAsync(() => FilesWith("secret").Any(path => path.Contains("objects", StringComparison.Ordinal)));
        await _cluster.SucceedAsync("erase orders bob --wait");    // which stores the key lists

        await _cluster.SucceedAsync($"erase orders {ByField} --wait");

        Assert.Empty(FilesWith("secret"));
    }

    [Fact]
    public async Task Until_the_upgrade_is_finalized_only_a_key_with_an_index_is_erased()
    {
        await _cluster.DisposeAsync();
        _cluster = new() { IsUpgraded = true };
        await CreateAsync("--config key.index=true");

        var refused = await _cluster.RunAsync($"erase orders {ByField}");
        await _cluster.SucceedAsync("erase orders bob --wait");

        Assert.Equal(1, refused.ExitCode);
        await _cluster.SucceedAsync(Assert.Single(TrashCluster.CommandsIn(refused.Error)));
        await _cluster.SucceedAsync($"erase orders {ByField} --wait");
        Assert.Empty(FilesWith("secret"));
    }

    private async Task CreateAsync(string settings)
    {
        await _cluster.FoundAsync();
        await _cluster.SucceedAsync($"topics create orders --partitions 1 {settings}");
        await _cluster.ProduceAsync("orders --key-separator |", [$"ann|{Secret}", $"bob|{Kept}"]);
    }

    private string[] FilesWith(string text) => Array.FindAll(_cluster.FilesIn(""), path =>
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);
            using var reader = new StreamReader(file, Encoding.Latin1);
            return reader.ReadToEnd().Contains($"\"{text}\"", StringComparison.Ordinal);
        }
        catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException || IsLocked(path))
        {
            return false;
        }
    });

    /// <summary>Neither a lock file nor an upload of the cluster's own objects has records of a topic.</summary>
    private static bool IsLocked(string path) => path.EndsWith("lock", StringComparison.Ordinal)
        || (Path.GetExtension(path) == ".part" && path.Contains(Path.Combine("objects", "cluster"), StringComparison.Ordinal));
}
