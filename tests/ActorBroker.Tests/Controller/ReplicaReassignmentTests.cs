using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Ranking;
using ActorBroker.Storage;

namespace ActorBroker.Tests.Controller;

/// <summary>Five nodes. At most four concurrent reassignments, two per node. A node that is offline for 15 minutes is lost.</summary>
public sealed class ReplicaReassignmentTests
{
    private readonly FakeMetadataLeader _leadership = new(nodes: 5);
    private readonly TopicCommands _topics;
    private readonly ReassignmentManager _moves;

    public ReplicaReassignmentTests()
    {
        _topics = new TopicCommands(_leadership);
        _moves = _leadership.NewReassignments();
    }

    [Theory]
    [InlineData("1", "2,3", "1 > 1,2 > 3,2 > 2,3")]
    [InlineData("1,2,3", "1,4,3", "1,2,3 > 1,4,3")]
    [InlineData("1,2,3", "4,5", "1,2,3 > 1,2,4 > 1,5,4 > 5,4 > 4,5")]
    [InlineData("1,2,3", "2", "1,2,3 > 1,2 > 2")]
    [InlineData("1,2", "2,1", "2,1")]
    public void Reassignment_changes_one_replica_at_a_time_and_never_drops_below_the_old_or_new_count(
        string from, string to, string expectedSteps)
    {
        _leadership.GivenReplicatedTopic("orders", 1, Nodes(from));
        List<string> seen = [];

        Assert.Null(Reassign("orders", 0, Nodes(to)));
        for (var step = 0; step < 10; step++)
        {
            seen.Add(Replicas("orders", 0));
            Finish();
        }

        // The final order is set as soon as the replica set is right.
        var expected = expectedSteps.Split(" > ").Select(Sorted).Distinct().ToArray();
        Assert.Equal(expected.Length, seen.Distinct().Count());
        Assert.Equal(expected[0], Sorted(seen[0]));
        Assert.All(seen, replicas => Assert.True(replicas.Split(',').Length >= Math.Min(from.Split(',').Length, to.Split(',').Length)));
        Assert.Equal(to, Replicas("orders", 0));
        Assert.Null(Reassignment.Of(_leadership.Committed, _leadership.Partition("orders", 0)));
    }

    [Theory]
    [InlineData("1", 3)]
    [InlineData("1,2,3", 1)]
    [InlineData("1,2", 5)]
    public void Replication_factor_change_uses_any_node_with_room_and_does_not_pin_the_topic(string from, int factor)
    {
        _leadership.GivenReplicatedTopic("orders", 6, Nodes(from));
        for (var partition = 0; partition < 6; partition++)
        {
            Assert.Null(Reassign("orders", partition, [.. Enumerable.Repeat(-1, factor)]));
        }

        for (var round = 0; round < 30; round++)
        {
            Assert.InRange(_leadership.Committed.Partitions().Count(partition => partition.IsReassigning), 0, 4);
            Finish();
        }

        Assert.All(
            _leadership.Committed.Partitions(),
            partition => Assert.Equal((factor, true), (partition.Replicas.Length, partition.Placed is null)));
        if (factor == 3)
        {
            Assert.InRange(_leadership.Committed.Loads().Where(load => load.Key > 1).Select(load => load.Value).Distinct().Count(), 1, 2);
        }
    }

    [Theory]
    [InlineData(1, "2")]
    [InlineData(2, "2,3")]
    [InlineData(4, "2,3,1,5")]
    public void Replication_factor_change_keeps_manually_assigned_replicas(int factor, string left)
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Reassign("orders", 0, [2, 3, 1]);
        Assert.Null(Reassign("orders", 0, [.. Enumerable.Repeat(-1, factor)]));
        for (var step = 0; step < 4; step++)
        {
            Finish();
        }

        Assert.Equal(left, Replicas("orders", 0));
        Assert.Equal(Nodes(left), _leadership.Partition("orders", 0).Placed!.Select(node => node.Value));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_lower_replication_factor_removes_the_replica_that_is_out_of_sync(bool isPlaced, bool isOffline)
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Assert.Null(isPlaced ? Reassign("orders", 0, [1, 2, 3]) : null);
        _leadership.Given(isOffline ? new NodeStatusChanged(2, false, false, false) : OutOfSync(topic, 2));

