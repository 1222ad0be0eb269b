using System.Globalization;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Connect.Tests.Aging;
using ActorBroker.Connect.Tests.Capture;
using ActorBroker.Connect.Tests.Catalogs;
using static ActorBroker.Connect.Tests.Tables.Forgetting.ForgettingModel;

namespace ActorBroker.Connect.Tests.Tables.Forgetting;

/// <summary>Takes the steps of one history on the node program, and compares it with a <see cref="ForgettingModel"/>.</summary>
/// <remarks>Only timers are shortened, because moving the time of day does not move them.</remarks>
internal sealed class ForgettingRun(Random random) : IAsyncDisposable
{
    /// <summary>Longer than a topic's retention and the deadline of deleted rows. No multiple is near the table's retention.</summary>
    private const int StepDays = 12;
    private const string Timers = "--config table.enable=true --config table.commit.interval.ms=200 --config table.cleanup.delay.ms=200";

    private static readonly string[] Topics = [Clicks, People], Users = ["ann", "bob", "cy", "dora", "eve", "finn"];
    private readonly ForgettingModel _model = new();
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _erased = [];
    private AgingNode _node = new();

    private string BackupFolder => Path.Combine(_folder.Path, "backup");

    private string Cache => Path.Combine(_folder.Path, "cache");

    public async Task StartAsync()
    {
        await _node.StartAsync();
        var retention = TimeSpan.FromDays(RetentionDays).TotalMilliseconds;
        await RunAsync($"topics create {Clicks} --partitions 2 {Timers} --config table.retention.ms={retention}");
        await RunAsync($"topics create {People} --partitions 2 {Timers} --config cleanup.policy=compact");
    }

    public async Task WriteAsync()
    {
        await using var producer = _node.Harness.Client.CreateProducer<string, string>();
        var now = TimeProvider.System.GetUtcNow() + _node.Shifted;
        foreach (var _ in Enumerable.Range(0, random.Next(6, 16)))
        {
            var (topic, user) = (random.Pick(Topics), random.Pick(Users));
            var isDelete = topic == People && random.Next(4) == 0;
            if (isDelete) _model.Delete(user);
            var value = isDelete ? null : $$"""{"text":"{{_model.Write(topic, user).Text}}","userId":"{{user}}"}""";
            await producer.SendAsync(new(topic, topic == People ? user : null, value) { Timestamp = now });
        }
    }

    public async Task EraseAsync()
    {
        var topic = random.Pick(Topics);
        if (Users.Where(user => _model.HasRow(topic, user)).ToArray() is not [_, ..] users) return;
        var user = random.Pick(users);

        await RunAsync(topic == People ? $"erase {People} {user} --wait" : $"erase {Clicks} --field userId={user} --yes --wait");

        var texts = _model.Erase(topic, user);
        Assert.Empty(await StoredText.FindAsync(_node.DataFolder, texts));
        _erased.AddRange(texts);
    }

    public async Task SkipAsync()
    {
        await AwaitTablesAsync();
        await _node.SkipAsync(StepDays);
        _model.Skip(StepDays);
        foreach (var topic in Topics) await AwaitRewritesAsync(topic);
        await AwaitGoneAsync($"{_node.DataFolder}/objects/tables", [.. _model.Overdue(StepDays)]);
    }

    public Task RestartAsync() => _node.RestartAsync();

    /// <summary>Prunes, so that a restored table has rows which its topic lacks.</summary>
    public Task BackUpAsync() => RunAsync($"backup {BackupFolder} --prune");

    /// <summary>Carries on with a new node, and nothing but the backup.</summary>
    public async Task RestoreAsync()
    {
        await BackUpAsync();
        await _node.DisposeAsync();
        await (_node = new(_node.Shifted)).StartAsync();
        await RunAsync($"restore {BackupFolder} --topics {Clicks},{People}");
        await AwaitTablesAsync();

        // A backup keeps erased records, but it has their erasures too.
        await AwaitGoneAsync(_node.DataFolder, [.. _erased]);
    }

    public async Task CompareAsync()
    {
        foreach (var topic in Topics.Where(topic => _model.RowsOf(topic).Any()))
        {
            var sql = $"select text from {topic} order by 1";
            var run = await CatalogNode.QueryAsync(_node.Bootstrap, Cache, [sql, "--format", "csv"]);
            Assert.Equal(_model.RowsOf(topic), run.Ok().Lines[1..]);
        }
    }

    public async Task CompareOutsideReaderAsync()
    {
        await AwaitTablesAsync();
        Assert.Empty(await StoredText.FindAsync(_node.DataFolder, [.. _erased]));
        foreach (var topic in Topics)
        {
            await _node.Harness.PauseAsync(await _node.Harness.TableOfAsync(topic));
            var url = (await EntriesAsync(topic))[TableNames.MetadataEntry];
            var texts = await TableHarness.PyIcebergAsync("for row in rows(tables[0]): print(row['text'])", url);
            Assert.Equal(_model.RowsOf(topic), texts.Order(StringComparer.Ordinal));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _node.DisposeAsync();
        _folder.Dispose();
    }

    private static Task<string> AwaitGoneAsync(string folder, string[] texts) => Eventually.GetAsync(
        async () => string.Join(' ', await StoredText.FindAsync(folder, texts)), found => found.Length == 0, ConnectHarness.TimeLimit);

    private async Task RunAsync(string command) =>
        (await CatalogNode.RunEngineAsync([.. command.Split(' '), "--bootstrap", _node.Bootstrap])).Ok();

    private async Task<IReadOnlyDictionary<string, string>> EntriesAsync(string topic) =>
        await _node.Harness.Catalog.ReadPositionsAsync(await _node.Harness.TableOfAsync(topic));

    private async Task AwaitTablesAsync()
    {
        foreach (var topic in Topics)
        {
            var ends = await _node.Harness.Client.Admin.OffsetsAsync([new(topic, 0), new(topic, 1)], OffsetSpec.ConfirmedLatest);
            await Eventually.TrueAsync(
                async () => TableNames.ParseOffsets((await EntriesAsync(topic)).GetValueOrDefault(TableNames.OffsetsEntry)).Sum()
                    >= ends.Values.Sum(end => end.Offset.Value),
                ConnectHarness.TimeLimit);
        }
    }

    /// <summary>Waits until the current files have neither expired nor deleted rows.</summary>
    private Task<int> AwaitRewritesAsync(string topic) => Eventually.GetAsync(
        () => StoredRowsAsync(topic), rows => rows == _model.RowsOf(topic).Count(), ConnectHarness.TimeLimit);

    private async Task<int> StoredRowsAsync(string topic)
    {
        try
        {
            var metadata = await File.ReadAllTextAsync(new Uri((await EntriesAsync(topic))[TableNames.MetadataEntry]).LocalPath);
            var summary = JsonNode.Parse(metadata)!["snapshots"]!.AsArray().LastOrDefault()?["summary"];
            return int.Parse((string?)summary?["total-records"] ?? "0", CultureInfo.InvariantCulture);
        }
        catch (FileNotFoundException)
        {
            return -1;    // a newer version has replaced it
        }
    }
}
