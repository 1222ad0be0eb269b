using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;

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

        var tests = new DirectoryInfo(AppContext.BaseDirectory);
        var tool = Path.Combine(tests.FullName, "..", "..", "ActorBroker.Query", tests.Name, "ActorBroker.Cli.dll");
        var queried = await RunAsync("query", "select n from zoned", "--since", "2024-05-01T12:00", "--json", "--cache", _cache.Path);
        var consumed = await RunAsync("consume", "zoned", "--timestamp", "2024-05-01T12:00");

        Assert.All([queried, consumed], rows => Assert.Equal(["""{"n":12}"""], rows));

        async Task<IEnumerable<string>> RunAsync(params string[] words) => (await ChildProcess.RunAsync(
            "dotnet", [tool, .. words, "-b", Harness.Node.Bootstrap], ConnectHarness.TimeLimit,
            new Dictionary<string, string> { ["TZ"] = "America/New_York" }))
            .Output.ReplaceLineEndings("\n").Split('\n').Where(line => line.StartsWith('{'));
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
