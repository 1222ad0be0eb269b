using System.Text.Json.Nodes;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Postgres;
using static ActorBroker.Connect.Tests.Postgres.CaptureHarness;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>Migrations cost the application nothing, and one table's snapshot does not stop the others.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresMigrationTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    private const string Other = "CREATE TABLE other (id int PRIMARY KEY); INSERT INTO other VALUES (1);";
    private const string Keyed = "CREATE TABLE t (id int PRIMARY KEY, name varchar(10), total numeric(6,2));";
    private const string Keyless = "CREATE TABLE t (id int, name varchar(10), total numeric(6,2)); ALTER TABLE t REPLICA IDENTITY FULL;";
    private const string Partitioned = """
        CREATE TABLE t (id int PRIMARY KEY, name varchar(10), total numeric(6,2)) PARTITION BY LIST (id);
        CREATE TABLE part PARTITION OF t DEFAULT;
        """;

    private const string OneRow = "INSERT INTO t VALUES (1, 'a', 1);";

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(Keyed, "json")]
    [InlineData(Keyless, "avro")]
    [InlineData(Partitioned, "protobuf")]
    public async Task An_alteration_that_changes_no_value_republishes_no_row(string table, string encoding)
    {
        await using var capture = await CreateAsync(server, shared, table + OneRow);
        var user = await StartAsync(capture, [1], $"encoding={encoding}");
        string[] alterations =
        [
            "ADD note text", "ALTER name TYPE varchar(20)", "ALTER name TYPE text", "ALTER note SET DEFAULT 'x'",
            "ALTER name SET NOT NULL", "ADD tags int[], ADD at timestamptz DEFAULT NULL", "ADD CHECK (id > 0)",
        ];

        foreach (var (index, alteration) in alterations.Index())
        {
            await capture.RunAsync($"ALTER TABLE t {alteration}; INSERT INTO t VALUES ({index + 2}, 'b')");
        }

        await capture.AwaitReviewAsync();
        await user.ExpectEqualAsync(1 + alterations.Length);
        Assert.Equal($"r{new string('c', alterations.Length)}", await capture.OperationsAsync("t"));
    }

    [SkippableTheory]
    [InlineData(Keyed, "ALTER TABLE t ADD n int DEFAULT 5; ALTER TABLE t ALTER n DROP DEFAULT")]
    [InlineData(Keyed, "ALTER TABLE t ADD n serial")]
    [InlineData(Keyed, "ALTER TABLE t ADD n int DEFAULT 5; CLUSTER t USING t_pkey")]
    [InlineData(Keyed, "CREATE DOMAIN five AS int DEFAULT 5; ALTER TABLE t ADD n five")]
    [InlineData(Keyed, "ALTER TABLE t ALTER total TYPE numeric(6,0) USING total + 1")]
    [InlineData(Keyed, "ALTER TABLE t ADD n int; UPDATE t SET n = 1; ALTER TABLE t DROP n")]
    [InlineData(Keyed, "ALTER TABLE t ADD n int GENERATED ALWAYS AS (id) STORED")]
    [InlineData(Partitioned, "ALTER TABLE t ADD n int DEFAULT 5")]
    [InlineData(Keyless, "ALTER TABLE t ADD n int DEFAULT 5")]
    public async Task An_alteration_that_gives_rows_values_republishes_them(string table, string sql)
    {
        await using var capture = await CreateAsync(server, shared, table + OneRow);
        var user = await StartAsync(capture, [1]);

        await capture.RunAsync(sql);

        await capture.AwaitReviewAsync();
        await user.ExpectEqualAsync(1);
        Assert.Matches("^r.*r$", await capture.OperationsAsync("t"));
    }

    [SkippableFact]
    public async Task Snapshots_and_changes_pass_a_long_transaction()
    {
        await using var capture = await CreateAsync(server, shared, Other + Keyed + OneRow);
        var user = await StartAsync(capture, [1, 1]);
        await using var session = capture.Database.Open();
        await session.QueryAsync("BEGIN; INSERT INTO other VALUES (9)", default);

        await capture.RunAsync("""
            ALTER TABLE t ADD n int DEFAULT 5; CREATE TABLE later AS SELECT 1 AS n; ALTER TABLE later REPLICA IDENTITY FULL
            """);

        await capture.ExpectAsync("later", "r{n:1}");
        await capture.ValuesAsync("t", 2);
        await capture.RunAsync("INSERT INTO other VALUES (2)");
        await capture.ExpectAsync("other", "r{id:1}", "c{id:2}");
        await session.QueryAsync("COMMIT", default);
        await user.ExpectEqualAsync(1, 3, 1);
    }

    [SkippableTheory]
    [InlineData("INSERT INTO later VALUES (2)", "the snapshot of public.later waits for the open transaction of server process", 2)]
    [InlineData("ALTER TABLE later ADD n int", "a change of the publication waits for a lock of server process", 1)]
    public async Task A_table_that_has_to_wait_names_the_process_and_stops_no_other(string sql, string wait, int rows)
    {
        await using var capture = await CreateAsync(
            server, shared, $"{Other} CREATE TABLE later (id int PRIMARY KEY); INSERT INTO later VALUES (1)");
        var user = await StartAsync(capture, [1], "tables=other");
        await using var session = capture.Database.Open();
        var process = (await session.QueryAsync($"BEGIN; SELECT pg_backend_pid(); {sql}", default))[0][0];

        await user.RunAsync("restart", "--set", "tables=other,later");

        var status = await user.StatusAsync(status => status.Lag?.Waiting is not null);
        Assert.Null(status.Lag!.Alarm);
        Assert.Contains($"{wait} {process} (", (await user.TryAsync("status")).Output, StringComparison.Ordinal);
        await capture.RunAsync("INSERT INTO other VALUES (2)");
        await capture.ValuesAsync("other", 2);
        await session.QueryAsync("COMMIT", default);
        await user.ExpectEqualAsync(2, rows);
        await user.StatusAsync(status => status.Lag is { Waiting: null });
    }

    [SkippableFact]
    public async Task A_new_connector_names_the_transaction_that_it_waits_for()
    {
        await using var capture = await CreateAsync(server, shared, Other);
        await using var session = server.Of("postgres").Open();
        var process = (await session.QueryAsync("BEGIN; SELECT pg_backend_pid(), pg_current_xact_id()", default))[0][0];

        var connector = await capture.StartAsync("tables=other");

        var status = await shared.Harness.StatusAsync(connector, status => status.Lag?.Waiting is not null);
        Assert.Contains($"waits for the open transaction of server process {process}", status.Lag!.Waiting, StringComparison.Ordinal);
        await session.QueryAsync("COMMIT", default);
        await capture.ExpectAsync("other", "r{id:1}");
    }

    [SkippableFact]
    public async Task A_locked_table_stops_no_other()
    {
        await using var capture = await CreateAsync(server, shared, Other + Partitioned + OneRow);
        var user = await StartAsync(capture, [1, 1]);
        await using var session = capture.Database.Open();
        await session.QueryAsync("BEGIN; ALTER TABLE t ALTER total TYPE numeric(8,3)", default);

        await capture.AwaitReviewAsync();
        await capture.RunAsync("INSERT INTO other VALUES (2)");

        await capture.ValuesAsync("other", 2);
        await session.QueryAsync("COMMIT", default);
        await user.ExpectEqualAsync(2, 1);
    }

    /// <summary>The source is not asked for its next batch during a migration, as if the broker were down.</summary>
    [SkippableTheory]
    [InlineData(Keyed, "initial")]
    [InlineData(Keyed, "never")]
    [InlineData(Keyless, "initial")]
    [InlineData(Keyless, "never")]
    public async Task A_snapshot_gives_way_to_migrations(string table, string snapshot)
    {
        const int Count = 3000;
        await using var capture = await CreateAsync(server, shared, $"{table} INSERT INTO t SELECT generate_series(1, {Count})");
        Queue<string> migrations = new(
        [
            "ALTER TABLE t ADD note text", "CREATE INDEX CONCURRENTLY ON t (name)", "ALTER TABLE t ADD n int DEFAULT 1",
            "ALTER TABLE t RENAME n TO m", "ALTER TABLE t ALTER m TYPE bigint USING m + 1",
        ]);
        await using var session = capture.Database.Open();
        await session.QueryAsync("SET lock_timeout = '2s'", default);
        var (offsets, copy) = (new Dictionary<string, string>(), new Dictionary<int, int?>());
        string[] settings = [$"from={capture.Database.Address}", "tables=t", $"snapshot={snapshot}", "chunk-rows=200", "heartbeat=100ms"];
        if (snapshot == "never") await RunAsync(() => offsets.ContainsKey("changes"), settings);

        await RunAsync(
            () => copy.Values.Count(value => value == 2) == Count, [.. settings, "snapshot-request.t=1", "on-schema-change=snapshot"]);

        Assert.Empty(migrations);

        async Task RunAsync(Func<bool> isOver, string[] all)
        {
            using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
            await using var source = new PostgresSource(shared.Harness.Context(capture.Name, all));
            await foreach (var batch in source.ReadAsync(offsets.ToDictionary(), limit.Token))
            {
                foreach (var change in batch.Records.Select(record => JsonNode.Parse(record.Value)!))
                {
                    if (change["after"] is { } row) copy[(int)row["id"]!] = (int?)row["m"];
                    else copy.Clear();
                }

                foreach (var (name, value) in batch.Positions.Where(each => each.Value is not null)) offsets[name] = value!;
                if (isOver()) return;
                if (batch.Records.Count > 0 && migrations.TryDequeue(out var next)) await session.QueryAsync(next, default);
            }
        }
    }

    [SkippableFact]
    public async Task A_table_without_a_key_is_read_again_beside_its_writers()
    {
        await using var capture = await CreateAsync(server, shared, $"""
            {Keyless} INSERT INTO t SELECT i % 500 FROM generate_series(1, 2000) i; CREATE SCHEMA test; CREATE TABLE test.stop ()
            """);
        var user = await StartAsync(capture, [2000], "chunk-rows=100");
        var writes = capture.RunAsync("""
            DO $$ BEGIN FOR i IN 1..20000 LOOP
                EXIT WHEN EXISTS (SELECT FROM test.stop); UPDATE t SET total = i % 100 WHERE id = i * 7 % 500;
                COMMIT; PERFORM pg_sleep(0.003);
            END LOOP; END $$
            """);

        await user.RunAsync("snapshot", "public.t");
        await Eventually.GetAsync(
            () => capture.OperationsAsync("t"), all => all.Count(each => each == 'r') >= 4000 && all[^1] == 'u', ConnectHarness.TimeLimit);
        await capture.RunAsync("INSERT INTO test.stop DEFAULT VALUES");
        await writes;

        await user.ExpectEqualAsync(2000);
        Assert.Matches("^r+u*tr{2000}u+$", await capture.OperationsAsync("t"));
    }

    [SkippableFact]
    public async Task A_snapshot_that_release_1_4_began_continues_after_its_last_key()
    {
        await using var capture = await CreateAsync(server, shared, $"{Keyed} INSERT INTO t VALUES (1), (2)");
        await StartAsync(capture, [2]);
        var connector = await shared.Harness.PauseAsync((await shared.Harness.Catalog.ListAsync())[capture.Name]);
        var position = JsonNode.Parse((await shared.Harness.Catalog.ReadPositionsAsync(connector, true))["snapshot public.t"])!;
        position["incremental"] = JsonNode.Parse("""{"after":["1"],"order":"(id, ::integer)"}""");
        await shared.Harness.Catalog.PositionsOf(connector).WriteAsync("snapshot public.t", position.ToJsonString(), default);

        await shared.Harness.Catalog.PutAsync(connector with { Goal = ConnectorGoal.Run });

        await new RemedyDriver(shared.Harness, capture.Name).ExpectEqualAsync(2);
        Assert.Equal("rrr", await capture.OperationsAsync("t"));
    }

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_application_can_update_a_table_that_has_lost_its_key(bool isPaused)
    {
        await using var capture = await CreateAsync(server, shared, Other + Keyed + OneRow);
        var user = await StartAsync(capture, [1, 1]);
        if (isPaused) await user.RunAsync("pause");

        await capture.RunAsync("ALTER TABLE t DROP CONSTRAINT t_pkey; INSERT INTO t VALUES (2)");

        await capture.Database.AwaitResultAsync("other", "SELECT tablename FROM pg_publication_tables");
        await capture.RunAsync("DELETE FROM t WHERE id = 2; UPDATE t SET name = 'b'; ALTER TABLE t ADD PRIMARY KEY (id)");
        if (isPaused) await user.RunAsync("resume");
        await user.ExpectEqualAsync(1, 1);
    }

    [SkippableFact]
    public async Task An_excluded_table_leaves_the_publication()
    {
        await using var capture = await CreateAsync(server, shared, Other + Keyed + OneRow);
        var user = await StartAsync(capture, [1, 1]);

        await user.RunAsync("restart", "--set", "exclude-tables=t");

        await capture.Database.AwaitResultAsync("other", "SELECT tablename FROM pg_publication_tables");
        await user.ExpectEqualAsync(1);
    }

    [SkippableFact]
    public async Task A_comparison_gives_way_to_a_migration()
    {
        const int Rows = 300_000;
        await using var capture = await CreateAsync(server, shared, $"{Keyed} INSERT INTO t SELECT generate_series(1, {Rows})");
        await capture.StartAsync("tables=t");
        await using var user = new RemedyDriver(shared.Harness, capture.Name);
        await user.StatusAsync(status => status.Records == Rows);
        var comparison = user.VerifyAsync();
        var reader = await Eventually.GetAsync(
            () => capture.RunAsync("SELECT pid FROM pg_stat_activity WHERE wait_event = 'ClientWrite' AND query LIKE '%total%'"),
            pid => pid != "", ConnectHarness.TimeLimit, "the comparison's query");

        await capture.RunAsync("ALTER TABLE t ADD note text");

        Assert.Equal(Rows, Assert.Single(await comparison).Equal);
        Assert.Contains($"[{reader}] ERROR:  canceling statement", await server.ReadLogAsync(), StringComparison.Ordinal);
    }

    /// <summary>Imitates the Aurora clusters on which that function returns an unrelated position.</summary>
    [SkippableFact]
    public async Task Snapshots_do_not_rely_on_the_result_of_a_heartbeat()
    {
        await using var capture = await CreateAsync(server, shared, $"""
            {Other} CREATE SCHEMA aurora;
            CREATE FUNCTION aurora.pg_logical_emit_message(bool, text, text) RETURNS pg_lsn
                LANGUAGE sql AS 'SELECT pg_catalog.pg_logical_emit_message($1, $2, $3) + 1e12'
            """);
        await capture.RunAsync($"ALTER DATABASE {capture.Name} SET search_path = public, aurora, pg_catalog");
        var user = await StartAsync(capture, [1]);

        await user.RunAsync("snapshot", "public.other");

        await capture.ExpectAsync("other", "r{id:1}", "r{id:1}");
    }

    private async Task<RemedyDriver> StartAsync(CaptureHarness capture, long[] rows, params string[] settings)
    {
        string[] tables = settings.Contains("tables=other") ? [] : ["tables=public.*"];
        await capture.StartAsync([.. tables, "heartbeat=100ms", .. settings]);
        var user = new RemedyDriver(shared.Harness, capture.Name);
        await user.ExpectEqualAsync(rows);
        return user;
    }
}
