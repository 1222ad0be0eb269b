using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Tests.Conventions;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Follows the README in a copy of the repository's configuration files. The programs of this build stand in for
/// <c>dotnet run</c>.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReadmeTests : IDisposable
{
    private const string Page = "../README.md", FirstQuery = "From an event to SQL", FiveMinutes = "Five minutes";

    private readonly Terminal _terminal = new();

    public ReadmeTests()
    {
        foreach (var file in Repository.Files("config/three-nodes").Append("broker.hocon"))
        {
            _terminal.Write(file, _terminal.Localize(Repository.Read(file).Text));
        }
    }

    public void Dispose() => _terminal.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Events_go_in_and_SQL_finds_them()
    {
        await using var node = await StartFirstNodeAsync();
        var recipe = new Recipe(Page, FirstQuery);

        await _terminal.RunAsync(recipe.Next("curl"), "\"offset\":0");
        await _terminal.RunAsync(recipe.Next("curl"), "\"offset\":1");

        await _terminal.ExpectOutputAsync(Built(recipe.Next("select")), Manual.Block(Page, FirstQuery, "text"));
        recipe.AssertFinished();
    }

    [SkippableFact]
    public async Task One_node_takes_records_grows_to_three_and_loses_none_when_one_is_killed()
    {
        await ClientPrograms.Kcat.RequireAsync();
        await using (var node = await StartFirstNodeAsync())
        {
            await ProduceAndConsumeAsync();
            await node.TerminateAsync();
            Assert.Equal(0, await node.ExitAsync(Terminal.TimeLimit));
        }

        var recipe = new Recipe(Page, "Three nodes");
        var start = $"exec {Built(recipe.Next("node-N.hocon"))}";
        await using ChildProcess first = StartNode(1), second = StartNode(2), third = StartNode(3);
        await _terminal.RetryAsync(recipe.Next("cluster nodes"), "(?s)(online.*){3}");
        await _terminal.RunAsync(recipe.Next("topics create"), "replication factor 3");
        await _terminal.RunAsync(recipe.Next("topics alter"));
        recipe.AssertFinished();

        await first.KillAsync();

        await _terminal.RetryAsync("actorbroker consume orders -b 127.0.0.1:9093 | wc -l", "^5$");

        ChildProcess StartNode(int id) => _terminal.Start(start.Replace("node-N", $"node-{id}", StringComparison.Ordinal));
    }

    private static string Built(string command) => Regex.Replace(
        command, @"^dotnet run .*--project src/ActorBroker\.(\w+)( --)?", run => $"actorbroker-{run.Groups[1].Value.ToLowerInvariant()}");

    private Task<ChildProcess> StartFirstNodeAsync() =>
        _terminal.StartNodeAsync($"exec {Built(new Recipe(Page, "ActorBroker").Next("dotnet run"))}");

    private async Task ProduceAndConsumeAsync()
    {
        var recipe = new Recipe(Page, FiveMinutes);
        recipe.Next("dotnet publish");
        await _terminal.RunAsync(recipe.Next("topics create"));
        await _terminal.RunAsync(recipe.Next("produce"));
        await _terminal.ExpectOutputAsync(recipe.Next("consume"), Manual.Block(Page, FiveMinutes, "text"));
        await _terminal.RunAsync(recipe.Next("kcat"));

        // The option makes kcat exit at the end of the topic.
        await _terminal.RunAsync($"{recipe.Next("-G shipping")} -e | sort", "^one melon\none pear\nten figs\nthree apples\ntwo plums$");
        recipe.AssertFinished();
    }
}
