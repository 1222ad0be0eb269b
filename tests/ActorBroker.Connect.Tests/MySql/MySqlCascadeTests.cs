using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Rows that a foreign key changes, which the binlog lacks.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlCascadeTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    /// <summary>A chain of three tables, whose keys have the actions that replace the placeholders.</summary>
    private const string Chain = """
        CREATE TABLE shops (id int PRIMARY KEY, name text); INSERT INTO shops VALUES (1, 'a'), (2, 'b');
        CREATE TABLE `or``ders` (shop int, n int, note text, UNIQUE (shop, n), FOREIGN KEY (shop) REFERENCES shops (id) {0});
        INSERT INTO `or``ders` VALUES (1, 1, ''), (2, 1, '');
        CREATE TABLE parts (id int PRIMARY KEY, shop int, n int, FOREIGN KEY (shop, n) REFERENCES `or``ders` (shop, n) {1});
        INSERT INTO parts VALUES (5, 1, 1), (6, 2, 1)
        """;

    private const string Both = "ON DELETE CASCADE ON UPDATE CASCADE";

    [SkippableTheory]
    [InlineData(Both, Both, "DELETE FROM `or``ders` WHERE shop = 1", 1)]
    [InlineData(Both, Both, "UPDATE `or``ders` SET n = 2", 2)]
    [InlineData(Both, Both, "DELETE FROM shops WHERE id = 1", 1)]
    [InlineData(Both, Both, "UPDATE shops SET id = 3 WHERE id = 1", 2)]
    [InlineData(Both, Both, "XA START 'c'; DELETE FROM shops; XA END 'c'; XA PREPARE 'c'; XA COMMIT 'c'", 0)]
    [InlineData(Both, Both, "RENAME TABLE shops TO stores; DELETE FROM stores", 0)]
    [InlineData(Both, "ON DELETE SET NULL", "DELETE FROM shops", 2)]
    [InlineData("ON DELETE SET NULL", "ON UPDATE CASCADE", "DELETE FROM shops", 2)]
    public async Task A_change_of_a_table_that_is_not_captured_reaches_the_copy(string upper, string lower, string sql, long rows)
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, ChainOf(upper, lower), "tables=parts");

        await capture.RunAsync(sql);

        await capture.ExpectRepairedAsync("parts", rows);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Changes_that_no_key_passes_on_cause_no_snapshot(string kind)
    {
        var sql = ChainOf("ON UPDATE CASCADE", Both).Replace("UNIQUE", "PRIMARY KEY", StringComparison.Ordinal);
        await using var capture = await StartAsync(kind, sql, "tables=parts");

        await capture.RunAsync("""
            UPDATE shops SET name = 'c'; UPDATE `or``ders` SET note = 'c'; INSERT INTO shops VALUES (3, ''); DELETE FROM shops WHERE id = 3;
            ALTER TABLE shops ADD city text; DELETE FROM parts WHERE id = 5
            """);
        await capture.ChangesAsync("parts", 4);
        await capture.StartAsync();
        await capture.ExpectHealthyAsync(1);

        Assert.Equal("rrd", string.Concat((await capture.ChangesAsync("parts", 4)).Select(change => change?["op"])));
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task A_stream_of_cascades_leaves_time_for_each_repair_to_finish(string kind)
    {
        await using var capture = await StartAsync(kind, $"""
            {Items} CREATE TABLE parts (id int PRIMARY KEY, item int, FOREIGN KEY (item) REFERENCES items (id) ON DELETE CASCADE);
            INSERT INTO parts VALUES (1, 1)
            """);

        for (var id = 2; id < 50; id++)
        {
            await capture.RunAsync($"INSERT INTO items VALUES ({id}, ''); INSERT INTO parts VALUES ({id}, {id})");
            await capture.RunAsync($"DELETE FROM items WHERE id = {id}");
        }

        await Eventually.TrueAsync(async () => (await capture.User.VerifyAsync()).TrueForAll(result => result.Different == 0));
        await capture.ExpectHealthyAsync(2);
        Assert.InRange((await capture.ChangesAsync("parts", 1)).Count(change => $"{change?["op"]}" == "t"), 0, 5);
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cascade_is_repaired_after_its_foreign_key_is_dropped(bool isPaused)
    {
        await using var capture = await StartAsync(
            MySqlServers.MariaDb, $"{Items} CREATE TABLE parts (id int PRIMARY KEY, item int); INSERT INTO parts VALUES (5, 1)");
        if (isPaused) await capture.PauseAsync();

        await capture.RunAsync("ALTER TABLE parts ADD CONSTRAINT f FOREIGN KEY (item) REFERENCES items (id) ON DELETE CASCADE");
        await capture.RunAsync("DELETE FROM items; ALTER TABLE parts DROP FOREIGN KEY f");
        await capture.StartAsync();

        await capture.ExpectRepairedAsync("parts", 0);
    }

    [SkippableFact]
    public async Task A_user_who_may_read_only_the_child_gets_its_cascades()
    {
        await using var capture = await CreateAsync(MySqlServers.MariaDb, ChainOf(Both, Both));
        await capture.RunAsync($"""
            CREATE USER {capture.Name}; GRANT SELECT ON parts TO {capture.Name};
            GRANT REPLICATION SLAVE, BINLOG MONITOR ON *.* TO {capture.Name}
            """);
        await capture.StartAsync("tables=parts", $"from={capture.Database.Address};Username={capture.Name}");

        await capture.RunAsync("DELETE FROM shops WHERE id = 1");

        await capture.ExpectRepairedAsync("parts", 1);
    }

    [SkippableFact]
    public async Task Without_automatic_snapshots_a_cascade_is_a_loss()
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, ChainOf(Both, Both), "tables=parts", "on-schema-change=go-on");

        await capture.RunAsync("DELETE FROM shops");

        await capture.RepairAsync("a foreign key has passed on", 0);
    }

    private static string ChainOf(string upper, string lower) =>
        Chain.Replace("{0}", upper, StringComparison.Ordinal).Replace("{1}", lower, StringComparison.Ordinal);
}
