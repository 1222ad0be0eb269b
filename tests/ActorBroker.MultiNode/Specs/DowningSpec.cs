using ActorBroker.MultiNode.Links;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>The split-brain resolver downs no more nodes than it must.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class DowningSpec(ITestOutputHelper output)
{
    /// <summary>The third node reaches both. If both were downed, it would have no majority.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 3)]
    public Task Of_two_nodes_that_have_lost_only_each_other_one_stays(int one, int other) => Cluster.RunAsync(3, output, async cluster =>
    {
        await MinoritySpec.StartAsync(cluster, isMetadataLeader: true);
        cluster.SetFault(one, other, LinkFault.Blackhole);
        await cluster.AwaitAllAsync(async _ => await CountStartsAsync() > 3, "a node is downed and restarts");
        cluster.SetFault(one, other, LinkFault.None);

        await MinoritySpec.AwaitWholeAsync(cluster);
        await cluster.AwaitMembersAsync(1, 2, 3);
        Assert.Equal(4, await CountStartsAsync());

        async Task<int> CountStartsAsync() => (await Task.WhenAll(cluster.Nodes.Select(node => node.StartCountAsync()))).Sum();
    });

    [Fact]
    public Task A_lone_node_continues_with_a_node_that_returns() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync(1);
        await cluster.StartAsync(2);    // older than the third, which alone would be the smaller half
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
