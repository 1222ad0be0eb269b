using ActorBroker.Connect.Tests.Capture;
using MySqlConnector;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>One table's problem does not stop the others, and its printed remedy gives an equal copy.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlAdmissionTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private const string Partitioning = "ALTER TABLE cards PARTITION BY HASH (id) PARTITIONS 2";
    private const string TableSwap = "ALTER TABLE cards CHANGE pin body text; RENAME TABLE items TO step, cards TO items, step TO cards";
    private const string ColumnSwap = $"ALTER TABLE cards {HiddenColumnScenarios.SwapInPlace}";
    private const string Outbox = "CREATE TABLE outbox (aggregateid int PRIMARY KEY, payload text);";

    [SkippableTheory]
    [InlineData("mask=pin", "RENAME COLUMN pin TO code")]
    [InlineData("encoding=json-schema", "MODIFY pin int")]
    public async Task A_table_whose_records_cannot_be_published_is_left_out(string setting, string change)
    {
        await using var capture = await StartAsync(
            MySqlServers.MariaDb, $"{Items} CREATE TABLE cards (id int PRIMARY KEY, pin text); INSERT INTO cards VALUES (1, '7')", setting);

        await capture.RunAsync($"ALTER TABLE cards {change}; UPDATE cards SET id = 5; INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAlarmAsync("not captured");
        await capture.StartAsync();
        await capture.Connect.ReadAsync(capture.TopicOf("items"), 2);
        Assert.Single(await capture.Connect.ReadAsync(capture.TopicOf("cards"), 1));
        await (setting == "mask=pin" ? capture.StartAsync("mask=pin,code") : SubjectRemedy.FollowAsync(capture.Connect, capture.User));
        await capture.ExpectHealthyAsync(3);
    }

    [SkippableTheory]
    [MemberData(nameof(HiddenColumnScenarios.All), MemberType = typeof(HiddenColumnScenarios))]
    [MemberData(nameof(HiddenColumnScenarios.Moves), MemberType = typeof(HiddenColumnScenarios))]
    [InlineData("mask=pin", "RENAME TO moved, RENAME COLUMN pin TO code", "mask=pin,code")]
    [InlineData("mask=pin", "pause; RENAME TABLE cards TO step, step TO moved; swap; resume", "mask=pin,note")]
    [InlineData("mask=pin", "CHANGE pin note text, CHANGE note pin text AFTER id", "mask=pin,note")]
    [InlineData("mask=pin", "exclude; rename; ADD pin text AFTER id; include", "mask=pin,code")]
    public async Task A_hidden_column_is_not_published_under_another_name(string rule, string steps, string remedy)
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, Items + HiddenColumnScenarios.Cards, rule);
        await capture.AwaitStampAsync("items");    // in its first second, a table cannot be recognized after a reset

        await HiddenColumnScenarios.ExpectHiddenAsync(capture.Connect, capture.Name, capture.Name, capture.RunAsync, steps, remedy);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, HiddenColumnScenarios.SwapInPlace), InlineData(MySqlServers.MySql, HiddenColumnScenarios.SwapInPlace)]
    [InlineData(MySqlServers.MariaDb, "DROP note; CHANGE pin note text"), InlineData(MySqlServers.MySql, "swap")]
    [InlineData(MySqlServers.MariaDb, "swap", Partitioning), InlineData(MySqlServers.MySql, "swap", Partitioning)]
    public async Task A_hidden_column_that_was_altered_before_a_reset_is_not_published(string kind, string steps, string setup = "")
    {
        await using var capture = await StartAsync(kind, Items + HiddenColumnScenarios.Cards + setup, "mask=pin");
        await capture.AwaitStampAsync("cards");

        await HiddenColumnScenarios.ExpectHiddenAsync(
            capture.Connect, capture.Name, capture.Name, capture.RunAsync, $"pause; {steps}; reset; resume", "mask=pin,note");
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb, TableSwap, true)]
    [InlineData(MySqlServers.MariaDb, TableSwap, false), InlineData(MySqlServers.MySql, TableSwap, false)]
    [InlineData(MySqlServers.MariaDb, ColumnSwap, false), InlineData(MySqlServers.MySql, ColumnSwap, false)]
    public async Task A_hidden_column_that_unseen_statements_have_moved_is_not_published(string kind, string change, bool resets)
    {
        await using var capture = await StartAsync(
            kind, $"{Items} {HiddenColumnScenarios.Cards} CREATE TABLE other (id int PRIMARY KEY)", "mask=pin");
        await capture.AwaitStampAsync("other");
        var table = change == TableSwap ? "items" : "cards";

        await capture.RunAsync("UPDATE cards SET note = 'a'");
        await capture.ChangesAsync("cards", 2);
        if (change == TableSwap) await capture.User.RunAsync("pause");
        await capture.RunAsync(
            $"SET sql_log_bin = {resets}; {change}; SET sql_log_bin = 1; UPDATE cards SET id = 5; UPDATE items SET id = 5");
        if (resets) await capture.User.ResetAsync();
        if (change == TableSwap) await capture.User.RunAsync("resume");

        var confirmation = HiddenColumnScenarios.ConfirmationIn(await capture.User.ExpectAsync($"{table} may have been altered"));
        await capture.RunAsync("INSERT INTO other VALUES (1)");
        await capture.ChangesAsync("other", 1);
        await capture.User.RunAsync("restart", "--set", change == TableSwap ? "mask=pin,body" : "mask=pin,note", "--set", confirmation);
        await capture.User.ExpectEqualAsync(1, 1, 1);
        Assert.DoesNotMatch("secret", string.Concat(await capture.ChangesAsync(table, 3)));
    }

    [SkippableTheory]
    [InlineData("ADD city text NOT NULL"), InlineData("ADD city text; UPDATE cards SET city = 'a'")]
    public async Task A_hidden_column_is_not_published_when_a_logged_statement_follows_an_unlogged_swap(string logged)
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, HiddenColumnScenarios.Cards, "mask=pin");
        await capture.PauseAsync();

        await capture.RunAsync($"SET sql_log_bin = 0; {HiddenColumnScenarios.Swap}; SET sql_log_bin = 1; ALTER TABLE cards {logged}");
        await capture.PutAsync();

        await capture.User.ExpectAsync("masked values of pin to the column note");
        await capture.StartAsync("mask=pin,note");
        await capture.ExpectHealthyAsync(1);
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_rebuild_that_is_logged_late_releases_its_table_when_it_ends(string kind)
    {
        await using var capture = await StartAsync(kind, $"{Items} {HiddenColumnScenarios.Cards}", "mask=pin");
        await capture.AwaitStampAsync("cards");
        var other = $"{capture.Database.Name}_other";
        await capture.RunAsync($"CREATE DATABASE {other}; CREATE TABLE {other}.busy (id int PRIMARY KEY)");
        await using var blocker = capture.Database.Open();
        await blocker.QueryAsync($"BEGIN; SELECT * FROM {other}.busy", default);
        var rebuild = capture.RunAsync($"OPTIMIZE TABLE cards, {other}.busy");
        await Eventually.GetAsync(
            () => capture.RunAsync("SELECT count(*) FROM information_schema.PROCESSLIST WHERE DB = SCHEMA() AND STATE LIKE '%data lock'"),
            waiting => waiting != "0");
        await capture.RunAsync("UPDATE cards SET note = 'a'");
        await capture.User.ExpectAsync("cards may have been altered");

        await blocker.QueryAsync("COMMIT", default);
        await rebuild;

        await capture.User.ExpectEqualAsync(1, 1);
    }

    [SkippableFact]
    public async Task A_later_rebuild_does_not_explain_an_unlogged_swap()
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, $"{Items} {HiddenColumnScenarios.Cards}", "mask=pin");
        await capture.AwaitStampAsync("cards");
        await capture.RunAsync($"SET sql_log_bin = 0; {ColumnSwap}; SET sql_log_bin = 1; UPDATE cards SET id = 5");
        var alarm = await capture.User.ExpectAsync("cards may have been altered");

        await capture.RunAsync("DO SLEEP(1); OPTIMIZE TABLE cards; INSERT INTO items VALUES (2, 'b')");

        await capture.ChangesAsync("items", 2);
        await capture.User.RunAsync("restart");
        await Eventually.GetAsync(() => capture.User.ExpectAsync("cards may have been altered"), renewed => renewed != alarm);
        Assert.DoesNotMatch("secret", string.Concat(await capture.ChangesAsync("cards", 1)));
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task Logged_statements_that_renew_a_table_with_hidden_columns_need_no_remedy(string kind)
    {
        await using var capture = await StartAsync(kind, HiddenColumnScenarios.Cards, "mask=pin");
        string[] changes = ["CREATE INDEX i ON cards (id)", "OPTIMIZE TABLE cards", "TRUNCATE cards", "ALTER TABLE cards ADD c int FIRST"];
        foreach (var change in changes)
        {
            await capture.AwaitStampAsync("cards");
            await capture.PauseAsync();

            await capture.RunAsync($"DELETE FROM cards; {change}; INSERT INTO cards (id) VALUES (1)");
            await capture.StartAsync();

            await capture.ExpectHealthyAsync(1);
        }
    }

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_confirmation_of_hidden_columns_holds_for_one_alteration(string kind)
    {
        await using var capture = await StartAsync(kind, HiddenColumnScenarios.Cards, "mask=pin");
        foreach (var column in (string[])["city", "street"])
        {
            await capture.AwaitStampAsync("cards");
            await capture.User.ResetAsync();
            await capture.User.ExpectEqualAsync(1);
            await capture.User.RunAsync("pause");
            await capture.RunAsync($"ALTER TABLE cards ADD {column} text");
            await capture.User.ResetAsync();
            await capture.User.TryAsync("resume");

            // A refused reset is undone, so the confirmation must hold for the next one.
            await capture.User.ResetAsync(HiddenColumnScenarios.ConfirmationIn(await capture.User.ExpectAsync("may have been altered")));
            await capture.User.ExpectEqualAsync(1);
        }
    }

    [SkippableTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_renamed_column_of_the_filter_reveals_no_row(bool isOnlyTable)
    {
        await using var capture = await StartFilteredAsync(isOnlyTable);

        await FilterScenariosOf(capture).ExpectRenameNoticedAsync(isOnlyTable ? [] : [1]);
    }

    [SkippableFact]
    public async Task A_filter_that_names_the_new_column_in_advance_continues_through_the_rename()
    {
        await using var capture = await StartFilteredAsync(isOnlyTable: true);

        await FilterScenariosOf(capture).ExpectPreparedRenameToContinueAsync();
    }

    [SkippableFact]
    public async Task A_filter_that_names_no_column_is_refused()
    {
        await using var capture = await StartFilteredAsync(isOnlyTable: true);

        await FilterScenariosOf(capture).ExpectMisspelledColumnReportedAsync();
    }

    [SkippableFact]
    public async Task A_mask_that_names_no_column_publishes_nothing()
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, Items);

        await HiddenColumnScenarios.ExpectInexactMaskAsync(capture.Connect, capture.Name, capture.Name, capture.RunAsync);
    }

    [SkippableFact]
    public async Task The_remedy_for_a_dropped_masked_column_unmasks_no_other_table()
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, HiddenColumnScenarios.TwoTables, "mask=pin");

        await HiddenColumnScenarios.ExpectOthersHiddenAsync(capture.Connect, capture.Name, capture.Name, capture.RunAsync);
    }

    [SkippableTheory]
    [InlineData("ALTER TABLE cards ADD city text AFTER id, RENAME COLUMN note TO remark")]
    [InlineData("ALTER TABLE cards DROP pin")]
    [InlineData("""
        CREATE TABLE _cards_new (id int PRIMARY KEY, city text, pin text, note text); INSERT INTO _cards_new (id) VALUES (1);
        RENAME TABLE cards TO _cards_old, _cards_new TO cards
        """)]
    public async Task An_alteration_that_reveals_no_masked_column_needs_no_remedy(string change)
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, HiddenColumnScenarios.Cards, "mask=pin");

        await capture.RunAsync(change);

        await capture.ExpectHealthyAsync(1);
        await capture.AwaitStampAsync("cards");
        await capture.ResetAsync();
        await capture.ExpectHealthyAsync(1);
    }

    [SkippableTheory]
    [InlineData("DROP TABLE outbox", Outbox)]
    [InlineData("SET binlog_format = STATEMENT; INSERT INTO outbox VALUES (1, 'x'); DELETE FROM outbox", "DO 0")]
    [InlineData("ALTER TABLE outbox CHANGE payload p text; INSERT INTO outbox VALUES (1, 'x')", "ALTER TABLE outbox CHANGE p payload text")]
    public async Task A_broken_outbox_is_a_loss_that_no_snapshot_ends(string damage, string remedy)
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, Items + Outbox, "outbox=outbox", "outbox-topic={topic}");

        await capture.RunAsync($"{damage}; INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAlarmAsync("events of the outbox");
        await capture.ChangesAsync("items", 2);
        await capture.RunAsync(remedy);
        await capture.StartAsync("snapshot-request.*=1");
        await capture.VerifyAsync(2);

        // A dropped outbox is also reported as a dropped table, until the connector has seen it return.
        await capture.User.ExpectAsync($"accept {capture.Name} outbox`");
        await capture.User.FollowAsync("events of the outbox");
        await capture.User.ExpectEqualAsync(2, 0);
    }

    [SkippableFact]
    public async Task A_busy_table_without_a_key_is_left_out_until_the_user_may_lock_it()
    {
        await using var capture = await CreateAsync(MySqlServers.MySql, $"{Items} CREATE TABLE bag (n int); INSERT INTO bag VALUES (0)");
        var user = $"{capture.Name}@localhost";
        await capture.RunAsync($"""
            CREATE USER {user}; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {user}; GRANT SELECT ON {capture.Name}.* TO {user}
            """);
        await using var proxy = new LoadBalancer(capture.Server.Port) { OnRequest = WriteAsSnapshotBeginsAsync };

        await capture.PutAsync($"from={capture.Database.Address};Username={capture.Name};Port={proxy.Port}");

        await capture.ExpectAlarmAsync("GRANT LOCK TABLES");
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");
        await capture.ChangesAsync("items", 2);
        await capture.FollowSqlAsync("GRANT LOCK TABLES");
        await capture.ChangesAsync("bag", 1);
        await capture.ReconnectAsync();
        await capture.ExpectHealthyAsync(2 + int.Parse(await capture.RunAsync("SELECT count(*) FROM bag"), null));

        async Task WriteAsSnapshotBeginsAsync(string request)
        {
            if (!request.Contains("WITH CONSISTENT SNAPSHOT", StringComparison.Ordinal)) return;
            try
            {
                await capture.RunAsync("SET lock_wait_timeout = 1; INSERT INTO bag VALUES (1)");
            }
            catch (MySqlException held) when (held.ErrorCode == MySqlErrorCode.LockWaitTimeout)
            {
                // The connector holds the writers until this request is answered.
            }
        }
    }

    [SkippableFact]
    public async Task A_table_with_an_old_temporal_format_is_captured_once_it_is_rebuilt()
    {
        await using var capture = await StartAsync(MySqlServers.MariaDb, Items);
        try
        {
            await capture.RunAsync("""
                SET GLOBAL mysql56_temporal_format = OFF; CREATE TABLE visits (id int PRIMARY KEY, at datetime(3));
                INSERT INTO visits VALUES (1, NOW(3))
                """);

            await capture.FollowSqlAsync("SET GLOBAL mysql56_temporal_format");

            await capture.ExpectHealthyAsync(2);
        }
        finally
        {
            await capture.RunAsync("SET GLOBAL mysql56_temporal_format = ON");
        }

        await capture.RunAsync("UPDATE visits SET at = '2026-01-02 03:04:05.678'");
        await capture.ExpectHealthyAsync(2);
    }

    private static FilterColumnScenarios FilterScenariosOf(MySqlHarness capture) =>
        new(capture.Connect, capture.Name, capture.Name, capture.RunAsync);

    private Task<MySqlHarness> StartFilteredAsync(bool isOnlyTable) =>
        StartAsync(MySqlServers.MariaDb, FilterColumnScenarios.Jobs + (isOnlyTable ? "" : Items), FilterColumnScenarios.Filter);
}
