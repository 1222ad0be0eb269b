using ActorBroker.Connect.Running;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Jobs that reload partitions and swap tables need no operator.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlNightlyJobTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private const string Partitioned = """
        CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (10), PARTITION b VALUES LESS THAN (20),
            PARTITION c VALUES LESS THAN (30), PARTITION `d d` VALUES LESS THAN (40));
        INSERT INTO t VALUES (1), (2), (11)
        """;

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_partition_that_is_truncated_or_exchanged_gives_an_equal_copy_without_an_alarm(string kind)
    {
        await using var capture = await StartAsync(kind, Partitioned);

        await capture.RunAsync("ALTER TABLE t TRUNCATE PARTITION a; INSERT INTO t VALUES (2), (3)");
        await capture.VerifyAsync(3);
        await capture.RunAsync("CREATE TABLE staging (id int PRIMARY KEY); INSERT INTO staging VALUES (4)");
        await capture.VerifyAsync(4);
        await capture.RunAsync("ALTER TABLE t EXCHANGE PARTITION a WITH TABLE staging; DROP TABLE staging");

        await capture.VerifyAsync(2);
        await capture.ExpectHealthyAsync(2);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, "RENAME TABLE items TO old, staging TO items", "old")]
    [InlineData(MySqlServers.MySql, "RENAME TABLE items TO old, staging TO items", "old")]
    [InlineData(MySqlServers.MariaDb, "ALTER TABLE items RENAME old; ALTER TABLE staging RENAME items", "old")]
    [InlineData(MySqlServers.MariaDb, "RENAME TABLE items TO step, staging TO items, step TO staging", "staging")]
    public async Task A_swap_of_tables_raises_no_alarm_and_a_later_drop_does(string kind, string swap, string displaced)
    {
        await using var capture = await StartAsync(kind, Items);
        for (var night = 2; night < 4; night++)
        {
            await capture.RunAsync($"CREATE TABLE staging LIKE items; INSERT INTO staging VALUES ({night}, 'b')");
            await capture.VerifyAsync(2);
            await capture.RunAsync(swap);
            await capture.VerifyAsync(2);
            await capture.RunAsync($"DROP TABLE {displaced}");
            await capture.VerifyAsync(1);
        }

        await capture.ExpectAlarmAsync(null);
        await capture.RunAsync($"RENAME TABLE items TO {displaced}");
        await capture.ExpectAlarmAsync("items was dropped or renamed");
    }

    [SkippableFact]
    public async Task A_swap_in_the_backlog_raises_no_alarm_at_any_time()
    {
        await using var capture = await CreateAsync(MySqlServers.MariaDb, $"{Items} CREATE TABLE staging LIKE items");
        await using var source = new SteppedSource(capture);
        await source.StartAsync();
        await source.ReadUntilAsync(() => source.IsDone("items") && source.IsDone("staging"));

        await capture.RunAsync("INSERT INTO staging VALUES (2, 'b'); RENAME TABLE items TO old, staging TO items; DROP TABLE old");
        await source.StartAsync();

        await source.ReadUntilAsync(() => source.ChangesOf("items").Count() == 3 || source.Offsets.Keys.Any(KnownLosses.All.Declares));
        Assert.DoesNotContain(source.Offsets.Keys, KnownLosses.All.Declares);
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_dropped_partition_is_an_alarm_only_if_it_had_rows(string kind)
    {
        await using var capture = await StartAsync(kind, Partitioned, "heartbeat=1h");

        await capture.RunAsync("""
            INSERT INTO t VALUES (3), (12); DELETE FROM t WHERE id = 12; ALTER TABLE t DROP PARTITION `d d`;
            ALTER TABLE t ADD PARTITION (PARTITION e VALUES LESS THAN (50)); ALTER TABLE t DROP PARTITION e
            """);
        await capture.VerifyAsync(4);
        Assert.DoesNotContain((await capture.Connect.Catalog.ReadPositionsAsync(capture.Connector)).Keys, KnownLosses.All.Declares);

        await capture.RunAsync("""
            INSERT INTO t VALUES (21); ALTER TABLE t DROP PARTITION c; ALTER TABLE t ADD PARTITION (PARTITION c VALUES LESS THAN (30))
            """);
        await capture.RepairAsync("a partition of", 4);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, "date", "(TO_DAYS(at))", "TO_DAYS(#)")]
    [InlineData(MySqlServers.MySql, "date", "(YEAR(at))", "YEAR(#)")]
    [InlineData(MySqlServers.MariaDb, "datetime", "COLUMNS (at)", "#"), InlineData(MySqlServers.MySql, "date", "COLUMNS (at)", "#")]
    [InlineData(MySqlServers.MariaDb, "timestamp", "(UNIX_TIMESTAMP(at))", "UNIX_TIMESTAMP(#)")]
    [InlineData(MySqlServers.MySql, "datetime", "(TO_SECONDS(at))", "TO_SECONDS(#)")]
    public async Task A_row_counts_for_the_partition_of_its_time(string kind, string type, string by, string bound)
    {
        var partitions = Enumerable.Range(2021, 3).Select(year =>
            $"PARTITION before{year} VALUES LESS THAN ({bound.Replace("#", $"'{year}-01-01'", StringComparison.Ordinal)})");
        await using var capture = await StartAsync(
            kind, $"CREATE TABLE t (at {type} PRIMARY KEY) PARTITION BY RANGE {by} ({string.Join(", ", partitions)})");
        await capture.PauseAsync();

        await capture.RunAsync("INSERT INTO t VALUES ('2021-01-01'), ('2021-12-31'); ALTER TABLE t DROP PARTITION before2021, before2023");
        await capture.StartAsync();

        await capture.VerifyAsync(2);
        Assert.DoesNotContain((await capture.Connect.Catalog.ReadPositionsAsync(capture.Connector)).Keys, KnownLosses.All.Declares);
        await capture.RunAsync(
            "ALTER TABLE t ADD PARTITION (PARTITION rest VALUES LESS THAN (MAXVALUE)); ALTER TABLE t DROP PARTITION before2022");
        await capture.ExpectAlarmAsync("a partition of");
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_table_that_only_the_binlog_shows_is_an_alarm_until_it_is_granted(string kind)
    {
        await using var capture = await CreateAsync(kind, $"{Items} CREATE TABLE older LIKE items");
        var user = $"{capture.Name}@localhost";
        await capture.RunAsync(
            $"CREATE USER {user}; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {user}; GRANT SELECT ON items TO {user}");
        await capture.StartAsync($"from={capture.Database.Address};Username={capture.Name}");

        await capture.RunAsync("CREATE TABLE newer LIKE items; INSERT INTO newer VALUES (1, 'a')");

        var results = await capture.Connect.VerifyAsync(capture.Name, default);
        Assert.Contains(results, result => result.Error?.Contains($"{capture.Name}.newer", StringComparison.Ordinal) == true);
        await capture.StartAsync();
        await capture.FollowSqlAsync("GRANT SELECT");
        await capture.ExpectHealthyAsync(2);
        await capture.RunAsync("INSERT INTO older VALUES (1, 'a')");
        await capture.ExpectAlarmAsync($"may not read {capture.Name}.older");
        await capture.RunAsync("DROP TABLE older");
        await capture.ExpectHealthyAsync(2);
    }
}
