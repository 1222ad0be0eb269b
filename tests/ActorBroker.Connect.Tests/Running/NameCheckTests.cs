using System.Text;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Http;

namespace ActorBroker.Connect.Tests.Running;

[Trait(Tier.Name, Tier.Integration)]
public sealed class NameCheckTests(SharedHarness shared) : IClassFixture<SharedHarness>
{
    private const string Ada = """{"email":"ada@example.org","consent":true}""";

    private ConnectHarness Harness => shared.Harness;

    [Theory]
    [InlineData("mask", "emial", "email", """{"email":"***","consent":true}""")]
    [InlineData("pick", "consnet", "consent", """{"consent":true}""")]
    [InlineData("filter", "consnet = true", "consent = true", Ada)]
    public async Task A_source_publishes_nothing_until_a_misspelled_name_is_corrected(string name, string wrong, string right, string row)
    {
        await File.WriteAllTextAsync(Path.Combine(Harness.Folder, $"{name}.jsonl"), $"{Ada}\n");
        await Harness.CreateAsync(name, "files", $"from={name}.jsonl", $"topic={name}", $"{name}={wrong}");
        await using var user = new RemedyDriver(Harness, name);

        await user.ExpectAsync($"the setting {name} names {wrong.Split(' ')[0]}, but the fields are email, consent: correct the name");
        Assert.Empty(await Harness.ReadAsync(name, 0));

        await user.RunAsync("restart", "--set", $"{name}={right}");
        Assert.Equal(row, Assert.Single(await Harness.ReadAsync(name, 1)).Value);
        await user.ExpectHealthyAsync();
    }

    [Theory]
    [InlineData("csv", "id,email\n1,ada@example.org\n", "id,E-Mail\n2,bob@example.org\n")]
    [InlineData("json", """[{"id":"1","email":"ada@example.org"}]""", """[{"id":"2","E-Mail":"bob@example.org"}]""")]
    public async Task A_new_export_in_which_a_masked_field_has_another_name_is_held_back(string format, string first, string second)
    {
        var name = $"export-{format}";
        var file = Path.Combine(Harness.Folder, $"{name}.{format}");
        await File.WriteAllTextAsync(file, first);
        await Harness.CreateAsync(name, "files", $"from={file}", $"topic={name}", "key=id", "mask=email");
        await using var user = new RemedyDriver(Harness, name);
        await Harness.ReadAsync(name, 1);

        await File.WriteAllTextAsync(file, second);
        await user.ExpectAsync($".{format}: no record is passed on, because the setting mask names email, but the fields are id, E-Mail");
        await user.ExpectAsync("mask each of those fields that has its values under another name");
        await user.RunAsync("restart", "--set", "mask=email?,E-Mail");

        Assert.Equal(
            ["""{"id":"1","email":"***"}""", """{"id":"2","E-Mail":"***"}"""],
            (await Harness.ReadAsync(name, 2)).Select(record => record.Value));
    }

