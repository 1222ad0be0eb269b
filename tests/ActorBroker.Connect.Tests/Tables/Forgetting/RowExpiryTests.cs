using static ActorBroker.Connect.Tests.Tables.Forgetting.ForgettingHarness;

namespace ActorBroker.Connect.Tests.Tables.Forgetting;

public sealed class RowExpiryTests
{
    /// <summary>The cleanup delay is a timer, which a skipped time does not shorten.</summary>
    private static readonly string[] Fast = ["table.commit.interval.ms=100", "table.cleanup.delay.ms=100"];

    [Theory]
    [InlineData("table.mode=append"), InlineData("table.mode=upsert"), InlineData("table.partition.by=year(_timestamp)")]
    public async Task Rows_stay_until_a_retention_is_set_and_then_leave_with_their_files(string setting)
    {
        await using var it = await StartAsync([.. Fast, setting, "retention.ms=-1"]);
        foreach (var (name, days) in ((string, int)[])[("ancient", 4000), ("old", 33), ("recent", 26)])
        {
            it.Age = TimeSpan.FromDays(days);
            await it.WriteAsync(name);
        }

        Assert.Equal(["ancient", "old", "recent"], await it.KeysAsync());

        (await it.RunAsync($"topics alter {Topic} --config table.retention.ms=30d --yes")).Ok();

        await it.Harness.AwaitEntryAsync(Topic, "rows", "1");
        it.Clock.Skip(TimeSpan.FromHours(25));
        await AwaitGoneAsync(it, "old@mail");
        await AwaitGoneAsync(it, "ancient@mail");
        Assert.Equal(["recent"], await it.KeysAsync());
    }

    [Fact]
    public async Task A_file_keeps_its_rows_that_are_within_the_retention()
    {
        await using var it = await StartAsync([.. Fast, "table.partition.by=kind", "retention.ms=-1", "table.retention.ms=86400000"]);
        await it.Harness.PauseAsync(await it.DescriptionAsync());
        await using var producer = it.Harness.Client.CreateProducer<string, string>();
        foreach (var hours in (int[])[30, 2, 40])
        {
            await producer.SendAsync(new(Topic, $"{hours}", """{"kind":"one"}""") { Timestamp = it.Clock.GetUtcNow().AddHours(-hours) });
        }

        (await it.RunAsync($"connect resume {it.Connector}")).Ok();

        await it.Harness.AwaitEntryAsync(Topic, "rows", "1");
        Assert.Equal(["2"], await it.KeysAsync());
    }

    [Fact]
    public async Task A_deleted_row_leaves_a_file_of_many_rows_within_a_week()
    {
        await using var it = await StartAsync([.. Fast, "cleanup.policy=compact"]);
        await it.WriteAsync("alice", "bob", "carol", "dave", "erin");
        await it.WriteAsync("-alice");
        var files = (await it.Harness.AwaitEntryAsync(Topic, "rows", "4"))["files"];

        it.Clock.Skip(TimeSpan.FromDays(5));
        await it.Harness.AwaitEntryAsync(Topic, "files", "1");
        it.Clock.Skip(TimeSpan.FromHours(25));

        await AwaitGoneAsync(it, "alice");
        Assert.Equal("2", files);
        Assert.Equal(["bob", "carol", "dave", "erin"], await it.KeysAsync());
    }

    [Theory]
    [InlineData("0"), InlineData("-2"), InlineData("30ms")]
    public async Task A_retention_that_cannot_be_meant_is_refused(string value)
    {
        await using var it = await StartAsync();

        var refused = (await it.RunAsync($"topics alter {Topic} --config table.retention.ms={value}")).FailedWith(1);

        Assert.Contains("-1, or from 1000", refused.Error, StringComparison.Ordinal);
    }

    private static Task<string> AwaitGoneAsync(ForgettingHarness it, string text) =>
        Eventually.GetAsync(async () => string.Join(' ', await it.FindAsync(text)), found => found.Length == 0, ConnectHarness.TimeLimit);
}
