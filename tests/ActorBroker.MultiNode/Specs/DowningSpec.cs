using ActorBroker.MultiNode.Links;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>The split-brain resolver downs no more nodes than it must.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class DowningSpec(ITestOutputHelper output)
{
    /// <summary>Only the link between nodes 1 and 2 fails. Node 3 still reaches both, and relays their traffic.</summary>
    [Fact]
    public Task Two_nodes_that_have_lost_only_each_other_both_stay() => Cluster.RunAsync(3, output, async cluster =>
    {
        await MinoritySpec.StartAsync(cluster, isMetadataLeader: true);
        cluster.SetFault(1, 2, LinkFault.Blackhole);
        await AwaitLogAsync("cannot reach the Akka port");
        await AwaitLogAsync("node 3 relays the traffic");
        await cluster.AwaitMembersAsync(1, 2, 3);
        await MinoritySpec.AwaitRecoveredAsync(cluster);

        cluster.SetFault(1, 2, LinkFault.None);
        await AwaitLogAsync("reaches the Akka port");
        await AwaitLogAsync("reaches the Kafka port");
        Assert.Equal(3, (await Task.WhenAll(cluster.Nodes.Select(node => node.StartCountAsync()))).Sum());

        Task AwaitLogAsync(string text) => cluster.AwaitAllAsync(
            node => Task.FromResult(node.Id == 3 || node.Process.Tail(200).Contains(text, StringComparison.Ordinal)), $"both log '{text}'");
    });

    [Fact]
    public Task A_lone_node_continues_with_a_node_that_returns() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync(1);
        await cluster.StartAsync(2);    // older than node 3, so node 3 alone would lose a tie against it
        await cluster.StartAsync(3);
        await cluster.AwaitVotersAsync(1, 2, 3);
        await cluster.Kill9Async(1);
        await AwaitDownedAsync(1);

        await cluster.Kill9Async(2);
        await cluster.StartAsync(1);

        await AwaitDownedAsync(2);
        await cluster.AwaitMembersAsync(1, 3);
        Assert.Equal(1, await cluster[3].StartCountAsync());

        Task AwaitDownedAsync(int id) => cluster.AwaitAllAsync(
            _ => Task.FromResult(cluster[3].Process.Tail(200).Contains(
                $"{cluster[id].AkkaAddress.Split('@')[1]} was unreachable for too long", StringComparison.Ordinal)),
            $"node {id} is expelled");
    }, "akka.cluster.split-brain-resolver.stable-after = 8s");
}
