using ActorBroker.MultiNode.Roles;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>One node of three is cut off from the other two, but not from its clients.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class MinoritySpec(ITestOutputHelper output)
{
    private const int Partitions = 6;

    private const string FastDowning = "akka.cluster.split-brain-resolver.stable-after = 3s\n";

    /// <summary>Makes Akka log its actions, such as forming a cluster.</summary>
    private const string AkkaLogging = """akka.stdout-logger-class = "ActorBroker.Observability.LogLines, ActorBroker" """;

    /// <summary>The network partition heals before any node is downed.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task An_isolated_node_changes_no_metadata_and_rejoins_afterwards(bool isMetadataLeader) =>
        Cluster.RunAsync(3, output, async cluster =>
    {
        var isolated = await StartAsync(cluster, isMetadataLeader);
        var other = cluster.Nodes.First(node => node.Id != isolated);
        var partitionOfIsolated = (await other.ImageAsync())
            .Topic("orders")!.Partitions.First(partition => partition.Leader == isolated).Number;
        cluster.CutOff(isolated);

        var refusal = await cluster[isolated].TryCreateTopicAsync("nowhere");
        output.WriteLine($"through the node that is cut off: {refusal}");
        Assert.NotNull(refusal);
        await cluster.AwaitAllAsync(
            async node => node.Id == isolated
                || (await node.ImageAsync() is var image && image.Node(isolated)!.Status == "Offline" && image.MetadataLeader != isolated),
                    "the others miss it");
        await other.CreateTopicAsync("elsewhere", Partitions);
        await using (var client = await cluster[isolated].ConnectAsync())
        {
            await client.ProduceAsync("orders", partitionOfIsolated, "alone");
        }

        Assert.All(await Task.WhenAll(cluster.Nodes.Select(node => node.ImageAsync())), image => Assert.Null(image.Topic("nowhere")));

        cluster.Rejoin(isolated);
        await AwaitRecoveredAsync(cluster);

        // A command that a follower has forwarded may arrive when the link is back. Its client was told that the outcome is unknown.
        var mayArriveLate = !isMetadataLeader && refusal.Contains("check whether the change was made", StringComparison.Ordinal);
        Assert.True(mayArriveLate || (await cluster[isolated].ImageAsync()).Topic("nowhere") is null, refusal);
        Assert.NotNull((await cluster[isolated].ImageAsync()).Topic("elsewhere"));
        Assert.Equal(1, await cluster[isolated].StartCountAsync());
        await using var again = await cluster[isolated].ConnectAsync();
        Assert.Equal(["alone"], await again.ConsumeAsync("orders", partitionOfIsolated));
    }, Cluster.NoDowning);

    /// <summary>When the isolated node is node 1, the first seed node, it stays isolated long enough to form a separate one-node
    /// cluster.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task A_downed_node_rejoins_with_its_data(int isolated) => Cluster.RunAsync(3, output, async cluster =>
    {
        await StartAsync(cluster, isMetadataLeader: true);
        var other = cluster.Nodes.First(node => node.Id != isolated);
        var partitionOfIsolated = (await other.ImageAsync())
            .Topic("orders")!.Partitions.First(partition => partition.Leader == isolated).Number;
        long before;    // above 0 if the partition came to this node by a reassignment
        await using (var client = await cluster[isolated].ConnectAsync())
        {
            before = await client.ProduceAsync("orders", partitionOfIsolated, "before");
        }

        cluster.CutOff(isolated);
        await cluster.AwaitAllAsync(
            async node => await node.StartCountAsync() == (node.Id == isolated ? 2 : 1), "it is expelled and begins again");
        await other.CreateTopicAsync("elsewhere", Partitions);
        if (isolated == 1)
        {
            await cluster.AwaitAllAsync(
                node => Task.FromResult(node.Id != isolated || HasFormedNewCluster(node)), "it is alone in a cluster of its own");
        }

        cluster.Rejoin(isolated);
        await AwaitRecoveredAsync(cluster);
        await using var again = await cluster[isolated].ConnectAsync();
        Assert.Equal(["before"], await again.ConsumeAsync("orders", partitionOfIsolated));
        Assert.Equal(before + 1, await again.ProduceAsync("orders", partitionOfIsolated, "afterwards"));
    }, FastDowning + AkkaLogging);

    /// <summary>Akka quarantines every member that it has downed, and the event can overtake the member's removal. Here no removal comes
    /// at all.</summary>
    [Theory]
    [InlineData(1, 3)]
    [InlineData(3, 1)]
    public Task A_quarantined_node_rejoins_by_itself_and_no_node_logs_an_error(int by, int quarantined) =>
        Cluster.RunAsync(3, output, async cluster =>
    {
        await StartAsync(cluster, isMetadataLeader: true);

        await cluster[by].RunAsync<int>(BrokerRole.Quarantine, cluster[quarantined].AkkaAddress);

        await cluster.AwaitAllAsync(async node => await node.StartCountAsync() == (node.Id == quarantined ? 2 : 1), "it restarts");
        await cluster.AwaitMembersAsync(1, 2, 3);
        await AwaitRecoveredAsync(cluster);
        Assert.All(cluster.Nodes, node => Assert.DoesNotContain(" ERROR ", node.Process.Tail(500), StringComparison.Ordinal));
    });

    private static bool HasFormedNewCluster(ClusterNode node)
    {
        var lines = node.Process.Tail(200);
        var again = lines.LastIndexOf("downed: restarting", StringComparison.Ordinal);
        return again >= 0 && lines.IndexOf("forming a new cluster", again, StringComparison.Ordinal) >= 0;
    }

    /// <returns>The metadata leader, or another node.</returns>
    internal static async Task<int> StartAsync(Cluster cluster, bool isMetadataLeader)
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        await cluster[1].CreateTopicAsync("orders", Partitions);
        await cluster.AwaitImagesAsync(
            image => image.IsComplete(3) && image.Topic("orders")?.IsSpreadOver(3) == true, "three nodes with a topic");
        var leader = await cluster.MetadataLeaderAsync();
        return isMetadataLeader ? leader : cluster.Nodes.First(node => node.Id != leader).Id;
    }

    internal static async Task AwaitRecoveredAsync(Cluster cluster)
    {
        await cluster.AwaitImagesAsync(IsHealthy, "all nodes and partitions are there again");
        await cluster.AwaitSameImagesAsync();

        static bool IsHealthy(ImageSummary image) => image.IsComplete(3) && image.Topics.All(topic => topic.IsStable);
    }
}
