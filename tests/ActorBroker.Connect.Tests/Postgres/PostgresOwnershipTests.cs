using ActorBroker.Client.Connectors;
using static ActorBroker.Connect.Tests.Postgres.CaptureHarness;

namespace ActorBroker.Connect.Tests.Postgres;

/// <summary>A source modifies only the resources that it created, and detects external changes to them.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PostgresOwnershipTests(PostgresServer server, SharedHarness shared)
    : IClassFixture<PostgresServer>, IClassFixture<SharedHarness>
{
    private const string PartitionedTableSql = """
        CREATE TABLE parted (id int PRIMARY KEY, v text) PARTITION BY LIST (id); CREATE TABLE one PARTITION OF parted FOR VALUES IN (1);
        INSERT INTO parted VALUES (1, 'one');
        """;

    [SkippableFact]
    public async Task A_second_cluster_is_refused_and_leaves_the_slot_of_a_paused_connector_alone()
    {
        await using var capture = await CreateAsync(server, shared, Items + PartitionedTableSql);
        var connector = await capture.StartAsync("tables=items");
        await capture.ExpectAsync("items", "r{id:1,body:a}");
        await shared.Harness.PauseAsync(connector);
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");
        await using var trial = await ConnectHarness.StartAsync();

        var refused = await (capture with { Connect = trial }).CreateByToolAsync("--tables", "parted");

        Assert.Contains($"is not created: the replication slot {capture.SlotName} exists", refused.Error, StringComparison.Ordinal);
        Assert.Empty(await trial.Catalog.ListAsync());
        Assert.Equal($"{capture.SlotName}|{capture.SlotName}:items", await capture.ResourcesAsync());
        await shared.Harness.Catalog.PutAsync(connector);
        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}");
    }

    [SkippableFact]
    public async Task A_users_publication_is_neither_altered_nor_dropped()
    {
        await using var capture = await CreateAsync(
            server, shared, $"{Items}{PartitionedTableSql} CREATE PUBLICATION $own FOR TABLE parted");

        var refused = await capture.CreateByToolAsync("--tables", "parted,items");
        Assert.Contains("SET (publish_via_partition_root)", refused.Error, StringComparison.Ordinal);
        Assert.Contains("ADD TABLE public.items", refused.Error, StringComparison.Ordinal);
        await capture.RunAsync("ALTER PUBLICATION $own SET (publish_via_partition_root)");
        await capture.StartAsync("tables=parted");
        await capture.ExpectAsync("parted", "r{id:1,v:one}");
        (await capture.ToolAsync("delete", capture.Name)).Ok();

        Assert.Equal($"|{capture.SlotName}:parted", await capture.ResourcesAsync());
    }

    [SkippableFact]
    public async Task A_connector_that_was_reset_while_paused_still_drops_its_slot()
    {
        await using var capture = await CreateAsync(server, shared, Items);
        var connector = await capture.StartAsync("tables=items");
        await capture.ExpectAsync("items", "r{id:1,body:a}");

        // Lineage is the ID of the connector's stored offsets, which changes when they are reset.
        await shared.Harness.PauseAsync(connector with { Lineage = "" });
        (await capture.ToolAsync("delete", capture.Name)).Ok();

        Assert.Equal("|", await capture.ResourcesAsync());
    }

    [SkippableFact]
    public async Task A_recreated_slot_survives_a_reset_and_the_limit()
    {
        await using var capture = await CreateAsync(server, shared, $"{Items} CREATE PUBLICATION $own FOR TABLE items");
        var connector = await capture.StartAsync("tables=items");
        await capture.ExpectAsync("items", "r{id:1,body:a}");
        await shared.Harness.PauseAsync(connector);
        const string IsActive = "SELECT count(*) FROM pg_replication_slots WHERE slot_name = '$own' AND active";
        await Eventually.TrueAsync(async () => await capture.RunAsync(IsActive) == "0", ConnectHarness.TimeLimit);
        await capture.RunAsync("SELECT pg_drop_replication_slot('$own')");
        var start = await capture.RunAsync("SELECT lsn FROM pg_create_logical_replication_slot('$own', 'pgoutput')");
        await capture.RunAsync("SELECT pg_logical_emit_message(true, 'other', repeat('x', 2000000))");

        var limited = ConnectHarness.Settings($"from={capture.Database.Address}", "tables=items", "slot-limit=1MiB");
        connector = await shared.Harness.Catalog.PutAsync(connector with { Settings = limited });
        var measured = await shared.Harness.StatusAsync(connector, status => status.Lag?.Alarm is not null);
        Assert.Contains("not dropped", measured.Lag!.Alarm, StringComparison.Ordinal);
        Assert.Contains("not dropped", (await capture.ToolAsync("offsets", capture.Name, "--reset")).Error, StringComparison.Ordinal);

        Assert.Equal(start, await capture.RunAsync("SELECT confirmed_flush_lsn FROM pg_replication_slots WHERE slot_name = '$own'"));
        await capture.RunAsync("SELECT pg_drop_replication_slot('$own')");
        (await capture.ToolAsync("offsets", capture.Name, "--reset", "--set", "slot-limit=1GiB")).Ok();
        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:a}");
    }

    [SkippableFact]
    public async Task The_remedy_for_a_new_table_of_another_owner_works()
    {
        await using var capture = await CreateAsync(server, shared, $"{Items} CREATE ROLE $own LOGIN REPLICATION");
        await capture.RunAsync($"ALTER TABLE items OWNER TO $own; GRANT CREATE ON DATABASE {capture.Name} TO $own");
        var user = new RemedyDriver(shared.Harness, capture.Name);
        await shared.Harness.CreateAsync(
            capture.Name, "postgres", $"from={capture.Database.Address};Username={capture.SlotName}", "tables=public.*", "heartbeat=100ms");
        await user.ExpectEqualAsync(1);

        await capture.RunAsync("CREATE TABLE more (id int PRIMARY KEY); INSERT INTO more VALUES (1); GRANT SELECT ON more TO $own");
        await capture.RunAsync((await user.ExpectAsync("ALTER PUBLICATION")).Split(')')[0]);

        await user.ExpectEqualAsync(1, 1);
    }

    [SkippableFact]
    public async Task A_connector_of_release_1_0_keeps_its_slot_its_publication_and_its_format()
    {
        await using var capture = await CreateAsync(server, shared, """
            CREATE DOMAIN cents AS bigint; CREATE TABLE items (id int PRIMARY KEY, price cents); INSERT INTO items VALUES (1, 1);
            CREATE PUBLICATION $own WITH (publish_via_partition_root)
            """);
        await capture.RunAsync("ALTER PUBLICATION $own ADD TABLE ONLY items");
        var start = await capture.RunAsync("SELECT lsn FROM pg_create_logical_replication_slot('$own', 'pgoutput')");
        var ids = (await capture.RunAsync("SELECT 'items'::regclass::oid, 'cents'::regtype::oid")).Split('|');
        var settings = ConnectHarness.Settings($"from={capture.Database.Address}", "tables=items", "heartbeat=100ms");
        var connector = new ConnectorDescription(capture.Name, "postgres", settings) { Lineage = "old" };
        await shared.Harness.Catalog.PositionsOf(connector).WriteAsync("changes", $"{start}#0", default);
        await shared.Harness.Catalog.PositionsOf(connector).WriteAsync("snapshot public.items", $$"""
            {"isDone":true,"after":null,"isRepeated":false,"id":{{ids[0]}},"shape":"id:23 price:{{ids[1]}}",
             "layout":{"columns":"1:id:23:-1 2:price:{{ids[1]}}:-1","key":"1:20","labels":[]} }
            """, default);
        await capture.RunAsync("INSERT INTO items VALUES (2, 1250)");

        await shared.Harness.Catalog.PutAsync(connector);
        await Eventually.TrueAsync(
            async () => (await shared.Harness.Catalog.ReadPositionsAsync(connector))["snapshot public.items"]
                .Contains("keySchema", StringComparison.Ordinal),
            ConnectHarness.TimeLimit);
        await capture.RunAsync("INSERT INTO items VALUES (3, 3)");

        await capture.ExpectAsync("items", "c{id:2,price:1250}", "c{id:3,price:3}");
        Assert.Contains("\"price\":\"1250\"", (await capture.ValuesAsync("items", 1))[0].Json, StringComparison.Ordinal);
        (await capture.ToolAsync("delete", capture.Name)).Ok();
        Assert.Equal("|", await capture.ResourcesAsync());
    }

    [SkippableFact]
    public async Task An_existing_slot_is_continued_and_survives_its_limit_and_the_connector()
    {
        await using var capture = await CreateAsync(server, shared, $"{Items} CREATE PUBLICATION dbz FOR ALL TABLES");
        string[] options = ["--tables", "items", "--slot", "debezium", "--publication", "dbz"];
        Assert.Contains("names no existing slot", (await capture.CreateByToolAsync(options)).Error, StringComparison.Ordinal);
        await capture.RunAsync("SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')");
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");

        (await capture.CreateByToolAsync([.. options, "--set", "slot-limit=1MiB"])).Ok();

        await capture.ExpectAsync("items", "c{id:2,body:b}");
        var paused = await shared.Harness.PauseAsync((await shared.Harness.Catalog.ListAsync())[capture.Name]);
        await capture.RunAsync("SELECT pg_logical_emit_message(true, 'other', repeat('x', 2000000))");
        await shared.Harness.StatusAsync(paused, status => status.Lag?.Alarm?.Contains("never dropped", StringComparison.Ordinal) == true);
        (await capture.ToolAsync("delete", capture.Name)).Ok();
        Assert.Equal("debezium|dbz:", await capture.ResourcesAsync());
    }

    [SkippableFact]
    public async Task A_column_list_and_a_row_filter_apply_to_snapshots()
    {
        await using var capture = await CreateAsync(server, shared, """
            CREATE TABLE people (id int PRIMARY KEY, ssn text, name text);
            INSERT INTO people VALUES (1, 'secret', 'a'), (100, 'secret', 'b');
            CREATE PUBLICATION $own FOR TABLE people (id, name) WHERE (id < 100);
            CREATE ROLE reader LOGIN REPLICATION; GRANT SELECT ON people TO reader
            """);
        await (capture with { Database = new($"{capture.Database.Address};Username=reader") })
            .StartAsync("tables=people", "heartbeat=100ms");
        await capture.ExpectAsync("people", "r{id:1,name:a}");

        await capture.RunAsync("REVOKE SELECT ON people FROM reader; GRANT SELECT (id, name) ON people TO reader");
        await capture.RunAsync("ALTER TABLE people ADD hidden text; UPDATE people SET name = 'c'");
        await capture.ExpectAsync("people", "r{id:1,name:a}", "u{id:1,name:c}");
        await capture.RunAsync("ALTER PUBLICATION $own SET TABLE people (id, name) WHERE (id > 1)");

        await capture.ExpectAsync("people", "r{id:1,name:a}", "u{id:1,name:c}", "t", "r{id:100,name:c}");
    }

    [SkippableFact]
    public async Task A_partition_without_the_full_identity_is_named_and_its_nulls_are_not_called_a_row()
    {
        await using var capture = await CreateAsync(server, shared, $"{PartitionedTableSql} ALTER TABLE parted REPLICA IDENTITY FULL");
        var refused = await capture.CreateByToolAsync("--tables", "parted");
        Assert.Contains("ALTER TABLE one REPLICA IDENTITY FULL", refused.Error, StringComparison.Ordinal);
        await capture.RunAsync("ALTER TABLE one REPLICA IDENTITY FULL");
        var connector = await capture.StartAsync("tables=parted", "heartbeat=100ms");
        await capture.ExpectAsync("parted", "r{id:1,v:one}");

        await capture.RunAsync("CREATE TABLE two PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (2, 'two'); DELETE FROM parted");

        await shared.Harness.StatusAsync(
            connector, status => status.Error?.Contains("its partition two", StringComparison.Ordinal) == true);
        await capture.RunAsync("ALTER TABLE two REPLICA IDENTITY FULL");
        await capture.ExpectAsync("parted", "r{id:1,v:one}", "c{id:2,v:two}", "d{id:1,v:one}", "tombstone", "d{id:2}", "tombstone");
    }

    [SkippableTheory]
    [InlineData("ALTER PUBLICATION $own SET (publish = 'insert')", "leaves changes out")]
    [InlineData("ALTER TABLE items DROP CONSTRAINT items_pkey", "has no primary key")]
    public async Task A_prerequisite_that_is_lost_stops_the_running_connector(string alteration, string expected)
    {
        await using var capture = await CreateAsync(server, shared, Items);
        var connector = await capture.StartAsync("tables=items", "heartbeat=100ms");
        await capture.ExpectAsync("items", "r{id:1,body:a}");

        await capture.RunAsync(alteration);

        await shared.Harness.StatusAsync(connector, status => status.Error?.Contains(expected, StringComparison.Ordinal) == true);
    }

    [SkippableFact]
    public async Task A_database_in_LATIN1_is_captured_as_UTF8()
    {
        var first = await server.CreateAsync("CREATE DATABASE latin ENCODING 'LATIN1' TEMPLATE template0");
        await using var capture = new CaptureHarness(shared.Harness, new($"{first.Address};Database=latin"), "latin");
        await capture.RunAsync("CREATE TABLE items (id int PRIMARY KEY, straße text); INSERT INTO items VALUES (1, 'Zürich')");

        (await capture.CreateByToolAsync("--tables", "items", "--set", "format=after")).Ok();
        await capture.ValuesAsync("items", 1);
        await capture.RunAsync("UPDATE items SET id = id");

        Assert.All(await capture.ValuesAsync("items", 2), value => Assert.Equal("""{"id":1,"straße":"Zürich"}""", value.Json));
    }
}
