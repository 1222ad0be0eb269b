using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

public sealed class EraseTests(BrokerFixture broker) : IClassFixture<BrokerFixture>
{
    [Fact]
    public async Task Keys_are_erased_and_the_report_names_who_has_read_them()
    {
        (await broker.RunAsync("topics", "create", "people", "--partitions", "3", "--config", "key.index=true")).Ok();
        (await broker.RunAsync("ann:1\nbob:7\nann:2\ncy:3\n", ["produce", "people", "--key-separator", ":"])).Ok();
        (await broker.RunAsync("consume", "people", "--group", "billing", "--count", "4")).Ok();

        var erased = (await broker.RunAsync("erase", "people", "ann", "cy", "dora", "--wait")).Ok();

        Assert.Contains("the group billing", erased.Output, StringComparison.Ordinal);
        Assert.Contains("'dora' was never written", erased.Error, StringComparison.Ordinal);
        await ExpectFailureAsync(1, "was erased, and its version is 2", "get", "people", "ann", "--history");
        Assert.Equal("7\n", (await broker.RunAsync("get", "people", "bob")).Ok().Output);
    }

    [Fact]
    public async Task A_key_that_looks_like_syntax_of_the_command_line_is_erased_and_no_other()
    {
        using var folder = new TemporaryFolder();
        var file = folder["cy"];
        await File.WriteAllTextAsync(file, "bob");
        string[] keys = ["false", $"@{file}", $"@{folder.Name}", "@absent", "\"bob\"", " bob", "[bob]", "bob,ann", "bob=1", "erase", "-7"];
        (await broker.RunAsync("topics", "create", "handles", "--config", "key.index=true")).Ok();
        var records = string.Concat(keys.Append("bob").Select(key => $"{key}|of {key}\n"));
        (await broker.RunAsync(records, ["produce", "handles", "--key-separator", "|"])).Ok();

        await File.WriteAllTextAsync(folder["command"], "erase handles");
        await ExpectFailureAsync(2, "no arguments from a file", $"@{folder["command"]}", $"@{file}");
        (await broker.RunAsync(["erase", "handles", .. keys, "--wait"])).Ok();

        Assert.Equal("of bob\n", (await broker.RunAsync("consume", "handles", "--count", "1")).Ok().Output);
        Assert.Equal("of bob\n", (await broker.RunAsync("get", "handles", $"@{file}")).Ok().Output);
    }

    [Fact]
    public async Task A_topic_without_an_index_and_a_mistyped_option_are_refused()
    {
        var topic = await broker.NewTopicAsync();

        await ExpectFailureAsync(1, "key.index=true", "erase", topic, "ann");
        await ExpectFailureAsync(1, "'missing' does not exist, so nothing is erased", "erase", "missing", "ann");
        await ExpectFailureAsync(2, "--dry-run", "erase", topic, "ann", "--dry-run");
    }

    private async Task ExpectFailureAsync(int exitCode, string text, params string[] args) =>
        Assert.Contains(text, (await broker.RunAsync(args)).FailedWith(exitCode).Error, StringComparison.Ordinal);
}
