using ActorBroker.Client;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>What a scan publishes on an ordinary day.</summary>
public sealed class ScanSourceTests(TablesHarness shared) : SqliteScanTest(shared.Harness), IClassFixture<TablesHarness>
{
    [Fact]
    public async Task Inserts_updates_and_deletes_are_published_once_and_unchanged_rows_never()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");

        await ChangeAsync("UPDATE items SET name = NULL WHERE id = 1; DELETE FROM items WHERE id = 2; INSERT INTO items VALUES (3, '', 3)");
        await Scan.Operator.RunAsync("restart");
        await Scan.ScanAsync("items");

        Assert.Equal(
            ["r id=1 name=apple version=1", "r id=2 name=pear version=2", "u id=1 version=1", "c id=3 name= version=3", "d id=2"],
            await Scan.EventsAsync("items"));
        Assert.Contains("items: 2 rows", (await Scan.ToolAsync("connect", "status", Scan.Name)).Ok().Lines);
    }

    [Fact]
    public async Task A_cursor_finds_changes_between_scans_and_a_scan_counts_those_that_it_missed()
    {
        await CreateAsync("tables=items", "cursor=VERSION", "full-scan-interval=1h");
        await Scan.ScanAsync("items");

        await Shop.RunAsync("UPDATE items SET name = 'missed' WHERE id = 1", "INSERT INTO items VALUES (3, 'fig', 3)");
        Assert.Equal("c id=3 name=fig version=3", (await Scan.EventsAsync("items", countMin: 3))[^1]);
        await Scan.ScanAsync("items");

        Assert.Equal("u id=1 name=missed version=1", (await Scan.EventsAsync("items"))[^1]);
        Assert.Contains(
            "items: 3 rows; scans found 1 change that the cursor missed",
            (await Scan.ToolAsync("connect", "status", Scan.Name)).Ok().Lines);
    }

    [Fact]
    public async Task A_cursor_is_polled_during_a_long_scan_which_keeps_no_writer_waiting()
    {
        await FillAsync(3000);
        await CreateAsync("tables=items", "cursor=version", "rows-per-second=50");
        await Scan.EventsAsync("items", countMin: 1);

        await Shop.RunAsync("UPDATE items SET name = 'new', version = 9000 WHERE id = 2999");

        var events = await Eventually.GetAsync(
            () => Scan.EventsAsync("items"), all => all.Contains("r id=2999 name=new version=9000"), ConnectHarness.TimeLimit);
        Assert.InRange(events.Count, 2, 2000);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task Rows_that_are_read_again_during_the_first_snapshot_are_no_updates(bool addsColumn)
    {
        await FillAsync(3000);
        await CreateAsync("tables=items", "rows-per-second=10");
        await Scan.EventsAsync("items", countMin: 1);

        if (addsColumn) await Shop.RunAsync("ALTER TABLE items ADD note text");
        else await Scan.Operator.RunAsync("snapshot", "items");
        await Scan.SetAsync("rows-per-second=");

        await ExpectCopyAsync();
    }

    [Fact]
    public async Task A_throttled_view_keeps_neither_a_writer_nor_another_table_waiting()
    {
        await FillAsync(60_000);
        await Shop.RunAsync("CREATE VIEW names AS SELECT id, name FROM items; CREATE TABLE other (id integer PRIMARY KEY)");
        await CreateAsync("tables=names,other", "key=id", "rows-per-second=100");
        await Scan.EventsAsync("names", countMin: 1);
        await Scan.ScanAsync("other");

        await Shop.RunAsync("INSERT INTO other VALUES (1)");

        Assert.Equal(["c id=1"], await Scan.EventsAsync("other", countMin: 1));
    }

    [Fact]
    public async Task A_row_that_waits_for_the_throttle_does_not_replace_a_newer_one_from_the_cursor()
    {
        await FillAsync(150);
        await Shop.RunAsync("CREATE VIEW slow AS SELECT * FROM items");
        await CreateAsync("tables=slow", "key=id", "cursor=version", "rows-per-second=100", "cursor-overlap=0s");
        await Scan.EventsAsync("slow", countMin: 1);

        await ChangeAsync("UPDATE items SET name = 'new', version = 9000 WHERE id = 150", "slow");

        var versions = (await Scan.EventsAsync("slow")).Where(each => each.Contains("id=150 ", StringComparison.Ordinal));
        Assert.Equal(["r id=150 name=fig version=150", "u id=150 name=new version=9000"], versions);
    }

    [Fact]
    public async Task Views_and_queries_get_the_types_of_their_values()
    {
        await Shop.RunAsync("CREATE VIEW names AS SELECT upper(name) AS name, id / 2.0 AS half FROM items");
        await CreateAsync("tables=names", "key=name", "query.totals=SELECT 1 AS id, count(*) AS items FROM items -- all", "key.totals=id");
        await ExpectCopyAsync("names");
        await Scan.ScanAsync("totals");

        await ChangeAsync("DELETE FROM items WHERE id = 1", "totals");

        await ExpectCopyAsync("names");
        Assert.Contains("""{"id":1,"items":1}""", (await Harness.ReadAsync($"{Scan.Name}.totals", 2))[1].Value, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Odd_names_and_keys_stay_text()
    {
        const string Table = """ "a.b`c""; DROP TABLE items" """;
        await Shop.RunAsync(
            $"CREATE TABLE {Table} (`the key` text PRIMARY KEY, `a``b` blob)",
            $"INSERT INTO {Table} VALUES ('', x'00'), ('x'' OR 1', NULL), ('a', x''), ('A', x'ff'), ('a ', NULL)");
        await CreateAsync($"tables={Table}", "route=odd-names", "chunk-rows=2");
        await Harness.ReadAsync("odd-names", 5);

        await Shop.RunAsync($"DELETE FROM {Table} WHERE `the key` IN ('', 'A', 'x'' OR 1')");

        await Harness.ReadAsync("odd-names", 11);
        await Scan.Operator.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task A_masked_value_changes_no_hash_and_a_new_mask_publishes_the_rows_again()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");

        await Scan.SetAsync("mask=name");
        await ChangeAsync("UPDATE items SET name = 'secret'");
        await ChangeAsync("UPDATE items SET name = 'other'");

        Assert.Equal(["u id=1 name=*** version=1", "u id=2 name=*** version=2"], (await Scan.EventsAsync("items"))[2..]);
        await Scan.Operator.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task A_row_that_leaves_the_filter_is_deleted()
    {
        await CreateAsync("tables=items", "filter=name != 'gone'", "pick=id,version");
        await Scan.ScanAsync("items");

        await ChangeAsync("UPDATE items SET name = 'gone' WHERE id = 2");

        Assert.Equal(["r id=1 version=1", "r id=2 version=2", "d id=2"], await Scan.EventsAsync("items"));
        await Scan.Operator.ExpectEqualAsync(1);
    }

    [Theory]
    [InlineData("json")]
    [InlineData("avro")]
    [InlineData("protobuf")]
    public async Task A_sink_and_an_Iceberg_table_follow_a_migration(string encoding)
    {
        await CreateAsync("tables=items", $"encoding={encoding}", "table.enable=true", "table.commit.interval.ms=1000");
        await Scan.ScanAsync("items");
        await shared.StartTableAsync($"{Scan.Name}.items");
        await Harness.CreateAsync($"{Scan.Name}-copy", "sql", $"topics={Scan.Name}.*", $"to=sqlite:{Scan.Name}-copy.db");
        await using var sink = new RemedyDriver(Harness, $"{Scan.Name}-copy");

        await ChangeAsync("ALTER TABLE items ADD tax decimal DEFAULT 1.5; ALTER TABLE items DROP version; DELETE FROM items WHERE id = 1");

        await Scan.Operator.ExpectEqualAsync(1, 1);
        await sink.ExpectCopiedAsync(1);
        Assert.Contains(Scan.Name, (await Scan.ToolAsync("lineage", $"{Scan.Name}.items")).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Verify_finds_a_foreign_record_and_a_snapshot_repairs_it()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await Harness.ProduceAsync($"{Scan.Name}.items", ("""{"id":1}""", null));

        var result = Assert.Single(await Scan.Operator.VerifyAsync());
        await Scan.Operator.RunAsync("snapshot", "items");

        Assert.Equal((1, 1), (result.Equal, result.Different));
        await Scan.Operator.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task Verify_reports_no_difference_for_rows_that_change_between_scans()
    {
        await CreateAsync("tables=items", "query.noise=SELECT id, random() AS value FROM items", "key=id", "interval=1h");

        var results = await Scan.Operator.VerifyAsync();

        Assert.Equal([(2, 0), (0, 0)], results.Select(result => (result.Equal, result.Different)));
    }

    [Fact]
    public async Task Deleting_the_connector_deletes_its_hashes()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");

        await Scan.Operator.RunAsync("delete");

        Assert.Null(await Harness.Client.Admin.FindTopicAsync(Scan.Hashes.Name));
    }
}
