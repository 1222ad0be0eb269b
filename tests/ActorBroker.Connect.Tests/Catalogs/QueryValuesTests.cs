using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;

namespace ActorBroker.Connect.Tests.Catalogs;

/// <summary>A query sees each record as a row, and each name means one field.</summary>
public sealed class QueryValuesTests(SharedHarness shared) : IClassFixture<SharedHarness>, IDisposable
{
    private readonly TemporaryFolder _cache = new();

    public void Dispose() => _cache.Dispose();

    [Fact]
    public async Task Texts_that_look_like_numbers_stay_as_they_were_written()
    {
        await ProduceAsync(
            "people", """{"zip":10115,"phone":4930111,"version":1.5,"size":0.5,"id":1}""",
            """{"zip":"01067","phone":"+4930222","version":"1.10","size":12345678901234567891,"id":12345678901234567891}""");

        Assert.Equal(
            ["zip,phone,version,size,id", "10115,4930111,1.5,0.5,1", "01067,+4930222,1.10,12345678901234567891,12345678901234567891"],
            await LinesAsync("select columns('^[^_]') from people order by _offset"));
    }

    [Fact]
    public async Task Records_with_thousands_of_distinct_fields_are_all_rows()
    {
        await ProduceAsync("wide", [.. Enumerable.Range(0, 2000).Select(n => $$"""{"id":{{n}},"f{{n}}":{{n}}}""")]);

        var lines = await LinesAsync("select count(*), count(id), sum(f7), sum((_extra->>'f1999')::int) from wide");

        Assert.Equal("2000,2000,7,1999", lines[1]);
    }

    [Theory]
    [InlineData("cases", "userId", "userid", "userid"), InlineData("dots", "a.b", "a_b", "a_b"), InlineData("spots", "a_b", "a.b", "a_b")]
    public async Task A_name_that_fits_two_fields_is_refused_with_the_names_of_their_columns(
        string topic, string first, string second, string name)
    {
        await ProduceAsync(topic, $$"""{"{{first}}":"a"}""", $$"""{"{{second}}":"b"}""");
        string[] statements =
        [
            $"from {topic} where \"{name}\" = 'b'", $"select t.{name} from {topic} t", $"from {topic} natural join (select 'b' {name})",
            $"from (values ('x')) o({name}) where {name} in (select {name} from {topic})",
            $"from {topic} join {topic} o using ({name})",
        ];

        var errors = await Task.WhenAll(statements.Select(ErrorAsync));

        Assert.All(errors, error => Assert.Contains($"fits 2 columns of topic {topic}", error, StringComparison.Ordinal));
        var (one, other) = (errors[0].Split('"')[1], errors[0].Split('"')[3]);
        Assert.Contains($"\"{other}\" for the field {second} ", errors[0], StringComparison.Ordinal);
        Assert.Equal(
            [name, "a", "b"], await LinesAsync($"select {name} from (select coalesce({one}, {other}) {name} from {topic}) order by 1"));
        Assert.EndsWith($",{one},{other}", (await LinesAsync($"select * from {topic}"))[0], StringComparison.Ordinal);
        Assert.Equal("2,x", (await LinesAsync($"select count(*), max(o.{name}) from {topic}, (values ('x')) o({name})"))[1]);
    }

    [Fact]
    public async Task A_field_may_be_named_like_a_column_of_the_record()
    {
        await ProduceAsync("own", """{"_timestamp":"then","_offset":7}""");

        var error = await ErrorAsync("select _offset from own");

        Assert.Contains("\"_offset_1\" for the record's own offset, or \"_offset_\" for the field", error, StringComparison.Ordinal);
        Assert.Equal("0,7,then", (await LinesAsync("select _offset_1, _offset_, _timestamp_ from own", "--since", "1h"))[1]);
    }

    [Fact]
    public async Task Nested_and_retyped_fields_have_unambiguous_names_too()
    {
        const string Members = """[{"field":"id","type":"int32"},{"field":"ID","type":"int32"}]""";
        await ProduceAsync("typed", [.. new[] { ("bytes", "\"YQ==\""), ("int32", "1") }.Select(each => $$"""
            {"schema":{"type":"struct","fields":[
              {"field":"n","type":"{{each.Item1}}"},{"field":"s","type":"struct","fields":{{Members}} }]},
             "payload":{"n":{{each.Item2}},"s":{"id":1,"ID":2} } }
            """)]);

        Assert.Contains("id_1", await ErrorAsync("select s.id from typed"), StringComparison.Ordinal);
        Assert.Contains("\"n_binary\" for", await ErrorAsync("select count(n) from typed"), StringComparison.Ordinal);
        Assert.Equal("2,4,1,1", (await LinesAsync("select sum(s.id_1), sum(s.ID_), count(n_1), count(n_binary) from typed"))[1]);
    }

    [Fact]
    public async Task A_converted_column_of_a_topic_without_a_table_leaves_no_empty_one()
    {
        await ProduceAsync("converted", [.. new[] { ("int64", "1"), ("double", "0.5") }.Select(each =>
            $$"""{"schema":{"type":"struct","fields":[{"field":"n","type":"{{each.Item1}}"}]},"payload":{"n":{{each.Item2}} } }""")]);

        Assert.Equal(["n", "1.0", "0.5"], await LinesAsync("select columns('^[^_]') from converted order by _offset"));
    }

    private async Task ProduceAsync(string topic, params string[] values)
    {
        await shared.Harness.Client.Admin.CreateTopicAsync(new NewTopic(topic, 1));
        await using var producer = shared.Harness.Client.CreateProducer<string, string>();
        await Task.WhenAll(values.Select(value => producer.SendAsync(new(topic, null, value))));
    }

    /// <returns>The error, without the warnings before it.</returns>
    private async Task<string> ErrorAsync(string sql)
    {
        var run = await QueryAsync(sql);
        Assert.Equal((1, 0), (run.ExitCode, run.Output.Length));
        return run.Error.TrimEnd().Split('\n')[^1];
    }

    private async Task<string[]> LinesAsync(params string[] arguments) =>
        [.. (await QueryAsync([.. arguments, "--format", "csv"])).Ok().Lines];

    private Task<CliRun> QueryAsync(params string[] arguments) =>
        CatalogNode.QueryAsync(shared.Harness.Node.Bootstrap, _cache.Path, arguments);
}
