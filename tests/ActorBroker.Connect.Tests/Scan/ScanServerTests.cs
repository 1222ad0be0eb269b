using ActorBroker.Connect.Postgres;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>The types, permissions and locks of real servers.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScanServerTests : IAsyncLifetime
{
    private ConnectHarness _harness = null!;
    private ScanConnector _scan = null!;

    /// <summary>For each engine, types that can be keys: a declaration, two values, and the first value in the encoding json.</summary>
    public static TheoryData<string, string[]> Types => new()
    {
        {
            ScanDatabase.Postgres,
            [
                "bool|false|true|False", "smallint|-1|2|-1", "numeric(40,2)|1e37|2|10000000000000000000000000000000000000.00",
                "numeric|0.50|'NaN'|0.50", "float8|0.1|'Infinity'|0.1", "char(3)|'a'|'b'|a  ", "bytea|'\\x00ff'|''|\\x00ff",
                "date|'1970-01-01'|'infinity'|1970-01-01", "time|'03:04:05.6'|'00:00'|03:04:05.6",
                "timestamptz|'2026-03-29 02:30:00.000001+02'|'2026-01-01'|2026-03-29 00:30:00.000001+00", "interval|'1 day'|'2 s'|P1D",
                "uuid|'00000000-0000-0000-0000-000000000001'|gen_random_uuid()|00000000-0000-0000-0000-000000000001",
                """jsonb|'{"a": null}'|'null'|{"a": null}""", "int[]|'{1,2}'|'{}'|{1,2}", "timetz|'1:2:3+02'|'0:0+00'|01:02:03+02",
            ]
        },
        {
            ScanDatabase.MariaDb,
            [
                "bool|0|1|0", "bigint unsigned|18446744073709551615|0|18446744073709551615", "bit(3)|5|0|5", "year|2026|1901|2026",
                "decimal(65,2)|1e40|2|10000000000000000000000000000000000000000.00", "double|0.1|1e300|0.1",
                "varbinary(4)|x'00ff'|''|\\x00ff",
                "date|'1970-01-01'|'2026-01-02'|1970-01-01", "time(1)|'-838:59:58.5'|'00:00'|-838:59:58.5",
                "datetime(6)|'2026-03-29 02:30:00.000001'|'2026-01-01'|2026-03-29 02:30:00.000001",
                "timestamp|'2026-03-29 02:30:00'|'2026-01-01'|2026-03-29 02:30:00+00", "enum('z','a','m')|'z'|'a'|z",
                "float|12345.67|12345.71|12345.67", "float(9,2)|1234572|2|1234572", @"varchar(9)|'a\\'|'b'|a\",
                "uuid|'00000000-0000-0000-0000-000000000001'|uuid()|00000000-0000-0000-0000-000000000001",
            ]
        },
        {
            ScanDatabase.Firebird,
            [
                "boolean|false|true|False", "smallint|-1|2|-1", "numeric(18,4)|-0.5|2|-0.5", "double precision|0.1|1e300|0.1",
                "char(3)|'ü'|'b'|ü  ", "date|'1970-01-01'|'2026-01-02'|1970-01-01 00:00:00", "time|'03:04:05.6'|'00:00'|03:04:05.6",
                "timestamp|'2026-03-29 02:30:00.0001'|'2026-01-01'|2026-03-29 02:30:00.0001",
            ]
        },
    };

    public async Task InitializeAsync()
    {
        _harness = await ConnectHarness.StartAsync();
        _scan = new(_harness, "shop");
    }

    public async Task DisposeAsync() => await _harness.DisposeAsync();

    [SkippableTheory]
    [MemberData(nameof(Types))]
    public async Task Each_type_is_published_and_serves_as_a_key_and_a_range(string engine, string[] types)
    {
        await using var database = await ScanDatabase.CreateAsync(engine, _harness.Folder);
        await using var worker = new TemplateWorker(_harness);
        if (database.NeedsTemplate) await worker.StartAsync(engine);
        var cases = types.Select((type, number) => (Table: $"t{number}", Parts: type.Split('|'))).ToList();
        await database.RunAsync(cases.SelectMany(each => (string[])
        [
            $"CREATE TABLE {each.Table} (k {each.Parts[0]} NOT NULL PRIMARY KEY, n int)",
            $"INSERT INTO {each.Table} VALUES ({each.Parts[1]}, 1)", $"INSERT INTO {each.Table} VALUES ({each.Parts[2]}, 2)",
        ]));
        string[] tables = [.. cases.Select(each => each.Table)];
        var typed = new ScanConnector(_harness, "typed");
        (await _scan.TryCreateAsync(database.From, $"tables={string.Join(',', tables)}", "chunk-rows=1")).Ok();
        await _scan.ScanAsync(tables);

        await database.RunAsync(tables.Select(table => $"DELETE FROM {table} WHERE n = 2"));
        (await typed.TryCreateAsync(database.From, "tables=t*", "encoding=avro")).Ok();
        await _scan.ScanAsync(tables);

        foreach (var (table, parts) in cases)
        {
            Assert.Equal([$"k={parts[3]} n=1"], await _scan.CopyAsync(table));
            Assert.Equal(3, (await _scan.EventsAsync(table)).Count);
        }

        await _scan.Operator.ExpectHealthyAsync();
        var verified = (await typed.ToolAsync("connect", "verify", typed.Name)).Ok().Lines;
        Assert.Equal(tables.Length, verified.Count(line => line.EndsWith("1 row equal", StringComparison.Ordinal)));
        await typed.Operator.ExpectHealthyAsync();
    }

    [SkippableTheory]
    [InlineData(ScanDatabase.Postgres, "CREATE ROLE reader LOGIN; GRANT SELECT ON items TO reader", "generate_series(1, 5000) seq",
        "SET lock_timeout = '5s'", "SELECT count(*) AS n FROM pg_stat_activity WHERE usename = 'reader'")]
    [InlineData(ScanDatabase.MariaDb, "CREATE USER reader@localhost; GRANT SELECT ON items TO reader@localhost", "seq_1_to_5000",
        "SET lock_wait_timeout = 5", "SELECT count(*) AS n FROM information_schema.PROCESSLIST WHERE USER = 'reader'")]
    public async Task A_user_who_may_only_read_scans_on_one_connection_without_delaying_DDL(
        string engine, string grant, string numbers, string limit, string sessions)
    {
        await using var database = await ScanDatabase.CreateAsync(engine, _harness.Folder);
        await database.RunAsync(
            "CREATE TABLE items (part int, id int, version int, PRIMARY KEY (id, part))",
            $"INSERT INTO items SELECT 1, seq, seq FROM {numbers}", grant);
        (await _scan.TryCreateAsync($"{database.From};Username=reader", "tables=items", "cursor=version", "rows-per-second=50")).Ok();
        await _scan.EventsAsync("items", countMin: 20);

        Assert.Equal(["n=1"], await database.RowsAsync(sessions));
        await database.RunAsync(limit, "ALTER TABLE items DROP COLUMN version");

        await _scan.SetAsync("rows-per-second=");
        await _scan.Operator.ExpectEqualAsync(5000);
    }

    [SkippableFact]
    public async Task An_idle_connector_does_not_keep_Firebird_from_dropping_its_table()
    {
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Firebird, _harness.Folder);
        await using var worker = new TemplateWorker(_harness);
        await worker.StartAsync(database.Engine);
        await database.RunAsync("CREATE TABLE items (id int NOT NULL PRIMARY KEY)");
        (await _scan.TryCreateAsync(database.From, "tables=items", "interval=1h")).Ok();
        await _scan.ScanAsync("items");

        await database.RunAsync("DROP TABLE items");

        await _scan.ScanAsync("items");
        await _scan.Operator.ExpectAsync("items cannot be read");
    }

    [SkippableFact]
    public async Task A_column_of_an_unknown_type_is_left_out_or_converted()
    {
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Firebird, _harness.Folder);
        await using var worker = new TemplateWorker(_harness);
        await worker.StartAsync(database.Engine);
        await database.RunAsync(
            "CREATE TABLE items (id int NOT NULL PRIMARY KEY, n int, sizes int[3])", "INSERT INTO items (id, n) VALUES (1, 7)");

        var refused = await _scan.TryCreateAsync(database.From, "tables=items");

        Assert.Equal(1, refused.ExitCode);
        Assert.Matches("the column SIZES has the type ARRAY.* the setting pick, or convert it in a query", refused.Error);
        (await _scan.TryCreateAsync(database.From, "tables=items", "pick=ID,N")).Ok();
        await _scan.ScanAsync("items");
        Assert.Equal(["id=1 n=7"], await _scan.CopyAsync("items"));

        var converted = new ScanConnector(_harness, "converted");
        (await converted.TryCreateAsync(database.From, "query.items=SELECT id, COALESCE(sizes[1], 0) AS small FROM items", "key=id")).Ok();
        await converted.ScanAsync("items");
        Assert.Equal(["id=1 small=0"], await converted.CopyAsync("items"));
    }

    /// <summary>The keys are long, so that few rows outgrow the memory of the worker's temporary files. A short range does
    /// not.</summary>
    [SkippableTheory]
    [InlineData(false, "tables=items", "cannot use its temporary file of row hashes")]
    [InlineData(true, "tables=items", "cannot use its temporary file of row hashes")]
    [InlineData(false, "query.items=SELECT k FROM items", "cannot keep its rows in a temporary file")]
    public async Task A_full_temporary_directory_stops_a_scan_until_it_has_room_or_is_replaced(bool isReplaced, string setting, string part)
    {
        const int Rows = 12_000;
        using var disk = SmallDisk.Mount(megabytes: 128);
        using var other = new TemporaryFolder();
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Postgres, _harness.Folder);
        await database.RunAsync(
            "CREATE TABLE items (k text PRIMARY KEY)",
            $"INSERT INTO items SELECT rpad(n || '', 1500, 'x') FROM generate_series(1, {Rows}) n");
        await using var worker = new TemplateWorker(_harness) { Variables = { ["TMPDIR"] = disk.Path } };
        await worker.StartAsync(ScanDatabase.Firebird);
        disk.Fill();

        (await _scan.TryCreateAsync(database.From, setting, "key=k", "chunk-rows=100")).Ok();

        var error = await _scan.Operator.ExpectAsync(part);
        Assert.Contains($"Free some space in {disk.Path}, or start the worker with TMPDIR", error, StringComparison.Ordinal);
        if (isReplaced)
        {
            worker.Variables["TMPDIR"] = other.Path;
            await worker.KillAsync(default);
        }
        else
        {
            disk.MakeRoom();
        }

        await _scan.ScanAsync("items");
        await _scan.Operator.ExpectHealthyAsync();
        Assert.Equal(Rows, (await _scan.CopyAsync("items")).Count);
        Assert.Equal(Rows, (await _scan.EventsAsync("items")).Count);
    }

    [SkippableFact]
    public async Task A_new_mask_for_a_member_of_a_JSON_column_publishes_the_rows_again()
    {
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Postgres, _harness.Folder);
        await database.RunAsync("CREATE TABLE docs (id int PRIMARY KEY, doc jsonb)", """INSERT INTO docs VALUES (1, '{"pin":7}')""");
        (await _scan.TryCreateAsync(database.From, "tables=docs")).Ok();
        await _scan.ScanAsync("docs");

        await _scan.SetAsync("mask=pin");
        await _scan.ScanAsync("docs");

        Assert.Contains("***", (await _scan.EventsAsync("docs"))[^1], StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task A_key_that_its_column_can_no_longer_hold_is_deleted_by_a_second_scan()
    {
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Postgres, _harness.Folder);
        await database.RunAsync(
            "CREATE TYPE size AS ENUM ('small', 'big'); CREATE TABLE sizes (k size PRIMARY KEY)",
            "INSERT INTO sizes VALUES ('small'), ('big')");
        (await _scan.TryCreateAsync(database.From, "tables=sizes")).Ok();
        await _scan.ScanAsync("sizes");

        await database.RunAsync("ALTER TYPE size RENAME VALUE 'big' TO 'large'");
        await _scan.ScanAsync("sizes");

        Assert.Equal(["k=large", "k=small"], await _scan.CopyAsync("sizes"));
        await _scan.Operator.ExpectHealthyAsync();
    }

    /// <summary>The view hides the row from every statement that has no condition on its key.</summary>
    [SkippableFact]
    public async Task A_row_that_a_scan_misses_is_found_by_its_lookup()
    {
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Postgres, _harness.Folder);
        await database.RunAsync("CREATE TABLE items (id int PRIMARY KEY, hides bool); INSERT INTO items VALUES (1, false), (2, false)",
            $"CREATE VIEW moving AS SELECT id FROM items WHERE NOT hides OR current_query() LIKE {Database.Literal("% IN (%")}");
        (await _scan.TryCreateAsync(database.From, "tables=moving", "key=id")).Ok();
        await _scan.ScanAsync("moving");

        await database.RunAsync("UPDATE items SET hides = true WHERE id = 2");
        await _scan.ScanAsync("moving");

        Assert.Equal(["id=1"], await database.RowsAsync("SELECT * FROM moving"));
        Assert.Equal(["r id=1", "r id=2"], await _scan.EventsAsync("moving"));
    }

    [SkippableFact]
    public async Task An_idle_connection_that_the_server_ends_raises_no_alarm()
    {
        await using var database = await ScanDatabase.CreateAsync(ScanDatabase.Postgres, _harness.Folder);
        await database.RunAsync("CREATE TABLE items (id int PRIMARY KEY)");
        (await _scan.TryCreateAsync(database.From, "tables=items", "interval=1h")).Ok();
        await _scan.ScanAsync("items");

        await database.RunAsync(
            "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'actorbroker shop'",
            "INSERT INTO items VALUES (1)");
        await _scan.ScanAsync("items");

        Assert.Equal(["c id=1"], await _scan.EventsAsync("items"));
        Assert.Equal(0, (await _scan.Operator.StatusAsync(status => status is { Records: 1, Lag.Alarm: null })).Failures);
    }

    [Theory]
    [InlineData(ScanDatabase.Oracle, "Data Source=127.0.0.1:PORT/shop;User Id=me;Password={file:password}")]
    [InlineData(ScanDatabase.SqlServer, "Data Source=tcp:127.0.0.1,PORT;User Id=me;Password={file:password};Connect Timeout=3")]
    public async Task The_templates_worker_starts_and_reports_a_refused_connection(string engine, string address)
    {
        await using var worker = new TemplateWorker(_harness);
        await worker.StartAsync(engine);
        await File.WriteAllTextAsync($"{Directory.CreateDirectory(worker.SecretsFolder)}/password", "hunter2");
        var port = $"{FreePorts.Take()}";

        var refused = await _scan.TryCreateAsync($"{engine}:{address.Replace("PORT", port, StringComparison.Ordinal)}", "tables=t");
        var misspelled = await _scan.TryCreateAsync($"{engine}:Pasword={{file:password}}", "tables=t");

        Assert.DoesNotContain("Success", refused.Error, StringComparison.Ordinal);
        Assert.Matches($"cannot connect to the database at .*{port}.*(ORA-50201|ORA-12541|not accessible)", refused.FailedWith(1).Error);
        Assert.Contains("refuses, at 'pasword'", misspelled.FailedWith(1).Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", refused.Error + misspelled.Error + worker.Output, StringComparison.Ordinal);
        Assert.Equal(0, await worker.TerminateAsync());
    }
}
