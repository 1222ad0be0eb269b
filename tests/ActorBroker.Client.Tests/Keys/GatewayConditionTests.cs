using Akka.Actor;
using static ActorBroker.Client.Tests.Keys.KeyNode;
using static ActorBroker.Client.Tests.Keys.Partitioners;
using Door = ActorBroker.Messages.Door;

namespace ActorBroker.Client.Tests.Keys;

/// <summary>Keys and conditions through the Akka gateway, whose name in the API is "door".</summary>
public sealed class GatewayConditionTests(KeyNode node) : IClassFixture<KeyNode>
{
    private static readonly string Alice = Disputed[0];

    [Fact]
    public async Task First_keyed_writes_need_no_retry_keep_their_order_and_a_conflict_is_final()
    {
        var keys = await CreateAsync("first");

        var replies = await Task.WhenAll(Enumerable.Range(0, 5).Select(i => SendAsync("first", $"v{i}", $"{i}")));
        var conflict = Assert.IsType<Door.ProduceFailed>(await SendAsync("first", "stale", "4"));

        Assert.All(replies, reply => Assert.IsType<Door.Produced>(reply));
        Assert.Equal(["v0", "v1", "v2", "v3", "v4"], await keys.HistoryAsync(Bytes(Alice)).Select(Text).ToListAsync());
        Assert.False(conflict.IsRetriable);
        Assert.Contains("the current version is 5", conflict.Reason, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_first_record_fixes_no_partitioner_and_does_not_fail_the_next_one()
    {
        var keys = await CreateAsync("validated", "schema.validation.value=id");

        var replies = await Task.WhenAll(
            SendAsync("validated", "no schema", "0", Home(RdKafka, Alice)), SendAsync("validated", null, "0"));

        Assert.False(Assert.IsType<Door.ProduceFailed>(replies[0]).IsRetriable);
        Assert.Equal(Home(Java, Alice), Assert.IsType<Door.Produced>(replies[1]).Partition);
        Assert.Equal(1, await keys.GetVersionAsync(Bytes(Alice)));
    }

    [Fact]
    public async Task Topic_without_an_index_refuses_the_header_unless_it_declines_the_index()
    {
        await node.CreateAsync("plain", 1);
        await node.CreateAsync("off", 1, "key.index=false");
        await Task.WhenAll(node.ProduceAsync("plain", 0, Batch(("a", null))), node.ProduceAsync("off", 0, Batch(("a", null))));

        Assert.IsType<Door.Produced>(await SendAsync("off", "v", "7"));
        var refused = Assert.IsType<Door.ProduceFailed>(await SendAsync("plain", "v", "7"));
        Assert.Contains("has no key index", refused.Reason, StringComparison.Ordinal);
    }

    /// <summary>The gateway does not wait for a partition's first leader.</summary>
    private async Task<KeyStore> CreateAsync(string topic, params string[] settings)
    {
        var keys = await node.CreateAsync(topic, Count, ["key.index=true", .. settings]);
        await keys.GetVersionAsync(Bytes(Alice));
        return keys;
    }

    private Task<object> SendAsync(string topic, string? value, string expected, int? partition = null) =>
        node.Node.System.ActorSelection(Door.BrokerGateway.Path).Ask<object>(
            new Door.Produce(topic, Alice, value) { Partition = partition, Headers = [new("expected-version", Bytes(expected))] },
            TimeSpan.FromSeconds(60));
}
