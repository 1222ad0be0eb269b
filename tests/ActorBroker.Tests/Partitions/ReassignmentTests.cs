using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>Reassignment of partitions with a single replica.</summary>
public sealed class ReassignmentTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Producing_during_a_reassignment_loses_and_duplicates_nothing()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "first");
        var stored = 0;
        var isOver = false;
        var producer = Task.Run(async () =>
        {
            for (; !Volatile.Read(ref isOver); stored++)
            {
                await StoreWithRetriesAsync(trio, stored);
            }
        });

        await trio.ReassignAsync(1, from: 1, to: 2);
        await trio.ReassignAsync(2, from: 2, to: 3);
        await trio.ReassignAsync(3, from: 3, to: 1);
        Volatile.Write(ref isOver, true);
        await producer.WaitAsync(TimeLimit);

        Assert.Equal(
            ["first", .. Enumerable.Range(0, stored).Select(number => $"{number}")],
            await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1)));
        await Eventually.TrueAsync(() => !HasFolder(trio, 2) && !HasFolder(trio, 3));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("leader.replication.throttled.replicas", "0:1", true)]
    [InlineData("follower.replication.throttled.replicas", "*", true)]
    [InlineData("follower.replication.throttled.replicas", "0:1,1:2", false)]
    public async Task Reassignment_obeys_its_throttle(string setting, string replicas, bool isSlow)
    {
        await using var trio = await ReplicaTrio.StartAsync([1], (setting, replicas));
        for (var i = 0; i < 100; i++)
        {
            await trio.StoreAsync(1, new string('x', 2_000));
        }

        trio.ThrottleOf = _ =>
            setting.StartsWith("leader", StringComparison.Ordinal) ? new NodeThrottle(Leader: 50_000) : new NodeThrottle(Follower: 50_000);
        var startedAt = trio.Clock.GetTimestamp();

        await trio.ReassignAsync(1, from: 1, to: 2);

        Assert.True(!isSlow || trio.Clock.GetElapsedTime(startedAt) > TimeSpan.FromSeconds(3.5));
        Assert.Equal(100, (await trio.ReadAsync(await trio.LeaderAsync(above: 1, 2))).Count);
    }

    [Fact]
    public async Task Records_deleted_before_a_reassignment_stay_deleted()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a", "b", "c");
        Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, new DeleteRecords(default, new Offset(2))));

        await trio.ReassignAsync(1, from: 1, to: 2);

        var leader = await trio.LeaderAsync(above: 1, 2);
        var earliest = Assert.IsType<OffsetFound>(
            await trio.AskAsync(leader, new FindOffset(default, OffsetQuery.Earliest, 0, LeaderEpoch.None)));
        Assert.Equal(2, earliest.Offset.Value);
    }

    [Fact]
    public async Task Topic_deleted_during_a_reassignment_leaves_no_data_on_any_node()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        trio.Publish(trio.Partition with { Move = new PartitionMove(1, new NodeId(1), new NodeId(2)) });
        await Eventually.TrueAsync(() => HasFolder(trio, 2));

        foreach (var node in (int[])[1, 2])
        {
            await trio[node].Partitions.Ask<TopicDropped>(new DropTopic(trio.Topic), TimeLimit);
            await Eventually.TrueAsync(() => !HasFolder(trio, node));
        }
    }

    [Fact]
    public async Task Partition_deleted_just_before_its_reassignment_does_not_start_it()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        trio[1].Files.Renaming = _ => trio[1].Partitions.Tell(ReplicaTick.Instance);
        trio.Publish(trio.Partition with { Move = new PartitionMove(1, new NodeId(1), new NodeId(2)) });

        await trio[1].Partitions.Ask<TopicDropped>(new DropTopic(trio.Topic), TimeLimit);

        Assert.False(HasFolder(trio, 1));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(4)]    // so many failures that the partition's supervisor stops restarting it
    public async Task Partition_that_fails_during_deletion_is_still_deleted(int failures)
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        trio[1].Files.Renaming = path =>
        {
            if (path == trio[1].Storage.FolderOf(ReplicaTrio.Name) && failures-- > 0) throw new InvalidOperationException("a bug (test)");
        };

        await trio[1].Partitions.Ask<TopicDropped>(new DropTopic(trio.Topic), TimeLimit);

        Assert.False(HasFolder(trio, 1));
    }

    [Fact]
    public async Task Cancelled_reassignment_leaves_the_partition_in_place()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        var moving = trio.Partition with { Move = new PartitionMove(1, new NodeId(1), new NodeId(2)) };
        trio.Publish(moving);
        await Eventually.TrueAsync(() => HasFolder(trio, 2));

        trio.Publish(moving.With(new MoveCancelled(trio.Topic.Id, 0, 1, MustWithdraw: true)));
        await trio.FinishReassignmentAsync();

        await Eventually.TrueAsync(() => !HasFolder(trio, 2));
        await trio.StoreAsync(1, "b");
        Assert.Equal(["a", "b"], await trio.ReadAsync(1));
    }

    private static bool HasFolder(ReplicaTrio trio, int node) => Directory.Exists(trio[node].Storage.FolderOf(ReplicaTrio.Name));

    /// <summary>Retries like an idempotent producer: on the current leader, with the same sequence number.</summary>
    private static Task StoreWithRetriesAsync(ReplicaTrio trio, int sequence) => Eventually.TrueAsync(
        async () =>
        {
            foreach (var node in (int[])[1, 2, 3])
            {
                if (trio[node].Directory.FindLeader(ReplicaTrio.Name) is { } route && await TryAsync(route.Actor, sequence) is Appended)
                {
                    return true;
                }
            }

            return false;
        },
        what: $"sequence {sequence} stored");

    private static async Task<IReply?> TryAsync(IActorRef leader, int sequence)
    {
        try
        {
            var batch = KafkaRequests.IdempotentBatch(7, sequence, $"{sequence}");
            return await leader.Ask<IReply>(
                new Append(new RequestId(sequence, 0), BatchLease.CopyOf(batch), Acks.All), TimeSpan.FromSeconds(2));
        }
        catch (AskTimeoutException)
        {
            return null;    // the partition's actor stopped with the message in its mailbox
        }
    }
}
