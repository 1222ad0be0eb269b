using System.Text.Json.Nodes;
using ActorBroker.Client;
using Akka.Actor;

namespace ActorBroker.Node.Tests.Documentation;

/// <summary>Runs the commands of the tool's guide from top to bottom, and supplies their files and input.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class CliGuideTests : IDisposable
{
    private readonly Terminal _terminal = new();
    private readonly Recipe _recipe = new("cli.md");

    public void Dispose() => _terminal.Dispose();

    [Fact]
    public async Task Each_command_does_what_the_guide_says()
    {
        await using var node = await _terminal.StartNodeAsync("actorbroker-node");

        await _terminal.RunAsync(_recipe.Next("topics create"), "3 partitions");
        await _terminal.RunAsync(_recipe.Next("produce"));
        await _terminal.RunAsync(_recipe.Next("consume"), "^three apples$");
        await ProduceAsync();
        await ConsumeAsync();
        await UseSchemasAsync();
        await InspectGroupsAndTransactionsAsync();
        _recipe.AssertFinished();
    }

    private async Task ProduceAsync()
    {
        _terminal.Write("orders.txt", "from a file\n");
        _terminal.Write("orders.csv", "id,item\n17,tea\n");
        await _terminal.RunAsync(_recipe.Next("--file orders.txt"));
        await _terminal.RunAsync($"echo k:NULL | {_recipe.Next("--null-value")}");
        await _terminal.RunAsync($"echo imported | {_recipe.Next("--header")}");
        await _terminal.RunAsync(_recipe.Next("--input csv"));

        var records = await _terminal.RunAsync(@"actorbroker consume orders --format '%p|%k|%s|%v|%h\n'");
        string[] expected = ["|from a file|", "|k|-1|", "2|null|8|imported|source=import", """|{"id":"17"}|""", "\"item\":\"tea\""];
        Assert.All(expected, part => Assert.Contains(part, records, StringComparison.Ordinal));
    }

    private async Task ConsumeAsync()
    {
        await _terminal.RunAsync(_recipe.Next("consume orders"), "from a file");
        await using (var follower = _terminal.Start(_recipe.Next("--from end --follow")))
        {
            // A record that is written before the command has found the end is not printed.
            await Eventually.TrueAsync(
                async () => await _terminal.RunAsync("echo later | actorbroker produce orders") == ""
                    && follower.Output.Contains("later", StringComparison.Ordinal),
                Terminal.TimeLimit);
            Assert.DoesNotContain("three apples", follower.Output, StringComparison.Ordinal);
        }

        var inGroup = _recipe.Next("--group billing");
        await _terminal.RunAsync(inGroup, "three apples");
        await _terminal.RunAsync(inGroup, "^$");
        await _terminal.RunAsync(_recipe.Next("--timestamp"), "\"key\":\"alice\"");
    }

    private async Task UseSchemasAsync()
    {
        _terminal.Write("order.avsc", """{"type": "record", "name": "Order", "fields": [{"name": "amount", "type": "int"}]}""");
        await _terminal.RunAsync($$"""echo '{"amount": 3}' | {{_recipe.Next("order.avsc")}}""");
        var registered = await _terminal.RunAsync(
            """curl -sf 127.0.0.1:9644/subjects/orders-key/versions -H 'Content-Type: application/json' -d '{"schema": "\"int\""}'""");
        _terminal.Replacements["key-schema 7"] = $"key-schema {JsonNode.Parse(registered)!["id"]}";
        await _terminal.RunAsync($$"""echo '18={"amount": 4}' | {{_recipe.Next("--key-schema 7")}}""");

        await _terminal.RunAsync($"{_recipe.Next("--decode")} | grep amount | sort", """^\{"amount":3\}\n\{"amount":4\}$""");
    }

    private async Task InspectGroupsAndTransactionsAsync()
    {
        using var system = ActorSystem.Create("guide", _terminal.Localize("""actorbroker.client.contact-points = ["127.0.0.1:9092"]"""));
        await using var producer = BrokerClient.Get(system).CreateProducer<string, string>(new() { TransactionalId = "payments-1" });
        await _terminal.RunAsync(_recipe.Next("groups describe"), "group billing: Empty");
        await _terminal.RunAsync(_recipe.Next("reset-offsets"), "would be reset");

        var transaction = await producer.BeginTransactionAsync();
        await producer.SendAsync(new("orders", "alice", "never committed"));
        await _terminal.RunAsync(_recipe.Next("transactions abort"));
        await Assert.ThrowsAsync<ProducerFencedException>(() => transaction.CommitAsync());

        await _terminal.RunAsync(_recipe.Next("transactions hanging"), "no transaction hangs");
        await _terminal.RunAsync(_recipe.Next("top"), "(?m)^orders 3 ");
        await _terminal.RetryAsync(_recipe.Next("lineage"), "group billing");
    }
}
