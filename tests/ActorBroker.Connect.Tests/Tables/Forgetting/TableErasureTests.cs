using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Log;
using static ActorBroker.Connect.Tests.Tables.Forgetting.ForgettingHarness;

namespace ActorBroker.Connect.Tests.Tables.Forgetting;

public sealed partial class TableErasureTests
{
    private const string Fast = "table.commit.interval.ms=100", ShortDelay = "table.cleanup.delay.ms=100";

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task With_default_settings_the_wait_ends_when_no_file_of_the_table_has_the_key()
    {
        await using var it = await StartAsync();
        await it.WriteAsync("alice");
        await it.Harness.ProduceAsync(Topic, ("bob", """{"mail":"bob@mail"}"""), ("alice", """{"mail":"alice@work"}"""));
        Assert.NotEmpty(await it.FindAsync("alice"));

        (await it.RunAsync($"erase {Topic} alice --wait")).Ok();

        Assert.Empty(await it.FindAsync("alice"));
        Assert.Equal(["bob"], await it.KeysAsync());
    }

    [Theory]
    [InlineData("table.mode=append"), InlineData("cleanup.policy=compact"), InlineData("table.partition.by=mail")]
    public async Task Only_the_files_with_the_key_are_rewritten_and_a_later_record_stays(string setting)
    {
        await using var it = await StartAsync(Fast, setting, ShortDelay);
        await it.WriteAsync("alice", "bob", "carol", "dave");
        await it.WriteAsync("erin");
        await it.WriteAsync("alice");
        var untouched = (await it.FindAsync("erin@mail")).Single(name => name.EndsWith(".parquet", StringComparison.Ordinal));

        await it.EraseAndWaitAsync("alice");

        Assert.Empty(await it.FindAsync("alice"));
        Assert.Contains(untouched, await it.FindAsync("erin@mail"));
        await it.WriteAsync("alice");
        await it.EraseAndWaitAsync("bob");
        Assert.Equal(["carol", "dave", "erin", "alice"], await it.KeysAsync());
        Assert.Null((await it.Harness.StatusAsync(await it.DescriptionAsync(), status => status.Lag is not null)).Lag!.Alarm);
    }

    [Fact]
    public async Task No_alarm_keeps_an_erased_value_that_did_not_fit_its_column()
    {
        await using var it = await StartAsync(Fast, ShortDelay, "table.columns=mail:long");
        await it.WriteAsync("alice");
        var status = await it.Harness.StatusAsync(await it.DescriptionAsync(), each => each.Lag?.Alarm is not null);

        await it.EraseAndWaitAsync("alice");

        Assert.DoesNotContain("alice", status.Lag!.Alarm, StringComparison.Ordinal);
        Assert.Empty(await it.FindAsync("alice"));
    }

    [Fact]
    public async Task A_row_that_only_an_old_snapshot_has_is_erased_too()
    {
        await using var it = await StartAsync(Fast, "cleanup.policy=compact");
        await it.WriteAsync("alice");
        await it.WriteAsync("-alice", "bob");

        await it.EraseAndWaitAsync("alice");

        Assert.Empty(await it.FindAsync("alice"));
    }

    [Fact]
    public async Task The_wait_names_a_paused_table_and_ends_after_it_has_resumed()
    {
        await using var it = await StartAsync(Fast, ShortDelay);
        await it.WriteAsync("alice", "bob");
        var paused = await it.Harness.PauseAsync(await it.DescriptionAsync());
        var erasure = await it.EraseAsync("alice");

        await Eventually.TrueAsync(
            async () => await erasure.GetPendingAsync() is [var only] && only.Contains(it.Connector, StringComparison.Ordinal));
        await it.Harness.Catalog.PutAsync(paused with { Goal = ConnectorGoal.Run });

        await Eventually.TrueAsync(async () => await erasure.GetPendingAsync() is [], ConnectHarness.TimeLimit);
        Assert.Empty(await it.FindAsync("alice"));
    }

    [Fact]
    public async Task A_disabled_table_is_reached_and_then_continues_where_it_was()
    {
        await using var it = await StartAsync(Fast, ShortDelay);
        await it.WriteAsync("alice", "bob");
        await DisableAsync(it);
        await it.Harness.ProduceAsync(Topic, ("carol", "{}"));

        await it.EraseAndWaitAsync("alice");

        Assert.Empty(await it.FindAsync("alice"));
        Assert.Equal(["bob"], await it.KeysAsync());
        (await it.RunAsync($"topics alter {Topic} --config table.enable=true")).Ok();
        await it.WriteAsync("dave");
        Assert.Equal(["bob", "carol", "dave"], await it.KeysAsync());
    }

    [Fact]
    public async Task The_table_of_a_topic_in_the_trash_is_reached()
    {
        await using var it = await StartAsync(Fast, ShortDelay);
        await it.WriteAsync("alice", "bob");
        await AwaitHoldAsync(it);
        var id = (await it.Harness.Client.Admin.FindTopicAsync(Topic))!.Id;
        await it.Harness.Client.Admin.DeleteTopicAsync(Topic);

        await it.EraseAndWaitAsync("alice", TrashNames.HiddenNameOf(Topic, id));

        Assert.Empty(await it.FindAsync("alice"));
        Assert.Equal(["bob"], await it.KeysAsync());
    }

