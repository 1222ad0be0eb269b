using System.Text.Json;
using ActorBroker.Connect.MySql;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Rows that the server logs before their outcome is known.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlTransactionTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private const string Tables = $"""
        {Items} CREATE TABLE plain (n int) ENGINE = MyISAM;
        CREATE TABLE digits (d int); INSERT INTO digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9)
        """;

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, 1)]
    [InlineData(MySqlServers.MariaDb, 1000)]
    [InlineData(MySqlServers.MySql, 1)]
    [InlineData(MySqlServers.MySql, 1000)]
    public async Task Rows_that_are_logged_and_rolled_back_are_not_published(string kind, int rows)
    {
        await using var capture = await StartAsync(kind, Tables, "tables=items");

        await capture.RunAsync($"""
            BEGIN; CREATE TEMPORARY TABLE a (i int); {Insert(rows)}; ROLLBACK;
            BEGIN; SAVEPOINT s; CREATE TEMPORARY TABLE b (i int); {Insert(rows)}; ROLLBACK TO s; INSERT INTO items VALUES (2, 'b'); COMMIT;
            BEGIN; INSERT INTO plain VALUES (1); UPDATE items SET body = 'c' WHERE id = 1; SAVEPOINT `a b`;
            INSERT INTO items VALUES (3, 'c'); SAVEPOINT `a b`; DELETE FROM items; SAVEPOINT nested; {Insert(rows)};
            CREATE TEMPORARY TABLE c (i int); ROLLBACK TO nested; INSERT INTO items VALUES (9, ''); ROLLBACK TO `A B`;
            INSERT INTO items VALUES (4, 'd'); SAVEPOINT nested; DELETE FROM items; ROLLBACK TO nested; COMMIT
            """);

        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}", "u{id:1,body:c}", "c{id:3,body:c}", "c{id:4,body:d}");
        await capture.ExpectHealthyAsync(4);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task A_rollback_to_a_savepoint_in_another_spelling_publishes_no_undone_row(string kind)
    {
        await using var capture = await StartAsync(kind, Items);

        await capture.RunAsync("""
            BEGIN; CREATE TEMPORARY TABLE a (i int); UPDATE items SET body = 'b'; SAVEPOINT é; DELETE FROM items; ROLLBACK TO e; COMMIT
            """);

        await capture.ExpectRepairedAsync("items", 1);
        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:b}");
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task An_XA_transaction_is_published_at_its_commit_whenever_it_was_prepared(string kind)
    {
        await using var capture = await CreateAsync(kind, Tables);
        await using MySqlDatabase older = capture.Database.Open(), newer = capture.Database.Open();
        await older.QueryAsync(Prepare("old", "INSERT INTO items VALUES (6, 'f')"), default);
        await capture.RunAsync("FLUSH BINARY LOGS");
        await capture.StartAsync("tables=items");

        await capture.RunAsync($"""
            {Prepare("x", "INSERT INTO items VALUES (9, '')")}; XA ROLLBACK 'x';
            {Prepare("x", "INSERT INTO items VALUES (2, 'b')")}; XA COMMIT 'x';
            XA START 'x'; INSERT INTO items VALUES (3, 'c'); XA END 'x'; XA COMMIT 'x' ONE PHASE;
            {Prepare("x", "SELECT * FROM items")}; XA COMMIT 'x'
            """);
        await newer.QueryAsync(Prepare("x", "INSERT INTO items VALUES (5, 'e')"), default);
        await capture.RunAsync("INSERT INTO items VALUES (4, 'd')");
        await capture.ChangesAsync("items", 4);
        await capture.StartAsync();
        await newer.QueryAsync("XA COMMIT 'x'", default);
        await older.QueryAsync("XA COMMIT 'old'", default);

        await capture.ExpectAsync(
            "items", "r{id:1,body:a}", "c{id:2,body:b}", "c{id:3,body:c}", "c{id:4,body:d}", "c{id:5,body:e}", "c{id:6,body:f}");
        await capture.RunAsync($"{Prepare("large", Insert(500))}; XA COMMIT 'large'");
        await capture.ExpectHealthyAsync(506);
        Assert.Equal(506, (await capture.ChangesAsync("items", 506)).Count);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MySql)]
    public async Task An_XA_transaction_whose_rows_were_purged_before_its_commit_is_a_loss(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.RunAsync(Prepare("purged", "DELETE FROM items"));
        await capture.VerifyAsync(1);
        await capture.PauseAsync();
        await capture.PurgeAsync();

        await capture.RunAsync("XA COMMIT 'purged'");
        await capture.StartAsync();

        await capture.ExpectRepairedAsync("items", 0);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Snapshots_are_exact_while_XA_transactions_commit(string kind)
    {
        await using var capture = await CreateAsync(kind, """
            CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (0, 0), (1, 0), (2, 0); CREATE TABLE bag AS SELECT * FROM t
            """);
        using var stop = new CancellationTokenSource();
        var writers = Task.WhenAll(Enumerable.Range(0, 3).Select(async id =>
        {
            await using var session = capture.Database.Open();
            var updates = $"UPDATE t SET n = n + 1 WHERE id = {id}{(id == 0 ? "; UPDATE bag SET n = n + 1 LIMIT 1" : "")}";
            for (var round = 0; !stop.IsCancellationRequested; round++)
            {
                var name = $"w{id}-{round % 2}";
                await session.QueryAsync($"DO SLEEP(0.003); {Prepare(name, updates)}; XA COMMIT '{name}'", default);
            }
        }));

        try
        {
            for (var round = 0; round < 8; round++) await capture.StartAsync($"snapshot-request.{(round == 7 ? "*" : "t")}={round}");
        }
        finally
        {
            await stop.CancelAsync();
            await writers;
        }

        await capture.ExpectHealthyAsync(6);
        foreach (var changes in (await capture.ChangesAsync("t", 3)).GroupBy(change => (int)change!["after"]!["id"]!))
        {
            Assert.All(changes.Zip(changes.Skip(1)), pair => Assert.Equal(
                (int)pair.First!["after"]!["n"]! + ($"{pair.Second!["op"]}" == "u" ? 1 : 0), (int)pair.Second["after"]!["n"]!));
        }
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task Undone_rows_and_cascades_in_the_offsets_of_version_1_3_are_repaired(string kind)
    {
        await using var capture = await StartAsync(kind, Items);
        await capture.PauseAsync();
        var gtid = await capture.RunAsync("BEGIN; CREATE TEMPORARY TABLE a (i int); DELETE FROM items; ROLLBACK; SELECT @@last_gtid");
        var (catalog, table) = (capture.Connect.Catalog, $"{capture.Name}.items");
        var position = (await catalog.ReadStateAsync(capture.Connector))[BinlogPosition.Entry]!;
        position.Partial[gtid] = new() { [table] = 1 };
        var offsets = catalog.PositionsOf(capture.Connector);
        await offsets.WriteAsync(BinlogPosition.Entry.Name, JsonSerializer.Serialize(position, JsonSerializerOptions.Web), default);
        await offsets.WriteAsync($"alarm cascade {table}", "it has a foreign key", default);

        await capture.StartAsync();

        await capture.ExpectRepairedAsync("items", 1);
    }

    private static string Prepare(string xid, string sql) => $"XA START '{xid}'; {sql}; XA END '{xid}'; XA PREPARE '{xid}'";

    /// <summary>500 such rows are more than a batch, and more than the connector holds of a transaction.</summary>
    private static string Insert(int rows) =>
        $"INSERT INTO items SELECT 1000 + a.d * 100 + b.d * 10 + c.d, REPEAT('x', 20000) FROM digits a, digits b, digits c LIMIT {rows}";
}
