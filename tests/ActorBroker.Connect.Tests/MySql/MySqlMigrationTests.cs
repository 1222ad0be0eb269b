using ActorBroker.Connect.MySql;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>The connector neither delays a migration nor is stopped by one.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlMigrationTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private const string Resumable = ", PRIMARY KEY (id)", Descending = ", PRIMARY KEY (id DESC)", Keyless = "";

    public static IEnumerable<object[]> Snapshots =>
        from kind in (string[])[MySqlServers.MariaDb, MySqlServers.MySql]
        from key in (string[])[Resumable, Descending, Keyless]
        from isFirst in (bool[])[true, false]
        select (object[])[kind, key, isFirst];

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task Alterations_that_change_no_value_republish_no_row(string kind)
    {
        await using var capture = await StartAsync(kind, """
            CREATE TABLE t (id varchar(5) PRIMARY KEY, name varchar(9) NOT NULL, n int, mood enum('a'));
            INSERT INTO t VALUES ('k', 'a', 1, 'a'); CREATE TABLE bag (n int, INDEX i (n)); INSERT INTO bag VALUES (1)
            """);

        await capture.RunAsync("""
            ALTER TABLE t ADD note varchar(5); ALTER TABLE t ADD COLUMN at timestamp NULL DEFAULT NULL AFTER id, ADD INDEX (n);
            ALTER TABLE t MODIFY name varchar(300) CHARACTER SET utf8mb4 NULL, MODIFY id varchar(9) NOT NULL, MODIFY note varchar(6);
            ALTER TABLE t CHANGE n n integer DEFAULT 7 COMMENT 'not null', MODIFY mood enum('a', 'b'); ALTER TABLE t ALTER n DROP DEFAULT;
            ALTER TABLE bag ADD note text, DROP INDEX i
            """);
        await capture.VerifyAsync(2);
        await capture.RunAsync("UPDATE t SET note = 'b'; INSERT INTO bag VALUES (2, 'b')");

        await capture.ExpectHealthyAsync(3);
        await capture.ExpectAsync("t", "r{id:k,name:a,n:1,mood:a}", "u{id:k,at:null,name:a,n:1,mood:a,note:b}");
        await capture.ExpectAsync("bag", "r{n:1}", "c{n:2,note:b}");
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task Alterations_that_only_look_harmless_give_an_equal_copy(string kind)
    {
        await using var capture = await StartAsync(kind, """
            CREATE TABLE t (id int PRIMARY KEY, a varchar(9), b varchar(9), c varchar(9), d varchar(9), e enum('x', 'y'));
            INSERT INTO t VALUES (1, 'abcdef', NULL, '😀', '😀', 'y')
            """);
        string[] changes =
        [
            "MODIFY a varchar(3); ALTER TABLE t MODIFY a varchar(20)", "MODIFY b varchar(20) NOT NULL",
            "MODIFY c varchar(20) COLLATE latin1_bin", "DEFAULT CHARSET latin1; ALTER TABLE t MODIFY d varchar(20)",
            "MODIFY e enum('x', 'z')", "ADD f int NOT NULL", "ADD g int AS (id + 1)", "ADD h int, ALTER h SET DEFAULT 5",
        ];

        foreach (var change in changes.Where(change => capture.Server.IsMariaDb || !change.Contains("ALTER h", StringComparison.Ordinal)))
        {
            await capture.RunAsync($"ALTER TABLE t {change}");
            await capture.VerifyAsync(1);
        }
    }

    [SkippableFact]
    public async Task A_connector_of_an_earlier_release_continues_without_a_snapshot_and_learns_its_columns()
    {
        await using var capture = await CreateAsync(MySqlServers.MariaDb, Items);
        await using var source = new SteppedSource(capture);
        await source.StartAsync();
        await source.ReadUntilAsync(() => source.IsDone("items"));
        Assert.True(source.Offsets.Remove($"declared {capture.Name}.items") && source.Offsets.Remove("has-history *"));

        await source.StartAsync();
        await source.ReadUntilAsync(() => source.Offsets.ContainsKey($"declared {capture.Name}.items"));
        await capture.RunAsync("ALTER TABLE items MODIFY body longtext; INSERT INTO items VALUES (2, 'b')");

        await source.ReadUntilAsync(() => source.Changes.Count > 1 && source.IsDone("items"));
        Assert.Equal(["r", "c"], source.Changes.Select(change => $"{change["op"]}"));
    }

    [SkippableTheory]
    [InlineData(", PRIMARY KEY (id)", "route=shared.{field:n}"), InlineData("", "route=shared")]
    public async Task Tables_that_share_a_topic_do_not_truncate_each_other_for_ever(string key, string route)
    {
        await using var capture = await CreateAsync(MySqlServers.MariaDb, $"""
            CREATE TABLE a (id int, n int{key}); CREATE TABLE b LIKE a; INSERT INTO a VALUES (1, 1); INSERT INTO b VALUES (2, 1)
            """);
        await using var source = new SteppedSource(capture, route);
        await source.StartAsync();
        await source.ReadUntilAsync(() => source.IsDone("a") && source.IsDone("b"));
        source.Changes.Clear();

        await source.StartAsync("snapshot-request.*=1");

        await source.ReadUntilAsync(() => source.Changes.Count > 0 && source.IsDone("a") && source.IsDone("b"));
        var kept = source.Changes.Skip(source.Changes.FindLastIndex(change => $"{change["op"]}" == "t") + 1);
        Assert.Equal([1, 2], kept.Select(change => (int)change["after"]!["id"]!).Order());
    }

    [SkippableTheory, MemberData(nameof(Snapshots))]
    public async Task A_snapshot_that_waits_for_the_broker_lets_a_migration_pass_and_ends_with_an_equal_copy(
        string kind, string key, bool isFirst)
    {
        await using var capture = await CreateAsync(kind, Large(key));
        await using var source = await BeginSnapshotAsync(capture, isFirst);

        await capture.RunAsync("""
            SET lock_wait_timeout = 1; ALTER TABLE t ADD note text;
            UPDATE t SET n = 1 WHERE id % 100 = 0; DELETE FROM t WHERE id % 100 = 1; INSERT INTO items VALUES (2, 'b')
            """);

        await source.ReadUntilAsync(() => source.IsDone("t") && source.ChangesOf("items").Count() == 2);
        await ExpectEqualAsync(capture, source, key);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, Resumable), InlineData(MySqlServers.MariaDb, Descending), InlineData(MySqlServers.MariaDb, Keyless)]
    [InlineData(MySqlServers.MySql, Resumable), InlineData(MySqlServers.MySql, Descending), InlineData(MySqlServers.MySql, Keyless)]
    public async Task Changes_pass_a_later_snapshot_and_no_row_reverts(string kind, string key)
    {
        await using var capture = await CreateAsync(kind, Large(key));
        await using var source = await BeginSnapshotAsync(capture, isFirst: false);

        await capture.RunAsync("UPDATE t SET n = 1 WHERE id % 100 = 0; DELETE FROM t WHERE id % 100 = 1; INSERT INTO items VALUES (2, '')");

        await source.ReadUntilAsync(() => source.ChangesOf("items").Count() == 2);
        Assert.False(source.IsDone("t"));
        await source.ReadUntilAsync(() => source.IsDone("t"));
        await ExpectEqualAsync(capture, source, key);
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task The_first_snapshot_precedes_the_changes(string kind)
    {
        await using var capture = await CreateAsync(kind, Large(Resumable));
        await using var source = await BeginSnapshotAsync(capture, isFirst: true);

        await capture.RunAsync("UPDATE t SET n = 1 WHERE id = 9999");

        await source.ReadUntilAsync(() => source.Changes.Count == 10_002);
        Assert.Equal(["r 0", "u 1"], source.ChangesOf("t").TakeLast(2).Select(change => $"{change["op"]} {change["after"]!["n"]}"));
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, "ALTER TABLE t ADD c int"), InlineData(MySqlServers.MySql, "ALTER TABLE t ADD c int")]
    [InlineData(MySqlServers.MariaDb, "RENAME TABLE a TO b, b TO a, t TO u, u TO t")]
    [InlineData(MySqlServers.MySql, "RENAME TABLE a TO b, b TO a, t TO u, u TO t")]
    public async Task A_migration_behind_a_long_transaction_is_a_wait_that_stops_no_other_table(string kind, string migration)
    {
        await using var capture = await StartAsync(kind, $"{Items} CREATE TABLE t AS SELECT * FROM items; CREATE TABLE a LIKE items");
        await capture.PauseAsync();
        await capture.RunAsync("ALTER TABLE t ADD n int DEFAULT 5");
        await using MySqlDatabase reader = capture.Database.Open(), migrator = capture.Database.Open();
        await reader.QueryAsync("BEGIN; SELECT * FROM t", default);
        var id = (await migrator.QueryAsync("SELECT CONNECTION_ID()", default))[0][0];
        var migrated = migrator.QueryAsync(migration, default);
        await capture.Database.AwaitResultAsync(
            "1", $"SELECT count(*) FROM information_schema.PROCESSLIST WHERE ID = {id} AND STATE LIKE '%metadata lock'");

        try
        {
            await capture.PutAsync();
            await capture.Connect.StatusAsync(capture.Connector, status =>
                status.Lag is { Alarm: null, Waiting: { } wait } && wait.Contains($"connection {id}", StringComparison.Ordinal));
            await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");
            await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}");
        }
        finally
        {
            await reader.QueryAsync("COMMIT", default);
            await migrated;
        }

        await capture.ExpectHealthyAsync(3);
        await capture.Connect.StatusAsync(capture.Connector, status => status.Lag is { Waiting: null });
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_first_start_names_the_locked_table_that_it_waits_for(string kind)
    {
        await using var capture = await CreateAsync(kind, Items);
        await using var holder = capture.Database.Open();
        await holder.QueryAsync("LOCK TABLES items WRITE", default);

        await capture.PutAsync();

        await capture.Connect.StatusAsync(
            capture.Connector, status => status.Lag?.Waiting?.Contains($"{capture.Name}.items", StringComparison.Ordinal) == true);
        await holder.QueryAsync("UNLOCK TABLES", default);
        await capture.ExpectAsync("items", "r{id:1,body:a}");
    }

    /// <summary>The table <c>t</c> has more bytes than the buffers of a connection, so a query for all rows keeps its lock.</summary>
    private static string Large(string key) => $"""
        {Items} CREATE TABLE t (id int NOT NULL, n int, filler text{key});
        INSERT INTO t WITH d (d) AS (SELECT 0 UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6
            UNION SELECT 7 UNION SELECT 8 UNION SELECT 9)
        SELECT a.d * 1000 + b.d * 100 + c.d * 10 + e.d AS id, 0, REPEAT('x', 1000) FROM d a, d b, d c, d e ORDER BY id
        """;

    /// <summary>Stops after the first rows of <c>t</c>.</summary>
    private static async Task<SteppedSource> BeginSnapshotAsync(MySqlHarness capture, bool isFirst)
    {
        var source = new SteppedSource(capture, "chunk-rows=200");
        await source.StartAsync();
        if (!isFirst)
        {
            await source.ReadUntilAsync(() => source.IsDone("t") && source.IsDone("items"));
            await source.StartAsync("snapshot-request.t=1");
        }

        var count = source.ChangesOf("t").Count();
        await source.ReadUntilAsync(() => source.ChangesOf("t").Count() > count + 1);
        return source;
    }

    /// <summary>Replays the changes as a sink does. Without a key, a row that is read twice would be there twice.</summary>
    private static async Task ExpectEqualAsync(MySqlHarness capture, SteppedSource source, string key)
    {
        Dictionary<int, int> copy = [];
        foreach (var change in source.ChangesOf("t"))
        {
            var operation = $"{change["op"]}";
            if (operation == "t") copy.Clear();
            if (operation == "d") copy.Remove((int)change["before"]!["id"]!);
            if (change["after"] is not { } row) continue;
            var (id, n) = ((int)row["id"]!, (int)row["n"]!);
            Assert.False(copy.TryGetValue(id, out var old) && (n < old || (key == Keyless && operation == "r")), $"{operation} {id}");
            copy[id] = n;
        }

        Assert.Equal(
            await capture.RunAsync("SELECT id, n FROM t ORDER BY id"),
            string.Join('\n', copy.OrderBy(row => row.Key).Select(row => $"{row.Key}|{row.Value}")));
    }
}