    [Fact]
    public async Task The_command_fails_if_a_name_does_not_fit_the_first_records()
    {
        await Harness.ProduceAsync("typo", (null, Ada));

        var run = await ToolAsync("connect", "sql", "--name", "typo", "--topics", "typo", "--to", "sqlite:typo.db", "--set", "mask=emial");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("the setting mask names emial", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("running", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_optional_path_is_refused_because_it_would_hide_nothing()
    {
        await File.WriteAllTextAsync(Path.Combine(Harness.Folder, "paths.jsonl"), """{"user":{"phone":"555"}}""" + "\n");
        await Harness.CreateAsync("paths", "files", "from=paths.jsonl", "topic=paths", "mask=user.phone?");
        await using var user = new RemedyDriver(Harness, "paths");

        await user.ExpectAsync("add phone to the setting mask");
        await user.RunAsync("restart", "--set", "mask=user.phone?,phone");

        Assert.Equal("""{"user":{"phone":"***"}}""", Assert.Single(await Harness.ReadAsync("paths", 1)).Value);
    }

    [Fact]
    public async Task A_field_that_may_be_absent_is_masked_when_it_comes_and_one_that_has_matched_stays_known()
    {
        var file = Path.Combine(Harness.Folder, "users.jsonl");
        await File.WriteAllTextAsync(file, """{"user":{"Email":"a@b"}}""" + "\n");
        await Harness.CreateAsync("users", "files", $"from={file}", "topic=users", "mask=email,phone");
        await using var user = new RemedyDriver(Harness, "users");
        await user.ExpectAsync("or write phone? if the field may be absent");

        await user.RunAsync("restart", "--set", "mask=email,phone?");
        await Harness.ReadAsync("users", 1);
        await user.RunAsync("restart");
        await File.AppendAllTextAsync(file, """{"phone":"1"}""" + "\n");

        Assert.Equal(
            ["""{"user":{"Email":"***"}}""", """{"phone":"***"}"""], (await Harness.ReadAsync("users", 2)).Select(record => record.Value));
    }

    [Fact]
    public async Task A_sink_finds_a_name_in_a_topic_that_has_nothing_new()
    {
        await Harness.ProduceAsync("shop.customers", (null, Ada));
        await Harness.ProduceAsync("shop.orders", (null, """{"total":1}"""));
        await using var server = await WebServer.StartAsync(_ => new(204));
        await using var user = await RemedyDriver.StartSinkAsync(Harness, "shop", "http", $"to={server.Address}");
        await user.StatusAsync(status => status is { Records: 2, Lag.Amount: 0 });

        await user.RunAsync("restart", "--set", "mask=email");
        await Harness.ProduceAsync("shop.orders", (null, """{"total":2}"""));

        Assert.Equal(0, (await user.StatusAsync(status => status.Records + status.Failures > 0)).Failures);
    }

    [Fact]
    public async Task A_sink_passes_a_tombstone_and_holds_its_first_row_back()
    {
        var compacted = new Dictionary<string, string> { ["cleanup.policy"] = "compact" };
        await Harness.Client.Admin.EnsureTopicAsync(new NewTopic("people", 1, Configs: compacted));
        await Harness.ProduceAsync("people", SinkDriver.Row(1, null));
        await using var user = await RemedyDriver.StartSinkAsync(Harness, "people", "sql", "to=sqlite:people.db", "mask=emial");
        await user.StatusAsync(status => status is { State: ConnectorState.Running, Lag: { Amount: 0, Alarm: null } });

        await Harness.ProduceAsync("people", SinkDriver.Row(2, """{"id":2,"email":"a@b"}"""));
        await user.ExpectAsync("names emial, but the fields are id, email");

        // A row that was written without its mask would differ.
        await user.RunAsync("restart", "--set", "mask=EMAIL");
        await user.ExpectCopiedAsync(1);
    }

    [Theory]
    [InlineData("csv", "id,email\n1,a@b\n2,ada@example.org,x\n", "it has 3 fields, and there are 2 columns")]
    [InlineData("jsonl", "{\"email\":\"a@b\"}\n{\"email\":tada@example.org}\n", "not a JSON object")]
    public async Task A_source_with_a_mask_writes_only_the_reason_and_the_position_of_a_bad_line(string name, string text, string reason)
    {
        await File.WriteAllTextAsync(Path.Combine(Harness.Folder, $"bad.{name}"), text);
        await Harness.CreateAsync(name, "files", $"from=bad.{name}", $"topic={name}", "mask=email");
        await using var user = new RemedyDriver(Harness, name);

        var headers = await HeadersOfEmptyDeadLetterAsync(name);

        Assert.Contains(reason, headers, StringComparison.Ordinal);
        Assert.Contains($"bad.{name}, byte ", headers, StringComparison.Ordinal);
        var remedy = $"the corrected input instead of replaying them, and run `actorbroker topics delete {name}-dead-letters --bootstrap ";
        Assert.Contains(remedy, (await ToolAsync("doctor")).Output, StringComparison.Ordinal);
        await File.AppendAllTextAsync(Path.Combine(Harness.Folder, $"bad.{name}"), name == "csv" ? "2,b@c\n" : $"{Ada}\n");
        await Harness.ReadAsync(name, 2);
        (await ToolAsync("topics", "delete", $"{name}-dead-letters")).Ok();
        Assert.DoesNotContain($"{name}-dead-letters has", (await ToolAsync("doctor")).Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_dead_letter_of_a_sink_with_a_mask_has_no_content_and_is_replayed_from_its_origin()
    {
        await using var server = await WebServer.StartAsync(_ => new(400, "no"));
        await Harness.ProduceAsync("hook", ("ada@example.org", Ada));
        await Harness.CreateAsync("hook", "http", "topics=hook", $"to={server.Address}", "mask=email");
        await using var user = new RemedyDriver(Harness, "hook");

        Assert.Contains("hook-0@0", await HeadersOfEmptyDeadLetterAsync("hook"), StringComparison.Ordinal);

        (await ToolAsync("dead-letters", "replay", "hook", "--all", "--to", "hook")).Ok();
        Assert.Equal(Ada, (await Harness.ReadAsync("hook", 2))[1].Value);
    }

    private Task<CliRun> ToolAsync(params string[] words) => CliRun.OfAsync([.. words, "-b", Harness.Node.Bootstrap]);

    private async Task<string> HeadersOfEmptyDeadLetterAsync(string connector)
    {
        var letter = Assert.Single(await Harness.ReadAsync(connector + InternalNames.DeadLettersSuffix, 1));
        var headers = string.Join('\n', letter.Headers.Select(header => Encoding.UTF8.GetString(header.Value!)));
        Assert.Equal((null, null), (letter.Key, letter.Value));
        Assert.DoesNotContain("example", headers, StringComparison.Ordinal);
        return headers;
    }
}
