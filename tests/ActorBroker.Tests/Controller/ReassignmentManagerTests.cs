using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

/// <summary>The fake leader allows at most four concurrent reassignments ("moves"), two per node. Balancing starts after 30 s without
/// changes; a failed reassignment is retried after 20 s.</summary>
public sealed class ReassignmentManagerTests
{
    private readonly FakeMetadataLeader _leadership = new();
    private readonly ReassignmentManager _moves;

    public ReassignmentManagerTests() => _moves = _leadership.NewReassignments();

    [Fact]
    public void Manual_reassignment_starts_immediately()
    {
        _leadership.GivenTopic("orders", 1, 2);

        Assert.Null(Assert.Single(Move("orders", 0, 3)));

        Assert.Equal(new PartitionMove(1, new NodeId(1), new NodeId(3)), Assert.Single(Moving()));
    }

    [Fact]
    public void Refused_replica_count_names_the_drain_that_causes_it()
    {
        _leadership.GivenTopic("orders", 1);
        _leadership.Given(new NodeStatusChanged(3, IsAlive: true, IsDrained: true, IsLeaving: false));

        var refusal = Assert.Single(Move("orders", 0, [.. Enumerable.Repeat(NodeId.None.Value, _leadership.Committed.Nodes.Count)]));

        Assert.Contains("`actorbroker cluster drain 3 --undo`", refusal?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Concurrent_reassignments_stay_within_the_limit()
    {
        var topic = _leadership.GivenTopic("orders", 1, 1, 1, 1, 1, 1);
        for (var partition = 0; partition < 6; partition++)
        {
            Move("orders", partition, 2);
        }

        _leadership.Commit();
        Assert.Equal(4, OngoingCount());

        Ready(topic, 0);
        _leadership.Commit();
        Tick();
        _leadership.Commit();
        Assert.Equal(4, OngoingCount());
        Assert.Equal(2, _leadership.Partition("orders", 0).Leader.Value);

        for (var round = 0; round < 10; round++)
        {
            foreach (var partition in _leadership.Committed.Topics["orders"].Partitions.Where(partition => partition.IsReassigning))
            {
                Ready(topic, partition.Number);
            }

            _leadership.Commit();
            Tick();
            _leadership.Commit();
        }

        Assert.All(_leadership.Committed.Topics["orders"].Partitions, partition => Assert.Equal(2, partition.Leader.Value));
    }

    [Fact]
    public void Draining_empties_a_node_within_the_per_node_limit()
    {
        _leadership.GivenTopic("orders", 1, 1, 1, 1, 1, 1, 2, 3);
        _leadership.Given(new NodeStatusChanged(1, true, true, false));

        Tick();
        _leadership.Commit();

        Assert.Equal(2, OngoingCount());
        Assert.All(Moving(), move => Assert.Equal(1, move.From.Value));
    }

    [Fact]
    public void Reassignment_waits_for_its_source_and_is_cancelled_when_its_target_is_lost()
    {
        var topic = _leadership.GivenTopic("orders", 1, 2);
        Move("orders", 0, 3);
        _leadership.Commit();

        _leadership.Given(new NodeStatusChanged(1, false, false, false));
        _moves.OnTick();
        Assert.Empty(_leadership.Proposed);
        _leadership.Given(new NodeStatusChanged(1, true, false, false), new NodeStatusChanged(3, false, false, false));
        _moves.OnTick();
        _moves.OnTick();

        Assert.Equal([new MoveCancelled(topic, 0, 1, MustWithdraw: true)], _leadership.Commit());
        Assert.Equal(new PartitionMove(-1, new NodeId(3), NodeId.None), Assert.Single(Moving()));
        Ready(topic, 0);
        _leadership.Commit();
        Assert.Equal((1, 0), (_leadership.Partition("orders", 0).Leader.Value, OngoingCount()));
    }

    [Fact]
    public void Reassignment_times_out()
    {
        _leadership.GivenTopic("orders", 1, 2);
        Move("orders", 0, 3);
        _leadership.Commit();
        Tick();
        _leadership.Now += TimeSpan.FromMinutes(5);
        _moves.OnTick();
        Assert.Empty(_leadership.Proposed.OfType<MoveCancelled>());

        Tick();

        Assert.Single(_leadership.Proposed.OfType<MoveCancelled>());
    }

    [Fact]
    public void Ready_report_applies_once_and_only_to_the_current_reassignment()
    {
        var topic = _leadership.GivenTopic("orders", 1, 2);
        Move("orders", 0, 3);
        _leadership.Commit();

        _moves.OnReady(new ReportReassignmentReady(new MoveFinished(topic, 0, 7, 2)));
        _moves.OnReady(new ReportReassignmentReady(new MoveFinished(topic, -1, 1, 2)));
        _moves.OnReady(new ReportReassignmentReady(new MoveFinished(Guid.NewGuid(), 0, 1, 2)));
        Assert.Empty(_leadership.Proposed);
        Ready(topic, 0);
        Ready(topic, 0);
        Assert.Single(_leadership.Proposed);

        _leadership.Commit();
        Assert.Equal((3, 2), (_leadership.Partition("orders", 0).Leader.Value, _leadership.Partition("orders", 0).Epoch.Value));
    }

    [Fact]
    public void Failed_reassignment_is_retried_after_a_backoff()
    {
        var topic = _leadership.GivenTopic("orders", 1, 2, 3);
        _leadership.Given(new NodeStatusChanged(1, true, true, false));
        Tick();
        _leadership.Commit();
        var lost = Assert.Single(Moving()).To.Value;

        _leadership.Given(new NodeStatusChanged(lost, false, false, false));
        Tick();
        _leadership.Commit();
        Ready(topic, 0);
        _leadership.Commit();
        Tick();
        Assert.Empty(_leadership.Proposed);

        _leadership.Now += TimeSpan.FromSeconds(20);
        Tick();
        Assert.Single(_leadership.Proposed.OfType<MovesStarted>());
    }

    [Fact]
    public void Invalid_targets_are_rejected_individually()
    {
        _leadership.GivenTopic("orders", 1, 2);

        Assert.Equal(ControllerError.UnknownPartition, Move("orders", 2, 3)[0]!.Error);
        Assert.Equal(ControllerError.UnknownPartition, Move("orders", -1, 3)[0]!.Error);
        Assert.Equal(ControllerError.UnknownPartition, Move("payments", 0, 3)[0]!.Error);
        Assert.Equal(ControllerError.InvalidAssignment, Move("orders", 0, 9)[0]!.Error);
        Assert.Equal(ControllerError.NoMoveUnderWay, Move("orders", 0)[0]!.Error);
        Assert.Null(Assert.Single(Move("orders", 0, 1)));    // its current node
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Operator_can_change_a_requested_reassignment()
    {
        var topic = _leadership.GivenTopic("orders", 1, 2);
        Move("orders", 0, 3);
        _leadership.Commit();

        Move("orders", 0, 2);
        _leadership.Commit();
        CompleteRemovalFrom(3);
        Tick();
        _leadership.Commit();
        Assert.Equal(2, Assert.Single(Moving()).To.Value);

        Assert.Null(Assert.Single(Move("orders", 0)));
        _leadership.Commit();
        CompleteRemovalFrom(2);
        Assert.Empty(Moving());
        Tick();
        Assert.Empty(_leadership.Proposed);

        void CompleteRemovalFrom(int node)
        {
            Assert.Equal((node, NodeId.None), (Assert.Single(Moving()).From.Value, Moving().Single().To));
            Ready(topic, 0);
            _leadership.Commit();
        }
    }

    [Fact]
    public void Manual_assignment_holds_until_the_operator_changes_it()
    {
        var topic = _leadership.GivenTopic("orders", 1, 2, 3, 1, 2, 3);
        foreach (var partition in new[] { 1, 2, 4 })
        {
            Move("orders", partition, 1);
            Ready(topic, partition);
            _leadership.Commit();
        }

        Move("orders", 0, 1);
        Move("orders", 3, 1);
        Balance();
        Assert.Equal([1, 1, 1, 1, 1, 3], Leaders());

        Assert.Null(Assert.Single(Move("orders", 1)));
        Assert.Null(Assert.Single(Move("orders", 2)));
        Balance();
        Assert.Equal(3, Leaders().Count(leader => leader == 1));
        Assert.Equal([1, 1, 1], [Leaders()[0], Leaders()[3], Leaders()[4]]);
    }

    [Fact]
    public void Manual_assignment_is_restored_after_its_node_was_drained()
    {
        _leadership.GivenTopic("orders", 1, 2, 3);
        Move("orders", 0, 1);
        _leadership.Given(new NodeStatusChanged(1, true, true, false));
        Balance();
        Assert.NotEqual(1, Leaders()[0]);

        // A node that leaves without replicas is removed until it registers again.
        _leadership.Given(new NodeRemoved(1));
        Balance();
        Assert.NotEqual(1, Leaders()[0]);

        _leadership.Given(FakeMetadataLeader.Registered(1));
        Balance();
        Assert.Equal(1, Leaders()[0]);
    }

    [Fact]
    public void Requests_for_partitions_that_no_longer_exist_are_dropped()
    {
        var topic = _leadership.GivenTopic("orders", 1, 1);
        _leadership.Given(new NodeStatusChanged(1, false, false, false));
        Move("orders", 1, 2);                                            // waits for node 1
        _leadership.Given(new TopicDeleted(topic, "orders"));
        _leadership.GivenTopic("orders", 3);
        _leadership.Given(new NodeStatusChanged(1, true, false, false));

        Tick();

        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Balancing_starts_when_the_cluster_is_stable()
    {
        _leadership.GivenTopic("orders", 1, 1, 1, 1, 1, 1);
        Tick();
        _leadership.Now += TimeSpan.FromSeconds(29);
        _moves.OnTick();
        Assert.Empty(_leadership.Proposed);
        _leadership.Now += TimeSpan.FromSeconds(1);
        _moves.OnTick();
        Assert.NotEmpty(_leadership.Proposed);
        _leadership.LoseLeadership();

        // Nothing is balanced while a node is offline, because it may return soon.
        _leadership.Given(new NodeStatusChanged(3, false, false, false));
        _leadership.Now += TimeSpan.FromHours(1);
        Tick();
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void New_leader_cancels_the_reassignments_of_its_predecessor()
    {
        var topic = _leadership.GivenTopic("orders", 1, 2);
        Move("orders", 0, 3);
        _leadership.Commit();
        _moves.Abandon();
        var next = _leadership.NewReassignments();
        next.OnTick();
        _leadership.Now += TimeSpan.FromMinutes(6);

        next.OnTick();

        Assert.Equal([new MoveCancelled(topic, 0, 1, MustWithdraw: true)], _leadership.Commit());
    }

    private MoveRefusal?[] Move(string topic, int partition, params int[] replicas)
    {
        _moves.Reassign(
            new MovePartitions(
                new RequestId(1, 0),
                [new PartitionTarget(new TopicPartition(topic, partition), [.. replicas.Select(node => new NodeId(node))])]),
            FakeMetadataLeader.Sender,
            nodes => _leadership.Committed.Nodes.ContainsKey(nodes[0]) ? null : "there is no such node");
        _leadership.Commit();
        return [.. _leadership.OneReply<MovesPlanned>().Refusals];
    }

    /// <summary>Advances an hour in which every reassignment succeeds.</summary>
    private void Balance()
    {
        for (var minute = 0; minute < 60; minute++)
        {
            _leadership.Now += TimeSpan.FromMinutes(1);
            _moves.OnTick();
            _leadership.Commit();
            foreach (var topic in _leadership.Committed.Topics.Values)
            {
                foreach (var partition in topic.Partitions.Where(partition => partition.IsReassigning))
                {
                    Ready(topic.Id, partition.Number);
                }
            }

            _leadership.Commit();
        }
    }

    private int[] Leaders() => [.. _leadership.Committed.Topics["orders"].Partitions.Select(partition => partition.Leader.Value)];

    /// <summary>Reports that the group has added the new replica, which leads, or has removed the old one.</summary>
    private void Ready(Guid topic, int partition)
    {
        var image = _leadership.Committed.Topic(topic)!.Partitions[partition];
        var leader = image.Move!.To == NodeId.None ? image.Leader : image.Move.To;
        _moves.OnReady(
            new ReportReassignmentReady(
                new MoveFinished(topic, partition, image.Move.Number, image.Epoch.Value + (leader == image.Leader ? 0 : 1), leader.Value)));
    }

    private void Tick()
    {
        _leadership.Now += TimeSpan.FromSeconds(1);
        _moves.OnTick();
    }

    private IEnumerable<PartitionMove> Moving() =>
        _leadership.Committed.Partitions().Where(partition => partition.IsReassigning).Select(partition => partition.Move!);

    private int OngoingCount() => Moving().Count();
}
