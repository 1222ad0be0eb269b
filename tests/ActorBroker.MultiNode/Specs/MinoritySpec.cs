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
        var lonely = await StartAsync(cluster, isMetadataLeader);
        var other = cluster.Nodes.First(node => node.Id != lonely);
        var mine = (await other.ImageAsync()).Topic("orders")!.Partitions.First(partition => partition.Leader == lonely).Number;
        cluster.CutOff(lonely);

        var refusal = await cluster[lonely].TryCreateTopicAsync("nowhere");
        output.WriteLine($"through the node that is cut off: {refusal}");
        Assert.NotNull(refusal);
        await cluster.AwaitAllAsync(
            async node => node.Id == lonely
                || (await node.ImageAsync() is var image && image.Node(lonely)!.Status == "Offline" && image.MetadataLeader != lonely),
                    "the others miss it");
        await other.CreateTopicAsync("elsewhere", Partitions);
        await using (var client = await cluster[lonely].ConnectAsync())
        {
            await client.ProduceAsync("orders", mine, "alone");
        }

        Assert.All(await Task.WhenAll(cluster.Nodes.Select(node => node.ImageAsync())), image => Assert.Null(image.Topic("nowhere")));

        cluster.Rejoin(lonely);
        await AwaitWholeAsync(cluster);

        // A command that a follower has forwarded may arrive when the link is back. Its client was told that the outcome is unknown.
        var mayArriveLate = !isMetadataLeader && refusal.Contains("check whether the change was made", StringComparison.Ordinal);
        Assert.True(mayArriveLate || (await cluster[lonely].ImageAsync()).Topic("nowhere") is null, refusal);
        Assert.NotNull((await cluster[lonely].ImageAsync()).Topic("elsewhere"));
        Assert.Equal(1, await cluster[lonely].StartCountAsync());
        await using var again = await cluster[lonely].ConnectAsync();
        Assert.Equal(["alone"], await again.ConsumeAsync("orders", mine));
    }, Cluster.NoDowning);

    /// <summary>The first seed stays isolated long enough to form a separate one-node cluster.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public Task A_downed_node_rejoins_with_its_data(int lonely) => Cluster.RunAsync(3, output, async cluster =>
    {
        await StartAsync(cluster, isMetadataLeader: true);
        var other = cluster.Nodes.First(node => node.Id != lonely);
        var mine = (await other.ImageAsync()).Topic("orders")!.Partitions.First(partition => partition.Leader == lonely).Number;
        long before;    // above 0 if the partition came to this node by a reassignment
        await using (var client = await cluster[lonely].ConnectAsync())
        {
            before = await client.ProduceAsync("orders", mine, "before");
        }

        cluster.CutOff(lonely);
        await cluster.AwaitAllAsync(
            async node => await node.StartCountAsync() == (node.Id == lonely ? 2 : 1), "it is expelled and begins again");
        await other.CreateTopicAsync("elsewhere", Partitions);
        if (lonely == 1)
        {
            await cluster.AwaitAllAsync(
                node => Task.FromResult(node.Id != lonely || HasFoundedAgain(node)), "it is alone in a cluster of its own");
        }

        cluster.Rejoin(lonely);
        await AwaitWholeAsync(cluster);
        await using var again = await cluster[lonely].ConnectAsync();
        Assert.Equal(["before"], await again.ConsumeAsync("orders", mine));
        Assert.Equal(before + 1, await again.ProduceAsync("orders", mine, "afterwards"));
    }, FastDowning + AkkaLogging);

    private static bool HasFoundedAgain(ClusterNode node)
    {
        var lines = node.Process.Tail(200);
        var again = lines.LastIndexOf("expelled: begins again", StringComparison.Ordinal);
        return again >= 0 && lines.IndexOf("forming a new cluster", again, StringComparison.Ordinal) >= 0;
    }

    /// <returns>The metadata leader, or another node.</returns>
    internal static async Task<int> StartAsync(Cluster cluster, bool isMetadataLeader)
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        await cluster[1].CreateTopicAsync("orders", Partitions);
        await cluster.AwaitImagesAsync(
            image => image.IsWhole(3) && image.Topic("orders")?.IsSpreadOver(3) == true, "three nodes with a topic");
        var leader = await cluster.MetadataLeaderAsync();
        return isMetadataLeader ? leader : cluster.Nodes.First(node => node.Id != leader).Id;
    }

    internal static async Task AwaitWholeAsync(Cluster cluster)
    {
        await cluster.AwaitImagesAsync(Whole, "all nodes and partitions are there again");
        await cluster.AwaitSameImagesAsync();

        static bool Whole(ImageSummary image) => image.IsWhole(3) && image.Topics.All(topic => topic.IsSettled);
    }
}
