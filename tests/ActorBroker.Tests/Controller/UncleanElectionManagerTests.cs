using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Leaders;
using ActorBroker.Messages;

namespace ActorBroker.Tests.Controller;

/// <summary>Five nodes, some of which are lost permanently.</summary>
public sealed class UncleanElectionManagerTests
{
    private static readonly RequestId Id = new(1, 0);
    private readonly FakeMetadataLeader _leadership = new(nodes: 5);
    private readonly UncleanElectionManager _losses;

    public UncleanElectionManagerTests() => _losses = new UncleanElectionManager(_leadership);

    [Theory]
    [InlineData("1,2,3", "3", null)]
    [InlineData("1,2,3", "2,3", "1 of 101")]
    [InlineData("1,2,3", "1,2", "3 of 101")]
    [InlineData("1,2", "2", "1 of 101")]
    [InlineData("5", "5", "new on 1 of 101")]
    public void Best_replica_is_elected_when_the_majority_is_lost(string replicas, string lost, string? expected)
    {
        _leadership.GivenReplicatedTopic("orders", 1, [.. replicas.Split(',').Select(int.Parse)]);
        var losses = UncleanElectionPlan.Of(_leadership.Committed, node => lost.Split(',').Contains(node.ToString()));
        Assert.Equal(
            expected is null ? [] : [expected],
            losses.Select(loss => $"{(loss.RestartsEmpty ? "new on " : "")}{loss.Remaining.Node} of {loss.Remaining.Epoch}"));
    }

