using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Postgres;
using ActorBroker.Connect.Running;
using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Postgres;

[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresSourceTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    private const string Items =
        "CREATE TABLE items (id int PRIMARY KEY, n int, body text); ALTER TABLE items ALTER body SET STORAGE EXTERNAL;";
    private static readonly string Large = new('x', 5000);

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Snapshot_rows_precede_every_kind_of_change()
    {
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (1, 1, '{Large}')");
        await using var harness = await ConnectHarness.StartAsync();
        var connector = await harness.CreateAsync("kinds", "postgres", $"from={database.Address}", "tables=items", "transactions=on");
        await harness.ReadAsync("kinds.public.items", 1);

        await database.RunAsync(
            "UPDATE items SET n = 2; UPDATE items SET id = 2; ALTER TABLE items REPLICA IDENTITY FULL; UPDATE items SET n = NULL; TRUNCATE "
                + "items");

        Assert.Equal(
            [
                "{id:1} r   {id:1,n:1,body:LARGE}",
                "{id:1} u key {id:1} {id:1,n:2,_unchanged:[body]}",
                "{id:1} d key {id:1} ",
                "{id:1} tombstone",
                "{id:2} c   {id:2,n:2,_unchanged:[body]}",    // the TOAST value no longer exists in the database
                "{id:2} u row {id:2,n:2,body:LARGE} {id:2,n:null,body:LARGE}",
                "{} t   ",
            ],
            (await harness.ReadAsync("kinds.public.items", 7)).Select(record => Summarize(record.Key, record.Value)));
        Assert.Equal(
            ["BEGIN ", "END 4"], (await harness.ReadAsync("kinds.transaction", 2)).Select(record => JsonNode.Parse(record.Value)!)
                .Select(value => $"{value["status"]} {value["event_count"]}"));
        await database.RunAsync(
            $"ALTER TABLE items REPLICA IDENTITY DEFAULT; INSERT INTO items VALUES (1, 1, '{Large}'); UPDATE items SET id = 3");
        Assert.Equal("3 c   {id:3,n:1,body:LARGE}", Summarize("3", (await harness.ReadAsync("kinds.public.items", 11))[^1].Value));
        Assert.Equal(
            "t",
            await database.RunAsync(
                "SELECT coalesce((to_jsonb(s)->'failover')::bool, true) FROM pg_replication_slots s WHERE slot_name = "
                    + "'actorbroker_kinds'"));

        await harness.Catalog.PutAsync(connector with { Goal = ConnectorGoal.Delete });
        await database.AwaitResultAsync(
            "", "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() UNION SELECT pubname FROM pg_publication");
    }

    [SkippableFact]
    public async Task Values_are_the_same_in_snapshots_and_in_changes()
    {
        const string Values =
            """true, 12345678901234567890.50, 'NaN', '2026-01-02 03:04:05+02', '\x00ff', '{"a": [1]}', '{1,2}', 'glad', 'ä"', ''""";
        var database = await server.CreateAsync($"""
            CREATE TYPE mood AS ENUM ('glad');
            CREATE TABLE "All" (id text PRIMARY KEY, b bool, n numeric, f float8, t timestamptz, y bytea, j jsonb, a int[], m mood, "x y" text, e text) PARTITION BY LIST (id);
            CREATE TABLE rest PARTITION OF "All" DEFAULT; INSERT INTO "All" VALUES ('a', {Values})
            """);
        Dictionary<string, string> positions = [];
        string[] settings = ["tables=\"All\"", "format=after"];

        var row = Assert.Single(await ReadAsync(database, positions, 1, settings));
        await database.RunAsync($"DELETE FROM rest; INSERT INTO rest VALUES ('a', {Values})");

        Assert.Equal(
            """{"id":"a","b":true,"n":12345678901234567890.50,"f":"NaN","t":"2026-01-02 01:04:05+00","y":"\\x00ff","j":{"a": """
                + """[1]},"a":"{1,2}","m":"glad","x y":"ä\"","e":""}""", row);
        Assert.Equal(["", row], await ReadAsync(database, positions, 2, settings));
    }

    [SkippableFact]
    public async Task Interrupted_snapshot_resumes_after_the_intervening_changes()
    {
        var database = await server.CreateAsync($"{Items} INSERT INTO items SELECT i, 0, '{Large}' FROM generate_series(8, 11) i");
        Dictionary<string, string> positions = [];
        Assert.Equal(2, (await ReadAsync(database, positions, 2, "tables=items", "chunk-rows=2")).Count);

        await database.RunAsync("UPDATE items SET n = 1 WHERE id = 8; UPDATE items SET n = 1 WHERE id = 10");

        Assert.Equal(
            [" u key {id:8} {id:8,n:1,body:LARGE}", " r   {id:10,n:1,body:LARGE}", " r   {id:11,n:0,body:LARGE}"],
            (await ReadAsync(database, positions, 3, "tables=items", "chunk-rows=2")).Select(value => Summarize("", value)));
    }

    [SkippableFact]
    public async Task Only_a_rows_latest_update_gets_its_large_values_so_that_no_record_mixes_two_versions()
    {
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (1, 0, '{Large}'), (2, 0, '{Large}')");
        Dictionary<string, string> positions = [];
        await ReadAsync(database, positions, 2, "tables=items");

        await database.RunAsync("UPDATE items SET n = 1; UPDATE items SET n = 2, body = 'new' WHERE id = 1");

        Assert.Equal(
            [" u key {id:1} {id:1,n:1,_unchanged:[body]}", " u key {id:2} {id:2,n:1,body:LARGE}", " u key {id:1} {id:1,n:2,body:new}"],
            (await ReadAsync(database, positions, 3, "tables=items")).Select(value => Summarize("", value)));
    }

    [SkippableFact]
    public async Task Restart_within_a_transaction_neither_loses_nor_repeats_changes()
    {
        const int Count = 25_000;
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (0)");
        Dictionary<string, string> positions = [];
        await ReadAsync(database, positions, 1, "tables=items");
        await database.RunAsync($"COPY items (id) FROM PROGRAM 'seq {Count}'");    // many rows with the same LSN

        var first = await ReadAsync(database, positions, 1, "tables=items");
        var rest = await ReadAsync(database, positions, Count - first.Count, "tables=items");

        Assert.InRange(first.Count, 1, Count - 1);
        Assert.Equal(Enumerable.Range(1, Count), first.Concat(rest).Select(value => (int)JsonNode.Parse(value)!["after"]!["id"]!));
    }

    [SkippableFact]
    public async Task All_missing_prerequisites_are_reported_and_nothing_is_created()
    {
        var database = await server.CreateAsync($"{Items} CREATE TABLE keyless (n int); CREATE ROLE guest LOGIN");
        await database.RunAsync(
            "CREATE TABLE whole (id int PRIMARY KEY) PARTITION BY LIST (id); CREATE TABLE part PARTITION OF whole DEFAULT; ALTER TABLE "
                + "part REPLICA IDENTITY NOTHING");

        var refused = await Assert.ThrowsAsync<ConnectorException>(
            () => ReadAsync(new($"{database.Address};Username=guest"), [], 1, "tables=items,keyless,none,whole"));

        Assert.All(
            ["ALTER ROLE guest REPLICATION", "GRANT CREATE ON DATABASE", "GRANT SELECT ON public.items", "only its owner",
                "keyless has no primary key", "no table none", "part would refuse updates"],
            part => Assert.Contains(part, refused.Message, StringComparison.Ordinal));
        Assert.Empty(await database.RunAsync("SELECT pubname FROM pg_publication"));
    }

    [SkippableFact]
    public async Task Slot_of_a_paused_connector_raises_an_alarm_is_dropped_at_its_limit_and_a_reset_recovers()
    {
        const string Write = "SELECT pg_logical_emit_message(true, 'other', repeat('x', 12000000))";
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (1)");
        await using var harness = await ConnectHarness.StartAsync();
        var connector = await harness.CreateAsync(
            "held", "postgres", $"from={database.Address}", "tables=items", "slot-alarm=10MiB", "slot-limit=20MiB");
        await harness.ReadAsync("held.public.items", 1);
        var paused = await harness.PauseAsync(connector);

        await database.RunAsync(Write);
        await harness.StatusAsync(
            paused,
            status => status.Lag is { Amount: > 10_000_000, Alarm: { } alarm } && alarm.Contains("slot-alarm", StringComparison.Ordinal));
        await database.RunAsync(Write);
        await database.AwaitResultAsync("", "SELECT slot_name FROM pg_replication_slots WHERE database = current_database()");

        Assert.Contains(
            "offsets held --reset", await harness.ErrorAsync(await harness.Catalog.PutAsync(connector)), StringComparison.Ordinal);

        // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
        await harness.Catalog.PutAsync(connector with { Lineage = "" });
        Assert.Equal(
            "rtr", string.Concat((await harness.ReadAsync("held.public.items", 3)).Select(record => JsonNode.Parse(record.Value)!["op"])));
    }

    [SkippableFact]
    public async Task Idle_slot_neither_retains_the_WAL_of_other_databases_nor_blocks_a_shutdown()
    {
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (1)");
        await using var harness = await ConnectHarness.StartAsync();
        await harness.CreateAsync("idle", "postgres", $"from={database.Address}", "tables=items", "heartbeat=1h");
        await harness.ReadAsync("idle.public.items", 1);
        await database.RunAsync("INSERT INTO items VALUES (2)");
        await harness.ReadAsync("idle.public.items", 2);

        await server.CreateAsync($"{Items} INSERT INTO items SELECT i, 0, '{Large}' FROM generate_series(1, 5000) i");
        await database.AwaitResultAsync(
            "t",
            $"SELECT confirmed_flush_lsn >= '{await database.RunAsync("SELECT pg_current_wal_flush_lsn()")}' FROM pg_replication_slots "
                + "WHERE slot_name = 'actorbroker_idle'");
        await server.StopAsync("fast");
        await server.StartAsync();

        await database.RunAsync("INSERT INTO items VALUES (3)");
        Assert.Equal(
            ["""{"id":1}""", """{"id":2}""", """{"id":3}"""],
            (await harness.ReadAsync("idle.public.items", 3)).Select(record => record.Key));
    }

    [SkippableFact]
    public async Task A_new_primary_is_followed_only_if_it_has_all_that_was_read()
    {
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (1)");
        Dictionary<string, string> behind = [];
        await ReadAsync(database, behind, 1, "tables=items");
        var ahead = behind.ToDictionary();
        var failOver = await server.CopyAsync();
        await database.RunAsync("INSERT INTO items VALUES (2)");
        await ReadAsync(database, ahead, 1, "tables=items");

        await failOver();
        await database.RunAsync("INSERT INTO items VALUES (3); CREATE TABLE filler AS SELECT generate_series(1, 50000)");

        Assert.Contains(
            "standby that lagged",
            (await Assert.ThrowsAsync<LostChangesException>(() => ReadAsync(database, ahead, 1, "tables=items"))).Message,
            StringComparison.Ordinal);
        Assert.Equal(" c   {id:3,n:null,body:null}", Summarize("", Assert.Single(await ReadAsync(database, behind, 1, "tables=items"))));
    }

    [SkippableFact]
    public async Task Renamed_column_does_not_escape_its_mask_and_a_replaced_table_is_truncated_first()
    {
        var database = await server.CreateAsync($"{Items} INSERT INTO items VALUES (1)");
        Dictionary<string, string> positions = [];
        await ReadAsync(database, positions, 1, "tables=items", "mask=body");

        await database.RunAsync("ALTER TABLE items RENAME body TO other; UPDATE items SET n = 1");
        Assert.Contains(
            "masked column body",
            (await Assert.ThrowsAsync<TableProblemException>(() => ReadAsync(database, positions, 1, "tables=items", "mask=body"))).Message,
            StringComparison.Ordinal);
        await ReadAsync(database, positions, 2, "tables=items", "mask=body,other");

        await database.RunAsync($"DROP TABLE items; {Items} INSERT INTO items VALUES (5)");
        Assert.Equal(
            [" t   ", " r   {id:5,n:null,body:null}"],
            (await ReadAsync(database, positions, 2, "tables=items")).Select(value => Summarize("", value)));
    }

    [SkippableTheory]
    [InlineData("mask=doc", "lasting ")]
    [InlineData("mask=doc", "lasting ", "columns ")]
    [InlineData("mask=doc_pin")]
    public async Task A_hidden_column_is_followed_from_older_offsets_and_when_it_is_flattened(string rule, params string[] laterOffsets)
    {
        var database = await server.CreateAsync(
            """CREATE TABLE t (id int PRIMARY KEY, doc json); INSERT INTO t VALUES (1, '{"pin":7}')""");
        Dictionary<string, string> positions = [];
        string[] settings = ["tables=t", "flatten=on", rule];
        await ReadAsync(database, positions, 1, settings);
        positions = positions.Where(each => !laterOffsets.Any(name => each.Key.StartsWith(name, StringComparison.Ordinal))).ToDictionary();

        await database.RunAsync("ALTER TABLE t RENAME doc TO other; UPDATE t SET id = id");

        var failure = await Assert.ThrowsAsync<TableProblemException>(() => ReadAsync(database, positions, 1, settings));
        Assert.Contains("masked column doc", failure.Message, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_hidden_column_is_not_queried_for_the_TOAST_value_of_the_column_whose_name_it_took()
    {
        var database = await server.CreateAsync($"""
            {HiddenColumnScenarios.Cards} ALTER TABLE cards ALTER note SET STORAGE EXTERNAL; UPDATE cards SET note = repeat('x', 9000)
            """);
        Dictionary<string, string> positions = [];
        string[] settings = ["tables=cards", "mask=pin", "on-schema-change=go-on"];
        await ReadAsync(database, positions, 1, settings);

        await database.RunAsync($"UPDATE cards SET id = id; {HiddenColumnScenarios.Swap}");

        Assert.Contains("_unchanged", Assert.Single(await ReadAsync(database, positions, 1, settings)), StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_hidden_column_is_not_read_under_a_name_that_it_took_during_the_snapshot()
    {
        var database = await server.CreateAsync(
            $"CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a SELECT generate_series(1, 9); {HiddenColumnScenarios.Cards}");
        await using var source = await SourceAsync(database, "tables=a,cards", "mask=pin", "chunk-rows=1");
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        await using var batches = source.ReadAsync(new Dictionary<string, string>(), limit.Token)
            .Where(batch => batch.Records.Count > 0).GetAsyncEnumerator();
        await batches.MoveNextAsync();

        await database.RunAsync(HiddenColumnScenarios.Swap);

        var failure = await Assert.ThrowsAsync<Connect.Running.TableProblemException>(async () =>
        {
            while (await batches.MoveNextAsync())
            {
                Assert.All(batches.Current.Records, record => Assert.EndsWith(".a", record.Topic, StringComparison.Ordinal));
            }
        });
        Assert.Contains("add note to the setting mask", failure.Message, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("ALTER TABLE items DROP note; ALTER TABLE items ADD note text", " r   {id:1,mood:sad,note:null}")]
    [InlineData("ALTER TYPE mood ADD VALUE 'glad'; ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'", " r   {id:1,mood:blue,note:old}")]
    [InlineData("ALTER TABLE items ALTER id TYPE bigint USING id + 1", " t   ", " r   {id:2,mood:sad,note:old}")]
    [InlineData("ALTER TABLE items ALTER note TYPE text USING upper(note)", " r   {id:1,mood:sad,note:OLD}")]
    [InlineData("ALTER TABLE items ALTER id TYPE text USING 'k' || id", " t   ", " r   {id:k1,mood:sad,note:old}")]
    public async Task DDL_that_changes_rows_triggers_a_snapshot_without_any_row_change(string alteration, params string[] expected)
    {
        var database = await server.CreateAsync(
            "CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE items (id int PRIMARY KEY, mood mood, note text); INSERT INTO items VALUES (1, "
                + "'sad', 'old')");
        Dictionary<string, string> positions = [];
        await ReadAsync(database, positions, 1, "tables=items");
        await database.RunAsync("UPDATE items SET note = note");
        await ReadAsync(database, positions, 1, "tables=items");    // the snapshot is done by now

        await database.RunAsync(alteration);

        Assert.Equal(
            expected,
            (await ReadAsync(database, positions, expected.Length, "tables=items", "heartbeat=100ms"))
                .Select(value => Summarize("", value)));
    }

    [SkippableTheory]
    [InlineData("in the primary key", "tables=s.a_b", "mask=id")]
    [InlineData("would share the topic", "tables=s.a_b,s_a.b")]
    [InlineData("no table s.A b", "tables=s.A b")]
    public async Task Unusable_settings_are_rejected_before_anything_is_created(string expected, params string[] settings)
    {
        var database = await server.CreateAsync(
            "CREATE SCHEMA s; CREATE SCHEMA s_a; CREATE TABLE s.a_b (id int PRIMARY KEY); CREATE TABLE s_a.b (id int PRIMARY KEY)");

        Assert.Contains(
            expected, (await Assert.ThrowsAsync<ConnectorException>(() => ReadAsync(database, [], 0, settings))).Message,
            StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_table_is_copied_as_it_is_whatever_its_columns_are_called()
    {
        var database = await server.CreateAsync("""
            CREATE TABLE log (id int PRIMARY KEY, op text, after jsonb, source jsonb, _unchanged text);
            INSERT INTO log VALUES (1, 'c', '{"p":1}', '{}', 'x'), (2, 't', '{"p":2}', '{}', 'y')
            """);
        await using var harness = await ConnectHarness.StartAsync();
        await harness.CreateAsync("plain", "postgres", $"from={database.Address}", "tables=log", "format=after");
        await harness.CreateAsync("copy", "sql", "topics=plain.*", $"to={database.Address}", "route=copy");

        await database.AwaitResultAsync("copy", "SELECT to_regclass('copy')");
        await database.AwaitResultAsync("1|c|x\n2|t|y", "SELECT id, op, _unchanged_ FROM copy ORDER BY id");
    }

    private static string Summarize(string key, string? value) =>
        (JsonNode.Parse(value ?? "null") is { } change
            ? $"{key} {change["op"]} {change["before_has"]} {change["before"]?.ToJsonString()} {change["after"]?.ToJsonString()}"
            : $"{key} tombstone")
        .Replace("\"", "", StringComparison.Ordinal).Replace(Large, "LARGE", StringComparison.Ordinal);

    private static async Task<PostgresSource> SourceAsync(TestDatabase database, params string[] settings)
    {
        var name = await database.RunAsync("SELECT current_database()");
        return new(Batches.Context(".", [$"from={database.Address}", .. settings]) with { Name = name });
    }

    /// <summary>Runs the source once, until it has emitted at least this many records.</summary>
    private static async Task<List<string>> ReadAsync(
        TestDatabase database, Dictionary<string, string> positions, int count, params string[] settings)
    {
        await database.AwaitResultAsync("", "SELECT slot_name FROM pg_replication_slots WHERE active AND database = current_database()");
        using var limit = new CancellationTokenSource(ConnectHarness.TimeLimit);
        await using var source = await SourceAsync(database, settings);
        List<string> values = [];
        await foreach (var batch in source.ReadAsync(positions.ToDictionary(), limit.Token))
        {
            values.AddRange(batch.Records.Select(record => Encoding.UTF8.GetString(record.Value ?? [])));
            foreach (var (name, position) in batch.Positions.Where(each => each.Value is not null)) positions[name] = position!;
            if (values.Count >= count) break;
        }

        return values;
    }
}
