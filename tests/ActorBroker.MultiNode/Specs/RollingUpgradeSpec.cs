using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>A cluster of each earlier release is upgraded to this version node by node, while clients write and read
/// continuously.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class RollingUpgradeSpec(ITestOutputHelper output)
{
    /// <summary>The paths of the earlier versions' <c>actorbroker-node.dll</c>, separated as in <c>PATH</c>.</summary>
    internal const string EarlierNode = "ACTORBROKER_EARLIER_NODE";

    private static readonly TopicPartition ObservedPartition = new("orders", 1);

    public static TheoryData<string> EarlierNodes => [.. (Environment.GetEnvironmentVariable(EarlierNode) ?? "").Split(Path.PathSeparator)];

    [Theory]
    [MemberData(nameof(EarlierNodes))]
    public async Task Nodes_are_replaced_one_by_one_and_clients_notice_nothing(string earlier)
    {
        output.WriteLine($"upgrading from {earlier}");
        Assert.True(File.Exists(earlier), $"there is no released node: run .ci/upgrade, which builds one and names it in {EarlierNode}");
        await Cluster.RunAsync(3, output, async cluster =>
        {
            cluster.KeepsEvents = true;
            foreach (var node in cluster.Nodes)
            {
                node.NodeProgram = earlier;
            }

            await cluster.StartAsync();
            await cluster.AwaitAllAsync(HasThreeVotersAsync, "the votes are with all nodes");
            await CreateTopicAsync(cluster[1], "orders");
            await CreateTopicAsync(cluster[1], "payments");
            await using var load = await ReplicatedLoad.StartAsync(cluster, output);
            foreach (var node in cluster.Nodes)
            {
                await CommitAsync(node, node.Id);
                await load.RunFaultAsync($"node {node.Id} is stopped", () => cluster.StopAsync(node.Id));
                node.NodeProgram = null;
                await load.RunFaultAsync($"node {node.Id} is started in this version", async () =>
                {
                    await cluster.StartAsync(node.Id);
                    await load.AwaitInSyncAsync(3);
                });
                await cluster.AwaitAllAsync(async any => await CommittedAsync(any) == node.Id, "the group's offset is there");
                await CreateTopicAsync(node, string.Create(CultureInfo.InvariantCulture, $"news-{node.Id}"));
            }

            await cluster.AwaitSameImagesAsync();
            await load.VerifyAsync();
            await AssertReassignmentTakesNoOffsetAsync(cluster);
        });
    }

    private static async Task AssertReassignmentTakesNoOffsetAsync(Cluster cluster)
    {
        using var admin = cluster[1].Admin();
        var before = await EndAsync();

        await admin.ReplicatePartitionsAsync([ObservedPartition], 2);
        await cluster.AwaitImagesAsync(
            image => image.Topic(
                ObservedPartition.Topic)!.Partitions[ObservedPartition.Partition] is { IsMoving: false, Replicas.Count: 2 },
                    "a replica is removed");

        Assert.Equal(before, await EndAsync());

        async Task<Offset> EndAsync() =>
            (await admin.OffsetsAsync([ObservedPartition], OffsetSpec.Latest, Cluster.TimeLimit))[ObservedPartition].Offset;
    }

    internal static async Task<bool> HasThreeVotersAsync(ClusterNode node)
    {
        using var admin = node.Admin();
        return (await admin.DescribeQuorumAsync()).Members.Count(member => member.IsVoter) == 3;
    }

    internal static async Task CreateTopicAsync(ClusterNode node, string name)
    {
        using var admin = node.Admin();
        await admin.CreateTopicAsync(new NewTopic(name, ReplicatedLoad.Partitions, ReplicationFactor: 3), timeout: Cluster.TimeLimit);
    }

    private static async Task CommitAsync(ClusterNode node, int offset)
    {
        using var admin = node.Admin();
        await admin.AlterGroupOffsetsAsync("billing", new Dictionary<TopicPartition, Offset> { [ObservedPartition] = new(offset) });
    }

    private static async Task<long> CommittedAsync(ClusterNode node)
    {
        using var admin = node.Admin();
        return (await admin.GroupOffsetsAsync("billing"))[ObservedPartition].Offset.Value;
    }
}
