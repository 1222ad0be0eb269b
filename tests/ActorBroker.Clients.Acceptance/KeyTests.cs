using System.Text;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Kafka's Java client on a topic with a key index.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class KeyTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Keys = 12;

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Java_client_fixes_its_partitioner_appends_conditionally_and_continues_after_a_conflict()
    {
        await ClientDrivers.RequireAsync("kafka-java");
        var node = await fixture.NodeAsync();
        using var admin = new BrokerAdmin(node.Broker);
        await admin.CreateTopicAsync(new NewTopic("accounts", 5, Configs: new Dictionary<string, string> { ["key.index"] = "true" }));
        string[] appends = [.. Enumerable.Range(0, Keys).Select(i => $"k{i}:0"), "k0:1", "k0:1", "k0:2"];

        var lines = await ClientDrivers.KafkaJava.AppendAsync(node.Broker, "accounts", appends);

        Assert.Equal([.. appends[..^2].Select(each => $"stored {each}"), "stored k0:2"], lines.Where(line => line is ['s', ..]));
        Assert.Matches("^refused k0:1 .*InvalidRecordException.*the current version is 2", Assert.Single(lines, line => line is ['r', ..]));
        Assert.Equal("murmur2", (await admin.DescribeConfigsAsync("accounts")).Single(entry => entry.Name == "key.partitioner").Value);
        var versions = await Task.WhenAll(
            Enumerable.Range(0, Keys).Select(i => admin.Keys("accounts").GetVersionAsync(Encoding.UTF8.GetBytes($"k{i}"))));
        Assert.Equal([3, .. Enumerable.Repeat(1L, Keys - 1)], versions);
    }
}
