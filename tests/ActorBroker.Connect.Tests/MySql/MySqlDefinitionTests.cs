using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlDefinitionTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_backlog_keeps_the_names_and_numbers_that_its_columns_had(string kind)
    {
        await using var capture = await StartAsync(kind, "CREATE TABLE t (id int PRIMARY KEY, a int, `ä` int)", "on-schema-change=go-on");
        await capture.PauseAsync();

        await capture.RunAsync("""
            INSERT INTO t VALUES (1, 1, 2); ALTER TABLE t CHANGE a `ä` int, CHANGE `Ä` a int; INSERT INTO t VALUES (2, 1, 2);
            ALTER TABLE t DROP a, ADD a int FIRST; INSERT INTO t VALUES (3, 3, 1);
            SET sql_mode = 'ANSI_QUOTES'; ALTER TABLE "t" /* DROP a, */ RENAME COLUMN "ä" TO "b"; INSERT INTO t VALUES (3, 4, 1)
            """);
        await capture.StartAsync();

        await capture.ExpectAsync("t", @"c{id:1,a:1,\u00E4:2}", @"c{id:2,\u00E4:1,a:2}", @"c{a:3,id:3,\u00E4:1}", "c{a:3,id:4,b:1}");
        Assert.Equal(
            ["1:id 2:a 3:ä", "1:id 2:ä 3:a", "4:a 1:id 2:ä", "4:a 1:id 2:b"],
            (await capture.Connect.ReadAsync(capture.TopicOf("t"), 4)).Select(record =>
                string.Join(' ', ChangeColumns.Read(record.Headers)!.Columns.Select(column => $"{column.Id}:{column.Name}"))));
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_new_column_starts_a_snapshot_and_a_new_index_does_not(string kind)
    {
        await using var capture = await StartAsync(kind, Items);

        await capture.RunAsync("ALTER TABLE items ADD UNIQUE (body(3)), COMMENT 'a, DROP body'; OPTIMIZE TABLE items");
        await capture.VerifyAsync(1);
        await capture.RunAsync("ALTER TABLE items ADD n int DEFAULT 5");

        await capture.ExpectAsync("items", "r{id:1,body:a}", "r{id:1,body:a,n:5}");
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_table_that_an_online_migration_swaps_in_is_read_again(string kind)
    {
        await using var capture = await StartAsync(kind, Items, "tables=items", "on-schema-change=go-on");

        await capture.RunAsync("""
            CREATE TABLE _items_gho (id int PRIMARY KEY, n int); INSERT INTO _items_gho VALUES (2, 2);
            RENAME /* gh-ost */ TABLE items TO _items_del, _items_gho TO items; DROP TABLE _items_del
            """);

        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:2,n:2}");
        await capture.ExpectAlarmAsync(null);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task New_dropped_and_uncapturable_tables_do_not_stop_the_others(string kind)
    {
        await using var capture = await StartAsync(kind, Items);

        await capture.RunAsync("CREATE TABLE copy AS SELECT * FROM items; CREATE TABLE plain (n int) ENGINE = MyISAM; DROP TABLE items");

        await capture.ExpectAsync("copy", "r{id:1,body:a}");
        await capture.ExpectAlarmAsync("items was dropped or renamed");
        await capture.ExpectAlarmAsync("ENGINE = InnoDB");
        await capture.RunAsync($"ALTER TABLE plain ENGINE = InnoDB; {Items}");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:a}");
        await capture.ExpectAlarmAsync(null);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Partitions_that_come_and_go_without_row_events_are_noticed(string kind)
    {
        await using var capture = await StartAsync(kind, """
            CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1), PARTITION b VALUES IN (2, 3));
            CREATE TABLE spare (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2); INSERT INTO spare VALUES (3)
            """);

        await capture.RunAsync("ALTER TABLE t EXCHANGE PARTITION b WITH TABLE spare");
        await capture.VerifyAsync(3);
        await capture.RunAsync("ALTER TABLE t DROP PARTITION a");

        await capture.ExpectAlarmAsync("a partition of");
        await capture.StartAsync(capture.Server.IsMariaDb ? "snapshot-request.t=1" : "dropped-partitions=snapshot");
        await capture.VerifyAsync(2);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Rows_that_a_reorganized_list_partition_discards_are_a_loss(string kind)
    {
        await using var capture = await StartAsync(
            kind, "CREATE TABLE t (id int PRIMARY KEY) PARTITION BY LIST (id) (PARTITION a VALUES IN (1, 2))");

        await capture.RunAsync("INSERT INTO t VALUES (1), (2); ALTER TABLE t REORGANIZE PARTITION a INTO (PARTITION a VALUES IN (1))");

        await capture.RepairAsync("partition", 1);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MySql)]
    public async Task Changed_keys_are_an_alarm_until_snapshots_are_allowed(string kind)
    {
        await using var capture = await StartAsync(
            kind, "SET sql_generate_invisible_primary_key = ON; CREATE TABLE t (n int); INSERT INTO t VALUES (5)",
            "on-schema-change=go-on");

        await capture.RunAsync("INSERT INTO t VALUES (6); ALTER TABLE t DROP PRIMARY KEY, DROP my_row_id, ADD PRIMARY KEY (n)");

        await capture.ExpectAlarmAsync("have changed");
        await capture.StartAsync("on-schema-change=snapshot");
        await capture.ExpectAsync("t", "r{my_row_id:1,n:5}", "c{my_row_id:2,n:6}", "t", "r{n:5}", "r{n:6}");
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MySql)]
    public async Task An_alteration_outside_the_binlog_is_noticed_with_the_next_change(string kind)
    {
        await using var capture = await StartAsync(kind, Items);

        await capture.RunAsync(
            "SET sql_log_bin = 0; ALTER TABLE items RENAME COLUMN body TO b; SET sql_log_bin = 1; INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,b:b}", "t", "r{id:1,b:a}", "r{id:2,b:b}");
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task A_masked_column_is_not_published_under_a_new_name(string kind)
    {
        await using var capture = await StartAsync(kind, Items, "mask=body");

        await capture.RunAsync("ALTER TABLE items RENAME COLUMN body TO b; INSERT INTO items VALUES (2, 'secret')");

        await capture.ExpectErrorAsync("has lost the masked column body");
        await capture.ExpectAsync("items", "r{id:1,body:***}");
        await capture.StartAsync("mask=b");
        await capture.ExpectHealthyAsync(2);
    }
}
