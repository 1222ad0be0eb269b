using ActorBroker.Cli.Tests.Why;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Tests.Support;

namespace ActorBroker.Cli.Tests.Commands;

/// <summary>What the operator sees of keys in the wrong partition.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class KeyAlarmTests : IAsyncLifetime
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(90);

    private readonly List<BrokerNode> _nodes = [];

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        await Task.WhenAll(_nodes.Select(node => node.System.Terminate()));
        await Task.WhenAll(_nodes.Select(node => node.StopAsync()));
    }

    [Fact]
    public async Task Misplaced_key_raises_an_alarm_that_outlives_the_metadata_leader_and_ends_with_the_remedy()
    {
        var first = await StartAsync(1);
        _nodes.AddRange([first, .. await Task.WhenAll(StartAsync(2, first), StartAsync(3, first))]);
        using var admin = new BrokerAdmin(new AdminOptions([_nodes[1].Bootstrap, _nodes[2].Bootstrap]) { RequestTimeout = TimeLimit });
        await Eventually.TrueAsync(async () => (await admin.DescribeQuorumAsync()).Members.Count(each => each.IsVoter) == 3, TimeLimit);
        await admin.CreateTopicAsync(new NewTopic("carts", 4, 3));
        var crc32 = KeyPartitioner.PartitionOf("crc32", "alice"u8, 4);
        await new PartitionBatches(admin, new("carts", crc32)).AppendAsync([Batch()]);

        await admin.AlterConfigsAsync("carts", new Dictionary<string, string> { ["key.index"] = "true", ["key.partitioner"] = "murmur2" });

        await first.ExpectAsync(
            "topic carts --kind key-index", $"topic carts refuses reads by key and conditional appends: …offset 0 of carts-{crc32}…");
        var controller = (await admin.DescribeClusterAsync()).Controller.Value;
        await _nodes.Single(node => node.NodeId == controller).StopAsync();
        var survivor = _nodes.First(node => node.NodeId != controller);
        await ExpectAsync(survivor, "get carts alice", "keys in the wrong partition");
        await ExpectAsync(survivor, "doctor --json", "misplaced-keys");
        (await survivor.RunAsync("topics alter carts --config key.index=false")).Ok();
        (await survivor.RunAsync("topics alter carts --config key.index=true --config key.index.interrupted=false")).Ok();
        await ExpectAsync(survivor, "get carts alice --history", "1\ttea");
        Assert.DoesNotContain("misplaced-keys", (await survivor.RunAsync("doctor --json")).Output, StringComparison.Ordinal);
    }

    private static byte[] Batch()
    {
        var batch = new BatchWriter();
        batch.Add(TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds(), "alice"u8, "tea"u8);
        return batch.ToArray();
    }

    private static Task<string> ExpectAsync(BrokerNode node, string command, string text) => Eventually.GetAsync(
        async () => await node.RunAsync(command) is var run ? run.Output + run.Error : "",
        printed => printed.Contains(text, StringComparison.Ordinal), TimeLimit);

    private static Task<BrokerNode> StartAsync(int id, BrokerNode? seed = null) => BrokerNode.StartAsync(new BrokerNodeOptions
    {
        NodeId = id,
        Seeds = seed is null ? [] : [seed.AkkaAddress],
        Set = ["broker.events.enabled=on", "akka.loglevel=OFF"],
    });
}
