using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

/// <summary>Five nodes. At most four concurrent reassignments, two per node. A node that is offline for 15 minutes is lost.</summary>
public sealed class ReplicaMoveTests
{
    private readonly FakeMetadataLeader _leadership = new(nodes: 5);
    private readonly TopicCommands _topics;
    private readonly MoveKeeper _moves;

    public ReplicaMoveTests()
    {
        _topics = new TopicCommands(_leadership);
        _moves = new MoveKeeper(_leadership);
    }

    [Theory]
    [InlineData("1", "2,3", "1 > 1,2 > 3,2 > 2,3")]
    [InlineData("1,2,3", "1,4,3", "1,2,3 > 1,4,3")]
    [InlineData("1,2,3", "4,5", "1,2,3 > 1,2,4 > 1,5,4 > 5,4 > 4,5")]
    [InlineData("1,2,3", "2", "1,2,3 > 1,2 > 2")]
    [InlineData("1,2", "2,1", "2,1")]
    public void A_wish_is_worked_off_one_replica_after_the_other_and_never_with_fewer_than_before_or_after(string from, string to, string way)
    {
        _leadership.HaveReplicated("orders", 1, Nodes(from));
        List<string> seen = [];

        Assert.Null(Ask("orders", 0, Nodes(to)));
        for (var step = 0; step < 10; step++)
        {
            seen.Add(Replicas("orders", 0));
            Finish();
        }

        // The final order is set as soon as the replica set is right.
        var expected = way.Split(" > ").Select(Sorted).Distinct().ToArray();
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
    public void A_topic_gets_another_number_of_replicas_wherever_there_is_room_and_is_free_again(string from, int factor)
    {
        _leadership.HaveReplicated("orders", 6, Nodes(from));
        for (var partition = 0; partition < 6; partition++)
        {
            Assert.Null(Ask("orders", partition, [.. Enumerable.Repeat(-1, factor)]));
        }

        for (var round = 0; round < 30; round++)
        {
            Assert.InRange(_leadership.Committed.Partitions().Count(partition => partition.Move is not null), 0, 4);
            Finish();
        }

        Assert.All(_leadership.Committed.Partitions(), partition => Assert.Equal((factor, true), (partition.Replicas.Length, partition.Placed is null)));
        if (factor == 3)
        {
            Assert.InRange(_leadership.Committed.Loads().Where(load => load.Key > 1).Select(load => load.Value).Distinct().Count(), 1, 2);
        }
    }

    [Theory]
    [InlineData(1, "2")]
    [InlineData(2, "2,3")]
    [InlineData(4, "2,3,1,5")]
    public void Another_number_of_replicas_leaves_the_first_ones_where_people_have_placed_them(int factor, string left)
    {
        _leadership.HaveReplicated("orders", 1, 1, 2, 3);
        Ask("orders", 0, [2, 3, 1]);
        Assert.Null(Ask("orders", 0, [.. Enumerable.Repeat(-1, factor)]));
        for (var step = 0; step < 4; step++)
        {
            Finish();
        }

        Assert.Equal(left, Replicas("orders", 0));
        Assert.Equal(Nodes(left), _leadership.Partition("orders", 0).Placed!.Select(node => node.Value));
    }

    [Fact]
    public void More_replicas_than_nodes_are_refused()
    {
        _leadership.HaveReplicated("orders", 1, 1);
        Assert.Equal(ControllerError.InvalidAssignment, Ask("orders", 0, [-1, -1, -1, -1, -1, -1])!.Error);
        Assert.Equal(ControllerError.InvalidAssignment, Ask("orders", 0, [1, -1])!.Error);
        Assert.Equal(ControllerError.InvalidAssignment, Ask("orders", 0, [1, 1])!.Error);
    }

    [Fact]
    public void A_drained_node_gives_its_replicas_to_others_and_one_that_only_restarts_keeps_them()
    {
        _leadership.HaveReplicated("orders", 3, 1, 2, 3);
        _leadership.Have(new NodeStatusChanged(2, true, IsDrained: false, IsLeaving: true));
        Finish();
        Assert.Equal(3, Held(2));

        _leadership.Have(new NodeStatusChanged(2, true, IsDrained: true, IsLeaving: false));
        Tick();
        _leadership.Commit();
        Assert.Equal(2, _leadership.Committed.Partitions().Count(partition => partition.Move is { From.Value: 2, To.Value: 4 or 5 }));
        for (var step = 0; step < 4; step++)
        {
            Finish();    // two at a time: the new replicas join, then the old ones leave
        }

        Assert.Equal(0, Held(2));
        Assert.All(_leadership.Committed.Partitions(), partition => Assert.Equal(3, partition.Replicas.Length));
    }

    [Fact]
    public void A_drained_node_keeps_what_nobody_else_can_take()
    {
        _leadership.HaveReplicated("orders", 1, 1, 2, 3, 4, 5);
        _leadership.Have(new NodeStatusChanged(2, true, IsDrained: true, IsLeaving: false));
        Finish();
        Assert.Equal("1,2,3,4,5", Replicas("orders", 0));
    }

    [Fact]
    public void What_is_on_a_lost_node_is_made_anew_after_a_while_and_what_people_have_placed_comes_back()
    {
        _leadership.HaveReplicated("orders", 1, 1, 2, 3);
        _leadership.HaveReplicated("payments", 1, 1, 2, 3);
        Ask("payments", 0, [1, 2, 3]);
        _leadership.Have(new NodeStatusChanged(3, false, false, false));
        Tick();
        _leadership.Now += TimeSpan.FromMinutes(14);
        Finish();
        Assert.Equal(2, Held(3));

        _leadership.Now += TimeSpan.FromMinutes(1);
        Finish();
        Finish();
        Assert.Equal(0, Held(3));

        _leadership.Have(new NodeStatusChanged(3, true, false, false));
        Finish();
        Finish();
        Assert.Equal("1,2,3", Replicas("payments", 0));
        Assert.DoesNotContain("3", Replicas("orders", 0), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1,2", false)]
    [InlineData("2,1", true)]
    [InlineData("1,2,3,4", false)]
    public void What_has_no_majority_stays_as_it_is_whatever_is_wanted_of_it(string replicas, bool isPlaced)
    {
        _leadership.HaveReplicated("orders", 1, Nodes(replicas));
        _leadership.Have([.. Nodes(replicas)[^(Nodes(replicas).Length / 2)..].Select(node => new NodeStatusChanged(node, false, false, false))]);
        if (isPlaced)
        {
            Ask("orders", 0, [4, 5]);
        }

        Tick();
        _leadership.Now += TimeSpan.FromMinutes(16);
        Tick();
        Assert.Empty(_leadership.Commit());

        _leadership.Have([.. Nodes(replicas).Select(node => new NodeStatusChanged(node, true, false, false))]);
        Finish();
        Finish();
        Assert.Equal(isPlaced, Replicas("orders", 0) != replicas);
    }

    [Fact]
    public void What_waits_for_lost_nodes_takes_no_place_from_other_moves()
    {
        _leadership.HaveReplicated("orders", 4, 1, 2);
        for (var partition = 0; partition < 4; partition++)
        {
            Ask("orders", partition, [1, 3]);
        }

        _leadership.HaveReplicated("payments", 1, 1, 3, 4);
        _leadership.Have(new NodeStatusChanged(2, false, false, false));
        Assert.Null(Ask("payments", 0, [1, 3, 5]));
        Assert.NotNull(_leadership.Partition("payments", 0).Move);
    }

    [Theory]
    [InlineData("__consumer_offsets", true)]
    [InlineData("__connect.main.descriptions", false)]
    [InlineData("__schemas", false)]
    public void The_brokers_own_topics_get_more_replicas_when_nodes_have_come_and_all_is_quiet(string topic, bool isInternal)
    {
        _leadership.Have([.. Enumerable.Range(2, 4).Select(node => new NodeRemoved(node))]);
        _leadership.Have(new TopicCreated(Guid.NewGuid(), topic, isInternal, [.. Enumerable.Repeat<int[]>([1], 6)], []));
        _leadership.HaveReplicated("orders", 1, 1);
        QuietFor(TimeSpan.FromMinutes(2));
        Assert.Equal(7, Held(1));

        _leadership.Have(FakeMetadataLeader.Registered(2), FakeMetadataLeader.Registered(3));
        Tick();
        Assert.Empty(_leadership.Proposed);
        QuietFor(TimeSpan.FromMinutes(2));
        Assert.All(_leadership.Committed.Topics[topic].Partitions, partition => Assert.Equal(3, partition.Replicas.Length));
        Assert.Single(_leadership.Partition("orders", 0).Replicas);
    }

    /// <summary>With two replicas, both nodes are needed.</summary>
    [Fact]
    public void The_brokers_own_topics_do_not_stop_growing_at_two_replicas_when_a_node_is_started_again()
    {
        _leadership.Have([.. Enumerable.Range(4, 2).Select(node => new NodeRemoved(node))]);
        _leadership.Have(new TopicCreated(Guid.NewGuid(), "__consumer_offsets", IsInternal: true, [[1, 2], [1]], []));

        Tick();
        _leadership.Commit();

        Assert.Equal(new NodeId(3), _leadership.Partition("__consumer_offsets", 0).Move?.To);
        Assert.Null(_leadership.Partition("__consumer_offsets", 1).Move);
    }

    [Theory]
    [InlineData("1,2,3", "1,2")]
    [InlineData("1,2,3,4,5", "1,2,4,5")]
    public void What_is_on_a_node_that_is_given_up_goes_elsewhere_at_once_or_waits_for_another_node(string replicas, string left)
    {
        var spare = 5 - Nodes(replicas).Length;
        _leadership.HaveReplicated("orders", 1, Nodes(replicas));
        _leadership.Have(new NodeStatusChanged(3, false, false, false, IsGivenUp: true));
        Finish();
        Finish();
        Assert.Equal(0, Held(3));
        if (spare > 0)
        {
            Assert.Equal(Nodes(replicas).Length, _leadership.Partition("orders", 0).Replicas.Length);
            return;
        }

        Assert.Equal(left, Replicas("orders", 0));
        Finish();
        Assert.Equal(left, Replicas("orders", 0));

        _leadership.Have(FakeMetadataLeader.Registered(6));
        Finish();
        Assert.Equal(left + ",6", Replicas("orders", 0));
        Assert.Null(_leadership.Partition("orders", 0).Placed);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_manually_assigned_partition_gets_its_replica_back_when_a_node_joins_after_a_decommission(bool isRemoved)
    {
        _leadership.Have(new NodeRemoved(4), new NodeRemoved(5));
        _leadership.HaveReplicated("orders", 1, 1, 2, 3);
        Assert.Null(Ask("orders", 0, [1, 2, 3]));
        _leadership.Have(new NodeStatusChanged(3, false, false, false, IsGivenUp: true));
        QuietFor(TimeSpan.FromSeconds(3));
        Assert.Equal("1,2", Replicas("orders", 0));
        _leadership.Have(isRemoved ? [new NodeRemoved(3)] : []);

        _leadership.Have(FakeMetadataLeader.Registered(6), FakeMetadataLeader.Registered(7));
        QuietFor(TimeSpan.FromSeconds(5));
        Assert.Equal("1,2,6", Replicas("orders", 0));
        Assert.Null(Reassignment.Of(_leadership.Committed, _leadership.Partition("orders", 0)));

        _leadership.Have(FakeMetadataLeader.Registered(3));
        QuietFor(TimeSpan.FromSeconds(5));
        Assert.Equal("1,2,3", Replicas("orders", 0));
    }

    [Fact]
    public void A_move_survives_its_source_and_not_its_target()
    {
        var topic = _leadership.HaveReplicated("orders", 1, 1, 2, 3);
        Ask("orders", 0, [1, 2, 4]);
        _leadership.Have(new NodeStatusChanged(3, false, false, false));
        Tick();
        Assert.Empty(_leadership.Proposed);

        _leadership.Have(new NodeStatusChanged(4, false, false, false));
        Tick();
        Assert.Equal([new MoveCancelled(topic, 0, 1, MustWithdraw: true)], _leadership.Commit());
    }

    [Fact]
    public void Only_the_present_leader_says_that_a_move_is_done()
    {
        var topic = _leadership.HaveReplicated("orders", 1, 1, 2, 3);
        Ask("orders", 0, [1, 2, 4]);
        _leadership.Have(new LeadersElected(2, [new LedTopic(topic, [0], [2])]));

        _moves.OnReady(new ReportMoveReady(new MoveFinished(topic, 0, 1, 1, 1)));
        Assert.Empty(_leadership.Proposed);
        _moves.OnReady(new ReportMoveReady(new MoveFinished(topic, 0, 1, 2, 2)));
        _leadership.Commit();

        Assert.Equal(("1,2,4", 2, 2), (Replicas("orders", 0), _leadership.Partition("orders", 0).Leader.Value, _leadership.Partition("orders", 0).Epoch.Value));
    }

    [Fact]
    public void A_wish_that_is_taken_back_leaves_the_replicas_that_there_are()
    {
        _leadership.HaveReplicated("orders", 1, 1, 2, 3);
        Ask("orders", 0, [1, 4, 5]);
        Finish();
        var halfway = Replicas("orders", 0);

        Assert.Null(Ask("orders", 0, []));
        Finish();
        Finish();

        Assert.Equal(halfway, Replicas("orders", 0));
        Assert.Equal(ControllerError.NoMoveUnderWay, Ask("orders", 0, [])!.Error);
    }

    private MoveRefusal? Ask(string topic, int partition, int[] nodes)
    {
        _moves.Move(
            new MovePartitions(new RequestId(1, 0), [new PartitionTarget(new TopicPartition(topic, partition), [.. nodes.Select(node => new NodeId(node))])]),
            FakeMetadataLeader.Sender,
            _topics.WrongReplicas);
        _leadership.Commit();
        return Assert.Single(_leadership.OneReply<MovesPlanned>().Refusals);
    }

    /// <summary>Starts and completes every possible reassignment. A leader that is removed is succeeded by the first remaining replica.</summary>
    private void Finish()
    {
        Tick();
        _leadership.Commit();
        foreach (var topic in _leadership.Committed.Topics.Values)
        {
            foreach (var partition in topic.Partitions.Where(partition => partition.Move is not null))
            {
                var move = partition.Move!;
                var leader = partition.Leader != move.From ? partition.Leader : partition.Replicas.Append(move.To).First(node => node != move.From && node != NodeId.None);
                var epoch = partition.Epoch.Value + (leader == partition.Leader ? 0 : 1);
                _moves.OnReady(new ReportMoveReady(new MoveFinished(topic.Id, partition.Number, move.Number, epoch, leader.Value)));
            }
        }

        _leadership.Commit();
    }

    private void QuietFor(TimeSpan time)
    {
        for (var end = _leadership.Now + time; _leadership.Now < end;)
        {
            Assert.InRange(_leadership.Committed.Partitions().Count(partition => partition.Move is not null), 0, 2);    // of one node
            Finish();
        }
    }

    private void Tick()
    {
        _leadership.Now += TimeSpan.FromSeconds(1);
        _moves.OnTick();
    }

    private int Held(int node) => _leadership.Committed.Partitions().Count(partition => partition.Replicas.Contains(new NodeId(node)));

    private string Replicas(string topic, int partition) => string.Join(',', _leadership.Partition(topic, partition).Replicas);

    private static int[] Nodes(string list) => [.. list.Split(',').Select(int.Parse)];

    private static string Sorted(string list) => string.Join(',', Nodes(list).Order());
}
