using System.Security.Cryptography;
using System.Text.Json;
using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Connect.Tests.Catalogs;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Node.Tests;
using ActorBroker.Objects;
using Xunit.Abstractions;

namespace ActorBroker.Connect.Tests.Tables;

/// <summary>Two single nodes as processes. Each keeps its tables in its data directory, which the commands are not told.</summary>
public sealed class TwoNodes : IAsyncLifetime
{
    private readonly List<NodeProcess> _processes = [];

    internal TableNode Source { get; private set; } = null!;

    internal TableNode Target { get; private set; } = null!;

    public async Task InitializeAsync() => (Source, Target) = (await StartAsync(), await StartAsync());

    public async Task DisposeAsync()
    {
        await Source.Harness.DisposeAsync();
        await Target.Harness.DisposeAsync();
        _processes.ForEach(process => process.Dispose());
    }

    private async Task<TableNode> StartAsync()
    {
        var process = NodeProcess.Start("--data", "{folder}/data", "--kafka-port", "0", "--akka-port", "0", "--http-port", "0");
        _processes.Add(process);
        var ready = await process.ReadyAsync();
        return new(ready["kafka"], $"http://{ready["http"]}/iceberg", Path.Combine(process.Folder, "data", "objects"), new(ready["kafka"]));
    }
}

internal sealed record TableNode(string Bootstrap, string Catalog, string Objects, ConnectHarness Harness);

