using ActorBroker.Client;
using ActorBroker.Connect.Sql;
using ActorBroker.Connect.Testing;

namespace ActorBroker.Connect.Tests.Sql;

[Trait(Tier.Name, Tier.Integration)]
public sealed class SqlSinkTests(PostgresServer server) : IClassFixture<PostgresServer>, IDisposable
{
    private const string One = """{"id":1}""", Two = """{"id":2}""", Three = """{"id":3}""";
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string> _sinkState = [];
    private TestDatabase? _database;

    public static TheoryData<bool> Both => [false, true];

    public void Dispose() => _folder.Dispose();

    [SkippableTheory, MemberData(nameof(Both))]
    public async Task Sink_passes_the_conformance_check(bool isPostgres)
    {
        _database = isPostgres ? await server.CreateAsync() : null;
        await Conformance.CheckSinkAsync(() => Sink(), () => RunAsync("SELECT * FROM conformance ORDER BY _key"));
    }

    [SkippableTheory, MemberData(nameof(Both))]
    public async Task Tables_are_created_and_widened_and_rows_are_deleted(bool isPostgres)
    {
        _database = isPostgres ? await server.CreateAsync() : null;

        await WriteAsync(0, (One, """{"n":1,"late":null,"body":"large"}"""), (Two, """{"n":2,"body":"old"}"""), (Three, "{}"));
        await WriteAsync(
            3, (One, """{"n":1.5,"late":7,"_unchanged":["body"]}"""), (Two, null), (Two, """{"n":12345678901234567890.1,"a\";'--":"x"}"""),
            (Three, null));

        Assert.Equal(
            "1|1.5|8|large|\n2|12345678901234567890.1|||x",
            await RunAsync("""SELECT id, n, late + 1, body, "a"";'--" FROM items ORDER BY id"""));
        await WriteAsync(7, (One, "{}"), ("{}", """{"op":"t","after":null,"source":{}}"""), (Three, """{"n":"many"}"""));
        Assert.Equal("3|many", await RunAsync("SELECT id, n FROM items"));
    }

    [SkippableTheory, MemberData(nameof(Both))]
    public async Task Batch_redelivered_in_parts_reverts_nothing_and_rejects_the_same_records(bool isPostgres)
    {
        _database = isPostgres ? await server.CreateAsync() : null;
        await RunAsync("CREATE TABLE items (id int PRIMARY KEY, n int CHECK (n > 0), body text NOT NULL)");
        (string?, string?)[] records =
            [(One, """{"n":1,"body":""}"""), (Two, """{"n":-1,"body":""}"""), ("no id", "{}"), (One, """{"":1}"""), (One, """{"n":2}""")];

        Assert.Equal([1, 2, 3], await WriteAsync(0, records));
        Assert.Equal([1], await WriteAsync(0, records[..2]));

        Assert.Equal("1|2", await RunAsync("SELECT id, n FROM items"));
        Assert.Equal([2, 3], await WriteAsync(2, records[2..]));
    }

