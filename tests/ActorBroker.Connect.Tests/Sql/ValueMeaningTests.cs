using ActorBroker.Connect.Tests.Postgres;
using ActorBroker.Registry.Rows;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>Values that an encoding or a column could confuse with others.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ValueMeaningTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared, TablesHarness tables)
    : SqlTargetTests(servers, postgres, shared), IClassFixture<TablesHarness>
{
    private const string Last = "9999-12-31 23:59:59.999999";
    private readonly PostgresServer _postgres = postgres;
    private readonly SharedHarness _shared = shared;

    [SkippableTheory]
    [InlineData("json", "change"), InlineData("typed-json", "change"), InlineData("avro", "change"), InlineData("avro", "after")]
    public async Task The_first_and_last_times_differ_from_the_infinities(string encoding, string format)
    {
        await using var capture = await CaptureHarness.CreateAsync(_postgres, _shared, $"""
            CREATE TYPE pair AS (at timestamp, n int);
            CREATE TABLE t (id int, wall timestamp, instant timestamptz, day date, list timestamp[], p pair, PRIMARY KEY (id, wall));
            CREATE TABLE copy (LIKE t INCLUDING ALL); ALTER TABLE copy RENAME instant TO last;
            INSERT INTO t SELECT id, at, at, at, ARRAY[at, '{Last}'], (at, 1)::pair
            FROM unnest(ARRAY['0001-01-01', '{Last}', 'infinity', '-infinity', 'infinity']::timestamp[]) WITH ORDINALITY v (at, id)
            """);
        await capture.StartAsync("tables=t", $"encoding={encoding}", $"format={format}", "rename.instant=middle");
        await capture.ValuesAsync("t", 5);
        await capture.RunAsync("DELETE FROM t WHERE id = 5");
        await capture.ValuesAsync("t", 6);
        await using var sink = await CopyAsync(capture, $"to={capture.Database.Address}", "rename.middle=last");

        await sink.ExpectCopiedAsync(4);
        Assert.Equal(
            await capture.RunAsync("SELECT * FROM t ORDER BY id"),
            await capture.RunAsync("SELECT id, wall, last, day, list, p FROM copy ORDER BY id"));
        await new RemedyDriver(Harness, capture.Name).ExpectEqualAsync(4);

        await capture.RunAsync(Unpublished($"{Damage("t", "instant")}; {Damage("copy", "last")}"));
        Assert.Equal(4, Assert.Single(await sink.VerifyAsync()).Different);
        Assert.Equal(4, Assert.Single(await Harness.VerifyAsync(capture.Name, default)).Different);

        static string Damage(string table, string instant) => $"""
            UPDATE {table} SET {instant} = '-infinity' WHERE id = 1; UPDATE {table} SET day = 'infinity' WHERE id = 2;
            UPDATE {table} SET list[1] = '{Last}' WHERE id = 3; UPDATE {table} SET p.at = '0001-01-01' WHERE id = 4
            """;
    }

    [SkippableTheory, InlineData("sqlite"), InlineData("mariadb"), InlineData("mysql")]
    public async Task A_database_without_infinite_dates_keeps_them_as_text(string kind)
    {
        await using var capture = await CaptureHarness.CreateAsync(_postgres, _shared, """
            CREATE TABLE t (id int, day date, at timestamp, PRIMARY KEY (id, day));
            INSERT INTO t VALUES (1, '9999-12-31', '2026-01-02 03:04:05.000006')
            """);
        var copy = await CreateAsync(kind);
        await capture.StartAsync("tables=t", "encoding=avro");
        await capture.ValuesAsync("t", 1);
        await using var sink = await CopyAsync(capture, copy.To);
        await sink.ExpectCopiedAsync(1);

        await capture.RunAsync("""
            INSERT INTO t SELECT 2, 'infinity', '-infinity'; INSERT INTO t SELECT 3, 'infinity', at FROM t WHERE id = 1;
            INSERT INTO t SELECT 4, 'infinity', NULL; DELETE FROM t WHERE id = 4
            """);

        await capture.ValuesAsync("t", 6);
        await sink.ExpectCopiedAsync(3);
        var at = kind == "sqlite" ? "2026-01-02T03:04:05.000006" : "2026-01-02 03:04:05.000006";
        Assert.Equal($"9999-12-31|{at}\ninfinity|-infinity\ninfinity|{at}", await copy.RunAsync("SELECT day, at FROM copy ORDER BY id"));
        await copy.RunAsync("UPDATE copy SET at = '0001-01-01 00:00:00.000000' WHERE id = 2");
        Assert.Equal(1, Assert.Single(await sink.VerifyAsync()).Different);
    }

    [SkippableTheory, InlineData("json"), InlineData("avro")]
    public async Task An_infinite_date_does_not_fit_a_MariaDB_column_of_the_user(string encoding)
    {
        await using var capture = await CaptureHarness.CreateAsync(_postgres, _shared, """
            CREATE TABLE t (id int PRIMARY KEY, at timestamp); INSERT INTO t VALUES (1, 'infinity'), (2, '9999-12-31')
            """);
        var copy = await CreateAsync("mariadb");
        await copy.RunAsync("CREATE TABLE copy (id int PRIMARY KEY, at datetime(6))");
        await capture.StartAsync("tables=t", $"encoding={encoding}");
        await using var sink = await CopyAsync(capture, copy.To);

        await sink.ExpectAsync("became a dead letter");

        Assert.Equal("2", await copy.RunAsync("SELECT id FROM copy"));
        Assert.True(await sink.VerifyAsync() is [{ Equal: 1, Different: 1 }]);
    }

    [SkippableFact]
    public async Task A_negative_zero_keeps_its_sign_and_finds_the_row_of_an_earlier_release()
    {
        await using var capture = await CaptureHarness.CreateAsync(_postgres, _shared, """
            CREATE TABLE t (id int, wide float8, narrow real, list float8[]); ALTER TABLE t REPLICA IDENTITY FULL;
            INSERT INTO t VALUES (1, '-0', '-0', '{-0,0}'), (2, 0, 0, '{}')
            """);
        await capture.StartAsync("tables=t", "encoding=avro");
        await capture.ValuesAsync("t", 2);
        await using var sink = await CopyAsync(capture, $"to={capture.Database.Address}");

        await sink.ExpectCopiedAsync(2);
        Assert.Equal("-0|-0|{-0,0}\n0|0|{}", await capture.RunAsync("SELECT wide, narrow, list FROM copy ORDER BY id"));
        await capture.RunAsync("UPDATE copy SET wide = 0, narrow = 0, list[1] = 0 WHERE id = 1");
        Assert.NotEqual(0, Assert.Single(await sink.VerifyAsync()).Different);
        await capture.RunAsync("DELETE FROM t WHERE id = 1");
        await capture.ValuesAsync("t", 3);
        await sink.ExpectCopiedAsync(1);
    }

    [SkippableFact]
    public async Task The_last_timestamp_is_infinite_only_in_a_record_of_an_earlier_source()
    {
        var copy = await CreateAsync("postgres");
        var sink = copy.Driver();
        await sink.WriteAsync(Row(1, Value));

        sink.Headers = [new ChangeColumns(1, 1, HasKey: true, [new(2, "v", null)]).ToHeader()];
        await sink.WriteAsync(Row(2, Value));

        Assert.Equal($"{Last}\ninfinity", await copy.RunAsync("SELECT v FROM items ORDER BY id"));
    }

    [SkippableTheory]
    [InlineData("postgres", "json", false), InlineData("postgres", "json", true), InlineData("postgres", "avro", true)]
    [InlineData("sqlite", "json", false), InlineData("mariadb", "typed-json", false)]
    public async Task A_JSON_string_keeps_its_quotes(string kind, string encoding, bool hasTextColumn)
    {
        await using var capture = await CaptureHarness.CreateAsync(_postgres, _shared, """
            CREATE TABLE t (id int PRIMARY KEY, doc jsonb); INSERT INTO t VALUES (1, '5'), (2, '"5"'), (3, 'true'), (4, '"[]"')
            """);
        var copy = await CreateAsync(kind);
        if (hasTextColumn) await copy.RunAsync("CREATE TABLE copy (id int PRIMARY KEY, doc text)");
        await capture.StartAsync("tables=t", $"encoding={encoding}");
        await capture.ValuesAsync("t", 4);
        await using var sink = await CopyAsync(capture, copy.To);

        await sink.ExpectCopiedAsync(4);
        Assert.Equal("5\n\"5\"\ntrue\n\"[]\"", await copy.RunAsync("SELECT doc FROM copy ORDER BY id"));
        await copy.RunAsync("UPDATE copy SET doc = '5' WHERE id = 2");
        Assert.Equal(1, Assert.Single(await sink.VerifyAsync()).Different);
    }

    [SkippableTheory, InlineData("json"), InlineData("avro")]
    public async Task Verify_tells_a_JSON_string_from_its_content_in_a_topic_and_its_table(string encoding)
    {
        var database = await _postgres.CreateAsync("""
            CREATE TABLE t (id int PRIMARY KEY, doc jsonb); INSERT INTO t VALUES (1, '5'), (2, '"5"'), (3, '"x"'), (4, '"[]"')
            """);
        await using var capture = new CaptureHarness(tables.Harness, database, await database.RunAsync("SELECT current_database()"));
        await tables.CreateTableAsync($"{capture.Name}.public.t", 1);
        await capture.StartAsync("tables=t", $"encoding={encoding}");
        await capture.ValuesAsync("t", 4);

        await capture.RunAsync(Unpublished("""UPDATE t SET doc = '"5"' WHERE id = 1; UPDATE t SET doc = '5' WHERE id = 2"""));

        var results = await tables.Harness.VerifyAsync(capture.Name, default);
        Assert.Equal(["""{"id":1} {"id":2}""", """{"id":1} {"id":2}"""], results.Select(KeysOf));

        static string KeysOf(Verification.VerifyResult result) => string.Join(' ', result.Keys.Select(each => each.Key));
    }

    [Fact]
    public async Task A_JSON_string_keeps_its_quotes_in_Parquet()
    {
        using var folder = new TemporaryFolder();
        await using var sink = new Connect.Lake.LakeSink(Batches.Context(folder.Path, "to=lake"));
        var given = Batches.At(0, Change(1, """{"v":5}"""), Change(2, """{"v":"5"}"""));
        var header = new ChangeColumns(1, 1, HasKey: true, [new(2, "v", DataType.Of(DataKind.Json))]).ToHeader();

        await sink.OpenAsync(default);
        await sink.WriteAsync(new([.. given.Records.Select(record => record with { Headers = [header] })], given.Starts), default);

        Assert.Equal(["5", "\"5\""], (await Batches.ParquetAsync(folder.Path)).Select(row => row["v"]));
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_column_that_an_earlier_release_gave_to_JSON_continues(string kind)
    {
        var copy = await CreateAsync(kind);
        var sink = copy.Driver();
        await sink.WriteAsync(Keyless("c", "after", "x"), Keyless("c", "after", "y"));

        var json = DataType.Of(DataKind.Json);
        sink.Headers = [new ChangeColumns(1, 1, HasKey: false, [new(1, "n", json), new(2, "s", json)]).ToHeader()];
        await sink.WriteAsync(Keyless("d", "before", "x"), Keyless("c", "after", "z"));

        Assert.Equal("10", await copy.RunAsync("SELECT sum(n) FROM items"));
        Assert.Equal("1", await copy.RunAsync("""SELECT count(*) FROM items WHERE s = '"z"'"""));

        static (string?, string?) Keyless(string op, string image, string value) =>
            (null, $$"""{"op":"{{op}}","source":{"connector":"x"},"{{image}}":{"n":5,"s":"{{value}}"} }""");
    }

    private static string Value => """
        {"schema":{"type":"struct","fields":[{"field":"v","type":"int64","name":"io.debezium.time.MicroTimestamp"}]},
         "payload":{"v":253402300799999999}}
        """;

    private static string Unpublished(string sql) =>
        $"ALTER PUBLICATION $own SET (publish = ''); {sql}; ALTER PUBLICATION $own SET (publish = 'insert, update, delete, truncate')";

    private async Task<RemedyDriver> CopyAsync(CaptureHarness capture, params string[] settings)
    {
        await Harness.CreateAsync($"{capture.Name}-copy", "sql", [$"topics={capture.Name}.public.t", "route=copy", .. settings]);
        return new(Harness, $"{capture.Name}-copy");
    }
}
