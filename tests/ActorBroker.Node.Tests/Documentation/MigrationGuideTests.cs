using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Runs the commands of the migration guide between two single nodes. The other one stands in for Kafka or the primary.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MigrationGuideTests : IDisposable
{
    private const string Page = "migration.md", Here = "127.0.0.1:9092", Other = "127.0.0.1:9094";
    private const string OtherNode = "exec actorbroker-node --data other --kafka-port 9094 --akka-port 2553 --http-port 9646";

    private readonly Terminal _terminal = new();

    public MigrationGuideTests()
    {
        var (here, other) = (_terminal.Localize(Here), _terminal.Localize(Other));
        foreach (var host in (string[])["kafka:9092", "kafka:9093", "primary:9092"]) _terminal.Replacements[host] = other;
        foreach (var host in (string[])["actorbroker:9092", "standby:9092"]) _terminal.Replacements[host] = here;
    }

    public void Dispose() => _terminal.Dispose();

    [Fact]
    public async Task A_migration_keeps_records_and_committed_offsets()
    {
        await using ChildProcess node = await StartNodeAsync(), source = await _terminal.StartNodeAsync(OtherNode);
        await ProduceAsync("one", Other);
        await _terminal.RunAsync($"actorbroker consume orders --group billing -b {Other}", "^one$");
        await ProduceAsync("two", Other);
        var recipe = new Recipe(Page, "Migrating");

        foreach (var step in (string[])["plan", "start", "status", "promote"]) await _terminal.RunAsync(recipe.Next(step), "orders");

        recipe.AssertFinished();
        await ProduceAsync("three", Here);
        await _terminal.RunAsync(@"actorbroker consume orders --group billing --format '%o %v\n'", "^1 two\n2 three$");
    }

    [Fact]
    public async Task A_link_reads_a_secured_source_with_the_secrets_of_its_node()
    {
        await _terminal.RunAsync("actorbroker security init secure");
        var administrator = await File.ReadAllTextAsync(_terminal.PathOf("secure/client.properties"));
        _terminal.Write("kafka.properties", administrator.Replace(Here, _terminal.Localize(Other), StringComparison.Ordinal));
        _terminal.Write("connect-secrets/kafka", Regex.Match(administrator, "(?<=sasl.password=).+").Value);
        _terminal.Write("connect-secrets/kafka.crt", await File.ReadAllTextAsync(_terminal.PathOf("secure/authority.crt")));

        // The generated seed is the source's own address.
        _terminal.Replacements["2551"] = _terminal.Localize("2553");
        _terminal.LocalizeFiles("secure");
        await using var node = await StartNodeAsync();
        await using var source = await _terminal.StartNodeAsync($"{OtherNode} --config secure/node-1/node.hocon");
        await _terminal.RetryAsync("echo secret | actorbroker produce orders --create -F kafka.properties", "1 record");

        await _terminal.RunAsync(new Recipe(Page, "A secured source").Next("kafka.properties"));

        await _terminal.RunAsync("actorbroker consume orders", "^secret$");
    }

    [Fact]
    public async Task A_standby_takes_over_and_hands_its_new_records_back()
    {
        await using var standby = await StartNodeAsync();
        await using (var lost = await _terminal.StartNodeAsync(OtherNode))
        {
            await ProduceAsync("before", Other);
            await _terminal.RunAsync($"actorbroker migrate start --from {Other}");
            await lost.KillAsync();
        }

        var recipe = new Recipe(Page, "Disaster recovery");
        await _terminal.RunAsync(recipe.Next("promote --force"));
        await ProduceAsync("during", Here);
        await using var primary = await _terminal.StartNodeAsync(OtherNode);
        await _terminal.RunAsync(recipe.Next("--reverse"));
        await _terminal.RunAsync(recipe.Next("promote"));
        recipe.AssertFinished();

        await ProduceAsync("after", Other);
        await _terminal.RunAsync($"actorbroker consume orders -b {Other}", "^before\nduring\nafter$");
    }

    [Fact]
    public async Task A_worker_mirrors_a_topic_back_to_a_cluster_without_connectors()
    {
        await using var node = await StartNodeAsync();
        await using var kafka = await _terminal.StartNodeAsync($"{OtherNode} --set actorbroker.connect.enabled=off");
        await ProduceAsync("new", Here);
        var recipe = new Recipe(Page, "Going back to Kafka");

        await using var worker = _terminal.Start(recipe.Next("actorbroker-node connect"));
        await _terminal.RunAsync(recipe.Next("connect mirror"));

        recipe.AssertFinished();
        await _terminal.RetryAsync($"actorbroker consume orders --isolation committed -b {Other}", "^new$");
    }

    private Task<ChildProcess> StartNodeAsync() => _terminal.StartNodeAsync("actorbroker-node");

    private Task<string> ProduceAsync(string value, string cluster) =>
        _terminal.RunAsync($"echo {value} | actorbroker produce orders --create -b {cluster}");
}
