using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Partitions;

public class ReplicaTests
{
    [Fact]
    public async Task First_replica_leads_a_new_partition_and_all_replicas_get_acknowledged_records()
    {
        await using var trio = await ReplicaTrio.StartAsync();

        Assert.Equal(0, await trio.StoreAsync(1, "a", "b"));
        Assert.Equal(2, await trio.StoreAsync(1, "c"));

        await trio.AreSameAsync(1, 2, 3);
        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task Follower_rejects_producers_and_consumers()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await Eventually.TrueAsync(() => trio[2].Directory.Find(ReplicaTrio.Name) is not null);

        Assert.Equal(AppendError.NotLeader, Assert.IsType<AppendRefused>(await trio.AppendAsync(2, KafkaRequests.Batch("a"))).Error);
        Assert.Equal(
            FetchError.NotLeader,
            Assert.IsType<FetchRefused>(await trio.AskAsync(2, new Fetch(default, Offset.Zero, 100, 0, LeaderEpoch.None))).Error);
        Assert.Null(trio[2].Directory.FindLeader(ReplicaTrio.Name));
    }

    [Fact]
    public async Task Failover_keeps_all_records_and_the_old_leader_rejoins_as_a_follower()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");

        await trio.KillAsync(1);
        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        await trio.RestartAsync(1);

        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task Isolated_leader_acknowledges_nothing_and_its_uncommitted_records_are_replaced()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");

        trio.CutOff(1);
        var lost = trio.AppendAsync(1, KafkaRequests.Batch("lost"));
        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");

