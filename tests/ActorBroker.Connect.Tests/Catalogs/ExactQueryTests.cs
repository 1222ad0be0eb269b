using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Query;
using ActorBroker.Tables.Catalogs;

namespace ActorBroker.Connect.Tests.Catalogs;

/// <summary>A query of a topic without a table is exact, or it fails with a remedy that works.</summary>
public sealed class ExactQueryTests(SharedHarness shared) : IClassFixture<SharedHarness>, IDisposable
{
    private readonly TemporaryFolder _cache = new();

    private ConnectHarness Harness => shared.Harness;

    public void Dispose() => _cache.Dispose();

    [Fact]
    public async Task A_key_has_one_row_after_partitions_were_added()
    {
        await Harness.Client.Admin.CreateTopicAsync(new NewTopic("stock", 2, Configs: ConnectHarness.Settings("cleanup.policy=compact")));
        await ProduceAsync("""{"n":1}""");
        await Harness.Client.Admin.AddPartitionsAsync("stock", 5);

        await ProduceAsync("""{"n":2}""");
        Assert.Equal("20,40", await LastLineAsync("select count(*), sum(n) from stock"));

        await Harness.Client.Admin.AddPartitionsAsync("stock", 7);
        await ProduceAsync(null);
        Assert.Equal("0", await LastLineAsync("select count(*) from stock"));

        async Task ProduceAsync(string? value)
        {
            var count = (await Harness.Client.Admin.FindTopicAsync("stock"))!.Partitions.Length;
            await using var producer = Harness.Client.CreateProducer<string, string>();
            await Task.WhenAll(Enumerable.Range(0, 20).Select(
                key => producer.SendAsync(new("stock", $"{key}", value) { Partition = key % count })));
        }
    }

    [Fact]
    public async Task A_record_that_is_no_row_fails_the_queries_that_it_concerns()
    {
        const string Sql = "select count(*) from keyed";
        await Harness.Client.Admin.CreateTopicAsync(new NewTopic("keyed", 1, Configs: ConnectHarness.Settings("table.mode=upsert")));
        await using var producer = Harness.Client.CreateProducer<string, string>();
        await producer.SendAsync(new("keyed", null, """{"n":1}""") { Timestamp = DateTimeOffset.UtcNow.AddHours(-2) });
        await producer.SendAsync(new("keyed", "a", """{"n":2}"""));

        var refused = (await QueryAsync(Sql)).FailedWith(1);

        Assert.Empty(refused.Output);
        Assert.Contains("keyed-0@0", refused.Error, StringComparison.Ordinal);
        Assert.Equal("1", await LastLineAsync(Sql, "--since", "1h"));
        await FollowAsync(refused, "topics alter");
        Assert.Equal("2", await LastLineAsync(Sql));
    }

    [Fact]
    public async Task An_unreadable_change_event_can_be_queried_as_bytes()
    {
        await Harness.Client.Admin.CreateTopicAsync(new NewTopic("odd", 1, Configs: ConnectHarness.Settings("table.mode=append")));
        await using var producer = Harness.Client.CreateProducer<string, string>();
        await producer.SendAsync(new("odd", "1", "\0\0\0\0*data") { Headers = RowChange.PlainRow });

        await FollowAsync((await QueryAsync("select count(*) from odd")).FailedWith(1), "table.format");

        Assert.Equal("1", await LastLineAsync("select count(_value) from odd"));
    }

    [Fact]
    public async Task A_topic_whose_records_have_all_expired_is_refused_unless_it_has_events()
    {
        const string Sql = "select count(*) from expired";
        await Harness.ProduceAsync("expired", ("1", """{"before":null,"after":{"id":1},"op":"r","source":{"table":"t"}}"""));
        await Harness.Client.Admin.DeleteRecordsAsync(new("expired", 0), new(1));

        var refused = (await QueryAsync(Sql)).FailedWith(1);

        Assert.Equal("0", await LastLineAsync(Sql, "--since", "1h"));
        await FollowAsync(refused, "table.mode=append");
        Assert.Equal("0", await LastLineAsync(Sql));
    }

