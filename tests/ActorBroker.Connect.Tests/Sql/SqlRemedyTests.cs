using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Messages;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>Follows the remedies that a SQL sink prints, to an equal copy.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SqlRemedyTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : SqlTargetTests(servers, postgres, shared)
{
    private const string One = """{"v":1}""";

    [SkippableTheory, MemberData(nameof(Kinds))]
    public async Task A_table_that_cannot_be_written_keeps_its_records_while_the_others_continue(string kind)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync($"CREATE TABLE {copy.Name}_bad (id int PRIMARY KEY, owner int NOT NULL)");
        foreach (var topic in (string[])[copy.Name, $"{copy.Name}_bad"]) await Harness.ProduceAsync(topic, Change(1, One));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectAsync("owner");

        foreach (var topic in (string[])[copy.Name, $"{copy.Name}_bad"]) await Harness.ProduceAsync(topic, Change(2, One));

        Assert.True(await sink.VerifyAsync() is [{ Equal: 2 }, { Error: not null }]);
        await copy.RunAsync($"ALTER TABLE {copy.Name}_bad DROP COLUMN owner");
        await sink.ExpectCopiedAsync(4);
    }

    [SkippableTheory]
    [InlineData("mariadb", "ALTER TABLE $ ENGINE=MyISAM", "ENGINE=InnoDB", "ALTER TABLE $ ENGINE=InnoDB")]
    [InlineData("mariadb", "ALTER TABLE $ DROP PRIMARY KEY, ADD PRIMARY KEY (v)", "restore it",
        "ALTER TABLE $ DROP PRIMARY KEY, ADD PRIMARY KEY (id)")]
    public async Task A_change_of_the_table_is_noticed_while_running_and_can_be_undone(string kind, string change, string text, string undo)
    {
        var copy = await CreateAsync(kind);
        await using var sink = await StartAsync(copy);

        await copy.RunAsync(change.Replace("$", copy.Name, StringComparison.Ordinal));
        await Harness.ProduceAsync(copy.Name, Change(2, One));

        await sink.ExpectAsync(text);
        await copy.RunAsync(undo.Replace("$", copy.Name, StringComparison.Ordinal));
        await sink.ExpectCopiedAsync(2);
    }

    [Fact]
    public async Task A_table_that_is_dropped_and_created_again_stays_stopped_until_the_loss_is_accepted()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);
        await copy.RunAsync($"DROP TABLE {copy.Name}");
        await sink.ExpectAsync("was dropped");

        await copy.RunAsync($"CREATE TABLE {copy.Name} (id PRIMARY KEY, v, _origin text)");
        await Harness.ProduceAsync(copy.Name, Change(1, One));

        Assert.Contains("connect accept", (await sink.TryAsync("restart")).Error, StringComparison.Ordinal);
        await sink.RunAsync("accept");
        await sink.ExpectCopiedAsync(1);
    }

    [Fact]
    public async Task A_mistaken_address_leaves_no_loss_behind()
    {
        await using var sink = await StartAsync(await CreateAsync("sqlite"));

        Assert.Contains("left as it was", (await sink.TryAsync("restart", "--set", "to=sqlite:other.db")).Error, StringComparison.Ordinal);

        await sink.ExpectCopiedAsync(1);
    }

    [Fact]
    public async Task A_deleted_file_is_noticed_while_running()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);

        foreach (var file in Directory.GetFiles(copy.Folder, $"{copy.Name}.db*").OrderDescending()) File.Delete(file);

        await sink.ExpectAsync("--reset");
        await sink.ResetAsync();
        await sink.ExpectCopiedAsync(1);
    }

    [Fact]
    public async Task A_column_that_is_dropped_and_added_again_is_an_alarm_until_the_table_is_rebuilt()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);
        await copy.RunAsync($"ALTER TABLE {copy.Name} DROP v");
        await Harness.ProduceAsync(copy.Name, Change(2, One));
        await sink.ExpectAsync("add it again");

        await copy.RunAsync($"ALTER TABLE {copy.Name} ADD v");

        var status = await sink.StatusAsync(status => status is { State: ConnectorState.Running, Records: 2, Lag.Alarm: not null });
        Assert.Contains("column v", status.Lag!.Alarm, StringComparison.Ordinal);
        await sink.FollowAllAsync("column v", () => copy.RunAsync($"DELETE FROM {copy.Name}"));
        await sink.ExpectCopiedAsync(2);
    }

    [SkippableTheory]
    [InlineData("sqlite", "late", ""), InlineData("postgres", "late", ""), InlineData("mariadb", "v", "AFTER id")]
    [InlineData("sqlite", "v", "DEFAULT 7"), InlineData("postgres", "v", "DEFAULT 7"), InlineData("mysql", "v", "DEFAULT 7")]
    public async Task A_column_that_is_replaced_between_two_checks_is_a_loss(string kind, string column, string options)
    {
        var copy = await CreateAsync(kind);
        await using var sink = await StartAsync(copy);
        await Harness.ProduceAsync(copy.Name, Change(2, """{"v":2,"late":2}"""));
        await sink.ExpectCopiedAsync(2);
        await sink.RunAsync("pause");

        await copy.RunAsync($"ALTER TABLE {copy.Name} DROP {column}; ALTER TABLE {copy.Name} ADD {column} bigint {options}");
        await Harness.ProduceAsync(copy.Name, Change(3, """{"v":3,"late":3}"""));
        await sink.RunAsync("resume");

        Assert.NotNull((await sink.StatusAsync(status => status is { Records: 1, Lag.Amount: 0 })).Lag!.Alarm);
        await sink.FollowAllAsync($"column {column}", () => copy.RunAsync($"DELETE FROM {copy.Name}"));
        await sink.ExpectCopiedAsync(3);
    }

    [Fact]
    public async Task A_dropped_column_can_be_left_out_with_pick()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);
        await copy.RunAsync($"ALTER TABLE {copy.Name} DROP v");
        await Harness.ProduceAsync(copy.Name, Change(2, """{"v":1,"w":1}"""));
        await sink.ExpectAsync("setting pick");

        await sink.RunAsync("accept", "--set", "pick=id,w");

        await sink.ExpectCopiedAsync(2);
    }

    [Fact]
    public async Task A_column_that_was_renamed_in_one_table_is_followed_there_alone()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);
        await copy.RunAsync($"ALTER TABLE {copy.Name} RENAME v TO w");
        foreach (var topic in (string[])[copy.Name, $"{copy.Name}_other"]) await Harness.ProduceAsync(topic, Change(2, One));
        await sink.ExpectAsync($"renames.{copy.Name}.v");

        await sink.RunAsync("accept", "--set", $"renames.{copy.Name}.v=w");

        await sink.ExpectCopiedAsync(3);
        Assert.Equal("1", await copy.RunAsync($"SELECT v FROM {copy.Name}_other"));
    }

    [Fact]
    public async Task A_field_whose_name_is_too_long_is_written_under_another()
    {
        var (copy, name) = (await CreateAsync("sqlite"), new string('n', 64));
        var (key, value) = Typed(1, "int32", "1");
        await Harness.ProduceAsync(copy.Name, (key, value!.Replace("\"v\"", $"\"{name}\"", StringComparison.Ordinal)));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectAsync($"set renames.{copy.Name}.{name}");

        await sink.RunAsync("restart", "--set", $"renames.{copy.Name}.{name}=v");

        await sink.ExpectCopiedAsync(1);
    }

    [SkippableTheory]
    [InlineData("v text, _search int", "search=v", "rename it", "ALTER TABLE $ RENAME _search TO own")]
    [InlineData("v smallint", "retype=on", "Alter the column", "ALTER TABLE $ ALTER v TYPE bigint")]
    public async Task A_column_of_the_user_that_is_in_the_way_can_be_altered(string columns, string setting, string text, string remedy)
    {
        var copy = await CreateAsync("postgres");
        await copy.RunAsync($"CREATE TABLE {copy.Name} (id int PRIMARY KEY, {columns})");
        await Harness.ProduceAsync(copy.Name, Typed(1, "int64", "100000"));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To, setting);
        await sink.ExpectAsync(text);

        await copy.RunAsync(remedy.Replace("$", copy.Name, StringComparison.Ordinal));

        await sink.ExpectCopiedAsync(1);
    }

    [Fact]
    public async Task A_reset_keeps_the_loss_of_a_recreated_topic_while_a_table_of_its_route_has_rows()
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Change(1, One));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To, "route=part{field:v}");
        await sink.ExpectCopiedAsync(1);
        await sink.RunAsync("pause");
        await Harness.Client.Admin.DeleteTopicAsync(copy.Name);
        await Harness.ProduceAsync(copy.Name, Change(2, """{"v":2}"""));
        await sink.TryAsync("resume");

        for (var round = 0; round < 2; round++)
        {
            await sink.FollowAllAsync("created again", () => copy.RunAsync("DROP TABLE IF EXISTS part2"));
            Assert.NotNull((await sink.StatusAsync(status => status is { Records: 1, Lag.Amount: 0 })).Lag!.Alarm);
        }

        await sink.FollowAllAsync("created again", () => copy.RunAsync("DROP TABLE part1; DROP TABLE part2"));
        await sink.ExpectCopiedAsync(1);
    }

    [SkippableFact]
    public async Task A_reset_writes_the_change_that_was_a_dead_letter()
    {
        var copy = await CreateAsync("postgres");
        await copy.RunAsync($"CREATE TABLE {copy.Name} (id int PRIMARY KEY, v int, CONSTRAINT once CHECK (id = 1))");
        await using var sink = await StartAsync(copy);
        await Harness.ProduceAsync(copy.Name, Change(2, One));
        await sink.ExpectAsync("dead letter");

        await copy.RunAsync($"ALTER TABLE {copy.Name} DROP CONSTRAINT once; TRUNCATE {copy.Name}");
        await sink.ResetAsync();

        await sink.ExpectCopiedAsync(2);
    }

    [SkippableTheory]
    [InlineData("mariadb", "MODIFY id varchar(20) COLLATE utf8mb4_bin"), InlineData("postgres", "ALTER id TYPE text")]
    public async Task Keys_that_the_table_cannot_tell_apart_wait_with_an_alarm_for_a_binary_collation(string kind, string remedy)
    {
        var copy = await CreateAsync(kind);
        await CreateCaselessAsync(copy, kind, copy.Name);
        await Harness.ProduceAsync(copy.Name, ("""{"id":"a"}""", Change(0, One).Item2), ("""{"id":"A"}""", Change(0, One).Item2));
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To, "tasks=2");
        await sink.ExpectAsync("binary collation");

        await copy.RunAsync($"ALTER TABLE {copy.Name} {remedy}");

        await sink.ExpectCopiedAsync(2);
    }

    [Theory]
    [InlineData(".x", "id", "routes.TOPIC", "routes.$.x=other"), InlineData("-x", "ident", "renames.", "renames.$-x.ident=id")]
    [InlineData("_and_a_name_that_is_longer_than_that_of_any_table_can_be", "id", "setting route", "routes.$#=short")]
    public async Task The_setting_that_an_error_names_lets_its_topic_continue(string suffix, string key, string text, string setting)
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy, "-x");
        await Harness.ProduceAsync(copy.Name + suffix, ($$"""{"{{key}}":2}""", Change(0, One).Item2));
        await sink.ExpectAsync(text);

        setting = setting.Replace("$", copy.Name, StringComparison.Ordinal).Replace("#", suffix, StringComparison.Ordinal);
        await sink.RunAsync("restart", "--set", setting);

        await sink.ExpectCopiedAsync(2);
    }

    [SkippableTheory, InlineData("postgres", "json"), InlineData("mariadb", "avro")]
    public async Task The_remedy_for_a_renamed_key_harms_no_other_table(string kind, string encoding)
    {
        var (copy, source) = (await CreateAsync(kind), await CreateAsync("postgres"));
        await source.RunAsync("""
            CREATE TABLE users (id int PRIMARY KEY); CREATE TABLE orders (id int PRIMARY KEY, user_id int);
            INSERT INTO users VALUES (1), (2), (3); INSERT INTO orders VALUES (1, 1)
            """);
        await using var capture = new RemedyDriver(Harness, $"{copy.Name}s");
        await Harness.CreateAsync($"{copy.Name}s", "postgres", $"from{source.To[2..]}", "tables=public.*", $"encoding={encoding}");
        await capture.StatusAsync(status => status.Records == 4);
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.ExpectCopiedAsync(4);
        await source.RunAsync("ALTER TABLE users RENAME id TO user_id; INSERT INTO users VALUES (4)");

        await sink.FollowAsync("was renamed");

        await source.RunAsync("DELETE FROM users WHERE user_id = 2; INSERT INTO orders VALUES (2, 4)");
        await Eventually.GetAsync(
            () => copy.RunAsync($"SELECT (SELECT sum(id) FROM {copy.Name}s_public_users), sum(user_id) FROM {copy.Name}s_public_orders"),
            sums => sums == "8|5", ConnectHarness.TimeLimit);
        await sink.ExpectCopiedAsync(5);
    }

    [Fact]
    public async Task A_topic_that_is_created_again_stops_only_its_own_table()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);
        await Harness.Client.Admin.DeleteTopicAsync(copy.Name);

        foreach (var topic in (string[])[copy.Name, $"{copy.Name}_other"]) await Harness.ProduceAsync(topic, Change(2, One));

        await sink.ExpectAsync("is stopped: topic");
        Assert.True(await sink.VerifyAsync() is [{ Error: not null }, { Equal: 1 }]);
        await copy.RunAsync($"DELETE FROM {copy.Name}");
        await sink.ResetAsync();
        await sink.ExpectCopiedAsync(2);
    }

    [Fact]
    public async Task An_offset_beyond_the_log_stays_an_alarm_when_the_log_has_grown()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await StartAsync(copy);
        var paused = await Harness.PauseAsync((await Harness.Catalog.ListAsync())[copy.Name]);
        await Harness.Catalog.PositionsOf(paused).WriteAsync($"{copy.Name}-0", "2", default);
        await Harness.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Run });
        await sink.ExpectAsync("--reset");

        await Harness.ProduceAsync(copy.Name, Change(2, One), Change(3, One));

        await sink.StatusAsync(status => status is { State: ConnectorState.Running, Records: 1, Lag.Alarm: not null });
        await sink.FollowAllAsync("has lost records", () => copy.RunAsync($"DELETE FROM {copy.Name}"));
        await sink.ExpectCopiedAsync(3);
    }

    [SkippableFact]
    public async Task Changes_that_were_deleted_unread_come_back_with_a_reset_and_a_snapshot()
    {
        var copy = await CreateAsync("postgres");
        var (source, partition) = ($"{copy.Name}s", new TopicPartition($"{copy.Name}s.public.t", 0));
        await copy.RunAsync("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)");
        var capture = await Harness.CreateAsync(source, "postgres", $"from{copy.To[2..]}", "tables=t");
        await Harness.ReadAsync(partition.Topic, 2);
        await using var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To, "route=copied");
        await sink.ExpectCopiedAsync(2);
        await sink.RunAsync("pause");
        await copy.RunAsync("UPDATE t SET id = 3 WHERE id = 1");
        await Harness.Client.Admin.DeleteRecordsAsync(partition, (await Harness.ReadAsync(partition.Topic, 5))[^1].Offset);
        await sink.TryAsync("resume");

        await sink.FollowAllAsync("deleted before they were read", () => copy.RunAsync("TRUNCATE copied"));

        await Eventually.GetAsync(() => copy.RunAsync("SELECT id FROM copied ORDER BY id"), ids => ids == "2\n3", ConnectHarness.TimeLimit);
        await sink.ExpectHealthyAsync();
        await Harness.Catalog.PutAsync(capture with { Goal = ConnectorGoal.Delete });
    }

    /// <summary>Starts a sink, and waits until it has written one row.</summary>
    private async Task<RemedyDriver> StartAsync(SqlCopy copy, string suffix = "")
    {
        await Harness.ProduceAsync(copy.Name + suffix, Change(1, One));
        var sink = await RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", copy.To);
        await sink.StatusAsync(status => status.Records == 1);
        return sink;
    }
}
