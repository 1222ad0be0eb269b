using static ActorBroker.Connect.Tests.Postgres.CaptureHarness;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class GeneratedColumnTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    private const string Columns = "twice int GENERATED ALWAYS AS (2 * n) STORED, n int";
    private const string Tables = "tables=public.*";

    [SkippableFact]
    public async Task Each_version_has_its_own_values_although_it_is_read_after_a_later_one()
    {
        await using var capture = await CreateAsync(
            server, shared, $"CREATE TABLE t (id int PRIMARY KEY, {Columns}); INSERT INTO t (id, n) VALUES (1, 1)");
        await capture.StartAsync(Tables);
        await capture.ExpectAsync("t", "r{id:1,twice:2,n:1}");

        await capture.RunAsync("UPDATE t SET n = 2; UPDATE t SET n = NULL; UPDATE t SET n = 4; INSERT INTO t (id, n) VALUES (2, 5)");

        await capture.ExpectAsync(
            "t", "r{id:1,twice:2,n:1}", "u{id:1,twice:4,n:2}", "u{id:1,twice:null,n:null}", "u{id:1,twice:8,n:4}", "c{id:2,twice:10,n:5}");
    }

    [SkippableTheory]
    [InlineData("PRIMARY KEY", "DEFAULT", "json")]
    [InlineData("PRIMARY KEY", "FULL", "avro")]
    [InlineData("", "FULL", "avro")]
    public async Task The_copy_stays_equal_through_bulk_changes_large_inputs_and_migrations(string key, string identity, string encoding)
    {
        await using var capture = await CreateAsync(server, shared, $"""
            CREATE TABLE other (id int PRIMARY KEY);
            INSERT INTO other VALUES (0);
            CREATE TABLE t (id int {key}, {Columns}, "Body" text, one int GENERATED ALWAYS AS (1) STORED,
                            third numeric(8,2) GENERATED ALWAYS AS (n / 3.0) STORED,
                            label text GENERATED ALWAYS AS (upper(left("Body", 4)) || n::text) STORED);
            ALTER TABLE t REPLICA IDENTITY {identity}, ALTER "Body" SET STORAGE EXTERNAL;
            INSERT INTO t (id, n, "Body") VALUES (0, 1, repeat('large', 2000))
            """);
        await capture.StartAsync(Tables, "heartbeat=100ms", $"encoding={encoding}");
        await using var source = new RemedyDriver(capture.Connect, capture.Name);
        await source.ExpectEqualAsync(1, 1);

        await capture.RunAsync("""
            INSERT INTO t (id, n, "Body") SELECT i, i, 'it''s \' FROM generate_series(1, 1200) i;
            INSERT INTO other VALUES (1);
            UPDATE t SET n = n + 1 WHERE id < 10;
            DELETE FROM t WHERE id > 1190
            """);
        await source.ExpectEqualAsync(2, 1191);
        Assert.Contains(await capture.ValuesAsync("t", 1), value => value.Json.Contains("\"LARG2\"", StringComparison.Ordinal));

        await capture.RunAsync("""
            UPDATE t SET n = 7 WHERE id = 1; ALTER TABLE t RENAME n TO m; UPDATE t SET m = 8 WHERE id = 2;
            ALTER TABLE t ALTER twice DROP EXPRESSION, DROP one; UPDATE t SET m = 9 WHERE id = 3
            """);
        await capture.AwaitReviewAsync();
        await source.ExpectEqualAsync(2, 1191);
    }

    [SkippableTheory]
    [InlineData("mask=email", "{id:1,email:***,twice:2}")]
    [InlineData("mask=email,host", "{id:1,email:***,host:***,twice:2}")]
    [InlineData("pick=id,host", "{id:1,host:b}")]
    public async Task A_column_that_is_computed_from_a_masked_one_is_left_out(string setting, string row)
    {
        await using var capture = await CreateAsync(server, shared, """
            CREATE TABLE t (id int PRIMARY KEY, email text, host text GENERATED ALWAYS AS (split_part(email, '@', 2)) STORED,
                            twice int GENERATED ALWAYS AS (2 * id) STORED);
            INSERT INTO t VALUES (1, 'a@b')
            """);
        await capture.StartAsync(Tables, setting);
        await capture.ExpectAsync("t", $"r{row}");

        await capture.RunAsync("UPDATE t SET email = 'c@b'");

        await capture.ExpectAsync("t", $"r{row}", $"u{row}");
    }

    [SkippableFact]
    public async Task A_table_of_ones_own_may_generate_the_column_too()
    {
        await using var capture = await CreateAsync(
            server, shared, $"CREATE TABLE t (id int PRIMARY KEY, {Columns}); INSERT INTO t (id, n) VALUES (1, 3)");
        await using var file = new Connect.Sql.SqliteTarget($"{capture.Connect.Folder}/own.db");
        await file.QueryAsync($"CREATE TABLE t (id int PRIMARY KEY, {Columns})", default);
        await capture.StartAsync(Tables);
        await capture.ValuesAsync("t", 1);

        await capture.Connect.CreateAsync("own", "sql", $"topics={capture.Name}.public.t", "to=sqlite:own.db", "route=t");

        await using var sink = new RemedyDriver(capture.Connect, "own");
        await sink.ExpectCopiedAsync(1);
        Assert.Equal("6", (await file.QueryAsync("SELECT twice FROM t", default))[0][0]);
    }
}
