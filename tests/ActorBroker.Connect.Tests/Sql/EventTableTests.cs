using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Running;
using static ActorBroker.Connect.Tests.Support.SinkDriver;

namespace ActorBroker.Connect.Tests.Sql;

/// <summary>Whether a sink appends events or updates rows.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class EventTableTests(MySqlServers servers, PostgresServer postgres, SharedHarness shared)
    : SqlTargetTests(servers, postgres, shared)
{
    private static readonly (string?, string?)[] Clicks = [Click("ada", 1), Click("ada", 2), Click("bob", 3), Click("ada", 2)];

    [Theory]
    [InlineData(false, "tasks=1", "1 2 2 3"), InlineData(true, "tasks=1", "2 3"), InlineData(false, "mode=upsert", "2 3")]
    [InlineData(true, "mode=append", "1 2 2 3"), InlineData(false, "key=messageId", "1 2 3"), InlineData(true, "keys.$=n", "1 2 3")]
    [InlineData(false, "modes.$=upsert", "2 3"), InlineData(false, "moved-rows=delete", "2 3")]
    public async Task The_topic_decides_unless_a_setting_does(bool isCompacted, string setting, string rows)
    {
        var copy = await CreateAsync("sqlite");
        if (isCompacted) await Harness.CompactAsync(copy.Name);
        await Harness.ProduceAsync(copy.Name, Clicks);

        await using var sink = await StartAsync(copy, setting.Replace("$", copy.Name, StringComparison.Ordinal));

        await sink.ExpectCopiedAsync(rows.Split(' ').Length);
        Assert.Equal(rows, await ColumnAsync(copy, "n"));
    }

    [Fact]
    public async Task An_event_keeps_its_record_key_and_its_own_fields_of_the_same_names()
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(
            copy.Name, Row(1, """{"_key":"a"}"""), Row(1, """{"id":2}"""), ("ada", """{"_record_key":"b"}"""), (null, "{}"), ("ada", null));

        await using var sink = await StartAsync(copy);

        await sink.ExpectCopiedAsync(5);
        Assert.Equal(
            "1|a||\n2||{\"id\":1}|\n||ada|b\n|||\n||ada|",
            await copy.RunAsync($"SELECT id, _key_, _record_key, _record_key_ FROM {copy.Name} ORDER BY _key"));
    }

    [Theory, InlineData("mask=userId", "0"), InlineData("pick=n", "0"), InlineData("mask=messageId", "4")]
    public async Task A_record_key_that_repeats_a_hidden_field_is_left_out(string setting, string columns)
    {
        var copy = await CreateAsync("sqlite");
        await copy.RunAsync($"CREATE TABLE {copy.Name} (_key text PRIMARY KEY, _record_key text)");
        await Harness.ProduceAsync(copy.Name, Clicks);

        await using var sink = await StartAsync(copy, setting);

        await sink.ExpectCopiedAsync(4);
        Assert.Equal(columns, await copy.RunAsync($"SELECT count(_record_key) FROM {copy.Name}"));
    }

    [Theory, InlineData("mode=auto", 1), InlineData("key=v", 1), InlineData("mode=append", 4)]
    public async Task Change_events_update_rows_unless_they_are_to_be_appended(string setting, int rows)
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Change(1, """{"v":1}"""), Change(1, """{"v":2}"""), Change(2, """{"v":3}"""), Row(2, null));

        await using var sink = await StartAsync(copy, setting);

        await sink.ExpectCopiedAsync(rows);
    }

    [Fact]
    public async Task A_tombstone_before_the_first_event_does_not_choose_the_key()
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Row(1, null));
        await using var sink = await StartAsync(copy);
        await sink.StatusAsync(status => status.Records == 1);

        await Harness.ProduceAsync(copy.Name, Row(1, """{"n":1}"""), Row(1, """{"n":2}"""));

        await sink.StatusAsync(status => status.Records == 3);
        Assert.Equal("1 2", await ColumnAsync(copy, "n"));
    }

    [SkippableTheory]
    [InlineData("sqlite", "messageId"), InlineData("postgres", "messageId"), InlineData("postgres", "\"messageId\"")]
    [InlineData("mariadb", "messageId")]
    public async Task A_table_of_the_user_identifies_events_by_its_primary_key(string kind, string key)
    {
        var copy = await CreateAsync(kind);
        await copy.RunAsync($"CREATE TABLE {copy.Name} ({key} varchar(40) PRIMARY KEY, userId text NOT NULL)");
        await Harness.ProduceAsync(copy.Name, [.. Clicks, ("ada", """{"userId":"ada"}""")]);

        await using var sink = await StartAsync(copy);

        Assert.Equal("""{"userId":"ada"}""", Assert.Single(await Harness.ReadAsync($"{copy.Name}-dead-letters", 1)).Value);
        Assert.Equal(("m1 m2 m3", "ada ada bob"), (await ColumnAsync(copy, key), await ColumnAsync(copy, "userId")));
        Assert.True(await sink.VerifyAsync() is [{ Equal: 3, Different: 1 }]);
    }

    [Fact]
    public async Task A_table_whose_key_no_event_has_stops_its_topic_until_it_gets_another()
    {
        var copy = await CreateAsync("sqlite");
        await copy.RunAsync($"CREATE TABLE {copy.Name} (serial int PRIMARY KEY)");
        await Harness.ProduceAsync(copy.Name, Typed(1, "int32", "1"), Typed(1, "int32", "2"));
        await using var sink = await StartAsync(copy);
        Assert.DoesNotContain("delete", await sink.ExpectAsync("a primary key of fields"), StringComparison.Ordinal);

        await copy.RunAsync($"DROP TABLE {copy.Name}; CREATE TABLE {copy.Name} (_key text PRIMARY KEY)");

        await sink.ExpectCopiedAsync(2);
    }

    [Fact]
    public async Task No_remedy_deletes_a_topic_that_no_source_fills()
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Change(1, "{}"), ("""{"a":1,"b":1}""", Change(0, "{}").Item2));
        await using var sink = await StartAsync(copy);
        Assert.DoesNotContain("topics delete", await sink.ExpectAsync("If the key has changed"), StringComparison.Ordinal);

        await Harness.ProduceAsync($"{copy.Name}_new", ("""{"a":1,"b":1}""", Change(0, "{}").Item2));
        await sink.ResetAsync($"topics={copy.Name}_new");

        await sink.ExpectCopiedAsync(1);
    }

    [Fact]
    public async Task The_remedy_for_a_recreated_topic_keeps_the_earlier_events()
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Click("ada", 1));
        await using var sink = await StartAsync(copy);
        await sink.ExpectCopiedAsync(1);
        await Harness.Client.Admin.DeleteTopicAsync(copy.Name);
        await Harness.ProduceAsync(copy.Name, Click("ada", 2));

        Assert.DoesNotContain("empty", await sink.ExpectAsync("created again"), StringComparison.Ordinal);
        await sink.FollowAllAsync("created again");

        await Eventually.GetAsync(() => ColumnAsync(copy, "n"), found => found == "1 2", ConnectHarness.TimeLimit);
    }

    [Theory, InlineData("mode=upsert", "2 3"), InlineData("key=messageId", "1 2 3")]
    public async Task Another_mode_is_refused_until_it_gets_a_new_table(string setting, string rows)
    {
        var copy = await CreateAsync("sqlite");
        await Harness.ProduceAsync(copy.Name, Clicks);
        await using var sink = await StartAsync(copy);
        await sink.ExpectCopiedAsync(4);
        var connector = (await Harness.Catalog.ListAsync())[copy.Name];
        var settings = connector.Settings.Union(ConnectHarness.Settings(setting)).ToDictionary();
        await Harness.Catalog.PutAsync(connector with { Settings = settings });

        await sink.FollowAllAsync("Undo that change");

        await sink.ExpectCopiedAsync(rows.Split(' ').Length);
        Assert.Equal((rows, "1 2 2 3"), (await ColumnAsync(copy, "n", "_new"), await ColumnAsync(copy, "n")));
    }

    [Fact]
    public async Task An_earlier_sink_that_merges_events_keeps_its_table_and_its_remedy_fills_a_new_one()
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await UpgradeAsync(copy, Clicks);
        await sink.ExpectAsync("drops events");
        await Harness.ProduceAsync(copy.Name, Click("bob", 4));
        await Eventually.GetAsync(() => ColumnAsync(copy, "n"), found => found == "2 4", ConnectHarness.TimeLimit);
        Assert.Contains("drops events", Assert.Single(await sink.VerifyAsync()).Error, StringComparison.Ordinal);

        await sink.FollowAsync("To append all");

        await sink.ExpectCopiedAsync(5);
        Assert.Equal(("1 2 2 3 4", "2 4"), (await ColumnAsync(copy, "n", "_new"), await ColumnAsync(copy, "n")));
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task The_alarm_of_an_earlier_sink_ends_if_its_records_are_rows(bool compacts)
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await UpgradeAsync(copy, Clicks);
        await sink.ExpectAsync("drops events");

        if (compacts) await Harness.Client.Admin.AlterConfigsAsync(copy.Name, ConnectHarness.Settings("cleanup.policy=compact"));
        else await sink.FollowAsync("If the records are rows");

        await sink.ExpectCopiedAsync(2);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task An_earlier_sink_of_changes_or_of_records_without_keys_has_no_alarm(bool hasChanges)
    {
        var copy = await CreateAsync("sqlite");
        await using var sink = await UpgradeAsync(copy, hasChanges ? Change(1, "{}") : (null, "{}"));

        await Harness.ProduceAsync(copy.Name, hasChanges ? Change(2, "{}") : (null, "{}"));

        await sink.StatusAsync(status => status.Records == 1);
        await sink.ExpectCopiedAsync(2);
    }

    private static (string?, string?) Click(string user, int n) => (user, $$"""{"userId":"{{user}}","messageId":"m{{n}}","n":{{n}}}""");

    private static async Task<string> ColumnAsync(SqlCopy copy, string name, string suffix = "") =>
        (await copy.RunAsync($"SELECT {name} FROM {copy.Name}{suffix} ORDER BY 1")).Replace('\n', ' ');

    private Task<RemedyDriver> StartAsync(SqlCopy copy, params string[] settings) =>
        RemedyDriver.StartSinkAsync(Harness, copy.Name, "sql", [copy.To, .. settings]);

    /// <summary>Leaves the table and the offsets of release 1.5.0, which always updated rows, and stored no mode and no version.</summary>
    private async Task<RemedyDriver> UpgradeAsync(SqlCopy copy, params (string?, string?)[] records)
    {
        await Harness.ProduceAsync(copy.Name, records);
        var sink = await StartAsync(copy, "mode=upsert");
        await sink.StatusAsync(status => status.Records == records.Length);
        var paused = await Harness.PauseAsync((await Harness.Catalog.ListAsync())[copy.Name]);
        var mode = SinkState.NoteOf(TopicModes.Stored[copy.Name]).Name;
        foreach (var (name, text) in await Harness.Catalog.ReadPositionsAsync(paused, waitsForTransactions: true))
        {
            await Harness.Catalog.PositionsOf(paused).WriteAsync(name, name == mode ? null : text, default);
        }

        var settings = paused.Settings.Where(each => each.Key != "mode").ToDictionary();
        await Harness.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Run, Settings = settings });
        return sink;
    }
}
