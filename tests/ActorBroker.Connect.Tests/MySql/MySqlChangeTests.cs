using System.Text.Json.Nodes;
using ActorBroker.Client.Connectors;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>The ways in which the server logs changes.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlChangeTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [MemberData(nameof(Kinds))]
    public async Task Changes_follow_the_snapshot_across_files_and_restarts(string kind)
    {
        await using var capture = await StartAsync(kind, Items, "transactions=on");

        await capture.RunAsync("""
            BEGIN; INSERT INTO items VALUES (2, 'b'); SAVEPOINT s; INSERT INTO items VALUES (9, 'undone'); ROLLBACK TO s;
            UPDATE items SET body = 'c' WHERE id = 1; COMMIT; FLUSH BINARY LOGS; UPDATE items SET id = 3 WHERE id = 2
            """);
        await capture.StartAsync();
        await capture.RunAsync("DELETE FROM items WHERE id = 1; /* why */ TRUNCATE `items`");

        await capture.ExpectAsync(
            "items", "r{id:1,body:a}", "c{id:2,body:b}", "u{id:1,body:c}", "d{id:2,body:b}", "tombstone", "c{id:3,body:b}",
            "d{id:1,body:c}",
            "tombstone", "t");
        var source = (await capture.ChangesAsync("items", 3))[2]!["source"]!;
        var end = JsonNode.Parse((await capture.Connect.ReadAsync($"{capture.Name}.transaction", 2))[1].Value!)!;
        Assert.Equal($"{kind} {capture.Name} items 1", $"{source["connector"]} {source["db"]} {source["table"]} {source["index"]}");
        Assert.Equal($"END {source["gtid"]} 2", $"{end["status"]} {end["id"]} {end["event_count"]}");
        await capture.Connect.StatusAsync(capture.Connector, status => status.Lag is { Amount: 0, Alarm: null });
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Compression_checksums_and_other_GTID_sources_change_nothing(string kind)
    {
        await using var capture = await StartAsync(kind, Items, "mask=body");
        var (compress, source) = capture.Server.IsMariaDb
            ? ("SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10", "SET gtid_domain_id = 7")
            : ("SET binlog_transaction_compression = ON, binlog_rows_query_log_events = ON",
                capture.Server.IsRecent ? "SET gtid_next = 'AUTOMATIC:a_tag'" : "DO 0");

        await capture.RunAsync($"""
            {compress}; INSERT INTO items VALUES (2, REPEAT('b', 20000)), (3, REPEAT('b', 20000)); TRUNCATE TABLE items;
            {(capture.Server.IsMariaDb ? "SET GLOBAL log_bin_compress = OFF" : "DO 0")}; SET GLOBAL binlog_checksum = NONE;
            {source}; INSERT INTO items VALUES (4, ''); SET GLOBAL binlog_checksum = CRC32
            """);
        await capture.ChangesAsync("items", 5);
        await capture.StartAsync();
        await capture.RunAsync("INSERT INTO items VALUES (5, '')");

        await capture.ExpectAsync(
            "items", "r{id:1,body:***}", "c{id:2,body:***}", "c{id:3,body:***}", "t", "c{id:4,body:***}", "c{id:5,body:***}");
    }

    [SkippableTheory]
    [InlineData("mariadb", "SET binlog_format = STATEMENT; UPDATE items SET body = 'b'", "binlog_format=ROW")]
    [InlineData("mysql", "SET binlog_format = STATEMENT; UPDATE items SET body = 'b'", "binlog_format=ROW")]
    [InlineData("mariadb", "SET binlog_row_image = MINIMAL; UPDATE items SET body = 'b'", "binlog_row_image=FULL")]
    [InlineData("mysql", "SET binlog_row_image = NOBLOB; UPDATE items SET id = 2", "binlog_row_image=FULL")]
    [InlineData("mysql", "SET binlog_row_value_options = PARTIAL_JSON; UPDATE items SET doc = JSON_SET(doc, '$.a', 2)", "PARTIAL_JSON")]
    [InlineData(
        "mariadb", "SET binlog_format = STATEMENT; XA START 'x'; UPDATE items SET id = 2; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'",
        "binlog_format=ROW")]
    public async Task A_change_that_the_binlog_does_not_spell_out_is_repaired_or_else_is_a_loss(string kind, string sql, string cause)
    {
        const string Tables = $"{Items} ALTER TABLE items ADD doc json; UPDATE items SET doc = JSON_OBJECT('a', 1, 'b', REPEAT('x', 200))";
        await using var capture = await StartAsync(kind, Tables, "tables=items");
        await using var manual = await StartAsync(kind, Tables, "tables=items", "on-schema-change=go-on");

        await capture.RunAsync(sql);
        await manual.RunAsync(sql);

        await capture.ExpectRepairedAsync("items", 1);
        await manual.RepairAsync(cause, 1);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task An_unreadable_change_can_stop_the_connector_until_a_snapshot_is_allowed(string kind)
    {
        await using var capture = await StartAsync(kind, Items, "unreadable-changes=stop");

        await capture.RunAsync("SET binlog_format = STATEMENT; UPDATE items SET body = 'b'");

        await capture.ExpectErrorAsync("binlog_format=ROW");
        await capture.ExpectErrorAsync("--set unreadable-changes=snapshot");
        await capture.StartAsync("unreadable-changes=snapshot");
        await capture.VerifyAsync(1);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Unreadable_changes_of_other_tables_and_rolled_back_XA_transactions_are_harmless(string kind)
    {
        await using var capture = await StartAsync(kind, $"{Items} CREATE TABLE beat (id int PRIMARY KEY, n int)", "exclude-tables=beat");

        await capture.RunAsync("""
            XA START 'y'; DELETE FROM items; XA END 'y'; XA PREPARE 'y'; XA ROLLBACK 'y';
            XA START 'z'; INSERT INTO beat VALUES (1, 1); XA END 'z'; XA PREPARE 'z'; XA COMMIT 'z';
            SET binlog_row_image = MINIMAL; UPDATE beat SET n = 2; SET binlog_format = STATEMENT; REPLACE INTO beat VALUES (1, 3);
            CREATE PROCEDURE p() BEGIN DROP TABLE items; END; CREATE TEMPORARY TABLE x (n int); DROP TEMPORARY TABLE x
            """);
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}");
    }

    [SkippableTheory]
    [InlineData("binlog_format", "STATEMENT", "ROW")]
    [InlineData("binlog_row_metadata", "MINIMAL", "FULL")]
    public async Task A_server_setting_that_was_wrong_for_a_while_is_repaired(string name, string wrong, string right)
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, Items);
        var remedy = $"SET GLOBAL {name} = '{right}'";
        try
        {
            await capture.RunAsync($"SET GLOBAL {name} = '{wrong}'");
            await capture.ExpectErrorAsync(remedy);
            await capture.RunAsync("DELETE FROM items");
        }
        finally
        {
            await capture.RunAsync(remedy);
        }

        await capture.ExpectRepairedAsync("items", 0);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Rows_are_identified_by_a_unique_index_or_by_all_their_values(string kind)
    {
        await using var capture = await StartAsync(kind, """
            CREATE TABLE bag (n int); INSERT INTO bag VALUES (1), (1);
            CREATE TABLE named (name varchar(9) NOT NULL UNIQUE); INSERT INTO named VALUES ('a');
            CREATE TABLE prefixed (body text, PRIMARY KEY (body(2))); INSERT INTO prefixed VALUES ('abc')
            """);

        await capture.RunAsync("UPDATE bag SET n = 2 LIMIT 1; UPDATE named SET name = 'A'; UPDATE prefixed SET body = 'abd'");

        await capture.ExpectAsync("bag", "r{n:1}", "r{n:1}", "u{n:2}");
        await capture.ExpectAsync("named", "r{name:a}", "d{name:a}", "tombstone", "c{name:A}");
        await capture.VerifyAsync(4);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Without_a_snapshot_the_outbox_and_the_filter_see_every_later_change(string kind)
    {
        await using var capture = await CreateAsync(
            kind, $"{Items} CREATE TABLE outbox (id int PRIMARY KEY, aggregateid text, payload blob)");
        await capture.PutAsync(
            "snapshot=never", "tables=items", "outbox=outbox", $"outbox-topic={capture.Name}.events", "filter=body = 'a'");
        await capture.Connect.StatusAsync(capture.Connector, status => status.State == ConnectorState.Running);

        await capture.RunAsync("UPDATE items SET body = 'b'");
        await capture.ExpectAsync("items", "d{id:1,body:a}", "tombstone");
        await capture.StartAsync("filter=");
        await capture.RunAsync("BEGIN; INSERT INTO outbox VALUES (1, 'k', 'event'); DELETE FROM outbox; COMMIT");

        var sent = Assert.Single(await capture.Connect.ReadAsync($"{capture.Name}.events", 1));
        Assert.Equal(("k", "event"), (sent.Key, sent.Value));
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MySql)]
    public async Task Verify_finds_a_change_that_was_kept_out_of_the_binlog(string kind)
    {
        await using var capture = await StartAsync(kind, Items);

        await capture.RunAsync("SET sql_log_bin = 0; UPDATE items SET body = 'b'");

        Assert.Equal(1, Assert.Single(await capture.Connect.VerifyAsync(capture.Name, default)).Different);
        await capture.StartAsync("snapshot-request.items=1");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "r{id:1,body:b}");
    }
}