        Assert.Equal(AppendError.NotLeader, Assert.IsType<AppendRefused>(await lost).Error);
        trio.CutOff(1, isCut: false);
        await trio.AreSameAsync(1, 2, 3);
        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
    }

    /// <summary>On an out-of-range error, consumers reset to the log's start or end. So a leader returns this error only after a majority
    /// has confirmed that it still leads.</summary>
    [Fact]
    public async Task Only_a_confirmed_leader_returns_offset_out_of_range()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var beyond = new Fetch(default, new Offset(1), 100, 0, LeaderEpoch.None);
        Assert.Equal(FetchError.OffsetOutOfRange, Assert.IsType<FetchRefused>(await trio.AskAsync(1, beyond)).Error);
        await trio.QuiescedAsync();
        Assert.Equal(FetchError.OffsetOutOfRange, Assert.IsType<FetchRefused>(await trio.AskAsync(1, beyond)).Error);

        trio.CutOff(1);
        var asked = trio.AskAsync(1, beyond);
        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 2, 3), "a", "b");

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await asked).Error);
    }

    /// <summary>Kafka's Java client sends its second batch to the new leader while the first still awaits a response from the old
    /// one.</summary>
    [Fact]
    public async Task Second_batch_does_not_overtake_the_first_and_an_expired_producer_continues()
    {
        await using var trio = await ReplicaTrio.StartAsync();

        Assert.Equal(
            AppendError.NotLeader,
            Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(7, 1, "second"))).Error);
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(7, 0, "first")));
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(7, 1, "second")));
        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(8, 500, "later")));
        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.IdempotentBatch(8, 500, "later")));

        Assert.Equal(["first", "second", "later"], await trio.ReadAsync(1));
    }

    /// <summary>A client that restores a changelog up to a stale end offset continues with stale state.</summary>
    [Fact]
    public async Task Only_a_confirmed_leader_confirms_the_log_end_offset()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var end = new FindOffset(default, OffsetQuery.Latest, -1, LeaderEpoch.None) { ConfirmsLeader = true };
        await trio.StoreAsync(1, "a");
        Assert.Equal(new Offset(1), Assert.IsType<OffsetFound>(await trio.AskAsync(1, end)).Offset);
        await trio.QuiescedAsync();
        Assert.Equal(new Offset(1), Assert.IsType<OffsetFound>(await trio.AskAsync(1, end)).Offset);

        trio.CutOff(1);
        var asked = trio.AskAsync(1, end);
        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 2, 3), "b");

        Assert.Equal(FetchError.NotLeader, Assert.IsType<FetchRefused>(await asked).Error);
    }

    [Fact]
    public async Task Append_without_acks_all_is_acknowledged_by_the_leader_alone()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        trio.CutOff(1);

        Assert.IsType<Appended>(await trio.AppendAsync(1, KafkaRequests.Batch("a"), Acks.Leader));
        Assert.Empty(await trio.ReadAsync(1));
    }

    [Fact]
    public async Task Minimum_ISR_can_exceed_the_majority()
    {
        await using var trio = await ReplicaTrio.StartAsync(("min.insync.replicas", "3"));
        await trio.StoreAsync(1, "a");
        trio.CutOff(3);

        var waiting = trio.AppendAsync(1, KafkaRequests.Batch("b"));
        var lag = await trio.ShrunkIsrAsync(1);

        Assert.Equal(new NodeId(3), Assert.Single(lag.OutOfSync));
        Assert.True(Assert.IsType<AppendRefused>(await waiting).IsUnderReplicated);
        Assert.Equal(AppendError.TooFewInSync, Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("c"))).Error);
        trio.CutOff(3, isCut: false);
        Assert.Empty((await trio.RejoinedIsrAsync(1, follower: 3)).OutOfSync);
        Assert.Equal(2, await trio.StoreAsync(1, "d"));
    }

    [Fact]
    public async Task The_minimum_ISR_is_capped_at_the_replica_count()
    {
        await using var trio = await ReplicaTrio.StartAsync([1], ("min.insync.replicas", "2"));
        await trio.StoreAsync(1, "a");

        await trio.ReassignAsync(5, from: -1, to: 2);
        await trio.StoreAsync(await trio.LeaderAsync(above: 0, 1, 2), "b");

        await trio.ReassignAsync(6, from: 2, to: -1);
        await trio.StoreAsync(1, "c");
        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(1));
    }

    [Fact]
    public async Task Returning_replica_rejoins_the_ISR_without_new_writes()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.KillAsync(3);
        Assert.Equal(new NodeId(3), Assert.Single((await trio.ShrunkIsrAsync(1)).OutOfSync));

        await trio.RestartAsync(3);

        Assert.Empty((await trio.RejoinedIsrAsync(1, follower: 3)).OutOfSync);
    }

    [Fact]
    public async Task New_leader_confirms_only_the_follower_that_responds()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.KillAsync(1);
        var leader = await trio.LeaderAsync(above: 1, 2, 3);

        var report = await trio.ShrunkIsrAsync(leader);

        Assert.Equal([new NodeId(1)], report.OutOfSync.ToArray());
        Assert.DoesNotContain(new NodeId(1), report.Confirmed);
    }

    [Fact]
    public async Task Killing_all_replicas_loses_no_acknowledged_record()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a", "b", "c");

        foreach (var node in (int[])[1, 2, 3])
        {
            await trio.KillAsync(node);
        }

        foreach (var node in (int[])[1, 2, 3])
        {
            await trio.RestartAsync(node);
        }

        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1, 2, 3)));
    }

    [Fact]
    public async Task Records_lost_by_one_replica_in_a_power_failure_survive_on_the_others()
    {
        await using var trio = await ReplicaTrio.StartAsync(("flush.policy", "os"));
        await trio.StoreAsync(1, "a", "b", "c");
        await trio.KillAsync(1);
        await trio.CutPowerAsync(3, losesAll: true);
        await trio.CutPowerAsync(2, losesAll: false);

        await trio.RestartAsync(3);
        await trio.RestartAsync(2);
        await trio.RestartAsync(1);

        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1, 2, 3)));
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task After_a_power_cut_of_all_the_most_complete_log_leads()
    {
        await using var trio = await ReplicaTrio.StartAsync(("flush.policy", "os"));
        await trio.StoreAsync(1, "a", "b", "c");
        await trio.AreSameAsync(1, 2, 3);
        await trio.CutPowerAsync(1, losesAll: true);
        await trio.CutPowerAsync(2, losesAll: true);
        await trio.CutPowerAsync(3, losesAll: false);

        await trio.RestartAsync(1);
        await trio.RestartAsync(2);
        await trio.RestartAsync(3);

        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1, 2, 3)));
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task Record_deletion_reaches_every_replica_including_an_offline_one()
    {
        await using var trio = await ReplicaTrio.StartAsync(("segment.bytes", "1048576"));
        await trio.StoreAsync(1, "a");
        await trio.KillAsync(3);
        for (var i = 0; i < 12; i++)
        {
            await trio.StoreAsync(1, new string((char)('b' + i), 200_000));
        }

        Assert.Equal(
            new Offset(12), Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, new DeleteRecords(default, new Offset(12)))).LogStart);
        await trio.RestartAsync(3);

        await trio.AreSameAsync(1, 2, 3);
        await trio.KillAsync(1);
        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        Assert.Equal(
            12, Assert.IsType<OffsetFound>(
                await trio.AskAsync(leader, new FindOffset(default, OffsetQuery.Earliest, 0, LeaderEpoch.None))).Offset.Value);
    }

    [Fact]
    public async Task Returning_replica_gets_the_whole_of_a_partly_deleted_batch()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        await trio.AreSameAsync(1, 2, 3);
        await trio.KillAsync(3);
        await trio.StoreAsync(1, "b", "c");
        Assert.Equal(
            new Offset(2), Assert.IsType<RecordsDeleted>(await trio.AskAsync(1, new DeleteRecords(default, new Offset(2)))).LogStart);

        await trio.RestartAsync(3);

        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task A_record_sent_again_to_the_next_leader_is_not_stored_twice()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        var batch = KafkaRequests.IdempotentBatch(7, 0, "a");
        Assert.IsType<Appended>(await trio.AppendAsync(1, batch));

        await trio.KillAsync(1);
        var leader = await trio.LeaderAsync(above: 1, 2, 3);

        Assert.Equal(0, Assert.IsType<Appended>(await trio.AppendAsync(leader, batch)).BaseOffset.Value);
        Assert.Equal(["a"], await trio.ReadAsync(leader));
    }

    [Fact]
    public async Task Graceful_shutdown_transfers_leadership_without_an_offset_gap()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");

        await trio[1].Partitions.Ask<LeadershipTransferred>(new TransferAllLeaderships(), TimeSpan.FromSeconds(30));

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        Assert.Equal(2, trio.EpochOf(leader));
        Assert.Equal(1, await trio.StoreAsync(leader, "b"));    // no internal record between the two
    }

    [Fact]
    public async Task A_partition_with_one_replica_gets_two_more_while_it_is_written()
    {
        await using var trio = await ReplicaTrio.StartAsync([1]);
        await trio.StoreAsync(1, "a");

        await trio.ReassignAsync(5, from: -1, to: 2);
        await trio.StoreAsync(1, "b");
        await trio.ReassignAsync(6, from: -1, to: 3);
        await trio.StoreAsync(1, "c");

        await trio.AreSameAsync(1, 2, 3);
        await trio.KillAsync(1);
        Assert.Equal(["a", "b", "c"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 2, 3)));
    }

    [Fact]
    public async Task Leader_reassigned_to_another_node_keeps_no_data()
    {
        await using var trio = await ReplicaTrio.StartAsync([1, 2]);
        await trio.StoreAsync(1, "a");

        await trio.ReassignAsync(5, from: 1, to: 3);

        await Eventually.TrueAsync(() => !Directory.Exists(trio[1].Storage.FolderOf(ReplicaTrio.Name)));
        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        Assert.Equal(["a", "b"], await trio.ReadAsync(leader));
        await trio.AreSameAsync(2, 3);
    }

    [Fact]
    public async Task Partition_shrunk_to_one_replica_can_be_passivated_and_restarted()
    {
        await using var trio = await ReplicaTrio.StartAsync([1, 2]);
        await trio.StoreAsync(1, "a");

        await trio.ReassignAsync(5, from: 2, to: -1);
        await trio.StoreAsync(1, "b");
        await trio.KillAsync(2);
        await trio.KillAsync(1);
        await trio.RestartAsync(1);

        Assert.Equal(["a", "b"], await trio.ReadAsync(await trio.LeaderAsync(above: 1, 1)));
    }

    [Fact]
    public async Task Follower_that_lost_its_folder_is_rebuilt()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a", "b");
        await trio.AreSameAsync(1, 2, 3);
        var folder = trio[3].Storage.FolderOf(ReplicaTrio.Name);
        await trio.KillAsync(3);
        Directory.Delete(folder, recursive: true);

        await trio.RestartAsync(3);
        await trio.ListLostLogAsync(3);

        await trio.AreSameAsync(1, 2, 3);
        await trio.KillAsync(2);
        await trio.StoreAsync(1, "c");    // needs the rebuilt replica
    }

    [Fact]
    public async Task Partition_starts_after_all_its_nodes_were_killed_before_starting_it()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        foreach (var node in (int[])[1, 2, 3])
        {
            await trio.KillAndWipeAsync(node);
        }

        foreach (var node in (int[])[1, 2, 3])
        {
            await trio.RestartAsync(node);
        }

        await trio.StoreAsync(await trio.LeaderAsync(above: 1, 1, 2, 3), "a");
        await trio.AreSameAsync(1, 2, 3);
    }

    [Fact]
    public async Task Follower_without_group_membership_reports_itself_lost_until_it_is_rebuilt()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a", "b");
        await trio.KillAndWipeAsync(3);
        trio.Publish(trio.Partition with { HasMoved = true });

        await trio.RestartAsync(3);
        await trio[3].NextAsync<ReplicaLost>();
        trio.CutOff(3);
        trio.Publish(trio.Partition with { Move = new PartitionMove(5, new NodeId(3), new NodeId(3)) });
        trio.Publish(trio.Partition.With(new MoveCancelled(trio.Topic.Id, 0, 0, MustWithdraw: true)));    // node 3 is unreachable
        await trio.FinishReassignmentAsync();
        trio.CutOff(3, isCut: false);
        await trio[3].NextAsync<ReplicaLost>();
        await trio.ReassignAsync(6, from: 3, to: 3);

        await trio.AreSameAsync(1, 2, 3);
        await trio.KillAsync(2);
        await trio.StoreAsync(1, "c");    // needs the rebuilt replica
    }

    [Fact]
    public async Task Leader_with_a_full_disk_serves_consumers_until_a_failover()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        trio.CutOff(1);
        trio[1].Files.Broken = "t-0";
        Assert.Equal(AppendError.DiskFailed, Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("lost"))).Error);
        Assert.Equal(["a"], await trio.ReadAsync(1));

        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        await trio.StoreAsync(leader, "b");
        trio.CutOff(1, isCut: false);

        await IsSentToAsync(trio, 1, leader);
    }

    /// <summary>The test cuts the node off. In production, a node cannot learn of the new leader if its metadata log is on the same full
    /// disk.</summary>
    [Fact]
    public async Task Leader_with_a_full_disk_and_no_known_successor_eventually_rejects_consumers()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        await trio.StoreAsync(1, "a");
        trio.CutOff(1);
        trio[1].Files.Broken = "t-0";
        Assert.IsType<AppendRefused>(await trio.AppendAsync(1, KafkaRequests.Batch("lost")));

        await Eventually.TrueAsync(() => trio[1].Directory.FindLeader(ReplicaTrio.Name) is null);

        Assert.Equal(
            FetchError.NotLeader,
            Assert.IsType<FetchRefused>(await trio.AskAsync(1, new Fetch(default, Offset.Zero, 100, 0, LeaderEpoch.None))).Error);
        Assert.Equal(NodeId.None, trio[1].Directory.LeaderOf(ClusterOf(trio), trio.Topic, trio.Partition, new NodeId(1)).Leader);
        var leader = await trio.LeaderAsync(above: 1, 2, 3);
        trio.CutOff(1, isCut: false);
        await trio.StoreAsync(leader, "b");
        await IsSentToAsync(trio, 1, leader);
    }

    [Fact]
    public async Task A_follower_whose_disk_is_full_sends_clients_to_the_leader()
    {
        await using var trio = await ReplicaTrio.StartAsync();
        trio[2].Files.Broken = "t-0";

        await trio.StoreAsync(1, "a");

        await Eventually.TrueAsync(() => trio[2].Directory.Find(ReplicaTrio.Name)!.IsOffline);
        await IsSentToAsync(trio, 2, leader: 1);
    }

    private static ClusterImage ClusterOf(ReplicaTrio trio) => ClusterImage.Empty.With(trio.Topic) with
    {
        Nodes = ImmutableDictionary<NodeId, NodeImage>.Empty.Add(new NodeId(1), new NodeImage(new NodeId(1), "host", 9092, null)),
    };

    /// <summary>Checks that clients of a node with a failed partition are redirected to the leader.</summary>
    private static async Task IsSentToAsync(ReplicaTrio trio, int node, int leader)
    {
        await Eventually.TrueAsync(() => trio[node].Directory.Find(ReplicaTrio.Name)!.Followed == new NodeId(leader));
        var route = trio[node].Directory.Find(ReplicaTrio.Name)!;
        Assert.Equal((new NodeId(leader), trio.EpochOf(leader)), (route.Followed, route.Epoch.Value));
        Assert.Contains("no space left", route.OfflineReason, StringComparison.Ordinal);
        Assert.Equal(
            FetchError.NotLeader,
            Assert.IsType<FetchRefused>(await trio.AskAsync(node, new Fetch(default, Offset.Zero, 100, 0, LeaderEpoch.None))).Error);
        Assert.Equal(AppendError.NotLeader, Assert.IsType<AppendRefused>(await trio.AppendAsync(node, KafkaRequests.Batch("late"))).Error);
    }
}
