using System.Text;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>Before a command destroys or repeats records, it says what and how much.</summary>
public sealed class ConfirmationTests : IAsyncLifetime
{
    private readonly TrashCluster _cluster = new();

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("retention.ms=86400", "The retention becomes 1.4 minutes: this removes about 300 records, which the trash keeps")]
    [InlineData("retention.bytes=100B", "Each partition is limited to 100 B: this removes about 2")]
    [InlineData("cleanup.policy=compact", "The topic has about 300 records, and the trash does not keep what compaction removes.")]
    public async Task A_script_must_confirm_a_setting_that_removes_records(string setting, string effect)
    {
        await WriteOldRecordsAsync();

        var refusal = await _cluster.RefusalAsync($"topics alter orders --config {setting}");

        Assert.Contains(effect, refusal, StringComparison.Ordinal);
        Assert.Contains("add --yes", refusal, StringComparison.Ordinal);
        Assert.DoesNotContain(await _cluster.SettingAsync("orders", setting.Split('=')[0]), (string[])["86400", "100", "compact"]);
        var confirmed = await _cluster.SucceedAsync($"topics alter orders --config {setting} --yes");
        Assert.Contains(effect, confirmed.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_that_remove_nothing_need_no_confirmation_and_take_units()
    {
        await WriteOldRecordsAsync();

        var run = await _cluster.SucceedAsync("topics alter orders --timeout 1m --config retention.ms=4d", "retention.bytes=10 GiB");

        Assert.Equal(
            "The retention becomes 4 days: no record is that old yet. Each partition is limited to 10 GiB: none is that large yet.\n",
            run.Error);
        Assert.Equal("345600000", await _cluster.SettingAsync("orders", "retention.ms"));
        Assert.Equal("10737418240", await _cluster.SettingAsync("orders", "retention.bytes"));
    }

    [Theory]
    [InlineData("retention.ms=-1", "--delete-config retention.ms")]
    [InlineData("cleanup.policy=compact", "--config cleanup.policy=delete")]
    public async Task A_return_to_the_default_retention_must_be_confirmed_too(string setting, string change)
    {
        await WriteOldRecordsAsync($"--config {setting}", ageDays: 30);

        Assert.Contains(
            "The retention becomes 7 days: this removes about", await _cluster.RefusalAsync($"topics alter orders {change}"),
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_mistyped_setting_gets_the_nearest_names()
    {
        await _cluster.SucceedAsync("topics create orders");

        Assert.Contains(
            "Did you mean retention.ms, retention.bytes or ", await _cluster.RefusalAsync("topics alter orders --config retention=1d"),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("topics delete orders", "This deletes topic orders and about 300 records, which the trash keeps")]
    [InlineData("topics delete orders --purge", "about 300 records, which no trash keeps")]
    [InlineData("topics alter orders --config retention.ms=1d --purge", "about 300 records, which no trash keeps")]
    [InlineData("topics add-partitions orders --total 4", "About 75% of the keys get another partition")]
    [InlineData("groups delete billing", "the offsets of group billing in 1 partition of 1 topic")]
    [InlineData("trash purge orders", "This destroys about 300 records (")]
    public async Task On_a_terminal_a_command_says_what_it_destroys_and_waits_for_a_yes(string command, string effect)
    {
        await WriteOldRecordsAsync();
        await _cluster.CommitAsync("billing", 2);
        if (command.StartsWith("trash", StringComparison.Ordinal)) await _cluster.SucceedAsync("topics delete orders");

        var declined = await RunOnTerminalAsync(command, "no");
        var accepted = await RunOnTerminalAsync(command, "yes");

        Assert.Equal(1, declined.ExitCode);
        Assert.All((CliRun[])[declined, accepted.Ok()], run => Assert.Contains(effect, run.Error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_purge_with_a_longer_retention_asks_before_it_destroys_what_the_trash_keeps()
    {
        await WriteOldRecordsAsync();
        await _cluster.SucceedAsync("topics alter orders --config retention.ms=1d --yes");

        var declined = await RunOnTerminalAsync("topics alter orders --config retention.ms=7d --purge", "no");

        Assert.Equal(1, declined.ExitCode);
        Assert.Contains("in 1 entry of the trash, for good", declined.Error, StringComparison.Ordinal);
        Assert.Single(await _cluster.EntriesAsync());
    }

    [Fact]
    public async Task Each_dead_letter_returns_to_its_own_topic_once_that_is_confirmed()
    {
        foreach (var topic in (string[])["pay", "ship", "sink-dead-letters"]) await _cluster.SucceedAsync($"topics create {topic}");
        foreach (var origin in (string[])["pay-0@0", "ship-0@0", "ship-0@1", "orders.csv:17", "__consumer_offsets-0@0"])
        {
            await _cluster.ProduceAsync($"sink-dead-letters --header dead-letter.origin={origin}", [origin]);
        }

        var unconfirmed = (await _cluster.RunAsync("dead-letters replay sink --all")).FailedWith(2);
        var declined = await RunOnTerminalAsync("dead-letters replay sink --all --to pay", "");
        var confirmed = await _cluster.SucceedAsync("dead-letters replay sink --all --yes");

        Assert.Contains("--yes to return each to its own topic (2 to ship, 1 to pay)", unconfirmed.Error, StringComparison.Ordinal);
        Assert.Contains("sends 5 dead letters to pay: 2 from no topic, 2 from ship, 1 from pay.", declined.Error, StringComparison.Ordinal);
        Assert.Equal("replayed 3 dead letters of sink-dead-letters to their own topics\n", confirmed.Output);
        Assert.Equal(("0=pay-0@0 ", "0=ship-0@0 1=ship-0@1 "), (await _cluster.ReadAsync("pay"), await _cluster.ReadAsync("ship")));
    }

    [Fact]
    public async Task The_preview_of_a_reset_says_how_many_records_are_skipped()
    {
        await WriteOldRecordsAsync();
        await _cluster.CommitAsync("billing", 2);

        var preview = await _cluster.SucceedAsync("groups reset-offsets billing --to end");

        Assert.Equal("The group would read 0 records again, and skip 298 records.\n", preview.Error);
    }

    private async Task WriteOldRecordsAsync(string options = "", int ageDays = 3)
    {
        await _cluster.SucceedAsync($"topics create orders --partitions 1 {options}".TrimEnd());
        var writer = new RecordAppender(_cluster.Admin, await _cluster.Admin.NewProducerAsync());
        var timestampMs = DateTimeOffset.UtcNow.AddDays(-ageDays).ToUnixTimeMilliseconds();
        for (var i = 0; i < 300; i++) writer.Add(new("orders", 0), timestampMs, Encoding.UTF8.GetBytes($"k{i}"), [1], []);
        await writer.FlushAsync(CancellationToken.None);
    }

    private async Task<CliRun> RunOnTerminalAsync(string command, string response)
    {
        using var input = new MemoryStream(Encoding.UTF8.GetBytes($"{response}\n"));
        using var output = new MemoryStream();
        using var error = new StringWriter();
        var io = new CliIo(input, output, error, IsInteractive: true, TimeProvider.System, IsInputTerminal: true);
        var exitCode = await CommandLine.RunAsync([.. command.Split(' '), "--bootstrap", _cluster.Node.Bootstrap], io);
        return new CliRun(exitCode, output.ToArray(), error.ToString());
    }
}
