using ActorBroker.Connect.Postgres;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>A scan publishes what its user's own SELECT shows, whatever the server's zone and mode and the user's permissions.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScanSessionTests(SharedHarness shared) : IClassFixture<SharedHarness>, IAsyncLifetime
{
    private readonly ScanConnector _scan = new(shared.Harness, $"s{Guid.NewGuid():N}"[..9]);
    private ScanDatabase? _database;

    public static TheoryData<string> Servers => [ScanDatabase.Postgres, ScanDatabase.MariaDb, ScanDatabase.MySql];

    private ScanDatabase Shop => _database!;

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await _scan.DeleteAsync();
        if (_database is not null) await _database.DisposeAsync();
    }

    /// <summary>The last four sales are in the hour that Berlin's clocks show twice.</summary>
    [SkippableTheory]
    [MemberData(nameof(Servers))]
    public async Task Days_are_those_of_the_databases_zone_and_instants_are_published_in_UTC(string engine)
    {
        string[] instants =
        [
            "2026-02-28 23:30:00", "2026-03-01 11:00:00.5", "2026-10-25 00:10:00", "2026-10-25 00:30:00", "2026-10-25 01:10:00",
            "2026-10-25 01:30:00",
        ];
        var (type, inUtc) = engine == ScanDatabase.Postgres ? ("timestamptz", "TIME ZONE 'UTC'") : ("timestamp(6)", "time_zone = '+00:00'");
        await StartAsync(engine,
        [
            $"SET {inUtc}", $"CREATE TABLE sales (sold {type} PRIMARY KEY, amount int)",
            .. instants.Select(instant => $"INSERT INTO sales VALUES ('{instant}', 5)"),
            "CREATE VIEW merged AS SELECT * FROM sales",
            "CREATE VIEW daily AS SELECT CAST(sold AS date) AS day, sum(amount) AS total FROM sales GROUP BY CAST(sold AS date)",
        ]);
        await Shop.MoveToBerlinAsync();

        // Through a view or a query, MySQL itself takes the second of the two hours for the first.
        var (copies, settings) = engine == ScanDatabase.MySql ? ((string[])["sales"], (string[])["tables=sales,daily"])
            : (["sales", "merged", "copied"],
                ["tables=sales,daily,merged", "query.copied=SELECT * FROM sales LIMIT 9", "range-column.merged=sold"]);
        await CreateAsync(Shop.From, [.. settings, "key=sold", "key.daily=day", "chunk-rows=1", "cursor=sold"]);
        await _scan.ScanAsync(["daily", .. copies]);
        await Shop.RunAsync("DELETE FROM sales WHERE sold = '2026-03-01 12:00:00.5'");
        await _scan.ScanAsync(["daily", .. copies]);

        Assert.Equal(["day=2026-03-01 total=5", "day=2026-10-25 total=20"], await _scan.CopyAsync("daily"));
        string[] events = [$"d sold={instants[1]}+00", .. instants.Select(instant => $"r amount=5 sold={instant}+00")];
        foreach (var table in copies) Assert.Equal(events, (await _scan.EventsAsync(table)).Order(StringComparer.Ordinal));
        await _scan.Operator.ExpectEqualAsync([5, 2, .. copies.Skip(1).Select(_ => 5L)]);
    }

    /// <summary>A session in UTC gives the texts whose hashes are stored. Another text for a key would delete its row.</summary>
    [SkippableFact]
    public async Task The_zone_changes_no_key_and_no_hash()
    {
        string[] instants =
        [
            "2026-03-29 02:30:00.000001+02", "2025-12-31 23:30:00+00", "1850-01-01 00:00:00+00", "0001-01-01 00:10:00+00",
            "0001-12-31 23:50:00+00 BC", "0005-02-29 23:50:00+00 BC", "9999-12-31 23:50:00+00", "200000-02-29 23:50:00+00", "infinity",
        ];
        await StartAsync(ScanDatabase.Postgres,
        [
            "CREATE TABLE times (at timestamptz, during tstzrange, list timestamptz[], PRIMARY KEY (at, during))",
            .. instants.Select(at => $"INSERT INTO times VALUES ('{at}', tstzrange('{at}', NULL), ARRAY['{at}', '{at}']::timestamptz[])"),
        ]);
        await CreateAsync($"{Shop.From};Timezone=UTC", "tables=times", "text-columns=at", "chunk-rows=2");
        await _scan.ScanAsync("times");

        foreach (var zone in (string[])["Europe/Berlin", "America/St_Johns"])
        {
            await _scan.SetAsync($"from={Shop.From};Timezone={zone}");
            await _scan.ScanAsync("times");
        }

        Assert.Equal(instants.Length, (await _scan.EventsAsync("times")).Count);
        await _scan.Operator.ExpectHealthyAsync();
    }

    [SkippableFact]
    public async Task The_sessions_of_other_connectors_stay_in_UTC()
    {
        await StartAsync(ScanDatabase.Postgres);
        var context = shared.Harness.Context("shop", $"from={Shop.From};Timezone=Europe/Berlin");

        await using var database = new Database(Database.AddressOf(context, "from"));

        Assert.Equal("UTC", (await database.QueryAsync("SHOW TimeZone", default))[0][0]);
    }

    [SkippableFact]
    public async Task A_query_reads_dates_in_the_databases_order()
    {
        await StartAsync(ScanDatabase.Postgres,
            "DO $$ BEGIN EXECUTE format('ALTER DATABASE %I SET DateStyle = German, DMY', current_database()); END $$");

        await CreateAsync(Shop.From, "query.days=SELECT '01.03.2026'::date AS day", "key=day");
        await _scan.ScanAsync("days");

        Assert.Equal(["day=2026-03-01"], await _scan.CopyAsync("days"));
    }

    [SkippableTheory]
    [InlineData(ScanDatabase.MariaDb, "ORACLE,EMPTY_STRING_IS_NULL")]
    [InlineData(ScanDatabase.MySql, "ANSI")]
    public async Task A_query_has_the_servers_SQL_mode_which_changes_no_key(string engine, string mode)
    {
        await StartAsync(engine,
            "SET sql_mode = ''", "CREATE TABLE items (id char(5) PRIMARY KEY, name text)",
            @"INSERT INTO items VALUES ('', 'a'), ('b\\', 'b'), ('c''', 'c'), ('d\\''', 'd')",
            "CREATE TABLE days (day date PRIMARY KEY, at timestamp NULL)",
            "INSERT INTO days VALUES ('0000-00-00', 0), ('2026-00-00', NULL), ('2026-03-01', NULL)",
            $"SET GLOBAL sql_mode = '{mode},TRADITIONAL,NO_BACKSLASH_ESCAPES,PAD_CHAR_TO_FULL_LENGTH'");

        await CreateAsync(
            Shop.From, "tables=items,days", """query.paths=SELECT "name" || '\' AS path FROM items""", "key=path", "chunk-rows=1",
            "text-columns=day,at");
        await _scan.ScanAsync("items", "days", "paths");
        await Shop.RunAsync("DELETE FROM items WHERE name = 'd'");
        await _scan.ScanAsync("items", "paths");

        Assert.Equal([@"path=a\", @"path=b\", @"path=c\"], await _scan.CopyAsync("paths"));
        Assert.Equal(["id= name=a", @"id=b\ name=b", "id=c' name=c"], await _scan.CopyAsync("items"));
        Assert.Equal(["at=0000-00-00 00:00:00+00 day=0000-00-00", "day=2026-00-00", "day=2026-03-01"], await _scan.CopyAsync("days"));
        await _scan.Operator.ExpectHealthyAsync();
    }

    [SkippableTheory]
    [InlineData(ScanDatabase.MariaDb)]
    [InlineData(ScanDatabase.MySql)]
    public async Task Invisible_columns_are_published_and_serve_as_keys(string engine)
    {
        await StartAsync(engine,
            "CREATE TABLE items (id int INVISIBLE AUTO_INCREMENT PRIMARY KEY, name text, cost int INVISIBLE)",
            "INSERT INTO items (name, cost) VALUES ('fig', 7)");

        await CreateAsync(Shop.From, "tables=items");
        await _scan.ScanAsync("items");

        Assert.Equal(["cost=7 id=1 name=fig"], await _scan.CopyAsync("items"));
    }

    [SkippableTheory]
    [MemberData(nameof(Servers))]
    public async Task A_user_with_column_grants_publishes_those_columns(string engine)
    {
        var user = engine == ScanDatabase.Postgres ? "reader" : "reader@localhost";
        await StartAsync(engine,
            "CREATE TABLE items (id int PRIMARY KEY, name text, cost int, secret text)", "INSERT INTO items VALUES (1, 'fig', 7, 's')",
            $"CREATE USER {user}", $"GRANT SELECT (id, name, cost), UPDATE (secret) ON items TO {user}");

        await CreateAsync($"{Shop.From};Username=reader", "tables=*");
        await _scan.ScanAsync("items");
        await _scan.SetAsync("pick=id,name");
        await _scan.ScanAsync("items");

        Assert.Equal(["r cost=7 id=1 name=fig", "r id=1 name=fig"], await _scan.EventsAsync("items"));
        await _scan.Operator.ExpectEqualAsync(1);
    }

    [SkippableTheory]
    [InlineData("tables=items", "ALTER ROLE \"reader\" BYPASSRLS", 100)]
    [InlineData("query.items=SELECT id FROM items", "hidden-rows=ignore", 60)]
    public async Task Rows_that_a_policy_hides_are_not_deleted_and_not_verified_as_equal(string setting, string remedy, int rows)
    {
        await StartAsync(ScanDatabase.Postgres,
            "CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items SELECT generate_series(1, 100)",
            "CREATE USER reader; GRANT SELECT ON items TO reader");
        await CreateAsync($"{Shop.From};Username=reader", setting, "key=id");
        await _scan.ScanAsync("items");

        await Shop.RunAsync("CREATE POLICY few ON items USING (id <= 60); ALTER TABLE items ENABLE ROW LEVEL SECURITY");
        await _scan.ScanAsync("items");

        Assert.Equal(100, (await _scan.EventsAsync("items")).Count);
        Assert.Contains(remedy, await _scan.Operator.ExpectAsync("row-level security"), StringComparison.Ordinal);
        Assert.NotEqual(0, (await _scan.Operator.TryAsync("verify")).ExitCode);
        var refused = await new ScanConnector(shared.Harness, $"{_scan.Name}x").TryCreateAsync($"{Shop.From};Username=reader", setting);
        Assert.Contains(remedy, refused.FailedWith(1).Error, StringComparison.Ordinal);
        await (remedy.StartsWith("ALTER", StringComparison.Ordinal) ? Shop.RunAsync(remedy) : _scan.SetAsync(remedy));
        await _scan.Operator.ExpectEqualAsync(rows);
    }

    /// <summary>The result is larger than the buffers of the sockets, so the server cannot end the statement by itself.</summary>
    [SkippableTheory]
    [InlineData(ScanDatabase.Postgres, "generate_series(1, 2000) seq", "SET lock_timeout = '5s'")]
    [InlineData(ScanDatabase.MariaDb, "seq_1_to_2000", "SET lock_wait_timeout = 5")]
    public async Task A_throttled_query_does_not_delay_DDL(string engine, string numbers, string limit)
    {
        await StartAsync(engine, "CREATE TABLE items (id int PRIMARY KEY)", $"INSERT INTO items SELECT seq FROM {numbers}");
        await CreateAsync(Shop.From, "query.wide=SELECT id, repeat('x', 20000) AS pad FROM items", "key=id", "rows-per-second=10");
        await _scan.EventsAsync("wide", countMin: 1);

        await Shop.RunAsync(limit, "ALTER TABLE items ADD name text");
    }

    private async Task StartAsync(string engine, params string[] statements) =>
        await (_database = await ScanDatabase.CreateAsync(engine, shared.Harness.Folder)).RunAsync(statements);

    private async Task CreateAsync(string from, params string[] settings) => (await _scan.TryCreateAsync(from, settings)).Ok();
}
