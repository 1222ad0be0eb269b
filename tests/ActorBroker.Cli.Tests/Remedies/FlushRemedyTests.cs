using ActorBroker.Cli.Tests.Support;

namespace ActorBroker.Cli.Tests.Remedies;

[Trait(Tier.Name, Tier.Integration)]
public sealed class FlushRemedyTests : IAsyncLifetime
{
    private const string Check = "unflushed-topic";

    /// <summary>The machine's own name is no loopback address to <c>doctor</c>, and leads to this node if it listens everywhere.</summary>
    private readonly TrashCluster _cluster = new()
    {
        Options = new() { Set = ["broker.kafka.host=0.0.0.0", $"broker.kafka.advertised-host=\"{System.Net.Dns.GetHostName()}\""] },
    };

    public Task InitializeAsync() => _cluster.FoundAsync();

    public Task DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    [Trait("Remedy", Check)]
    public async Task A_single_unflushed_replica_on_a_node_that_other_machines_can_reach_gets_a_notice_until_it_is_flushed()
    {
        await _cluster.SucceedAsync("topics create flushed --config flush.messages=1");
        await _cluster.CreateOrdersAsync();

        await _cluster.FollowRemedyAsync(Check, "topics alter orders --config flush.policy=before-ack");

        Assert.Null(await _cluster.RemedyAsync(Check));
        Assert.Equal("0=a 1=b 2=c ", await _cluster.ReadAsync("orders"));
    }
}
