using System.Globalization;
using ActorBroker.Cli;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Connect.Tests.Http;
using ActorBroker.Query;
using ActorBroker.Tables;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Connect.Tests.Catalogs;

/// <summary>SQL over topics that have no table.</summary>
public sealed class QueryTests(SharedHarness shared) : IClassFixture<SharedHarness>, IDisposable
{
    private readonly TemporaryFolder _cache = new();

    public void Dispose() => _cache.Dispose();

    [Fact]
    public async Task Results_are_a_table_CSV_or_JSON()
    {
        const string Sql = "select item, sum(\"it's \"\"n\"\"\") total from Sales group by 1 order by 1; -- by item";
        await shared.Harness.Client.Admin.CreateTopicAsync(new NewTopic("sales", 2));
        const string Records = """
            {"item":"tea, \u001b","it's \"n\"":2}
            {"item":"milk","it's \"n\"":30}
            {"item":"tea, \u001b","it's \"n\"":5}
            """;
        (await CliRun.WithInputAsync(Records, "produce", "sales", "-b", shared.Harness.Node.Bootstrap)).Ok();

        var table = (await QueryAsync(Sql)).Ok();

        Assert.Equal(["item         total", "milk            30", @"tea, \u001b      7"], table.Lines);
        Assert.Equal(["item,total", "milk,30", "\"tea, \u001b\",7"], (await QueryAsync(Sql, "--format", "csv")).Ok().Lines);
        Assert.Equal([30, 7], (await QueryAsync(Sql, "--json")).Ok().Json.Select(row => row.GetProperty("total").GetInt32()));
    }

    [Theory]
    [InlineData("'nan'::double", "\"NaN\"")]
    [InlineData("['inf'::float, '-inf'::float, -1.5]", """["Infinity","-Infinity",-1.5]""")]
    [InlineData("{'NaN': 'nan'::double, 'inf': null}", """{"NaN":"NaN","inf":null}""")]
    [InlineData("""['a "NaN" \', 'Infinity']""", """["a \"NaN\" \\","Infinity"]""")]
    [InlineData("'[nan, -inf]'::json", """["NaN","-Infinity"]""")]
    public async Task Numbers_that_JSON_lacks_are_strings(string expression, string json) =>
        Assert.Equal([$"{{\"x\":{json}}}"], (await QueryAsync($"select {expression} x", "--format", "json")).Ok().Lines);

    [Theory]
    [InlineData("20.31::real", "20.31"), InlineData("[[0.1::real, null]]", "[[0.1,null]]"), InlineData("row(1.5::real)", """{"":1.5}""")]
    [InlineData("{'FLOAT': 20.31::real, 'it''s': 'FLOAT'::enum('FLOAT')}", """{"FLOAT":20.31,"it's":"FLOAT"}""")]
    [InlineData("map {'a': 20.31::real}", """{"a":20.31}"""), InlineData("20.31::real::double", "20.309999465942383")]
    public async Task A_real_has_its_own_digits_in_JSON(string expression, string json) =>
        Assert.Equal([$"{{\"x\":{json}}}"], (await QueryAsync($"select {expression} x", "--format", "json")).Ok().Lines);

    [Fact]
    public async Task A_topic_of_changes_that_has_lost_its_start_is_refused()
    {
        const string Sql = "select count(*) n from changes";
        (string?, string?)[] rows = [.. Enumerable.Range(1, 2).Select(id =>
            ($$"""{"id":{{id}}}""", $$$"""{"before":null,"after":{"id":{{{id}}}},"op":"r","source":{"table":"t"}}"""))];
        await shared.Harness.ProduceAsync("changes", rows);
        await shared.Harness.Client.Admin.DeleteRecordsAsync(new("changes", 0), new(1));

        var refused = await QueryAsync(Sql);

        Assert.Equal(1, refused.ExitCode);
        Assert.Equal(["n", "1"], (await QueryAsync(Sql, "--since", "1h", "--format", "csv")).Ok().Lines);
        (await CliRun.OfAsync([.. refused.Error.Split('`')[1].Split(' ')[1..], "-b", shared.Harness.Node.Bootstrap])).Ok();
        await shared.Harness.ProduceAsync("changes", rows);
        Assert.Equal(["n", "2"], (await QueryAsync(Sql, "--format", "csv")).Ok().Lines);
    }

    [Fact]
    public async Task Since_keeps_the_rows_from_that_instant_on()
    {
        await shared.Harness.Client.Admin.CreateTopicAsync(new NewTopic("dated", Configs: ConnectHarness.Settings("retention.ms=-1")));
        await using var producer = shared.Harness.Client.CreateProducer<string, string>();
        foreach (var time in (string[])["2024-05-01T12:00:00Z", "2024-05-02T11:59:59Z", "2024-05-02T12:00:00Z", "2024-05-03T01:00:00Z"])
        {
            var timestamp = DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
            await producer.SendAsync(new("dated", null, """{"n":1}""") { Timestamp = timestamp });
        }

        var run = await QueryAsync("select _timestamp t from dated order by 1", "--since", "2024-05-02T12:00:00Z");

        Assert.Equal(["t", "2024-05-02 12:00:00+00", "2024-05-03 01:00:00+00"], run.Ok().Lines);
    }

