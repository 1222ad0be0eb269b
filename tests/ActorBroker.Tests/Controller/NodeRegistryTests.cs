using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Nodes;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Tests.Controller;

public sealed class NodeRegistryTests
{
    private readonly FakeMetadataLeader _leadership = new();
    private readonly RecordingActorRef _client = new();
    private readonly NodeRegistry _registry;
    private StoredReplica[] _voters = [new(1, 0), new(2, 0)];

    public NodeRegistryTests() => _registry = new NodeRegistry(_leadership, () => new StoredMembership(-1, -1, _voters, []));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Late_shutdown_request_does_not_undo_a_decommission(bool isGone)
    {
        _leadership.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        _leadership.Given(new NodeStatusChanged(3, IsAlive: false, IsDrained: false, IsLeaving: false, IsGivenUp: true));

        _registry.Leave(new LeaveNode(3, isGone), _client);

        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void New_node_is_accepted_when_its_registration_is_committed()
    {
        _registry.Register(Registration(4), _client);
        _registry.Register(Registration(4), _client);
        Assert.Empty(_client.Take());
        Assert.Single(_leadership.Proposed.OfType<NodeRegistered>());

        _leadership.Commit();

        var accepted = _client.One<NodeAccepted>();
        Assert.Equal(
            (FakeMetadataLeader.ClusterId, 0, _leadership.Committed.Version), (accepted.ClusterId, accepted.Incarnation, accepted.Version));
        Assert.Equal(NodeStatus.Online, Node(4).Status);
    }

    [Fact]
    public void Returning_node_is_accepted_only_by_a_leader_that_can_still_commit()
    {
        // This leader's committed state may be stale. Committing a record of its own proves that it is current.
        _registry.Register(Registration(2) with { ClusterId = FakeMetadataLeader.ClusterId }, _client);
        Assert.Empty(_client.Take());

        _leadership.LoseLeadership();
        Assert.Empty(_client.Take());

        _registry.Register(Registration(2) with { ClusterId = FakeMetadataLeader.ClusterId }, _client);
        _leadership.Commit();
        Assert.Equal(_leadership.Committed.Version, _client.One<NodeAccepted>().Version);
        Assert.Equal(0, Node(2).Incarnation);
    }

    [Fact]
    public void Id_of_another_running_node_is_rejected()
    {
        var request = Registration(2) with { AkkaAddress = FakeMetadataLeader.AddressOf(9) };
        _registry.Register(request, _client);
        _leadership.Now += TimeSpan.FromSeconds(5);
        _registry.Register(request, _client);

        Assert.Contains("node id 2 is in use", _client.One<NodeRejected>().Reason, StringComparison.Ordinal);
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Node_at_a_new_address_is_accepted_once_its_old_process_is_gone()
    {
        _leadership.MarkUnreachable(2);
        _registry.Register(Registration(2) with { AkkaAddress = FakeMetadataLeader.AddressOf(9), Host = "elsewhere" }, _client);
        _leadership.Commit();

        Assert.Equal(0, _client.One<NodeAccepted>().Incarnation);
        Assert.Equal(("elsewhere", FakeMetadataLeader.AddressOf(9)), (Node(2).Host, Node(2).AkkaAddress));
    }

    [Fact]
    public void Unreachable_node_stays_online_while_it_replicates_the_metadata()
    {
        _leadership.MarkUnreachable(2);
        _leadership.Replicating.Add(new NodeId(2));
        _registry.OnTick();
        Assert.Empty(_leadership.Proposed);

        _leadership.Replicating.Clear();
        _registry.OnTick();
        _leadership.Commit();
        Assert.False(Node(2).IsOnline);
    }

    [Fact]
    public void Data_directory_of_another_cluster_is_rejected()
    {
        _registry.Register(Registration(4) with { ClusterId = Guid.NewGuid() }, _client);

        Assert.Contains("belongs to cluster", _client.One<NodeRejected>().Reason, StringComparison.Ordinal);
        Assert.Empty(_leadership.Proposed);
    }

    [Fact]
    public void Node_with_an_empty_directory_is_a_new_replica()
    {
        var folder = Guid.NewGuid();
        _registry.Register(Registration(2) with { FolderId = folder }, _client);
        _leadership.Commit();

        var accepted = _client.One<NodeAccepted>();
        Assert.Equal((1, folder), (accepted.Incarnation, accepted.FolderId));
        Assert.Equal(1, Node(2).Incarnation);
    }

    [Fact]
    public void Removed_node_with_an_empty_directory_is_not_its_former_voter()
    {
        // Node 3 left while it was still a voter, and its empty directory no longer records how it voted.
        _voters = [new(1, 0), new(3, 4)];
        _leadership.Given(new NodeRemoved(3));

        _registry.Register(Registration(3), _client);
        _leadership.Commit();

        Assert.Equal(5, _client.One<NodeAccepted>().Incarnation);
    }

    [Fact]
    public void Removed_node_with_its_metadata_keeps_its_identity()
    {
        _voters = [new(1, 0), new(3, 4)];
        _leadership.Given(new NodeRemoved(3));

        _registry.Register(Registration(3) with { ClusterId = FakeMetadataLeader.ClusterId, Incarnation = 4 }, _client);
        _leadership.Commit();

        Assert.Equal(4, _client.One<NodeAccepted>().Incarnation);
    }

    [Fact]
    public void Decommissioned_node_that_returns_with_its_data_is_reinstated()
    {
        _leadership.MarkUnreachable(2);

        _leadership.Given(new NodeStatusChanged(2, false, false, false, IsGivenUp: true));
        _registry.Register(Registration(2) with { ClusterId = FakeMetadataLeader.ClusterId }, _client);
        _leadership.Commit();
        Assert.Equal(0, _client.One<NodeAccepted>().Incarnation);
        Assert.False(Node(2).IsDecommissioned);
    }

    [Fact]
    public void Node_with_possibly_conflicting_data_rejoins_only_with_an_empty_directory()
    {
        _leadership.MarkUnreachable(2);
        _leadership.Given(
            new NodeStatusChanged(2, false, false, false, IsGivenUp: true), new ReplicasGivenUp([], [FakeMetadataLeader.FolderOf(2)]));
        _registry.Register(Registration(2) with { ClusterId = FakeMetadataLeader.ClusterId }, _client);
        Assert.Contains("empty data folder", _client.One<NodeRejected>().Reason, StringComparison.Ordinal);

        _registry.Register(Registration(2) with { FolderId = Guid.NewGuid() }, _client);
        _leadership.Commit();
        Assert.Equal(1, _client.One<NodeAccepted>().Incarnation);
        Assert.False(Node(2).IsDecommissioned);
    }

    [Fact]
    public void A_drained_node_that_is_restarted_is_still_drained()
    {
        _registry.Drain(new DrainNode(new RequestId(1, 0), new NodeId(2), true), FakeMetadataLeader.Sender);
        _leadership.Commit();
        Assert.Equal(NodeStatus.Draining, _leadership.OneReply<NodeChanged>().Status);

        _registry.Register(Registration(2) with { Port = 1 }, _client);
        _leadership.Commit();

        Assert.Equal((NodeStatus.Draining, 1), (Node(2).Status, Node(2).Port));
    }

    [Fact]
    public void Last_usable_node_cannot_be_drained()
    {
        _leadership.Given(new NodeStatusChanged(2, true, true, false), new NodeStatusChanged(3, false, false, false));

        _registry.Drain(new DrainNode(new RequestId(1, 0), new NodeId(1), true), FakeMetadataLeader.Sender);

        Assert.Equal(ControllerError.NoOtherNode, _leadership.OneReply<ControllerRefused>().Error);
    }

    [Fact]
    public void Drain_responds_when_it_is_committed_or_its_outcome_is_unknown()
    {
        _registry.Drain(new DrainNode(new RequestId(1, 0), new NodeId(9), true), FakeMetadataLeader.Sender);
        Assert.Equal(ControllerError.UnknownNode, _leadership.OneReply<ControllerRefused>().Error);

        _registry.Drain(new DrainNode(new RequestId(1, 0), new NodeId(2), true), FakeMetadataLeader.Sender);
        Assert.Empty(_leadership.Replies);
        _leadership.LoseLeadership();
        Assert.Equal(ControllerError.NotAvailable, _leadership.OneReply<ControllerRefused>().Error);
    }

    [Fact]
    public void Voter_may_leave_once_replaced_and_is_removed_once_it_has_no_partitions()
    {
        Assert.Equal(new LeaveProgress(0, false), Leave(2));
        _leadership.Commit();
        Assert.Equal(NodeStatus.Draining, Node(2).Status);
        Assert.Equal(new LeaveProgress(0, false), Leave(2));
        _voters = [new(1, 0)];
        Assert.Equal(new LeaveProgress(0, true), Leave(2));

        _registry.Leave(new LeaveNode(2, IsGone: true), _client);
        _leadership.Commit();
        Assert.DoesNotContain(new NodeId(2), _leadership.Committed.Nodes.Keys);
        Assert.Equal(new LeaveProgress(0, true), Leave(2));
    }

    [Fact]
    public void Node_with_replicated_data_may_leave_and_stays_registered()
    {
        _leadership.GivenReplicatedTopic("orders", 2, 2, 1, 3);
        _voters = [new(1, 0)];
        Leave(2);
        _leadership.Commit();
        Assert.Equal(new LeaveProgress(0, true), Leave(2));

        _registry.Leave(new LeaveNode(2, IsGone: true), _client);
        _leadership.Commit();

        Assert.Equal(NodeStatus.Offline, Node(2).Status);
    }

    [Fact]
    public void A_restarted_node_is_not_accepted_by_a_registration_that_precedes_its_removal()
    {
        _registry.Register(Registration(2), _client);
        _registry.Leave(new LeaveNode(2, IsGone: true), _client);
        _registry.Register(Registration(2), _client);
        _leadership.Commit();
        Assert.Empty(_client.Take());

        _registry.Register(Registration(2), _client);
        _leadership.Commit();

        _client.One<NodeAccepted>();
        Assert.Equal(NodeStatus.Online, Node(2).Status);
    }

    [Fact]
    public void Last_node_may_leave_with_its_data()
    {
        _leadership.GivenTopic("orders", 2);
        _leadership.Given(new NodeStatusChanged(1, false, false, false), new NodeStatusChanged(3, true, false, true));

        Leave(2);
        _leadership.Commit();
        Assert.Equal(new LeaveProgress(1, true), Leave(2));

        _registry.Leave(new LeaveNode(2, IsGone: true), _client);
        _leadership.Commit();
        Assert.Equal(NodeStatus.Offline, Node(2).Status);
    }

    [Fact]
    public void Node_that_is_no_longer_leaving_is_used_again()
    {
        Leave(2);
        _leadership.Commit();
        for (var second = 0; second < 10; second++)
        {
            _leadership.Now += TimeSpan.FromSeconds(1);
            _registry.OnTick();
            Assert.Empty(_leadership.Proposed);
        }

        _leadership.Now += TimeSpan.FromSeconds(1);
        _registry.OnTick();
        _leadership.Commit();

        Assert.Equal(NodeStatus.Online, Node(2).Status);
    }

    [Fact]
    public void Node_status_follows_cluster_membership()
    {
        _leadership.MarkUnreachable(2);
        _registry.OnTick();
        _registry.OnTick();
        Assert.Equal([new NodeStatusChanged(2, false, false, false)], _leadership.Commit());

        _leadership.MarkReachable(2);
        _registry.OnTick();
        _leadership.Commit();
        Assert.Equal(NodeStatus.Online, Node(2).Status);
    }

    private LeaveProgress Leave(int node)
    {
        _registry.Leave(new LeaveNode(node, IsGone: false), _client);
        return _client.One<LeaveProgress>();
    }

    private NodeImage Node(int node) => _leadership.Committed.Nodes[new NodeId(node)];

    private static RegisterNode Registration(int node) =>
        new(node, FakeMetadataLeader.FolderOf(node), Guid.Empty, 0, "localhost", 9092 + node, null, FakeMetadataLeader.AddressOf(node));
}
