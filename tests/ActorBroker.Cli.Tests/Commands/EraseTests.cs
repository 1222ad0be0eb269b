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
    public async Task Erasing_nothing_is_no_success_and_mistakes_are_refused()
    {
        var topic = await broker.NewTopicAsync();
        (await broker.RunAsync("topics", "create", "unused", "--config", "key.index=true")).Ok();

        await ExpectFailureAsync(1, "nothing was found", "erase", topic, "ann");
        await ExpectFailureAsync(1, "nothing was found", "erase", "unused", "ann");
        Assert.Equal(1, (await broker.RunAsync("erase", "unused", "ann", "--wait")).ExitCode);
        await ExpectFailureAsync(1, "nothing was found in 2 topics", "erase", $"{topic},unused", "--field", "id=7", "--yes");
        await ExpectFailureAsync(1, "no topic matches 'missing*'", "erase", $"{topic},missing*", "ann");
        await ExpectFailureAsync(2, "needs a KEY or --field", "erase", topic);
        await ExpectFailureAsync(2, "has no value", "erase", topic, "--field", "id=");
        await ExpectFailureAsync(1, "'missing' does not exist, so nothing is erased", "erase", "missing", "ann");
        await ExpectFailureAsync(2, "--dry-ran", "erase", topic, "ann", "--dry-ran");
    }

    [Fact]
    public async Task A_key_is_found_in_any_partition_of_a_topic_without_an_index()
    {
        var topic = await broker.NewTopicAsync(partitions: 3);
        await ProduceAsync(topic, ["ann|1", "bob|2"], "--partition", "0");
        await ProduceAsync(topic, ["ann|3"], "--partition", "2");

        var erased = (await broker.RunAsync("erase", topic, "ann", "--wait", "--json")).Ok().Json.Single();

        Assert.Equal(2, erased.GetProperty("records").GetInt64());
        Assert.Equal(["2"], await ValuesAsync(topic));
    }

    [Theory]
    [InlineData("user.id=7", "{'user':{'id':7.0}}", "{'id':7,'product':{'user':{'id':7}}}")]
    [InlineData("user.id=7", "{'user.id':'7'}", "{'user.id':'07'}")]
    [InlineData("id=007", "{'id':'007'}", "{'id':7}")]
    [InlineData("id=9007199254740993", "{'id':9007199254740993}", "{'id':9007199254740992}")]
    [InlineData("to.name=é", "{'to':[{'name':'x'},{'name':['\\u00e9']}]}", "{'to':[{'name':'É'}]}")]
    [InlineData("id=7", "{'id':7,'id':8}", "no JSON")]
    [InlineData("id=7", "{'id':7,'cut':'o", "{'o':{'id':7,'cut':'o")]
    [InlineData("id=7", "{'schema':{},'payload':{'id':7}}", "{'payload':{'id':7}}")]
    public async Task A_field_selects_its_record_and_not_another_of_that_key(string field, string selected, string other)
    {
        var topic = await broker.NewTopicAsync();
        await ProduceAsync(topic, [$"k|{other}", $"k|{selected}"]);

        (await broker.RunAsync("erase", topic, "--field", field, "--yes", "--wait")).Ok();

        Assert.Equal([other.Replace('\'', '"')], await ValuesAsync(topic));
    }

    [Fact]
    public async Task A_pattern_is_previewed_and_confirmed_and_its_own_topics_are_not_listed_as_copies()
    {
        foreach (var topic in (string[])["web", "web-rejected", "web.quiet"]) (await broker.RunAsync("topics", "create", topic)).Ok();
        await ProduceAsync("web", ["a|{'userId':'ann'}", "a|{'userId':'bob'}", "b|{'userId':'ann'}"]);
        await ProduceAsync("web-rejected", ["|{'reason':'r','text':'{\\'userId\\':\\'ann\\',\\'cut'}"]);
        string[] erase = ["erase", "web*", "--field", "userId=ann", "--wait"];

        var preview = (await broker.RunAsync([.. erase, "--dry-run", "--json"])).Ok().Json;
        var unconfirmed = await broker.RunAsync(erase);

        Assert.Equal([2, 1, 0], preview.Select(topic => topic.GetProperty("records").GetInt64()));
        Assert.Equal(1, unconfirmed.ExitCode);
        Assert.Matches(@"(?s)web-rejected +1 .*Type yes.*nothing was erased", unconfirmed.Error);
        Assert.Equal(3, (await ValuesAsync("web")).Length);

        var report = (await broker.RunAsync("yes\n", erase)).Ok().Output;

        Assert.Equal(["{\"userId\":\"bob\"}"], await ValuesAsync("web"));
        Assert.Empty(await ValuesAsync("web-rejected"));
        Assert.DoesNotContain("- the topic", report, StringComparison.Ordinal);
        var alone = (await broker.RunAsync("erase", "web", "--field", "userId=bob", "--yes")).Ok().Output;
        Assert.Contains("- the topic web-rejected", alone, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_field_of_a_change_event_selects_the_whole_key_and_a_row_that_the_database_still_has_is_named()
    {
        const string Source = "'source':{'connector':'postgresql'}";
        var topic = await broker.NewTopicAsync();
        await ProduceAsync(topic,
        [
            $"1|{{'op':'u',{Source},'before':{{'mail':'ann'}},'after':{{'mail':'new'}}}}",
            $"1|{{'op':'u',{Source},'before':null,'after':{{'mail':'newer'}}}}",
            $"2|{{'op':'c',{Source},'after':{{'mail':'ann'}}}}",
            $"2|{{'op':'d',{Source},'before':{{}},'after':null}}",
            $"3|{{'op':'c',{Source},'after':{{'mail':'bob'}}}}",
        ]);

        var erased = (await broker.RunAsync("erase", topic, "--field", "mail=ann", "--yes", "--wait")).Ok();

        Assert.Contains("bob", Assert.Single(await ValuesAsync(topic)), StringComparison.Ordinal);
        Assert.Contains("still has 1 selected row", erased.Error, StringComparison.Ordinal);
        Assert.Contains($"- the database behind {topic}", erased.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("true", "avsc")]
    [InlineData("false", "avsc")]
    [InlineData("true", "proto")]
    public async Task A_key_is_given_as_it_is_printed_and_erased_under_each_version_of_its_schema(string isIndexed, string format)
    {
        using var folder = new TemporaryFolder();
        var (topic, schema) = ($"typed-{isIndexed}-{format}", folder[$"key.{format}"]);
        (await broker.RunAsync("topics", "create", topic, "--partitions", "3", "--config", $"key.index={isIndexed}")).Ok();
        foreach (var type in (string[])(format == "avsc" ? ["int", "long"] : ["int32", "int64"]))
        {
            await File.WriteAllTextAsync(schema, format == "avsc"
                ? $$"""{"type":"record","name":"Key","fields":[{"name":"id","type":"{{type}}"}]}"""
                : $$"""syntax = "proto3"; message Key { {{type}} id = 1; }""");
            await ProduceAsync(topic, ["{'id':7}|{'id':7}", "{'id':8}|{'id':8}", "{'id':9}|{'id':9}"],
                "--key-schema", schema, "--value-schema", schema);
        }

        if (isIndexed == "true") Assert.Equal("{\"id\":7}\n", (await broker.RunAsync("get", topic, "{\"id\":7}", "--decode")).Ok().Output);
        (await broker.RunAsync("erase", topic, "{\"id\":7}", "--wait")).Ok();
        (await broker.RunAsync("erase", topic, "--field", "id=9", "--yes", "--wait")).Ok();

        Assert.Equal(["{\"id\":8}", "{\"id\":8}"], await ValuesAsync(topic));
    }

    private async Task ProduceAsync(string topic, string[] lines, params string[] options) =>
        (await broker.RunAsync(string.Join('\n', lines).Replace('\'', '"'), ["produce", topic, "--key-separator", "|", .. options])).Ok();

    private async Task<string[]> ValuesAsync(string topic) => (await broker.RunAsync("consume", topic, "--decode")).Ok().Lines;

    private async Task ExpectFailureAsync(int exitCode, string text, params string[] args) =>
        Assert.Contains(text, (await broker.RunAsync(args)).FailedWith(exitCode).Error, StringComparison.Ordinal);
}