        Assert.Null(Reassign("orders", 0, [-1, -1]));
        Finish();

        Assert.Equal("1,3", Replicas("orders", 0));
    }

    [Theory]
    [InlineData(true, "1,2")]
    [InlineData(false, "1,2")]
    [InlineData(true, "2")]
    public void A_removal_waits_until_the_remaining_replicas_have_a_majority_in_sync(bool isOffline, string target)
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        _leadership.Given(isOffline ? new NodeStatusChanged(2, false, false, false) : OutOfSync(topic, 2));

        _leadership.Given(new PartitionsPlaced([new PlacedPartition(topic, 0, Nodes(target)[0], Nodes(target))]));
        Finish();
        Assert.Equal("1,2,3", Replicas("orders", 0));

        _leadership.Given(new NodeStatusChanged(2, true, false, false), OutOfSync(topic));
        Finish();
        Finish();
        Assert.Equal(target, Replicas("orders", 0));
    }

    [Fact]
    public void More_replicas_than_nodes_are_refused()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1);
        Assert.Equal(ControllerError.InvalidAssignment, Reassign("orders", 0, [-1, -1, -1, -1, -1, -1])!.Error);
        Assert.Equal(ControllerError.InvalidAssignment, Reassign("orders", 0, [1, -1])!.Error);
        Assert.Equal(ControllerError.InvalidAssignment, Reassign("orders", 0, [1, 1])!.Error);
    }

    [Fact]
    public void A_drained_node_gives_its_replicas_to_others_and_one_that_only_restarts_keeps_them()
    {
        _leadership.GivenReplicatedTopic("orders", 3, 1, 2, 3);
        _leadership.Given(new NodeStatusChanged(2, true, IsDrained: false, IsLeaving: true));
        Finish();
        Assert.Equal(3, ReplicaCountOn(2));

        _leadership.Given(new NodeStatusChanged(2, true, IsDrained: true, IsLeaving: false));
        Tick();
        _leadership.Commit();
        Assert.Equal(2, _leadership.Committed.Partitions().Count(partition => partition.Move is { From.Value: 2, To.Value: 4 or 5 }));
        for (var step = 0; step < 4; step++)
        {
            Finish();    // two at a time: the new replicas join, then the old ones leave
        }

        Assert.Equal(0, ReplicaCountOn(2));
        Assert.All(_leadership.Committed.Partitions(), partition => Assert.Equal(3, partition.Replicas.Length));
    }

    [Fact]
    public void Drained_node_keeps_replicas_that_no_other_node_can_take()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3, 4, 5);
        _leadership.Given(new NodeStatusChanged(2, true, IsDrained: true, IsLeaving: false));
        Finish();
        Assert.Equal("1,2,3,4,5", Replicas("orders", 0));
    }

    [Fact]
    public void Replicas_of_a_lost_node_are_rebuilt_after_a_delay_and_manual_assignments_are_restored()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        _leadership.GivenReplicatedTopic("payments", 1, 1, 2, 3);
        Reassign("payments", 0, [1, 2, 3]);
        _leadership.Given(new NodeStatusChanged(3, false, false, false));
        Tick();
        _leadership.Now += TimeSpan.FromMinutes(14);
        Finish();
        Assert.Equal(2, ReplicaCountOn(3));

        _leadership.Now += TimeSpan.FromMinutes(1);
        Finish();
        Finish();
        Assert.Equal(0, ReplicaCountOn(3));

        _leadership.Given(new NodeStatusChanged(3, true, false, false));
        Finish();
        Finish();
        Assert.Equal("1,2,3", Replicas("payments", 0));
        Assert.DoesNotContain("3", Replicas("orders", 0), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1,2", false)]
    [InlineData("2,1", true)]
    [InlineData("1,2,3,4", false)]
    public void Partition_without_a_majority_is_never_reassigned(string replicas, bool isPlaced)
    {
        _leadership.GivenReplicatedTopic("orders", 1, Nodes(replicas));
        _leadership.Given(
            [.. Nodes(replicas)[^(Nodes(replicas).Length / 2)..].Select(node => new NodeStatusChanged(node, false, false, false))]);
        if (isPlaced)
        {
            Reassign("orders", 0, [4, 5]);
        }

        Tick();
        _leadership.Now += TimeSpan.FromMinutes(16);
        Tick();
        Assert.Empty(_leadership.Commit());

        _leadership.Given([.. Nodes(replicas).Select(node => new NodeStatusChanged(node, true, false, false))]);
        Finish();
        Finish();
        Assert.Equal(isPlaced, Replicas("orders", 0) != replicas);
    }

    [Fact]
    public void Reassignments_waiting_for_lost_nodes_do_not_block_others()
    {
        _leadership.GivenReplicatedTopic("orders", 4, 1, 2);
        for (var partition = 0; partition < 4; partition++)
        {
            Reassign("orders", partition, [1, 3]);
        }

        _leadership.GivenReplicatedTopic("payments", 1, 1, 3, 4);
        _leadership.Given(new NodeStatusChanged(2, false, false, false));
        Assert.Null(Reassign("payments", 0, [1, 3, 5]));
        Assert.NotNull(_leadership.Partition("payments", 0).Move);
    }

    [Theory]
    [InlineData("__consumer_offsets", true)]
    [InlineData("__connect.main.descriptions", false)]
    [InlineData("__schemas", false)]
    public void Internal_topics_gain_replicas_when_nodes_have_joined_and_the_cluster_is_stable(string topic, bool isInternal)
    {
        _leadership.Given([.. Enumerable.Range(2, 4).Select(node => new NodeRemoved(node))]);
        _leadership.Given(new TopicCreated(Guid.NewGuid(), topic, isInternal, [.. Enumerable.Repeat<int[]>([1], 6)], []));
        _leadership.GivenReplicatedTopic("orders", 1, 1);
        StayStableFor(TimeSpan.FromMinutes(2));
        Assert.Equal(7, ReplicaCountOn(1));

        _leadership.Given(FakeMetadataLeader.Registered(2), FakeMetadataLeader.Registered(3));
        Tick();
        Assert.Empty(_leadership.Proposed);
        StayStableFor(TimeSpan.FromMinutes(2));
        Assert.All(_leadership.Committed.Topics[topic].Partitions, partition => Assert.Equal(3, partition.Replicas.Length));
        Assert.Single(_leadership.Partition("orders", 0).Replicas);
    }

    /// <summary>A partition with two replicas loses its majority if either node stops, so it gets a third without waiting for a stable
    /// cluster.</summary>
    [Fact]
    public void Internal_topics_grow_past_two_replicas_despite_a_node_restart()
    {
        _leadership.Given([.. Enumerable.Range(4, 2).Select(node => new NodeRemoved(node))]);
        _leadership.Given(new TopicCreated(Guid.NewGuid(), "__consumer_offsets", IsInternal: true, [[1, 2], [1]], []));

        Tick();
        _leadership.Commit();

        Assert.Equal(new NodeId(3), _leadership.Partition("__consumer_offsets", 0).Move?.To);
        Assert.Null(_leadership.Partition("__consumer_offsets", 1).Move);
    }

    [Theory]
    [InlineData("1,2,3", "1,2")]
    [InlineData("1,2,3,4,5", "1,2,4,5")]
    public void Replicas_of_a_dropped_node_are_reassigned_immediately_or_wait_for_another_node(string replicas, string left)
    {
        var spare = 5 - Nodes(replicas).Length;
        _leadership.GivenReplicatedTopic("orders", 1, Nodes(replicas));

        _leadership.Given(new NodeStatusChanged(3, false, false, false, IsGivenUp: true));
        Finish();
        Finish();
        Assert.Equal(0, ReplicaCountOn(3));
        if (spare > 0)
        {
            Assert.Equal(Nodes(replicas).Length, _leadership.Partition("orders", 0).Replicas.Length);
            return;
        }

        Assert.Equal(left, Replicas("orders", 0));
        Finish();
        Assert.Equal(left, Replicas("orders", 0));

        _leadership.Given(FakeMetadataLeader.Registered(6));
        Finish();
        Assert.Equal(left + ",6", Replicas("orders", 0));
        Assert.Null(_leadership.Partition("orders", 0).Placed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_manually_assigned_partition_gets_its_replica_back_when_a_node_joins_after_a_decommission(bool isRemoved)
    {
        _leadership.Given(new NodeRemoved(4), new NodeRemoved(5));
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Assert.Null(Reassign("orders", 0, [1, 2, 3]));
        _leadership.Given(new NodeStatusChanged(3, false, false, false, IsGivenUp: true));
        StayStableFor(TimeSpan.FromSeconds(3));
        Assert.Equal("1,2", Replicas("orders", 0));
        _leadership.Given(isRemoved ? [new NodeRemoved(3)] : []);

        _leadership.Given(FakeMetadataLeader.Registered(6), FakeMetadataLeader.Registered(7));
        StayStableFor(TimeSpan.FromSeconds(5));
        Assert.Equal("1,2,6", Replicas("orders", 0));
        Assert.Null(Reassignment.Of(_leadership.Committed, _leadership.Partition("orders", 0)));

        _leadership.Given(FakeMetadataLeader.Registered(3));
        StayStableFor(TimeSpan.FromSeconds(5));
        Assert.Equal("1,2,3", Replicas("orders", 0));
    }

    [Fact]
    public void Reassignment_survives_losing_its_source_but_not_its_target()
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Reassign("orders", 0, [1, 2, 4]);
        _leadership.Given(new NodeStatusChanged(3, false, false, false));
        Tick();
        Assert.Empty(_leadership.Proposed);

        _leadership.Given(new NodeStatusChanged(4, false, false, false));
        Tick();

        Assert.Equal([new MoveCancelled(topic, 0, 1, MustWithdraw: true)], _leadership.Commit());
    }

    [Fact]
    public void Only_the_current_leader_can_complete_a_reassignment()
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Reassign("orders", 0, [1, 2, 4]);
        _leadership.Given(new LeadersElected(2, [new LedTopic(topic, [0], [2])]));

        _moves.OnReady(new ReportReassignmentReady(new MoveFinished(topic, 0, 1, 1, 1)));
        Assert.Empty(_leadership.Proposed);
        _moves.OnReady(new ReportReassignmentReady(new MoveFinished(topic, 0, 1, 2, 2)));
        _leadership.Commit();

        Assert.Equal(
            ("1,2,4", 2, 2),
            (Replicas("orders", 0), _leadership.Partition("orders", 0).Leader.Value, _leadership.Partition("orders", 0).Epoch.Value));
    }

    [Fact]
    public void Cancelled_reassignment_keeps_the_current_replicas()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Reassign("orders", 0, [1, 4, 5]);
        Finish();
        var halfway = Replicas("orders", 0);

        Assert.Null(Reassign("orders", 0, []));
        Finish();
        Finish();

        Assert.Equal(halfway, Replicas("orders", 0));
        Assert.Equal(ControllerError.NoMoveUnderWay, Reassign("orders", 0, [])!.Error);
    }

    [Theory]
    [InlineData("1")]
    [InlineData("1,2,3")]
    public void Balancing_gives_no_replica_to_a_node_with_a_full_disk_until_it_has_space(string replicas)
    {
        var space = GivenFullDiskOn(5);
        _leadership.GivenReplicatedTopic("orders", 10, Nodes(replicas));

        Balance();
        Assert.NotEqual(0, ReplicaCountOn(4));
        Assert.Equal(0, ReplicaCountOn(5));

        space.SetPressureOf(5, DiskPressure.None);
        Balance();
        Assert.Equal(2 * Nodes(replicas).Length, ReplicaCountOn(5));
    }

    [Theory]
    [InlineData("1", 0)]
    [InlineData("1,2,3", 0)]
    [InlineData("1,2,3,4", 10)]
    public void A_drain_uses_a_node_with_a_full_disk_only_if_there_is_no_other(string replicas, int expectedOnFullDisk)
    {
        GivenFullDiskOn(5);
        _leadership.GivenReplicatedTopic("orders", 10, Nodes(replicas));

        _leadership.Given(new NodeStatusChanged(1, true, IsDrained: true, IsLeaving: false));
        Balance();

        Assert.Equal((0, expectedOnFullDisk), (ReplicaCountOn(1), ReplicaCountOn(5)));
    }

    [Fact]
    public void A_partition_waits_for_a_rack_whose_only_node_has_a_full_disk()
    {
        var space = GivenFullDiskOn(5);
        _leadership.Given(FakeMetadataLeader.Registered(5) with { Rack = "b" });
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);

        Balance();
        Assert.Equal(0, ReplicaCountOn(5));

        space.SetPressureOf(5, DiskPressure.None);
        Balance();
        Assert.Equal(1, ReplicaCountOn(5));
    }

    [Theory]
    [InlineData(nameof(NodeRank.SlowDisk))]
    [InlineData(nameof(NodeRank.StoppedController))]
    [InlineData(nameof(NodeRank.HungDisk))]
    public void A_drain_avoids_an_unfit_node_in_a_free_rack_and_the_partition_regains_that_rack_later(string rank)
    {
        var ranks = new NodeRanks(new DiskSpace());
        ranks.OnReports(NodeRank.Healthy, ImmutableDictionary<int, NodeRank>.Empty.Add(5, Enum.Parse<NodeRank>(rank)));
        _leadership.Settings = _leadership.Settings with { Ranks = ranks };
        _leadership.Given(FakeMetadataLeader.Registered(1) with { Rack = "b" }, FakeMetadataLeader.Registered(5) with { Rack = "b" });
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);

        _leadership.Given(new NodeStatusChanged(1, true, IsDrained: true, IsLeaving: false));
        Balance();
        Assert.Equal((0, 1, 0), (ReplicaCountOn(1), ReplicaCountOn(4), ReplicaCountOn(5)));

        ranks.OnReports(NodeRank.Healthy, []);
        Balance();
        Assert.Equal(1, ReplicaCountOn(5));
    }

    private DiskSpace GivenFullDiskOn(int node)
    {
        var space = new DiskSpace();
        space.SetPressureOf(node, DiskPressure.Low);
        _leadership.Settings = _leadership.Settings with { Ranks = new NodeRanks(space) };
        return space;
    }

    /// <summary>Completes reassignments for two minutes, which is well beyond the balance delay.</summary>
    private void Balance()
    {
        for (var second = 0; second < 120; second++)
        {
            Finish();
        }
    }

    private MoveRefusal? Reassign(string topic, int partition, int[] nodes)
    {
        _moves.Reassign(
            new MovePartitions(
                new RequestId(1, 0),
                [new PartitionTarget(new TopicPartition(topic, partition), [.. nodes.Select(node => new NodeId(node))])]),
            FakeMetadataLeader.Sender,
            _topics.ValidateReplicas);
        _leadership.Commit();
        return Assert.Single(_leadership.OneReply<MovesPlanned>().Refusals);
    }

    /// <summary>Starts and completes every possible reassignment. A leader that is removed is succeeded by the first remaining
    /// replica.</summary>
    private void Finish()
    {
        Tick();
        _leadership.Commit();
        foreach (var topic in _leadership.Committed.Topics.Values)
        {
            foreach (var partition in topic.Partitions.Where(partition => partition.IsReassigning))
            {
                var move = partition.Move!;
                var leader = partition.Leader != move.From
                    ? partition.Leader
                    : partition.Replicas.Append(move.To).First(node => node != move.From && node != NodeId.None);
                var epoch = partition.Epoch.Value + (leader == partition.Leader ? 0 : 1);
                _moves.OnReady(new ReportReassignmentReady(new MoveFinished(topic.Id, partition.Number, move.Number, epoch, leader.Value)));
            }
        }

        _leadership.Commit();
    }

    private void StayStableFor(TimeSpan time)
    {
        for (var end = _leadership.Now + time; _leadership.Now < end;)
        {
            Assert.InRange(_leadership.Committed.Partitions().Count(partition => partition.IsReassigning), 0, 2);    // per-node limit
            Finish();
        }
    }

    private void Tick()
    {
        _leadership.Now += TimeSpan.FromSeconds(1);
        _moves.OnTick();
    }

    private InSyncChanged OutOfSync(Guid topic, params int[] nodes) =>
        new([new LaggingReplicas(topic, 0, _leadership.Partition("orders", 0).Epoch.Value, nodes)]);

    private int ReplicaCountOn(int node) =>
        _leadership.Committed.Partitions().Count(partition => partition.Replicas.Contains(new NodeId(node)));

    private string Replicas(string topic, int partition) => string.Join(',', _leadership.Partition(topic, partition).Replicas);

    private static int[] Nodes(string list) => [.. list.Split(',').Select(int.Parse)];

    private static string Sorted(string list) => string.Join(',', Nodes(list).Order());
}