    [SkippableTheory, MemberData(nameof(Both))]
    public async Task A_row_with_too_many_fields_is_rejected_before_a_column_is_added(bool isPostgres)
    {
        _database = isPostgres ? await server.CreateAsync() : null;
        await using var sink = Sink();
        await sink.OpenAsync(default);
        var batch = Batches.At(0, (One, $"{{{string.Join(',', Enumerable.Range(0, 2500).Select(n => $"\"c{n}\":0"))}}}"), (Two, "{}"));

        await sink.WriteAsync(batch, default);

        Assert.StartsWith("the table would have 2502 columns", Assert.Single(batch.Rejected).Value, StringComparison.Ordinal);
        Assert.Equal("2", await RunAsync("SELECT id FROM items"));
    }

    [SkippableFact]
    public async Task Words_are_found_by_their_stems_in_the_fields_that_are_searched()
    {
        _database = await server.CreateAsync();
        await using var sink = Sink("search=title,note", "language=english");
        await sink.OpenAsync(default);

        await sink.WriteAsync(Batches.At(0, (One, """{"title":"three apples"}""")), default);
        await sink.WriteAsync(Batches.At(1, (Two, """{"title":5,"note":"an apple"}"""), (Three, """{"other":"apple"}""")), default);

        Assert.Equal("1\n2", await RunAsync("SELECT id FROM items WHERE _search @@ websearch_to_tsquery('english', 'apple') ORDER BY id"));
    }

    [Theory, InlineData("DROP TABLE items"), InlineData("UPDATE actorbroker_positions SET next_offset = 0")]
    public async Task Target_that_has_lost_rows_stops_the_sink(string loss)
    {
        await WriteAsync(0, (One, "{}"));
        await RunAsync(loss);

        Assert.Contains(
            "was dropped",
            (await Assert.ThrowsAsync<ConnectorException>(() => WriteAsync(1, (Two, "{}")))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Field_with_a_reserved_name_is_kept_and_a_renamed_key_stops_the_sink()
    {
        await WriteAsync(0, (One, """{"_origin":"Spain"}"""));

        Assert.Equal("Spain", await RunAsync("SELECT _origin_ FROM items"));
        await Assert.ThrowsAsync<ConnectorException>(() => WriteAsync(1, ("""{"ident":1}""", """{"op":"u","after":{},"source":{}}""")));
    }

    [Fact]
    public async Task Fields_missing_from_a_change_event_are_set_to_null()
    {
        await WriteAsync(0, (One, Change("""{"doc_a":1,"doc_b":2,"big_a":3}""")));
        await WriteAsync(1, (One, Change("""{"doc_a":6,"_unchanged":["big"]}""")));

        Assert.Equal("6||3", await RunAsync("SELECT doc_a, doc_b, big_a FROM items"));

        static string Change(string row) => $$"""{"op":"u","source":{},"after":{{row}}}""";
    }

    [Fact]
    public async Task Debezium_json_is_unwrapped_and_its_placeholder_keeps_the_stored_value()
    {
        var key = """{"schema":{"type":"struct","fields":[{"field":"id","type":"int64"}]},"payload":{"id":1}}""";

        await WriteAsync(0, (key, """{"schema":{"type":"struct","fields":[]},"payload":{"op":"c","source":{},"after":{"bio":"long"}}}"""));
        await WriteAsync(1, SinkDriver.Change(1, """{"age":36,"bio":"__debezium_unavailable_value"}"""));

        Assert.Equal("1|36|long", await RunAsync("SELECT id, age, bio FROM items"));
    }

    [SkippableTheory, MemberData(nameof(Both))]
    public async Task Change_without_a_key_applies_to_one_row_that_equals_its_before(bool isPostgres)
    {
        _database = isPostgres ? await server.CreateAsync() : null;
        const string Old = """{"n":1,"s":null}""", New = """{"n":2,"s":"x"}""";
        var insert = Change("c", "null", Old);

        var rejected =
            await WriteAsync(0, insert, insert, insert, Change("d", New, "null"), Change("u", Old, New), Change("d", Old, "null"));

        Assert.Equal([3], rejected);
        Assert.Equal("1|\n2|x", await RunAsync("SELECT n, s FROM items ORDER BY n"));

        static (string?, string?) Change(string op, string before, string after) =>
            (null, $$"""{"op":"{{op}}","source":{},"before":{{before}},"after":{{after}}}""");
    }

    [Fact]
    public async Task Topics_whose_names_collide_do_not_share_a_table()
    {
        await WriteToAsync("x-y");

        Assert.Contains("x-y and x.y", (await Assert.ThrowsAsync<ConnectorException>(() => WriteToAsync("x.y"))).Message);

        async Task WriteToAsync(string topic)
        {
            await using var sink = Sink();
            ConsumeResult<byte[], byte[]>[] records = [Batches.At(0, (One, "{}")).Records[0] with { TopicPartition = new(topic, 0) }];
            await sink.OpenAsync(default);
            await sink.WriteAsync(new(records, records.ToDictionary(record => record.TopicPartition, record => record.Offset)), default);
        }
    }

    [Fact]
    public async Task Required_column_stops_the_sink_only_if_no_record_has_had_it()
    {
        await RunAsync("CREATE TABLE items (id int PRIMARY KEY, owner text NOT NULL)");

        await Assert.ThrowsAsync<ConnectorException>(() => WriteAsync(0, (One, "{}")));
        Assert.Equal([0], await WriteAsync(0, (One, "{}"), (Two, """{"owner":"Ada"}""")));
        Assert.Equal([2], await WriteAsync(2, (Three, "{}")));
    }

    private SqlSink Sink(params string[] settings) =>
        new(Batches.Context(_folder.Path, [$"to={_database?.Address ?? "sqlite:test.db"}", .. settings]));

    private async Task<List<long>> WriteAsync(long start, params (string?, string?)[] records)
    {
        await using var sink = Sink();
        var given = Batches.At(start, records);
        var batch = new SinkBatch(given.Records, given.Starts) { Notes = _sinkState };
        await sink.OpenAsync(default);
        await sink.WriteAsync(batch, default);
        return [.. batch.Rejected.Keys.Select(key => key.Offset.Value).Order()];
    }

    private async Task<string> RunAsync(string sql)
    {
        if (_database is not null) return await _database.RunAsync(sql);
        await using var file = new SqliteTarget(Path.Combine(_folder.Path, "test.db"));
        return string.Join('\n', (await file.QueryAsync(sql, default)).Select(row => string.Join('|', row)));
    }
}
