using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Specs;

/// <summary>Partitions with three replicas lose nodes, while clients write and read all the time.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ReplicatedTopicSpec(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task No_acknowledged_record_is_lost_when_nodes_fail() => Cluster.RunAsync(3, output, async cluster =>
    {
        await cluster.StartAsync();
        await cluster.AwaitVotersAsync(1, 2, 3);
        await using var load = await ReplicatedLoad.StartAsync(cluster, output, replicas: 3);
        foreach (var node in cluster.Nodes)
        {
            await load.RunFaultAsync($"node {node.Id} is shut down gracefully", () => cluster.StopAsync(node.Id));
            await load.RunFaultAsync($"node {node.Id} is started again", () => StartAsync(cluster, node.Id));
        }

        var lost = await LeaderAsync(cluster);
        await load.RunFaultAsync($"node {lost} is killed and loses its disk", () => cluster.Kill9Async(lost));
        Directory.Delete(cluster[lost].DataFolder, recursive: true);
        await load.RunFaultAsync($"node {lost} gets everything anew", () => StartAsync(cluster, lost));
        await load.AwaitCaughtUpAsync(cluster[lost]);    // until then its vote does not count without the other replicas
        await cluster.AwaitVotersAsync(1, 2, 3);

        var killed = await LeaderAsync(cluster, except: lost);
        await load.RunFaultAsync($"node {killed} is killed, and node {lost} has to vote", () => cluster.Kill9Async(killed));
        await load.RunFaultAsync($"node {killed} is started again", () => StartAsync(cluster, killed));

        await load.RunFaultAsync("a leader is paused until it is downed", () => PauseLeaderAsync(cluster));

        await load.RunFaultAsync("all nodes are killed at once and started again", () => KillAllAsync(cluster), gapMax: Cluster.TimeLimit);
        await load.VerifyAsync();
    });

    /// <summary>Shorter than a producer's timeout for an unresponsive node: the producer must switch from a paused leader to the new one
    /// before that timeout.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    /// <param name="isConfirmed">Whether the leader must confirm its leadership with a round of heartbeats before it responds.</param>
    private static ListOffsetsRequest EndOffsetRequest(bool isConfirmed) =>
        new()
        {
            ReplicaId = -1,
            ConfirmsLeader = isConfirmed,
            Topics = [new() { Name = "news", Partitions = [new() { PartitionIndex = 0, Timestamp = -1 }] }],
        };

    /// <summary>A paused leader must not accept the writes that it received during the pause. It may serve stale reads, since those records
    /// have not changed.</summary>
    private static async Task PauseLeaderAsync(Cluster cluster)
    {
        await cluster[1].CreateTopicAsync("news", replicas: 3);
        var stale = (await cluster[1].ImageAsync()).Topic("news")!.Partitions[0].Leader;
        await using var before = await cluster[stale].ConnectAsync();
        await using var confirmingClient = await cluster[stale].ConnectAsync();
        using var application = ActorSystem.Create(
            "application",
            $"akka.loglevel = ERROR, actorbroker.client.contact-points = "
                + $"[{string.Join(", ", cluster.Nodes.Select(node => $"\"127.0.0.1:{node.KafkaPort}\""))}]");
        await using var producer = BrokerClient.Get(application).CreateProducer<string, string>();
        await producer.SendAsync(new ProducerRecord<string, string>("news", "k", "before"));

        cluster.Pause(stale);
        await producer.SendAsync(new ProducerRecord<string, string>("news", "k", "meanwhile")).WaitAsync(SilenceMax);
        var end = await cluster.ProduceAsync("news", 0, "new") + 1;
        await cluster.AwaitMembersAsync([.. cluster.Nodes.Where(node => node.IsUp).Select(node => node.Id)]);
        await confirmingClient.SendAsync(EndOffsetRequest(isConfirmed: true), 7);
        await before.SendAsync(EndOffsetRequest(isConfirmed: false), 7);
        await before.SendAsync(KafkaRequests.Fetch("news", 0, end - 1), 11);
        await before.SendAsync(KafkaRequests.Produce("news", 0, KafkaRequests.Batch("late")), 9);
        cluster.Resume(stale);

        var offsets = (await before.ReadAsync<ListOffsetsResponse>()).Topics[0].Partitions[0];
        var fetched = (await before.ReadAsync<FetchResponse>()).Responses[0].Partitions[0];
        var late = (await before.ReadAsync<ProduceResponse>()).Responses[0].PartitionResponses[0];
        Assert.Equal(ErrorCode.NotLeaderOrFollower, (ErrorCode)late.ErrorCode);
        Assert.Equal(
            ErrorCode.NotLeaderOrFollower,
            (ErrorCode)(await confirmingClient.ReadAsync<ListOffsetsResponse>()).Topics[0].Partitions[0].ErrorCode);
        Assert.True(
            (ErrorCode)offsets.ErrorCode == ErrorCode.NotLeaderOrFollower || offsets.Offset < end,
            $"the stale leader's log ends at {offsets.Offset}");
        Assert.True(
            (ErrorCode)fetched.ErrorCode is ErrorCode.NotLeaderOrFollower or ErrorCode.None && fetched.Records is not { Length: > 0 });
        await AwaitRecoveredAsync(cluster);
    }

    private static async Task KillAllAsync(Cluster cluster)
    {
        await Task.WhenAll(cluster.Nodes.Select(node => cluster.Kill9Async(node.Id)));
        await StartAsync(cluster, 1, 2, 3);
    }

    private static async Task StartAsync(Cluster cluster, params int[] ids)
    {
        await cluster.StartAsync(ids);
        await AwaitRecoveredAsync(cluster);
    }

    private static Task AwaitRecoveredAsync(Cluster cluster) =>
        cluster.AwaitImagesAsync(
            image => image.IsComplete(3) && ReplicatedLoad.IsReplicated(image, 3), "all nodes are there, with all replicas");

    private static async Task<int> LeaderAsync(Cluster cluster, int except = 0)
    {
        var image = await cluster.Nodes.First(node => node.IsUp).ImageAsync();
        return image.Topic("orders")!.Partitions.Select(partition => partition.Leader).First(leader => leader > 0 && leader != except);
    }
}