    [Fact]
    public async Task Catalog_is_asked_again_while_it_is_unavailable()
    {
        await shared.Harness.Client.Admin.CreateTopicAsync(new NewTopic("retried"));
        await shared.Harness.ProduceAsync("retried", (null, """{"n":7}"""));
        var replies = new Queue<Reply>([new(503), new(0), new(502), new(404, """{"error":{"type":"NoSuchTableException"}}""")]);
        await using var catalog = await WebServer.StartAsync(_ => replies.Dequeue());

        var run = await QueryAsync("select n from retried", "--format", "csv", "--catalog", $"{catalog.Address}/iceberg");

        Assert.Equal(["n", "7"], run.Ok().Lines);
        Assert.Empty(replies);
    }

    [Fact]
    public async Task Extensions_are_neither_downloaded_nor_loaded()
    {
        var run = await QueryAsync("select value from duckdb_settings() where name like 'auto%_known_extensions'");

        Assert.Equal(["value", "false", "false"], run.Ok().Lines);
    }

    [Theory]
    [InlineData("selec 1", 1, "syntax error")]
    [InlineData("from nowhere", 1, "topic nowhere does not exist, or this user may not read it")]
    [InlineData("from no.where", 1, "topic no.where does not exist")]
    [InlineData("with t as (select 1) from t, shop.public.order_", 1, "topic shop.public.order_ does not exist")]
    [InlineData("from \"shop.public.order\"", 1, "topic shop.public.order does not exist")]
    [InlineData("with t as (select 1) select missing from t", 1, "Binder Error")]
    [InlineData("set autoinstall_known_extensions = true", 2, "one SELECT")]
    [InlineData("select 1; select 2", 2, "one SELECT")]
    [InlineData("", 2, "one SELECT")]
    public async Task A_bad_statement_fails_with_one_line(string sql, int exitCode, string message) =>
        Assert.Contains(message, (await QueryAsync(sql)).FailedWith(exitCode).Error, StringComparison.Ordinal);

    [Fact]
    public async Task The_cache_keeps_only_complete_files_and_drops_unused_ones()
    {
        var (cache, content) = (new FileCache(_cache.Path, TimeProvider.System), new byte[TableLocator.ReadBytesMax + 10]);
        new Random(1).NextBytes(content);

        await Assert.ThrowsAsync<IOException>(() => GetAsync(failsAt: 1));
        var path = await GetAsync(failsAt: long.MaxValue);
        cache.RemoveUnused();
        Assert.Equal(content, await File.ReadAllBytesAsync(await GetAsync(failsAt: 0)));
        File.SetLastWriteTimeUtc(path, DateTime.UnixEpoch);
        cache.RemoveUnused();

        Assert.Empty(Directory.GetFiles(_cache.Path, "*", SearchOption.AllDirectories));

        Task<string> GetAsync(long failsAt) => cache.GetAsync(
            "tables/a.parquet",
            (_, position, into, _) => position >= failsAt
                ? throw new IOException("The connection was lost.")
                : Task.FromResult(new MemoryStream(content) { Position = position }.Read(into.Span)),
            CancellationToken.None);
    }

    [Fact]
    public async Task Old_files_stay_in_the_cache_only_until_the_last_query_of_their_table_ends()
    {
        var (cache, topic) = (new FileCache(_cache.Path, TimeProvider.System), await CreateAsync("shared"));
        var (earlier, later) = (await cache.UseAsync(topic, true, default), await cache.UseAsync(topic, true, default));
        var (old, current) = (await AddAsync(cache, topic, "first-build/data/a"), await AddAsync(cache, topic, "second-build/data/b"));
        earlier!.Current = later!.Current = [current];

        later.Dispose();
        Assert.True(File.Exists(old));
        earlier.Dispose();

        Assert.Equal((false, true), (File.Exists(old), File.Exists(current)));
    }

    [Fact]
    public async Task Forgetting_a_topic_deletes_only_its_files_from_the_cache()
    {
        var cache = new FileCache(_cache.Path, TimeProvider.System);
        QueryCache.Forget("People", _cache.Path);
        var erased = await AddAsync(cache, await CreateAsync("People"), "a");
        var other = await AddAsync(cache, await CreateAsync("people-2"), "a");

        QueryCache.Forget("People", _cache.Path);

        Assert.Equal((false, true), (File.Exists(erased), File.Exists(other)));
    }

    [Fact]
    public async Task A_query_waits_for_records_longer_than_a_worker()
    {
        await shared.Harness.ProduceAsync("slow", (null, """{"n":7}"""));
        var (clock, output) = (new ImpatientClock(TableTail.ReadTimeMax), new MemoryStream());
        using var io = new CliIo(Stream.Null, output, new StringWriter(), IsInteractive: false, clock) { QueryEngine = QueryRun.RunAsync };
        string[] words = ["query", "select n from slow", "-b", shared.Harness.Node.Bootstrap, "--cache", _cache.Path, "--timeout", "240"];

        var exitCode = await CommandLine.RunAsync(words, io);

        Assert.Equal(["n", "7"], new CliRun(exitCode, output.ToArray(), io.Error.ToString()!).Ok().Lines);
    }

    private static Task<string> AddAsync(FileCache cache, TopicDescription topic, string name) =>
        cache.GetAsync(TableLocator.FolderOf(topic.Name, topic.Id) + name, (_, _, _, _) => Task.FromResult(1), default);

    private Task<TopicDescription> CreateAsync(string topic) => shared.Harness.Client.Admin.EnsureTopicAsync(new NewTopic(topic));

    private Task<CliRun> QueryAsync(params string[] arguments) =>
        CatalogNode.QueryAsync(shared.Harness.Node.Bootstrap, _cache.Path, arguments);

    /// <summary>Ends each wait of one length at once.</summary>
    private sealed class ImpatientClock(TimeSpan skipped) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, dueTime == skipped ? TimeSpan.Zero : dueTime, period);
    }
}
