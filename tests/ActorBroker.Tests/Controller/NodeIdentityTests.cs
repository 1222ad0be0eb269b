using ActorBroker.Cluster;
using ActorBroker.Controller.Nodes;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Versions;
using Akka.Event;
using static ActorBroker.Tests.Controller.FakeMetadataLeader;

namespace ActorBroker.Tests.Controller;

/// <summary>Node N has registered at address N. Node 1 leads.</summary>
public sealed class NodeIdentityTests
{
    private static readonly Guid OtherFolder = FolderOf(77);
    private readonly FakeMetadataLeader _leader = new();
    private readonly RecordingActorRef _client = new();
    private readonly NodeRegistry _registry;

    public NodeIdentityTests() => _registry = new NodeRegistry(_leader, () => new StoredMembership(-1, -1, [new(1, 0)], []));

    [Theory]
    [InlineData(4, false)]
    [InlineData(4, true)]
    [InlineData(3, true)]
    public void A_lost_node_is_offline_although_another_process_has_its_address(int node, bool announcesFolder)
    {
        SetMembers(Member(1), Member(2), Member(node, at: 3) with { Folder = announcesFolder ? OtherFolder : Guid.Empty });

        _registry.OnTick();

        Assert.Equal([new NodeStatusChanged(3, IsAlive: false, false, false)], _leader.Commit());
    }

    [Fact]
    public void Two_nodes_swap_their_addresses()
    {
        SetMembers(Member(1), Member(2, at: 3), Member(3, at: 2));

        _registry.Register(Request(2, at: 3), _client);
        _registry.Register(Request(3, at: 2), _client);
        _registry.OnTick();
        _leader.Commit();

        Assert.Equal([0, 0], _client.Take().Cast<NodeAccepted>().Select(accepted => accepted.Incarnation));
        Assert.Equal((AddressOf(3), AddressOf(2)), (Node(2).AkkaAddress, Node(3).AkkaAddress));
        Assert.Equal(3, _leader.Committed.OnlineNodes.Count());
    }

    [Fact]
    public void A_node_at_a_new_address_waits_until_its_previous_process_is_lost()
    {
        _leader.Silent.Add(new NodeId(2));
        RequestFor(30, Request(2, at: 9));
        Assert.Empty(_client.Take());
        Assert.Empty(_leader.Proposed);

        _leader.MarkUnreachable(2);
        _registry.Register(Request(2, at: 9), _client);
        _leader.Commit();

        Assert.Equal(0, _client.One<NodeAccepted>().Incarnation);
    }

    [Theory]
    [InlineData(1, false, 5)]
    [InlineData(2, false, 5)]
    [InlineData(2, true, 120)]
    public void A_second_process_is_refused_once_the_first_has_proved_to_be_alive(int node, bool isControllerStopped, int seconds)
    {
        _leader.Silent.UnionWith(isControllerStopped ? [new NodeId(node)] : []);
        RequestFor(seconds, Request(node, at: 9));
        Assert.Empty(_client.Take());

        RequestFor(1, Request(node, at: 9));

        Assert.Contains($"node id {node} is in use", _client.One<NodeRejected>().Reason, StringComparison.Ordinal);
        Assert.Empty(_leader.Proposed);
    }

    [Fact]
    public void An_earlier_conflict_does_not_shorten_the_wait()
    {
        RequestFor(4, Request(2, at: 9));
        _leader.Now += TimeSpan.FromMinutes(10);
        _registry.OnTick();

        RequestFor(4, Request(2, at: 9));

        Assert.Empty(_client.Take());
    }

    [Fact]
    public void A_leader_that_has_moved_registers_itself_while_its_previous_process_is_still_listed()
    {
        _leader.Settings = _leader.Settings with { Node = _leader.Settings.Node with { AkkaAddress = AddressOf(9) } };

        _registry.Register(Request(1, at: 9), _client);
        _leader.Commit();

        _client.One<NodeAccepted>();
    }

    [Fact]
    public void A_replaced_data_directory_is_refused_and_does_not_lock_out_its_replacement()
    {
        _leader.Given(Registered(2) with { FolderId = OtherFolder, Incarnation = 1 });

        _registry.Register(Request(2, at: 2), _client);
        _registry.Register(Request(2, at: 2) with { FolderId = OtherFolder, Incarnation = 1 }, _client);
        Assert.Equal(0, _client.One<NodeRejected>().ReplacedIncarnation);
        _leader.Commit();

        Assert.Equal(1, _client.One<NodeAccepted>().Incarnation);
    }

