using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using static ActorBroker.Connect.Tests.MySql.MySqlHarness;

namespace ActorBroker.Connect.Tests.MySql;

/// <summary>Which tables are published, and that they do not depend on each other.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MySqlSelectionTests(MySqlServers servers, SharedHarness shared) : MySqlTests(servers, shared)
{
    private const string Cards = $"{Items} CREATE TABLE cards LIKE items; INSERT INTO cards VALUES (1, 'secret');";
    private static readonly ClientProgram Toolkit = new(
        "Percona Toolkit", "apt-get install -y percona-toolkit", () => Task.FromResult(File.Exists("/usr/bin/pt-online-schema-change")));

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task Percona_Toolkit_publishes_no_working_table_and_raises_no_alarm(string kind)
    {
        await Toolkit.RequireAsync();
        var longName = new string('c', 62);
        await using var capture = await StartAsync(kind, $"{Cards} CREATE TABLE {longName} LIKE cards", "exclude-tables=c*,percona.*");
        await capture.RunAsync($"INSERT INTO {longName} SELECT * FROM cards; CREATE TABLE _cards_gho AS SELECT * FROM cards");

        await RunAsync("pt-online-schema-change", "cards", "--execute", "--alter=ADD n int", "--no-drop-old-table");
        await RunAsync("pt-online-schema-change", longName, "--execute", "--alter=ADD n int", "--no-drop-old-table");
        await RunAsync("pt-online-schema-change", "items", "--execute", "--alter=ADD n int DEFAULT 5");
        await RunAsync("pt-table-checksum", "items", $"--databases={capture.Name}");

        await capture.ExpectHealthyAsync(1);
        await capture.ExpectAsync("items", "r{id:1,body:a}", "t", "r{id:1,body:a,n:5}");
        var topics = (await capture.Connect.Client.Admin.ListTopicsAsync()).Select(topic => topic.Name);
        Assert.Equal([capture.TopicOf("items")], topics.Where(name => name.StartsWith(capture.TopicOf(""), StringComparison.Ordinal)));

        async Task RunAsync(string tool, string table, params string[] options)
        {
            var address = $"h=127.0.0.1,P={capture.Server.Port},u=root,D={capture.Name},t={table}";
            var (exitCode, output) = await ChildProcess.RunAsync(
                tool, ["--no-version-check", "--recursion-method=none", .. options, address], ConnectHarness.TimeLimit);
            Assert.True(exitCode == 0, output);
        }
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task A_table_with_the_name_of_a_working_table_is_captured_if_it_is_named_or_was_captured_before(string kind)
    {
        await using var capture = await StartAsync(kind, "CREATE TABLE _prices_old (id int PRIMARY KEY)", "tables=_prices_old");

        await capture.StartAsync("tables=*");
        await capture.RunAsync("INSERT INTO _prices_old VALUES (1)");

        await capture.ExpectAsync("_prices_old", "c{id:1}");
        await capture.ResetAsync();
        await capture.ExpectAsync("_prices_old", "c{id:1}", "t", "r{id:1}");
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MariaDb)]
    public async Task A_new_table_whose_topic_would_collide_is_skipped(string kind)
    {
        await using var capture = await StartAsync(kind, "CREATE TABLE t_old (id int PRIMARY KEY)");

        await capture.RunAsync("CREATE TABLE `t.old` LIKE t_old; INSERT INTO `t.old` VALUES (7)");
        await capture.ExpectAlarmAsync("would share the topic");
        await capture.RunAsync("INSERT INTO t_old VALUES (1)");

        await capture.ExpectAsync("t_old", "c{id:1}");
        await capture.ResetAsync();
        await capture.ExpectAsync("t_old", "c{id:1}", "t", "r{id:1}");
        await capture.RunAsync("RENAME TABLE `t.old` TO older");
        await capture.ExpectHealthyAsync(2);
    }

    [SkippableTheory]
    [InlineData(MySqlServers.MySql, "ENGINE = MyISAM", "ENGINE = InnoDB")]
    [InlineData(MySqlServers.MariaDb, "ADD SYSTEM VERSIONING", "DROP SYSTEM VERSIONING")]
    [InlineData(MySqlServers.MariaDb, "MODIFY body text COMPRESSED", "MODIFY body text")]
    public async Task A_table_that_cannot_be_captured_for_a_while_is_read_again_and_does_not_stop_the_others(
        string kind, string damage, string remedy)
    {
        await using var capture = await StartAsync(kind, Cards, "tables=items,cards");

        await capture.RunAsync($"ALTER TABLE cards {damage}; UPDATE cards SET id = 2; INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAlarmAsync("not captured");
        await capture.StartAsync("snapshot-request.cards=1");
        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}");
        if (!capture.Server.IsMariaDb) await capture.ResetAsync();
        await capture.RunAsync($"ALTER TABLE cards {remedy}");
        await capture.ExpectHealthyAsync(3);
    }

    [SkippableTheory]
    [MemberData(nameof(Kinds))]
    public async Task Without_automatic_snapshots_statements_in_another_database_are_an_alarm_unless_it_is_excluded(string kind)
    {
        await using var capture = await StartAsync(kind, Items, "on-schema-change=go-on");
        var other = await capture.Server.CreateAsync(
            $"{Cards} CREATE TRIGGER hidden AFTER DELETE ON cards FOR EACH ROW DELETE FROM {capture.Name}.items");

        await other.RunAsync("SET binlog_format = STATEMENT; DELETE FROM cards");
        await capture.RunAsync("INSERT INTO items VALUES (2, 'b')");

        await capture.ExpectAsync("items", "r{id:1,body:a}", "c{id:2,body:b}");
        await capture.RepairAsync($"add {other.Name}.* to exclude-tables", 1);
        await capture.StartAsync($"exclude-tables={other.Name}.*");
        await other.RunAsync("SET binlog_format = STATEMENT; INSERT INTO cards VALUES (1, ''); UPDATE items i, cards SET i.body = 'c'");
        await capture.ExpectHealthyAsync(1);
        await other.RunAsync($"SET binlog_format = STATEMENT; UPDATE cards, {capture.Name}.items i SET i.body = 'd'");
        await capture.ExpectAlarmAsync("binlog_format=ROW");
        await capture.StartAsync("unreadable-changes=snapshot");
        await capture.ExpectHealthyAsync(1);
    }
}
