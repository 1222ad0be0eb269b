using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>A shard that throws is replaced, and its successor continues from the topics and the journal. The simulation's
/// <c>shard-failures</c> checks how long that takes.</summary>
public sealed class ShardFailureTests
{
    private const string NoTicks = "broker.partition.idle-timeout=1d";
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(4)]
    public void Every_partition_has_one_shard_and_the_shares_add_up_to_the_limit(int count)
    {
        var topic = MetadataState.ImageOf(new TopicCreated(Guid.NewGuid(), "orders", false, [[1], [1], [1], [1], [1], [1]], []));
        var shards = Enumerable.Range(0, count).Select(index => new ShardId(index, count)).ToArray();

        Assert.All(Enumerable.Range(0, 6), number => Assert.Equal(
            number % count, Assert.Single(shards, shard => shard.Holds(new TopicPartition("orders", number))).FirstOf(topic)));
        Assert.Equal(30, shards.Sum(shard => shard.ShareOf(30)));
    }

    [Fact]
    public async Task An_active_single_replica_continues_in_a_new_term_and_other_shards_keep_theirs()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks);
        await sole.StoreAsync("a");
        sole.Node.Tell(sole.Topic with { Partitions = [sole.Partition, sole.Partition with { Number = 1 }] });
        var neighbor = (await sole.Node.NextAsync<LeaderElected>()).Partition;
        var (ended, kept) = (sole.Leader, sole.Node.Directory.Find(neighbor));

        await FailAsync(sole.Node);

        Assert.Equal(2, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.Equal(1, await sole.StoreAsync("b"));
        Assert.Same(kept, sole.Node.Directory.Find(neighbor));
        var late = await ended.Ask<AppendRefused>(sole.Append(KafkaRequests.Batch("late")), TimeLimit);
        Assert.Equal(AppendError.NotLeader, late.Error);
    }

    [Fact]
    public async Task A_passivated_single_replica_stays_passivated_behind_a_new_route()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks);
        await sole.StoreAsync("a");
        await sole.Node.CloseAsync();
        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
        await sole.Node.NextAsync<LeaderElected>();
        var before = sole.Node.Directory.Find(SolePartition.Name)!;

        await FailAsync(sole.Node);

        Assert.Equal(1, (await sole.Node.NextAsync<LeaderElected>()).Epoch.Value);
        Assert.False(await PassivationTests.IsActiveAsync(sole.Node));
        Assert.False(before.IsSameTerm(sole.Node.Directory.Find(SolePartition.Name)));
        Assert.Equal(1, await sole.StoreAsync("b"));
    }

    [Fact]
    public async Task Every_append_in_flight_gets_a_response_and_the_acknowledged_ones_are_kept()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks);
        await sole.StoreAsync("first");
        var (route, shard) = (sole.Leader, await sole.Node.ShardAsync(SolePartition.Name));

        var appends = Enumerable.Range(0, 500).Select(i => route.Ask<IReply>(sole.Append(KafkaRequests.Batch($"{i}")), TimeLimit)).ToList();
        shard.Tell(Kill.Instance);

        var acknowledged = (await Task.WhenAll(appends)).Index().Where(each => each.Item is Appended).Select(each => $"{each.Index}");
        await sole.Node.NextAsync<LeaderElected>();
        Assert.Superset(acknowledged.ToHashSet(), (await sole.ReadAllAsync()).Values.ToHashSet());
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("recreated")]
    [InlineData("reassigned")]
    public async Task A_change_that_the_failed_shard_has_missed_takes_effect(string change)
    {
        await using var sole = await SolePartition.StartAsync(NoTicks);
        await sole.StoreAsync("old");
        var folder = sole.Node.Storage.FolderOf(SolePartition.Name);

        (await sole.Node.ShardAsync(SolePartition.Name)).Tell(Kill.Instance);
        var dropped = change == "reassigned" ? null : sole.Node.Partitions.Ask<TopicDropped>(new DropTopic(sole.Topic), TimeLimit);
        if (change == "recreated")
        {
            sole.RecreateTopic();
            await sole.Node.NextAsync<LeaderElected>(elected => elected.TopicId == sole.Topic.Id);
            Assert.Equal(0, await sole.StoreAsync("new"));
        }
        else if (change == "reassigned")
        {
            sole.Publish(sole.Partition with { Replicas = [new NodeId(2)] });
            await sole.GoneAsync();
        }

        await (dropped ?? Task.CompletedTask);
        Assert.Equal(change == "recreated" ? [folder] : [], Directory.GetDirectories(sole.Node.Storage.PartitionsFolder, "t-0*")
            .Where(path => change != "reassigned" || path == folder));
    }

    [Fact]
    public async Task A_shutdown_completes_although_a_shard_fails()
    {
        await using var sole = await SolePartition.StartAsync(NoTicks);
        await sole.StoreAsync("a");

        (await sole.Node.ShardAsync(SolePartition.Name)).Tell(Kill.Instance);
        await sole.Node.CloseAsync();

        await sole.StartNodeAsync();
        sole.Publish(sole.Partition);
        await sole.Node.NextAsync<LeaderElected>();
        Assert.Equal(["a"], (await sole.ReadAllAsync()).Values);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_is_elected_again_without_ending_the_peer_sessions(bool isUsed)
    {
        await using var trio = await ReplicaTrio.StartAsync();
        if (isUsed)
        {
            await trio.StoreAsync(1, "a");
        }

        await trio.QuiescedAsync();
        var sessions = trio[2].Directory.Peers;

        await FailAsync(trio[1]);

        Assert.Equal(1, await trio.LeaderAsync(above: 1, 1, 2, 3));
        Assert.Equal(isUsed ? 1 : 0, await trio.StoreAsync(1, "b"));
        await trio.AreSameAsync(1, 2, 3);
        Assert.Same(sessions, trio[2].Directory.Peers);
    }

    [Fact]
    public async Task A_follower_catches_up_under_the_same_leader()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");

        await FailAsync(trio[2]);
        await trio.StoreAsync(1, "b");

        await trio.AreSameAsync(1, 2, 3);
        Assert.Equal(new LeaderEpoch(1), trio[1].Directory.FindLeader(ReplicaTrio.Name)!.Epoch);
    }

    [Fact]
    public async Task A_partition_whose_actor_has_stopped_gets_another()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");

        trio[1].System.ActorSelection("/user/broker/partitions/*/t-0").Tell(PoisonPill.Instance);

        await trio[1].NextAsync<PartitionFenced>();
        await trio.LeaderAsync(above: 1, 1);
        Assert.Equal(1, await trio.StoreAsync(1, "b"));
    }

    private static async Task FailAsync(PartitionsNode node)
    {
        var shard = await node.ShardAsync(SolePartition.Name);
        shard.Tell(Kill.Instance);
        await shard.WatchAsync().WaitAsync(TimeLimit);
    }
}