    [Fact]
    public void A_replaced_data_directory_returns_at_the_nodes_address_as_a_new_incarnation()
    {
        _leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version), Registered(2) with { FolderId = OtherFolder, Incarnation = 1 });
        var request = Request(2, at: 2) with { Process = 7, EventsVersion = BrokerRelease.Current.Version };

        _registry.Register(request, _client);
        Assert.Equal(0, _client.One<NodeRejected>().ReplacedIncarnation);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            _registry.Register(request with { HasLostState = true }, _client);
            _leader.Commit();
            Assert.Equal(2, _client.One<NodeAccepted>().Incarnation);
        }

        Assert.Equal(FolderOf(2), Node(2).FolderId);
    }

    [Theory]
    [InlineData(77)]
    [InlineData(2)]
    public void A_copy_from_an_earlier_incarnation_is_refused_at_another_address_even_while_the_node_is_down(int registeredFolder)
    {
        var current = Registered(2) with { FolderId = FolderOf(registeredFolder), Incarnation = 2 };
        _leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version), current);
        _leader.MarkUnreachable(2);

        _registry.Register(Request(2, at: 9) with { EventsVersion = BrokerRelease.Current.Version }, _client);

        Assert.Null(_client.One<NodeRejected>().ReplacedIncarnation);
        Assert.Empty(_leader.Proposed);
    }

    [Fact]
    public void A_single_replica_is_complete_again_only_with_the_directory_that_has_its_log()
    {
        _leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version));
        _leader.GivenTopic("t", 2);

        bool[] isLost = [.. new[] { 77, 78, 77, 2 }.Select(IsLostAfterStartWith)];

        Assert.Equal([true, true, true, false], isLost);

        bool IsLostAfterStartWith(int folder)
        {
            var request = Request(2, at: 2) with { FolderId = FolderOf(folder), ClusterId = Guid.Empty, Process = folder };
            _registry.Register(request with { EventsVersion = BrokerRelease.Current.Version }, _client);
            _leader.Commit();
            var restored = MetadataState.From(_leader.ProposedState.ToSnapshot(), version: 1).Image.Topics["t"].Partitions[0];
            Assert.Equal(restored.MayHaveLostRecords ? FolderOf(2) : Guid.Empty, restored.FolderWithLog);
            return restored.MayHaveLostRecords;
        }
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void Only_a_node_that_disappears_without_a_shutdown_causes_a_warning(bool isLeaving, int warnings)
    {
        SendWarningsToClient();
        _leader.Given(new NodeStatusChanged(3, IsAlive: true, IsDrained: false, isLeaving));
        _leader.MarkUnreachable(3);

        _registry.OnTick();
        _leader.Commit();

        Assert.Equal((warnings, false), (_client.Take().Length, Node(3).IsOnline));
    }

    [Theory]
    [InlineData(0, 1, 2, 3)]
    [InlineData(1, 3)]
    public void A_new_disk_causes_a_warning_only_if_the_old_one_had_an_only_replica(int warnings, params int[] replicas)
    {
        SendWarningsToClient();
        _leader.GivenReplicatedTopic("t", 1, replicas);
        SetMembers(Member(1), Member(2), Member(3) with { Status = Akka.Cluster.MemberStatus.Exiting });

        _registry.Register(Request(3, at: 3) with { ClusterId = Guid.Empty, FolderId = OtherFolder }, new RecordingActorRef());
        _leader.Commit();
        _registry.OnTick();

        Assert.Equal((warnings, OtherFolder), (_client.Take().Length, Node(3).FolderId));
    }

    [Fact]
    public void A_running_process_learns_that_it_was_replaced_or_removed_and_changes_nothing()
    {
        _leader.Given(Registered(2) with { AkkaAddress = AddressOf(9) }, new NodeRemoved(3));

        foreach (var (node, at) in new[] { (2, 9), (2, 2), (3, 3) })
        {
            _registry.Register(Request(node, at) with { IsRunning = true }, _client);
        }

        Assert.Equal(
            [(FolderOf(2), true), (FolderOf(3), true)],
            _client.Take().Cast<NodeRejected>().Select(each => (each.FolderId, each.IsRunning)));
        Assert.Empty(_leader.Proposed);
    }

    [Theory]
    [InlineData(true, false, 2)]
    [InlineData(true, true, 2)]
    [InlineData(false, false, 2)]
    [InlineData(false, true, 9)]
    public void Links_lead_to_the_registered_process_unless_it_is_lost_and_its_data_directory_has_moved(
        bool isReachable, bool hasMoved, int at)
    {
        SetMembers(Member(2) with { IsReachable = isReachable }, Member(2, at: 9) with { Folder = hasMoved ? FolderOf(2) : OtherFolder });

        Assert.Equal(AddressOf(at), _leader.Peers.Find(new NodeId(2), Node(2))!.Text);
    }

    private void RequestFor(int seconds, RegisterNode request)
    {
        for (var second = 0; second < seconds; second++, _leader.Now += TimeSpan.FromSeconds(1))
        {
            _registry.Register(request, _client);
            _registry.OnTick();
        }
    }

    private void SetMembers(params ClusterMember[] members) => _leader.Peers.UpdateMembers(new MembershipView([.. members]));

    private NodeImage Node(int node) => _leader.Committed.Nodes[new NodeId(node)];

    private static ClusterMember Member(int node, int? at = null) => MemberAt(node, AddressOf(at ?? node));

    private void SendWarningsToClient()
    {
        var events = new EventStream(debug: false);
        events.Subscribe(_client, typeof(Warning));
        _leader.Log = new BusLogging(events, "leader", GetType(), DefaultLogMessageFormatter.Instance);
    }

    private static RegisterNode Request(int node, int at) =>
        new(node, FolderOf(node), ClusterId, 0, "localhost", 9092 + at, null, AddressOf(at));
}
