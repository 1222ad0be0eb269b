using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Http;
using Microsoft.Data.Sqlite;

namespace ActorBroker.Connect.Tests.Files;

/// <summary>A file or a polled list with <c>key</c>, copied by a sink without options.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class KeyedRowsTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private ConnectHarness Harness => shared.Harness;

    [Theory]
    [InlineData("plain", "", "1 done,2 open,3 open")]
    [InlineData("kept", "retention.ms=86400000", "1 done,2 open,3 open")]
    [InlineData("history", "table.mode=append", "1 done,1 open,2 open,2 open,3 open")]
    public async Task A_replaced_export_updates_its_rows_unless_its_topic_says_otherwise(string name, string config, string rows)
    {
        var configs = ConnectHarness.Settings(config.Split(',', StringSplitOptions.RemoveEmptyEntries));
        if (configs.Count > 0) await Harness.Client.Admin.EnsureTopicAsync(new NewTopic(name, 1, Configs: configs));
        await ExportAsync(name, "1,open\n2,open\n");
        await Harness.CreateAsync($"{name}-in", "files", $"from={name}.csv", $"topic={name}", "key=id");
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, name, "sql", $"to=sqlite:{name}.db");
        await ExpectRowsAsync(name, "1 open,2 open");

        await ExportAsync(name, "1,done\n2,open\n3,open\n");

        await ExpectRowsAsync(name, rows);
        await sink.ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("source")]
    [InlineData("sink")]
    public async Task A_row_that_leaves_the_filter_is_deleted(string name)
    {
        string[] filter = ["filter=st = 'open'"];
        await ExportAsync(name, "1,open\n2,open\n3,done\n");
        await Harness.CreateAsync(
            $"{name}-in", "files", [$"from={name}.csv", $"topic={name}", "key=id", .. name == "source" ? filter : []]);
        await using var sink = await RemedyDriver.StartSinkAsync(
            Harness, name, "sql", [$"to=sqlite:{name}.db", .. name == "sink" ? filter : []]);
        await ExpectRowsAsync(name, "1 open,2 open");
        Assert.DoesNotContain(await Harness.ReadAsync(name, 2), record => record.Value is null);

        await ExportAsync(name, "1,done\n2,open\n3,open\n");

        await ExpectRowsAsync(name, "2 open,3 open");
        await sink.ExpectCopiedAsync(2);
    }

    [Fact]
    public async Task A_polled_item_that_changes_updates_its_row()
    {
        var state = "open";
        await using var server = await WebServer.StartAsync(_ => new(200, $$"""[{"id":1,"st":"{{Volatile.Read(ref state)}}"}]"""));
        await Harness.CreateAsync("polled-in", "http-poll", $"from={server.Address}", "topic=polled", "key=id", "interval=100ms");
        await using var source = new RemedyDriver(Harness, "polled-in");
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, "polled", "sql", "to=sqlite:polled.db");
        await ExpectRowsAsync("polled", "1 open");

        Volatile.Write(ref state, "done");

        await ExpectRowsAsync("polled", "1 done");
    }

    [Theory]
    [InlineData("rows", "key=id", "compact,delete -1 upsert")]
    [InlineData("events", "partitions=1", "delete 604800000 auto")]
    public async Task An_existing_topic_keeps_its_rows_for_ever_without_a_new_record(string name, string setting, string expected)
    {
        await Harness.ProduceAsync(name, ("""{"id":"1"}""", """{"id":"1"}"""));

        var source = await Harness.CreateAsync(name, "files", $"from={name}.csv", $"topic={name}", setting);
        await Harness.StatusAsync(source, status => status.State == ConnectorState.Running);

        var configs = (await Harness.Client.Admin.DescribeConfigsAsync(name)).ToDictionary(entry => entry.Name, entry => entry.Value);
        Assert.Equal(expected, $"{configs["cleanup.policy"]} {configs["retention.ms"]} {configs["table.mode"]}");
    }

    private async Task ExportAsync(string name, string rows)
    {
        var path = Path.Combine(Harness.Folder, $"{name}.csv");
        await File.WriteAllTextAsync($"{path}.tmp", $"id,st\n{rows}");
        File.Move($"{path}.tmp", path, overwrite: true);
    }

    private Task<string?> ExpectRowsAsync(string name, string rows) =>
        Eventually.GetAsync(() => ReadRowsAsync(name), found => found == rows, ConnectHarness.TimeLimit);

    private async Task<string?> ReadRowsAsync(string name)
    {
        await using var file = new SqliteConnection($"Data Source={Harness.Folder}/{name}.db;Mode=ReadOnly;Pooling=false");
        await using var query = new SqliteCommand($"SELECT group_concat(id || ' ' || st, ',' ORDER BY id, st) FROM {name}", file);
        try
        {
            await file.OpenAsync();
            return await query.ExecuteScalarAsync() as string;
        }
        catch (SqliteException missing)
        {
            return missing.Message;
        }
    }
}