    [Theory]
    [InlineData(false, false, 2)]
    [InlineData(true, false, 1)]
    [InlineData(false, true, 1)]
    public void Election_prefers_an_intact_replica_in_sync_to_a_damaged_leader(bool isLagging, bool isRepaired, int elected)
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3, 4, 5);
        _leadership.Given(new InSyncChanged([new LaggingReplicas(topic, 0, 1, isLagging ? [2] : [])]));
        Offline(3, 4, 5);
        _losses.OnDamage(new NodeId(1), [new("orders", 0)]);
        _losses.OnDamage(new NodeId(isRepaired ? 1 : 2), []);

        _losses.Elect(new ElectRemaining(Id, [new("orders", 0)]), FakeMetadataLeader.Sender);
        _leadership.Commit();

        Assert.Equal(new NodeId(elected), Assert.Single(_leadership.Partition("orders", 0).Replicas));
    }

    [Fact]
    public void Partition_is_not_recreated_on_a_drained_or_leaving_node()
    {
        _leadership.GivenReplicatedTopic("orders", 10, 5);
        Offline(5);
        _leadership.Given(
            new NodeStatusChanged(1, true, IsDrained: true, IsLeaving: false),
            new NodeStatusChanged(2, true, IsDrained: false, IsLeaving: true));
        Assert.Equal(
            [3, 4],
            UncleanElectionPlan.Of(_leadership.Committed, node => node.Value == 5).Select(loss => loss.Remaining.Node).Distinct().Order());
    }

    /// <summary>A replica that is being added may or may not be a voter. An unclean election is allowed if the partition lacks a majority
    /// in at least one of the two cases.</summary>
    [Theory]
    [InlineData("1,2", 2, 3, "2", "1 of 101")]    // the group has not added node 3, and never will
    [InlineData("1,2", -1, 3, "2", "1 of 101")]
    [InlineData("1,2", 2, 2, "5", "1 of 101")]    // node 2 has lost its data
    [InlineData("1,2,3", 3, 3, "5", null)]
    [InlineData("1,2,3", 3, 4, "3", null)]
    [InlineData("1,2,3", 3, 4, "2,3", "1 of 101")]
    [InlineData("1,2,3", 3, -1, "2", "1 of 101")]
    [InlineData("1", 1, 2, "1", "2 of 101")]
    public void Reassigning_partition_without_a_majority_is_recovered_too(string replicas, int from, int to, string lost, string? expected)
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, [.. replicas.Split(',').Select(int.Parse)]);
        _leadership.Given(new MovesStarted([new StartedMove(topic, 0, 1, from, to)]));
        Assert.NotNull(_leadership.Partition("orders", 0).Move);
        Offline([.. lost.Split(',').Select(int.Parse)]);

        var losses = UncleanElectionPlan.Of(_leadership.Committed, node => !_leadership.Committed.IsOnline(node));
        Assert.Equal(
            expected is null ? [] : [expected],
            losses.Select(loss => $"{(loss.RestartsEmpty ? "new on " : "")}{loss.Remaining.Node} of {loss.Remaining.Epoch}"));

        _losses.Elect(new ElectRemaining(Id, [new("orders", 0)]), FakeMetadataLeader.Sender);
        _leadership.Commit();

        Assert.Equal(expected is not null, _leadership.Partition("orders", 0).IsSoleSurvivor);
    }

    [Fact]
    public void Election_prefers_the_leader_then_an_in_sync_replica_then_a_lagging_one()
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 2, 1, 2, 3, 4, 5);
        _leadership.Given(
            new LeadersElected(3, [new LedTopic(topic, [0], [2])]), new InSyncChanged([new LaggingReplicas(topic, 1, 1, [2])]));
        Assert.Equal(
            [3, 3], UncleanElectionPlan.Of(_leadership.Committed, node => node.Value is 1 or 4 or 5).Select(loss => loss.Remaining.Node));
    }

    [Fact]
    public void A_node_that_is_online_or_unknown_is_not_removed()
    {
        var (online, unknown) = (Remove(2, mayLoseData: true)!, Remove(7, mayLoseData: true)!);

        Assert.Equal((ControllerError.NodeIsOnline, ControllerError.UnknownNode), (online.Error, unknown.Error));
        Assert.Contains("If it holds nothing by then it is removed automatically", online.Message, StringComparison.Ordinal);
        Assert.Contains("A drained node is removed automatically when it stops", unknown.Message, StringComparison.Ordinal);
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Node_with_replicated_data_is_removed_once_it_holds_no_replicas()
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Offline(3);
        Assert.Null(Remove(3, mayLoseData: false));

        Assert.True(_leadership.Committed.Nodes[new NodeId(3)].IsDecommissioned);
        _losses.OnTick();
        Assert.Empty(_leadership.Proposed);

        _leadership.Given(
            new MovesStarted([new StartedMove(topic, 0, 1, 3, 4)]), new MoveFinished(topic, 0, 1, 1, 1),
            new MoveFinished(topic, 0, -1, 1, 1));
        _losses.OnTick();
        Assert.Equal([new NodeRemoved(3)], _leadership.Commit());
        _losses.OnTick();
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Sole_replicas_are_dropped_only_when_data_loss_is_accepted()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 2, 3, 4);
        _leadership.GivenReplicatedTopic("audit", 1, 3);
        Offline(3, 4);
        var refusal = Remove(4, mayLoseData: false);
        Assert.Null(refusal);

        // Removing the first node lost nothing. Removing this one too leaves one replica of three.
        refusal = Remove(3, mayLoseData: false)!;
        Assert.Equal(ControllerError.DataWouldBeLost, refusal.Error);
        Assert.Contains(
            "1 partition continues from one surviving replica, which may lack the latest records (orders-0), 1 partition restarts empty "
                + "(audit-0)", refusal.Message, StringComparison.Ordinal);
        Assert.Empty(_leadership.Proposed);

        Assert.Null(Remove(3, mayLoseData: true));
        Assert.Equal(
            (2, true), (_leadership.Partition("orders", 0).Replicas.Single().Value, _leadership.Partition("orders", 0).IsSoleSurvivor));
        Assert.True(_leadership.Committed.IsOnline(_leadership.Partition("audit", 0).Replicas.Single()));
    }

    [Fact]
    public void Unclean_election_requires_that_most_replicas_are_unavailable()
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 3, 4);
        _leadership.GivenReplicatedTopic("payments", 1, 1, 2, 3);
        _leadership.GivenReplicatedTopic("audit", 1, 3);
        Offline(3, 4);

        _losses.Elect(
            new ElectRemaining(Id, [new("orders", 0), new("payments", 0), new("audit", 0), new("none", 0)]), FakeMetadataLeader.Sender);
        _leadership.Commit();

        // LeaderIsThere is Kafka's ELECTION_NOT_NEEDED.
        Assert.Equal(
            [null, ControllerError.LeaderIsThere, ControllerError.NoReplicaLeft, ControllerError.UnknownPartition],
            _leadership.OneReply<MovesPlanned>().Refusals.Select(refusal => refusal?.Error));
        Assert.True(_leadership.Partition("orders", 0).IsSoleSurvivor);
        Assert.Equal(3, _leadership.Partition("payments", 0).Replicas.Length);
    }

    [Fact]
    public void Leaderless_partition_with_online_nodes_reports_the_remedy()
    {
        var topic = _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        _leadership.Given(new InSyncChanged([new LaggingReplicas(topic, 0, 1, [1, 2, 3])]));    // as reported by node 1, the former leader
        Assert.Equal(NodeId.None, _leadership.Committed.LeaderOf(_leadership.Partition("orders", 0)));

        _losses.Elect(new ElectRemaining(Id, [new("orders", 0)]), FakeMetadataLeader.Sender);
        var refusal = Assert.Single(_leadership.OneReply<MovesPlanned>().Refusals)!;
        Assert.Equal(ControllerError.NoReplicaLeft, refusal.Error);
        Assert.Contains("Stop those that came back empty", refusal.Message, StringComparison.Ordinal);

        _leadership.Given(new LeadersElected(1, [new LedTopic(topic, [0], [2])]));
        Assert.Equal(new NodeId(1), _leadership.Committed.LeaderOf(_leadership.Partition("orders", 0)));
    }

    private void Offline(params int[] nodes) =>
        _leadership.Given([.. nodes.Select(node => new NodeStatusChanged(node, false, false, false))]);

    /// <returns>Null if the command was accepted.</returns>
    private ControllerRefused? Remove(int node, bool mayLoseData)
    {
        _losses.Remove(new RemoveNode(Id, new NodeId(node), mayLoseData), FakeMetadataLeader.Sender);
        _leadership.Commit();
        var reply = Assert.Single(_leadership.Replies);
        _leadership.Replies.Clear();
        return reply as ControllerRefused;
    }
}