[Trait(Tier.Name, Tier.Integration)]
public sealed class TableBackupTests(TwoNodes nodes, ITestOutputHelper output) : IClassFixture<TwoNodes>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private ConnectHarness Source => nodes.Source.Harness;

    private ConnectHarness Target => nodes.Target.Harness;

    private string Backup => Path.Combine(_folder.Path, "backup");

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task History_that_only_the_table_has_is_restored_and_continued_and_an_unchanged_table_is_not_copied_again()
    {
        await CreateWithHistoryAsync("syslog", 100);
        var writer = await Source.PauseAsync(await Source.TableOfAsync("syslog"));
        await Source.ProduceAsync("syslog", Rows(100, 2));

        var (first, second) = (await BackUpAsync("syslog"), await BackUpAsync("syslog"));
        (await CliRun.OfAsync("backup", Backup, "--check")).Ok();
        (await RunAsync(nodes.Target, "restore")).Ok();

        output.WriteLine($"{first}\n{second}");
        Assert.Equal((1, 2), (Number(first, "tables"), Number(first, "records")));
        Assert.InRange(Number(first, "tableDataFiles"), 1, 100);
        Assert.Equal((1, 0, 0), (Number(second, "tables"), Number(second, "tableFiles"), Number(second, "tableBytes")));
        Assert.Equal("102,102,5151", await QueryAsync(nodes.Target, "select count(*), count(distinct _offset), sum(n)::int from syslog"));
        await Target.ProduceAsync("syslog", Rows(102, 1));
        var entries = await Target.AwaitEntryAsync("syslog", "offsets", "103");
        Assert.Equal(("103", null), (entries["rows"], entries.GetValueOrDefault("alarm")));
        Assert.NotEqual(writer.Name, (await Target.TableOfAsync("syslog")).Name);
    }

    [Fact]
    public async Task Current_state_table_keeps_its_deletes_under_a_prefix_and_needs_no_file_of_the_original()
    {
        await Source.CreateTableTopicAsync("stock", 1, "table.mode=upsert");
        await Source.ProduceAsync("stock", Rows(0, 20));
        await Source.AwaitEntryAsync("stock", "offsets", "20");
        await Source.ProduceAsync("stock", ("0", null), ("1", """{"n":100}"""));
        await Source.AwaitEntryAsync("stock", "offsets", "22");
        await Source.Client.Admin.DeleteRecordsAsync(new("stock", 0), new Offset(22));
        await BackUpAsync("stock");
        Assert.Contains(CopiedFiles(), name => name.EndsWith("-deletes.parquet", StringComparison.Ordinal));

        (await RunAsync(nodes.Source, "restore", "--prefix", "old-")).Ok();
        await DropAsync("stock");
        await Source.ProduceAsync("old-stock", ("2", """{"n":200}"""));

        var url = (await Source.AwaitEntryAsync("old-stock", "offsets", "23"))["metadata"];
        Assert.Equal("19,487", await QueryAsync(nodes.Source, "select count(*), sum(n)::int from \"old-stock\""));
        Assert.Equal(["19 487"], await TableHarness.PyIcebergAsync("n = [r['n'] for r in rows(tables[0])]; print(len(n), sum(n))", url));
        Assert.Equal(0, Number(await BackUpAsync("stock"), "tables"));
        Assert.Empty(CopiedFiles());
    }

    [Fact]
    public async Task Disabled_table_comes_back_readable_and_disabled()
    {
        await CreateWithHistoryAsync("archive", 3);
        await Eventually.TrueAsync(async () => await SettingAsync(Source, "archive", TableNames.Offsets) is [_, ..]);
        await Source.Client.Admin.AlterConfigsAsync("archive", ConnectHarness.Settings("table.enable=false"));
        await BackUpAsync("archive");

        (await RunAsync(nodes.Target, "restore")).Ok();

        Assert.Equal("3", await QueryAsync(nodes.Target, "select count(*) from archive"));
        Assert.Equal("false", await SettingAsync(Target, "archive", TableNames.Enable));
    }

    [Fact]
    public async Task Erasure_that_the_table_had_not_applied_reaches_the_restored_table_and_the_next_backup_forgets_the_row()
    {
        await Source.CreateTableTopicAsync("people", 1, "key.index=true", "table.mode=append");
        await Source.ProduceAsync("people", Rows(0, 3));
        await Source.AwaitEntryAsync("people", "offsets", "3");
        var writer = await Source.PauseAsync(await Source.TableOfAsync("people"));
        await CliRun.OfAsync("erase", "people", "1", "-b", nodes.Source.Bootstrap);
        await BackUpAsync("people");
        var before = CopiedFiles();

        (await RunAsync(nodes.Target, "restore")).Ok();
        await Source.Catalog.PutAsync(writer with { Goal = Client.Connectors.ConnectorGoal.Run });
        await Source.AwaitEntryAsync("people", "rows", "2");
        await BackUpAsync("people");

        await Target.AwaitEntryAsync("people", "rows", "2");
        Assert.Equal("2,2", await QueryAsync(nodes.Target, "select count(*), sum(n)::int from people"));
        Assert.Contains(before.Except(CopiedFiles()), name => name.EndsWith(".parquet", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("expiring", 60_000, "-1"), InlineData("lasting", 86_400_000, "86400000")]
    public async Task Table_retention_is_lifted_only_if_it_would_remove_restored_rows(string topic, long limit, string restored)
    {
        await Source.CreateTableTopicAsync(topic, 1);
        await using (var producer = Source.Client.CreateProducer<string, string>())
        {
            await producer.SendAsync(new(topic, null, """{"n":1}""") { Timestamp = DateTimeOffset.UtcNow.AddHours(-1) });
        }

        await Source.AwaitEntryAsync(topic, "offsets", "1");
        await Source.Client.Admin.DeleteRecordsAsync(new(topic, 0), new Offset(1));
        await Source.PauseAsync(await Source.TableOfAsync(topic));
        await Source.Client.Admin.AlterConfigsAsync(topic, ConnectHarness.Settings($"table.retention.ms={limit}"));
        await BackUpAsync(topic);

        (await RunAsync(nodes.Target, "restore")).Ok();

        Assert.Equal(restored, await SettingAsync(Target, topic, "table.retention.ms"));
        Assert.Equal("1", await QueryAsync(nodes.Target, $"select count(*) from {topic}"));
    }

    [Fact]
    public async Task File_of_several_parts_is_restored_and_damage_is_found_and_repaired_as_the_error_says()
    {
        string[] texts = [.. Enumerable.Range(0, 24).Select(_ => Convert.ToBase64String(RandomNumberGenerator.GetBytes(400_000)))];
        await Source.ProduceAsync("blobs", [.. texts.Select(text => ((string?)null, (string?)$$"""{"text":"{{text}}"}"""))]);
        await Source.Client.Admin.AlterConfigsAsync("blobs", ConnectHarness.Settings("table.enable=true", "table.commit.interval.ms=100"));
        await Source.AwaitEntryAsync("blobs", "offsets", "24");
        await Source.Client.Admin.DeleteRecordsAsync(new("blobs", 0), new Offset(24));
        await BackUpAsync("blobs");
        var largest = CopiedFiles().MaxBy(path => new FileInfo(path).Length)!;
        var bytes = await File.ReadAllBytesAsync(largest);
        Assert.InRange(bytes.Length, 2 * TableFiles.PartBytes, int.MaxValue);
        bytes[^100]++;
        await File.WriteAllBytesAsync(largest, bytes);

        Assert.Contains("delete it and back up again", (await CliRun.OfAsync("backup", Backup, "--check")).Error);
        Assert.Contains("nothing was written", (await RunAsync(nodes.Target, "restore")).Error);
        File.Delete(largest);
        Assert.Equal(1, Number(await BackUpAsync("blobs"), "tableFiles"));
        (await RunAsync(nodes.Target, "restore")).Ok();

        var url = (await Target.AwaitEntryAsync("blobs", "offsets", "24"))["metadata"];
        using var store = new FolderObjectStore(nodes.Target.Objects);
        Assert.Equal(texts, await new TableDriver(store) { Url = url }.RowsAsync());
        Assert.Empty(Directory.GetFiles(nodes.Target.Objects, "*.part-*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task Backups_beside_a_writer_that_merges_and_cleans_up_have_no_gap_and_only_the_current_files()
    {
        await Source.CreateTableTopicAsync("busy", 1, "table.snapshot.retention.ms=0", "table.cleanup.delay.ms=100");
        var writing = WriteAsync();
        await Eventually.GetAsync(() => BackUpAsync("busy", "--prune"), _ => writing.IsCompleted, ConnectHarness.TimeLimit);
        await writing;
        await Source.PauseAsync(await Source.TableOfAsync("busy"));
        await BackUpAsync("busy");

        var files = (await Source.AwaitEntryAsync("busy", "offsets", "12"))["files"];
        Assert.InRange(CopiedFiles().Count(name => name.EndsWith(".parquet", StringComparison.Ordinal)) - int.Parse(files), -8, 0);
        Assert.Single(CopiedFiles(), name => name.EndsWith(".json", StringComparison.Ordinal));
        (await RunAsync(nodes.Target, "restore")).Ok();
        Assert.Equal("12,66", await QueryAsync(nodes.Target, "select count(*), sum(n)::int from busy"));

        async Task WriteAsync()
        {
            for (var n = 0; n < 12; n++)
            {
                await Source.ProduceAsync("busy", Rows(n, 1));
                await Source.AwaitEntryAsync("busy", "offsets", $"{n + 1}");
                if (n % 6 == 5) await Source.Client.Admin.DeleteRecordsAsync(new("busy", 0), new Offset(n + 1));
            }
        }
    }

    [Fact]
    public async Task Table_that_cannot_be_read_fails_the_backup_unless_tables_are_left_out_and_keeps_its_earlier_copy()
    {
        await CreateWithHistoryAsync("broken", 2);
        await BackUpAsync("broken");
        await Source.ProduceAsync("broken", Rows(2, 1));
        await Source.AwaitEntryAsync("broken", "offsets", "3");
        var writer = await Source.PauseAsync(await Source.TableOfAsync("broken"));
        var folder = Path.Combine(nodes.Source.Objects, "tables", writer.Name);
        var newest = Directory.GetFiles(folder, "*.parquet", SearchOption.AllDirectories).Max()!;
        File.Move(newest, Path.Combine(_folder.Path, "away"));

        var failed = await RunAsync(nodes.Source, "backup", "--topics", "broken", "--timeout", "3");

        Assert.Equal(1, failed.ExitCode);
        Assert.Matches(@"NOT backed up: the table of broken \(the object store lacks its file .* --no-tables", failed.Error);
        Assert.Equal(1, (await CliRun.OfAsync("backup", Backup, "--check")).ExitCode);
        await BackUpAsync("broken", "--no-tables");
        Assert.Contains("--no-tables", (await RunAsync(nodes.Target, "restore", "--renumber")).Error);
        (await RunAsync(nodes.Target, "restore", "--renumber", "--no-tables", "--prefix", "new-")).Ok();
        (await RunAsync(nodes.Target, "restore")).Ok();
        Assert.Equal("3", await QueryAsync(nodes.Target, "select count(*) from broken"));
        await Target.AwaitEntryAsync("new-broken", "rows", "1");
        File.Move(Path.Combine(_folder.Path, "away"), newest);
        Assert.Equal(1, Number(await BackUpAsync("broken"), "tableDataFiles"));
    }

    [Fact]
    public async Task Requests_stay_inside_the_table_of_their_topic_and_replace_no_table()
    {
        await CreateWithHistoryAsync("guarded", 1);
        var id = (await Source.Client.Admin.FindTopicAsync("guarded"))!.Id;
        var table = new ClusterTable(Source.Client.Admin, "guarded", id);
        var metadata = (await table.DescribeAsync(default)).MetadataName!;

        await RefusedAsync("TABLE/data/FILE", table.ReadAsync($"{id:N}/data/../../x", 0, 1, default));
        await RefusedAsync("the position", table.ReadAsync(metadata, -1, 1, default));
        await RefusedAsync("the length", table.ReadAsync(metadata, 0, int.MaxValue, default));
        await RefusedAsync("TABLE/data/FILE", table.WriteAsync("../x", 0, true, new byte[1], default));
        await RefusedAsync("has a table already", table.WriteAsync(metadata, 0, true, new byte[1], default));
        await RefusedAsync(
            $"{ErrorCode.UnknownTopicId}", new ClusterTable(Source.Client.Admin, "guarded", Guid.Empty).DescribeAsync(default));

        static async Task RefusedAsync(string reason, Task request) =>
            Assert.Contains(reason, (await Assert.ThrowsAnyAsync<BrokerException>(() => request)).Message);
    }

    private static (string?, string?)[] Rows(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(n => ((string?)$"{n}", (string?)$$"""{"n":{{n}}}"""))];

    private static int Number(JsonElement report, string name) => report.GetProperty(name).GetInt32();

    private static async Task<string?> SettingAsync(ConnectHarness harness, string topic, string name) =>
        (await harness.Client.Admin.DescribeConfigsAsync(topic)).Single(setting => setting.Name == name).Value;

    private async Task CreateWithHistoryAsync(string topic, int rows, params string[] settings)
    {
        await Source.CreateTableTopicAsync(topic, 1, settings);
        await Source.ProduceAsync(topic, Rows(0, rows));
        await Source.AwaitEntryAsync(topic, "offsets", $"{rows}");
        await Source.Client.Admin.DeleteRecordsAsync(new(topic, 0), new Offset(rows));
    }

    private async Task DropAsync(string topic)
    {
        var writer = await Source.TableOfAsync(topic);
        await Source.Client.Admin.AlterConfigsAsync(topic, ConnectHarness.Settings("table.enable=false"));
        (await CliRun.OfAsync("connect", "delete", writer.Name, "-b", nodes.Source.Bootstrap)).Ok();
        await Eventually.TrueAsync(() => !Directory.Exists(Path.Combine(nodes.Source.Objects, "tables", writer.Name)));
    }

    private Task<CliRun> RunAsync(TableNode node, string command, params string[] options) =>
        CliRun.OfAsync([command, Backup, "-b", node.Bootstrap, .. options]);

    private async Task<JsonElement> BackUpAsync(string topic, params string[] options) =>
        (await RunAsync(nodes.Source, "backup", ["--topics", topic, "--json", .. options])).Ok().Json[^1];

    private string[] CopiedFiles() =>
        [.. Directory.GetFiles(Backup, "*", SearchOption.AllDirectories)
            .Where(path => Path.GetRelativePath(Backup, path).Split(Path.DirectorySeparatorChar) is [_, _, "table", ..])];

    private async Task<string> QueryAsync(TableNode node, string sql) => (await CatalogNode.QueryAsync(
        node.Bootstrap, Path.Combine(_folder.Path, "cache"), [sql, "--catalog", node.Catalog, "--format", "csv"])).Ok().Lines[1];
}