    [Fact]
    public async Task No_erasure_waits_for_a_dropped_table()
    {
        await using var it = await StartAsync(Fast);
        await it.WriteAsync("alice");
        await DisableAsync(it);
        (await it.RunAsync($"connect delete {it.Connector}")).Ok();

        await it.EraseAndWaitAsync("alice");

        Assert.Empty(it.Store.Objects);
    }

    [Fact]
    public async Task A_rebuild_is_refused_while_only_the_table_has_a_row_and_an_erasure_reaches_the_discarded_table()
    {
        await using var it = await StartAsync(Fast);
        await it.WriteAsync("alice", "bob");
        await it.Harness.Client.Admin.DeleteRecordsAsync(new(Topic, 0), new Offset(1));

        var refused = (await it.RunAsync($"connect offsets {it.Connector} --reset")).FailedWith(1).Error;
        await it.WriteAsync("carol");
        Assert.Equal(["alice", "bob", "carol"], await it.KeysAsync());

        (await it.RunAsync(Remedy().Match(refused).Groups[1].Value)).Ok();
        await it.Harness.AwaitEntryAsync(Topic, "rows", "2");
        await it.EraseAndWaitAsync("bob");
        Assert.Empty(await it.FindAsync("bob"));
        Assert.Equal(["carol"], await it.KeysAsync());

        // The setting that the remedy has left does not allow the next loss.
        await it.Harness.Client.Admin.DeleteRecordsAsync(new(Topic, 0), Offset.None);
        (await it.RunAsync($"connect offsets {it.Connector} --reset")).FailedWith(1);
    }

    [Fact]
    public async Task A_rebuild_that_loses_nothing_deletes_the_earlier_table()
    {
        await using var it = await StartAsync(Fast, ShortDelay);
        await it.WriteAsync("alice");
        var earlier = it.Store.Objects.Keys;

        (await it.RunAsync($"connect offsets {it.Connector} --reset")).Ok();

        await Eventually.TrueAsync(() => !earlier.Any(it.Store.Objects.ContainsKey), ConnectHarness.TimeLimit);
        await it.Harness.AwaitEntryAsync(Topic, "rows", "1");
    }

    [Fact]
    public async Task A_purge_keeps_the_table_and_names_the_command_that_deletes_it()
    {
        await using var it = await StartAsync(Fast);
        await it.WriteAsync("alice");

        var purged = (await it.RunAsync($"topics delete {Topic} --purge")).Ok();

        Assert.NotEmpty(await it.FindAsync("alice"));
        (await it.RunAsync(Remedy().Match(purged.Error).Groups[1].Value)).Ok();
        Assert.Empty(it.Store.Objects);
    }

    [Fact]
    public async Task Neither_an_erasure_nor_a_backup_succeeds_past_the_table_of_a_purged_topic()
    {
        await using var it = await StartAsync(Fast);
        await it.WriteAsync("alice");
        (await it.RunAsync($"topics delete {Topic} --purge")).Ok();
        (await it.RunAsync($"topics create {Topic} --partitions 1 --config key.index=true")).Ok();
        await it.Harness.ProduceAsync(Topic, ("alice", "{}"));
        var backUp = $"backup {Path.Combine(it.Harness.Folder, "backup")}";

        CliRun[] refused = [await it.RunAsync($"erase {Topic} alice --wait"), await it.RunAsync(backUp)];

        var remedy = $"connect delete {it.Connector} --bootstrap {it.Harness.Node.Bootstrap}";
        Assert.All(refused, run => Assert.Equal((1, remedy), (run.ExitCode, LastRemedyOf(run))));
        (await CliRun.OfAsync(remedy.Split(' '))).Ok();
        Assert.Empty(await it.FindAsync("alice"));
        (await it.RunAsync(backUp)).Ok();

        static string LastRemedyOf(CliRun run) => Remedy().Matches(run.Error).LastOrDefault()?.Groups[1].Value ?? run.Error;
    }

    [Fact]
    public async Task A_purge_with_the_table_leaves_no_file()
    {
        await using var it = await StartAsync(Fast);
        await it.WriteAsync("alice");
        (await it.RunAsync($"topics delete {Topic} --with-table")).FailedWith(2);

        (await it.RunAsync($"topics delete {Topic} --purge --with-table")).Ok();

        Assert.Empty(it.Store.Objects);
    }

    private static Task AwaitHoldAsync(ForgettingHarness it) => Eventually.TrueAsync(async () =>
        (await it.Harness.Client.Admin.DescribeConfigsAsync(Topic)).Any(each => each is { Name: TableNames.Offsets, Value: [_, ..] }));

    private static async Task DisableAsync(ForgettingHarness it)
    {
        await AwaitHoldAsync(it);
        (await it.RunAsync($"topics alter {Topic} --config table.enable=false")).Ok();
        await it.Harness.StatusAsync(await it.DescriptionAsync(), status => status.State == ConnectorState.Paused);
    }

    [GeneratedRegex("`actorbroker ([^`]+)`")]
    private static partial Regex Remedy();
}
