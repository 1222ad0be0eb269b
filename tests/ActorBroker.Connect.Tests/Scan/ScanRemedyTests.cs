using ActorBroker.Client;

namespace ActorBroker.Connect.Tests.Scan;

/// <summary>Each error and alarm of a scan, and its remedy.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScanRemedyTests(SharedHarness shared) : SqliteScanTest(shared.Harness), IClassFixture<SharedHarness>
{
    [Theory]
    [InlineData("the setting tables is missing")]
    [InlineData("item cannot be read: SQLite Error 1: 'no such table: item'", "tables=item")]
    [InlineData("x* matches no table", "tables=x*")]
    [InlineData("a..b is not a table's name", "tables=a..b")]
    [InlineData("name items twice", "tables=items", "query.items=SELECT 1")]
    [InlineData("it has no primary key: name its unique columns in the setting key.q", "query.q=SELECT * FROM items")]
    [InlineData("the setting key.items names code, but its columns are id, name, version", "tables=items", "key.items=code")]
    [InlineData("the setting cursor.item names no scanned table: there are items", "tables=items", "cursor.item=version")]
    [InlineData("the setting cursor names updated, but no scanned table has that column", "tables=items", "cursor=updated")]
    [InlineData("the setting cursor.items names updated, but items has no such column", "tables=items", "cursor.items=updated")]
    [InlineData("the setting filter names nme, but the fields are id, name, version", "tables=items", "filter=nme = 'a'")]
    [InlineData("the setting mask names nmae, but the fields are id, name, version", "tables=items", "mask=nmae")]
    [InlineData("masked, all keys would be the same", "tables=items", "mask=id")]
    [InlineData("route by a key column", "tables=items", "route=by-{field:name}")]
    [InlineData("snapshot = never is not available for a scan", "tables=items", "snapshot=never")]
    [InlineData("is not a number from 1 to", "tables=items", "rows-per-second=0")]
    public async Task A_wrong_setting_is_refused_with_its_cause(string error, params string[] settings)
    {
        var refused = (await Scan.TryCreateAsync(Shop.From, settings)).FailedWith(1);

        Assert.Contains(error, refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Scan.Name, (await Harness.Catalog.ListAsync()).Keys);
    }

    [Theory]
    [InlineData("sqlite:missing.db", "cannot connect to the database: the worker has no file")]
    [InlineData("sqlite:../outside.db", "is outside of what connectors may use")]
    [InlineData("oracle:User Id=me;Password={file:password}", "no driver for oracle:, only for sqlite:")]
    [InlineData("postgres://me:{file:password}@db/shop", "is not an Npgsql connection string")]
    public async Task A_wrong_database_is_refused_without_its_password(string from, string error)
    {
        await File.WriteAllTextAsync($"{Harness.Folder}/password", "hunter2");

        var refused = (await Scan.TryCreateAsync(from, "tables=items")).FailedWith(1);

        Assert.Contains(error, refused.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", refused.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("route by a key column", "key.items=name", false)]
    [InlineData("set moved-rows=keep", "moved-rows=keep", true)]
    public async Task A_route_by_a_column_works_after_either_remedy(string remedy, string setting, bool deletesInAllRoutes)
    {
        string[] settings = ["tables=items", $"route={Scan.Name}.{{field:name}}"];
        Assert.Contains(remedy, (await Scan.TryCreateAsync(Shop.From, settings)).FailedWith(1).Error, StringComparison.Ordinal);

        await CreateAsync([.. settings, setting]);
        await Scan.ScanAsync("items");
        await ChangeAsync("UPDATE items SET version = 3 WHERE id = 1; DELETE FROM items WHERE id = 2");

        // A delete has only its key. If that does not name the route, the delete goes to all of them.
        var apples = (await Scan.EventsAsync("apple")).Where(each => !deletesInAllRoutes || each != "d id=2");
        Assert.Equal(["r id=1 name=apple version=1", "u id=1 name=apple version=3"], apples);
        Assert.Equal(2, (await Scan.EventsAsync("pear")).Count);
        Assert.Empty(await Scan.CopyAsync("pear"));
        await Scan.Operator.ExpectHealthyAsync();
    }

    [Fact]
    public async Task An_alarm_does_not_show_a_secret_of_a_query()
    {
        await File.WriteAllTextAsync($"{Harness.Folder}/tenant", "tenant42");
        await Shop.RunAsync("CREATE TABLE tenant42 (id int)");
        await CreateAsync("query.q=SELECT id FROM {file:tenant}", "key=id");

        await Shop.RunAsync("DROP TABLE tenant42");

        Assert.Contains("no such table: ***", await Scan.Operator.ExpectAsync("q cannot be read"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_query_reaches_no_other_file()
    {
        using var outside = new TemporaryFolder();
        var query = $"SELECT 1 AS id) q; VACUUM INTO '{outside.Path}/copy.db'; SELECT * FROM (SELECT 1";

        await Scan.TryCreateAsync(Shop.From, $"query.q={query}", "key=id");

        Assert.Empty(Directory.GetFiles(outside.Path));
    }

    [Fact]
    public async Task A_mass_delete_waits_through_a_restart_while_other_changes_continue()
    {
        await FillAsync(40);
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");

        await ChangeAsync("UPDATE items SET id = id + 100 WHERE id > 5");
        await Scan.Operator.RunAsync("restart");
        await Scan.Operator.RunAsync("snapshot", "items");
        await Scan.ScanAsync("items");

        Assert.Equal(75, (await Scan.CopyAsync("items")).Count);
        Assert.DoesNotContain("keep the copy", await Scan.Operator.ExpectAsync("items lacks 35 of its 40 rows"), StringComparison.Ordinal);
        await Scan.Operator.FollowAsync("items lacks 35");
        await ExpectCopyAsync();
    }

    [Fact]
    public async Task Rows_that_return_end_the_wait_and_nothing_is_published()
    {
        await FillAsync(40);
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await ChangeAsync("CREATE TABLE kept AS SELECT * FROM items; DELETE FROM items");
        await Scan.Operator.ExpectAsync("items lacks 40 of its 40 rows");

        await ChangeAsync("INSERT INTO items SELECT * FROM kept");

        await Scan.Operator.ExpectHealthyAsync();
        Assert.Equal(40, (await Scan.EventsAsync("items")).Count);
    }

    [Fact]
    public async Task An_acceptance_covers_no_later_mass_delete_and_the_limit_can_be_lifted()
    {
        await FillAsync(100);
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await ChangeAsync("DELETE FROM items WHERE id > 40");
        await Scan.Operator.FollowAsync("items lacks 60");
        await ExpectCopyAsync();

        await ChangeAsync("DELETE FROM items");

        Assert.Contains("deletes-max-percent=100", await Scan.Operator.ExpectAsync("items lacks 40"), StringComparison.Ordinal);
        await Scan.SetAsync("deletes-max-percent=100");
        await ExpectCopyAsync();
    }

    [Fact]
    public async Task The_last_release_accepts_a_mass_delete_by_ending_its_alarm()
    {
        await FillAsync(40);
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await ChangeAsync("DELETE FROM items");
        await Scan.Operator.ExpectAsync("items lacks 40");
        await Scan.Operator.RunAsync("pause");

        await Scan.DeleteOffsetAsync("alarm deletes items");
        await Scan.Operator.RunAsync("resume");

        await ExpectCopyAsync();
    }

    [Fact]
    public async Task The_count_of_a_hold_that_has_ended_is_no_consent_to_a_mass_delete()
    {
        await FillAsync(40);
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await ChangeAsync("DELETE FROM items");
        await Scan.Operator.ExpectAsync("items lacks 40");
        await Scan.Operator.RunAsync("pause");

        // What a scan leaves if it has found the rows again, and is interrupted before its end.
        await Scan.DeleteOffsetAsync("alarm deletes items");
        await Scan.DeleteOffsetAsync("accepted deletes items");
        await Scan.Operator.RunAsync("resume");
        await Scan.ScanAsync("items");

        Assert.Equal(40, (await Scan.CopyAsync("items")).Count);
        await Scan.Operator.FollowAsync("items lacks 40");
        await ExpectCopyAsync();
    }

    [Fact]
    public async Task Accepting_another_loss_does_not_publish_a_mass_delete()
    {
        await FillAsync(40);
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await ChangeAsync("UPDATE items SET name = hex(zeroblob(10000000)) WHERE id = 1");
        await ChangeAsync("DELETE FROM items");

        await Scan.Operator.FollowAsync("To keep the copy as it is");
        await Scan.ScanAsync("items");

        Assert.Equal(40, (await Scan.CopyAsync("items")).Count);
        await Scan.Operator.FollowAsync("items lacks 40");
        await ExpectCopyAsync();
    }

    [Fact]
    public async Task A_scan_that_fails_deletes_nothing_and_stops_no_other_table()
    {
        await FillAsync(9);
        await Shop.RunAsync("CREATE TABLE other (id integer PRIMARY KEY)");
        await CreateAsync("tables=items,other", "chunk-rows=2");
        await Scan.ScanAsync("items");

        await ChangeAsync("DELETE FROM items WHERE id = 1; UPDATE items SET version = 'v1' WHERE id = 8; INSERT INTO other VALUES (1)");

        var alarm = await Scan.Operator.ExpectAsync("the scan of items fails");
        Assert.Contains("the column version has a value that does not fit the type int64", alarm, StringComparison.Ordinal);
        Assert.Equal(9, (await Scan.CopyAsync("items")).Count);
        await Scan.EventsAsync("other", countMin: 1);
        await Scan.SetAsync("text-columns=version");
        await ExpectCopyAsync();
    }

    [Theory]
    [InlineData("version = 'v1'", "the column version has a value that does not fit the type int64", "chunk-rows=9")]
    [InlineData("version = 'v1'", "the column version has a value that does not fit the type int64", "cursor=version")]
    [InlineData("name = CAST(x'4DFC6E' AS text)", "the column name has a text that is not UTF-8", "chunk-rows=9")]
    public async Task A_value_that_does_not_fit_is_reported_with_the_key_of_its_row(string change, string alarm, string setting)
    {
        await CreateAsync("tables=items", setting);
        await Scan.ScanAsync("items");

        await ChangeAsync($"UPDATE items SET {change} WHERE id = 2");

        Assert.Contains("correct the row with id = 2", await Scan.Operator.ExpectAsync(alarm), StringComparison.Ordinal);
        Assert.Equal(2, (await Scan.EventsAsync("items")).Count);
        await ChangeAsync("UPDATE items SET name = 'M' || char(65533) || 'n', version = 3 WHERE id = 2");
        await ExpectCopyAsync();
    }

    [Fact]
    public async Task A_text_that_is_not_UTF_8_is_published_through_a_query()
    {
        await Shop.RunAsync("UPDATE items SET name = CAST(x'4DFC6E' AS text)");
        await CreateAsync("tables=items");
        Assert.Contains("CAST(name AS blob)", await Scan.Operator.ExpectAsync("is not UTF-8"), StringComparison.Ordinal);

        await Scan.SetAsync("tables=", "query.items=SELECT id, CAST(name AS blob) AS name FROM items", "key=id");
        await Scan.ScanAsync("items");

        Assert.Equal([@"id=1 name=\x4dfc6e", @"id=2 name=\x4dfc6e"], await Scan.CopyAsync("items"));
        await Scan.Operator.ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("'apple'", "items has several rows with apple in the key name")]
    [InlineData("NULL", "items has rows with NULL in the key name")]
    public async Task A_key_that_does_not_identify_its_rows_raises_an_alarm(string name, string alarm)
    {
        await CreateAsync("tables=items", "key.items=name");
        await Scan.ScanAsync("items");

        await ChangeAsync($"INSERT INTO items VALUES (3, {name}, 3)");
        await Scan.ScanAsync("items");

        Assert.Contains("key.items", await Scan.Operator.ExpectAsync(alarm), StringComparison.Ordinal);
        Assert.Equal(2, (await Scan.EventsAsync("items")).Count);
        await Scan.SetAsync("key.items=id");
        await ExpectCopyAsync();
    }

    [Fact]
    public async Task A_wildcard_finds_new_tables_and_reports_a_dropped_one()
    {
        await CreateAsync("tables=*");
        await Shop.RunAsync("CREATE TABLE later (id integer PRIMARY KEY); INSERT INTO later VALUES (1)");
        await Scan.EventsAsync("later", countMin: 1);

        await Shop.RunAsync("DROP TABLE later");
        await Scan.Operator.RunAsync("restart");

        Assert.Contains("add later to exclude-tables", await Scan.Operator.ExpectAsync("later cannot be read"), StringComparison.Ordinal);
        await Scan.SetAsync("exclude-tables=later");
        await ExpectCopyAsync();
        Assert.DoesNotContain("later", (await Scan.Operator.TryAsync("status")).Ok().Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_table_that_returns_continues_without_a_truncate_event()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await ChangeAsync("ALTER TABLE items RENAME TO old");
        await Scan.Operator.ExpectAsync("items cannot be read");

        await ChangeAsync("DELETE FROM old WHERE id = 1; ALTER TABLE old RENAME TO items");

        await Scan.Operator.ExpectHealthyAsync();
        Assert.Equal(["d id=1"], (await Scan.EventsAsync("items"))[2..]);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_masked_column_is_not_published_under_a_new_name(bool isReset)
    {
        await CreateAsync("tables=items", "mask=name");
        await Scan.ScanAsync("items");

        if (isReset) await Scan.Operator.ResetAsync();
        await ChangeAsync("ALTER TABLE items RENAME name TO title");

        await Scan.Operator.ExpectAsync("add title to the setting mask");
        await Scan.SetAsync("mask=name,title");
        await Scan.Operator.ExpectEqualAsync(2);
        Assert.DoesNotContain(await Scan.EventsAsync("items"), each => each.Contains("apple", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("hashes", "has the hashes of 0 of its 2 rows")]
    [InlineData("topic", "was deleted")]
    public async Task Lost_state_is_a_known_loss_that_a_snapshot_repairs(string lost, string alarm)
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await Scan.Operator.RunAsync("pause");
        await Shop.RunAsync("DELETE FROM items WHERE id = 1");

        await Harness.Client.Admin.DeleteTopicAsync(lost == "hashes" ? Scan.Hashes.Name : $"{Scan.Name}.items");
        await Scan.Operator.RunAsync("resume");

        await Scan.Operator.FollowAsync(alarm);
        await Scan.Operator.ExpectEqualAsync(1);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_before_a_runs_first_record_is_a_known_loss()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");
        await Scan.Operator.RunAsync("restart");

        await Harness.Client.Admin.DeleteTopicAsync($"{Scan.Name}.items");
        await ChangeAsync("INSERT INTO items VALUES (3, 'fig', 3)");

        await Scan.Operator.FollowAsync("so it lacks rows");
        await Scan.Operator.ExpectEqualAsync(3);
    }

    [Fact]
    public async Task A_renamed_column_of_the_filter_reveals_no_row()
    {
        await CreateAsync("tables=items", "filter=name = 'apple'");
        await Scan.ScanAsync("items");

        await ChangeAsync("ALTER TABLE items RENAME name TO title");

        await Scan.Operator.ExpectAsync("change the setting filter");
        await Scan.SetAsync("filter=title = 'apple'");
        await Scan.Operator.ExpectEqualAsync(1);
        Assert.DoesNotContain(await Scan.EventsAsync("items"), each => each.Contains("pear", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_renamed_table_does_not_reveal_a_renamed_masked_column()
    {
        await CreateAsync("tables=*", "mask=name", "interval=5s");
        await Scan.ScanAsync("items");

        await Shop.RunAsync("BEGIN; ALTER TABLE items RENAME TO goods; ALTER TABLE goods RENAME name TO title; COMMIT");

        var code = (await Scan.Operator.ExpectAsync("mask or pick, and add ")).Split(' ')[5];
        await Scan.SetAsync("mask=name,title", $"checked-columns={code}", "exclude-tables=items");
        await Scan.Operator.ExpectEqualAsync(2);
        Assert.Equal(["id=1 title=*** version=1", "id=2 title=*** version=2"], await Scan.CopyAsync("goods"));
        Assert.Equal(2, (await Scan.EventsAsync("goods")).Count);
    }

    [Fact]
    public async Task A_table_that_loses_its_cursor_is_scanned_without_one()
    {
        await CreateAsync("tables=items", "cursor.items=version");
        await Scan.ScanAsync("items");

        await ChangeAsync("ALTER TABLE items DROP version");
        await Scan.Operator.RunAsync("restart");

        await ExpectCopyAsync();
    }

    [Fact]
    public async Task Keys_that_differ_only_in_their_type_raise_an_alarm_and_do_not_replace_each_other()
    {
        await Shop.RunAsync("CREATE TABLE mixed (k PRIMARY KEY, v); INSERT INTO mixed VALUES (1, 'number'), ('1', 'text')");

        await CreateAsync("tables=mixed");

        await Scan.Operator.ExpectAsync("mixed has several rows with 1 in the key k");
        Assert.Single(await Scan.EventsAsync("mixed"));
    }

    [Fact]
    public async Task A_row_that_is_too_large_is_a_known_loss_and_no_dead_letter_to_replay()
    {
        await CreateAsync("tables=items");

        await ChangeAsync("UPDATE items SET name = hex(zeroblob(10000000)) WHERE id = 1");
        await Scan.Operator.ExpectAsync("became a dead letter");
        await ChangeAsync("UPDATE items SET name = 'short' WHERE id = 1");

        Assert.Contains("do not replay them", (await Scan.ToolAsync("doctor")).Output, StringComparison.Ordinal);
        await Scan.Operator.FollowAsync("became a dead letter");
        await Scan.Operator.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task Hashes_that_are_deleted_under_a_running_connector_are_a_known_loss()
    {
        await CreateAsync("tables=items");
        await Scan.ScanAsync("items");

        await Harness.Client.Admin.DeleteTopicAsync(Scan.Hashes.Name);

        await Scan.Operator.FollowAsync("has the hashes of 0 of its 2 rows");
        await Scan.Operator.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task A_schema_that_the_registry_refuses_leaves_the_table_out_until_it_is_accepted()
    {
        await CreateAsync("tables=items", "encoding=avro");
        await Scan.ScanAsync("items");

        await Shop.RunAsync("BEGIN; ALTER TABLE items DROP version; ALTER TABLE items ADD version text DEFAULT 'v1'; COMMIT");

        await Scan.Operator.ExpectAsync("not captured");
        await Shop.RunAsync("ALTER TABLE items RENAME version TO release");
        await Scan.Operator.ExpectEqualAsync(2);
    }

    [Fact]
    public async Task A_truncate_event_in_a_shared_topic_publishes_the_other_table_again()
    {
        await Shop.RunAsync("CREATE TABLE more (id integer PRIMARY KEY, name text, version int); INSERT INTO more VALUES (9, 'kiwi', 1)");
        await CreateAsync("tables=items,more", $"route={Scan.Name}.all");
        await Scan.ScanAsync("items", "more");

        await Scan.SetAsync("key.items=id,version");
        await Scan.ScanAsync("items");
        await Scan.ScanAsync("more");

        Assert.Equal(await Shop.RowsAsync("SELECT * FROM items UNION SELECT * FROM more"), await Scan.CopyAsync("all"));
    }
}
