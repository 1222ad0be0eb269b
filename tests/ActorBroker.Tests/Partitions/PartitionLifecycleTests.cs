using System.Text;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

/// <summary>The transitions between the states of a <see cref="PartitionActor"/>.</summary>
public sealed class PartitionLifecycleTests
{
    private const string Term = """{"Term":7,"VotedFor":1}""";
    private const string RaftState = """
        {"ClusterId":"00000000-0000-0000-0000-000000000000","Incarnation":0,"Epoch":7,"Vote":{"Node":1,"Incarnation":0},"CommitHint":0,
        "Memberships":[{"Offset":-1,"Epoch":0,"Voters":[{"Node":1,"Incarnation":0}],"Learners":[]}],"StartingOver":null}
        """;

    private static readonly FindOffset ConfirmedEnd = new(default, OffsetQuery.Latest, 0, LeaderEpoch.None) { ConfirmsLeader = true };
    private static readonly PartitionMove AddNode2 = new(1, NodeId.None, new NodeId(2));

    [Theory]
    [InlineData("term-started-1", Term, false)]
    [InlineData("term-started-1", Term, true)]
    [InlineData("metadata-replica-1", RaftState, false)]
    [InlineData("metadata-replica-1", RaftState, true)]
    public async Task Both_released_hard_state_formats_open_with_and_without_peers(string manifest, string json, bool hasPeers)
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        await trio[1].CloseAsync();
        using (var states = HardStates.Open(trio[1].Storage))
        {
            var id = NodeStorage.PersistenceIdOf(ReplicaTrio.Name, trio.Topic.Id);
            states.Write([new StateEvent(id, 2, true, 4711, manifest, Encoding.UTF8.GetBytes(json))]);
        }

        await trio.StartNodeAsync(1);
        trio.Publish(trio.Partition with { Epoch = new LeaderEpoch(2), Move = hasPeers ? AddNode2 : null });

        var skippedMax = hasPeers ? RaftTiming.Default.Partitions.SkippedEpochsMax : 0;
        Assert.InRange((await trio[1].NextAsync<LeaderElected>()).Epoch.Value, 8, 8 + skippedMax);
        Assert.Equal(["a"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task One_actor_serves_a_partition_that_gains_a_replica_and_loses_it()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        var actor = await ActorAsync(trio);

        trio.Publish(trio.Partition with { Move = AddNode2 });
        trio[1].Partitions.Tell(ReplicaTick.Instance);
        await Eventually.TrueAsync(async () => await trio.StoreAsync(1, "never refused") > 0 && trio.EpochOf(1) == 2);
        await trio.FinishReassignmentAsync();
        Assert.IsType<OffsetFound>(await trio.AskAsync(1, ConfirmedEnd));

        await trio.KillAsync(2);
        trio.Publish(trio.Partition.WithSoleReplica(new NodeId(1), new LeaderEpoch(101)));
        await trio.LeaderAsync(above: 101, 1);
        await trio.StoreAsync(1, "b");

        Assert.Equal(["a", "never refused", "b"], (await trio.ReadAsync(1)).Distinct());
        Assert.Equal(actor, await ActorAsync(trio));
    }

    [Fact]
    public async Task A_restarted_actor_uses_the_current_topic_settings()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        trio.Configure("message.timestamp.type", "LogAppendTime");
        await Eventually.TrueAsync(() => trio[1].Directory.Find(ReplicaTrio.Name)!.Settings.LogAppendTime);

        (await ActorAsync(trio)).Tell(Kill.Instance);
        await trio.LeaderAsync(above: 1, 1);

        Assert.NotEqual(-1, Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.Batch("b"))).LogAppendTime);
    }

    [Fact]
    public async Task Single_replica_on_a_full_disk_serves_reads_that_need_leader_confirmation()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");
        trio[1].Files.Broken = "t-0";
        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("b")));

        Assert.Equal(1, Assert.IsType<OffsetFound>(await trio.AskAsync(1, ConfirmedEnd)).Offset.Value);
        Assert.Equal(["a"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task A_replica_whose_rebuild_was_cancelled_requests_another_after_a_restart()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.KillAsync(3);
        await trio.StartNodeAsync(3);
        trio[3].Tell(trio.Topic with { Partitions = [trio.Partition with { Move = new PartitionMove(1, new NodeId(3), new NodeId(3)) }] });
        await Eventually.TrueAsync(() => trio[3].Directory.Find(ReplicaTrio.Name) is not null);

        await trio.KillAsync(3);
        await trio.RestartAsync(3);

        Assert.Equal(new ReplicaLost(ReplicaTrio.Name, trio.Topic.Id), await trio[3].NextAsync<ReplicaLost>());
    }

    [Fact]
    public async Task An_isolated_leader_holds_a_fetch_beyond_its_end_past_the_wait_time_until_it_steps_down()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        trio.CutOff(1);
        var route = trio[1].Directory.Find(ReplicaTrio.Name)!.Actor;

        var response = await route.Ask<FetchRefused>(
            consumer =>
            {
                route.Tell(new Fetch(default, new Offset(5), 100, 1, LeaderEpoch.None), consumer);
                return new CompleteFetch(default);
            },
            TimeSpan.FromSeconds(30),
            CancellationToken.None);

        Assert.Equal(FetchError.NotLeader, response.Error);
    }

    [Fact]
    public async Task A_transaction_check_from_an_earlier_epoch_admits_no_batch()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        var route = trio[1].Directory.Find(ReplicaTrio.Name)!.Actor;
        route.Tell(ReplicaTrio.ElectionAbove(1));
        var batch = BatchLease.CopyOf(KafkaRequests.Batch("a"));
        var response = trio.AskAsync(1, new Append(default, batch, Acks.All) { Transaction = new("id", 7, 0, MayJoin: false) });
        var check = await trio[1].NextAsync<CheckTransaction>();

        route.Tell(new TransactionChecked(7, 0, null, new LeaderEpoch(1)));
        route.Tell(new TransactionChecked(7, 0, AppendError.TimedOut, check.Epoch));

        Assert.Equal(AppendError.TimedOut, Assert.IsType<AppendRefused>(await response).Error);
    }

    private static Task<IActorRef> ActorAsync(ReplicaTrio trio) =>
        trio[1].System.ActorSelection("/user/broker/partitions/*/t-0").ResolveOne(TimeSpan.FromSeconds(30));
}