    [Fact]
    public async Task A_value_that_no_change_event_has_fails_only_the_queries_that_read_it()
    {
        const string Sql = "select count(doc) from toasted";
        await Harness.ProduceAsync("toasted", Change(1, "\"doc\":\"large\""), Change(2, "\"_unchanged\":[\"doc\"]"));

        var refused = await QueryAsync(Sql);

        Assert.Equal((1, 0), (refused.ExitCode, refused.Output.Length));
        Assert.Contains("add WHERE _errors IS NULL", refused.Error, StringComparison.Ordinal);
        Assert.Equal("1", await LastLineAsync($"{Sql} WHERE _errors IS NULL"));
        Assert.Equal("large", await LastLineAsync("select doc from toasted where id = 1"));
        Assert.Equal("2,3", await LastLineAsync("select count(*), sum(id) from toasted"));
        await Harness.ProduceAsync("toasted", Change(2, "\"doc\":\"again\""));
        Assert.Equal("2", await LastLineAsync(Sql));

        static (string?, string?) Change(int id, string field) =>
            ($"{id}", $$"""{"op":"u","source":{"lsn":1},"after":{"id":{{id}},{{field}} } }""");
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task An_erasure_empties_the_cache_of_its_topic()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only there does a variable move the default cache.");
        await Harness.ProduceAsync("people", ("ann", """{"n":1}"""));
        var name = TableLocator.FolderOf("people", Guid.NewGuid()) + "a.parquet";
        var copy = await new FileCache(_cache.Path, TimeProvider.System).GetAsync(name, (_, _, _, _) => Task.FromResult(1), default);

        await RunToolAsync(("XDG_DATA_HOME", _cache.Path), "erase", "people", "ann");

        Assert.False(File.Exists(copy));
    }

    [Fact]
    public async Task The_default_output_has_every_row()
    {
        var run = (await QueryAsync("select range n from range(20001)")).Ok();

        Assert.Equal(["n", .. Enumerable.Range(0, 20_001).Select(n => $"{n}")], run.Lines.Select(line => line.Trim()));
        Assert.Empty(run.Error);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_time_without_a_zone_is_UTC_in_New_York_too()
    {
        await Harness.Client.Admin.CreateTopicAsync(new NewTopic("zoned", 1, Configs: ConnectHarness.Settings("retention.ms=-1")));
        await using var producer = Harness.Client.CreateProducer<string, string>();
        foreach (var hour in (int[])[11, 12])
        {
            await producer.SendAsync(new("zoned", null, $$"""{"n":{{hour}}}""") { Timestamp = new(2024, 5, 1, hour, 0, 0, default) });
        }

        var queried = await RunAsync("query", "select n from zoned", "--since", "2024-05-01T12:00", "--json", "--cache", _cache.Path);
        var consumed = await RunAsync("consume", "zoned", "--timestamp", "2024-05-01T12:00");

        Assert.All([queried, consumed], rows => Assert.Equal(["""{"n":12}"""], rows));

        async Task<IEnumerable<string>> RunAsync(params string[] words) => (await RunToolAsync(("TZ", "America/New_York"), words))
            .ReplaceLineEndings("\n").Split('\n').Where(line => line.StartsWith('{'));
    }

    /// <summary>Runs the main tool in a process of its own, from the directory that also has the engine.</summary>
    private async Task<string> RunToolAsync((string Name, string Value) variable, params string[] words)
    {
        var tests = new DirectoryInfo(AppContext.BaseDirectory);
        var tool = Path.Combine(tests.FullName, "..", "..", "ActorBroker.Query", tests.Name, "ActorBroker.Cli.dll");
        var (exitCode, output) = await ChildProcess.RunAsync(
            "dotnet", [tool, .. words, "-b", Harness.Node.Bootstrap], ConnectHarness.TimeLimit,
            new Dictionary<string, string> { [variable.Name] = variable.Value });
        Assert.True(exitCode == 0, output);
        return output;
    }

    private async Task FollowAsync(CliRun refused, string part)
    {
        var command = refused.Error.Split('`').First(each => each.StartsWith("actorbroker ", StringComparison.Ordinal)
            && each.Contains(part, StringComparison.Ordinal));
        (await CliRun.OfAsync([.. command.Split(' ')[1..], "-b", Harness.Node.Bootstrap])).Ok();
    }

    private async Task<string> LastLineAsync(params string[] arguments) =>
        (await QueryAsync([.. arguments, "--format", "csv"])).Ok().Lines[^1];

    private Task<CliRun> QueryAsync(params string[] arguments) => CatalogNode.QueryAsync(Harness.Node.Bootstrap, _cache.Path, arguments);
}
