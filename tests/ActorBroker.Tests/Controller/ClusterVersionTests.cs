using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Nodes;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Controller;

public sealed class ClusterVersionTests
{
    private static readonly BrokerRelease Previous = BrokerRelease.OldestRollbackTarget, Current = BrokerRelease.Current;
    private readonly FakeMetadataLeader _leader = new();
    private readonly UpgradeManager _upgrades;

    public ClusterVersionTests() => _upgrades = new UpgradeManager(_leader);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_version_increases_once_after_the_last_upgrade_and_only_as_far_as_allowed(bool autoFinalize)
    {
        _leader.Settings = _leader.Settings with { Cluster = _leader.Settings.Cluster with { AutoFinalize = autoFinalize } };
        _leader.Join(3, BrokerRelease.OldestPeer);
        _upgrades.Advance();
        Assert.Empty(_leader.Proposed);

        _leader.Join(3, Current);
        _upgrades.Advance();
        _upgrades.Advance();

        var expected = (autoFinalize ? Current : Previous).Version;
        Assert.Equal([new ClusterUpgraded(expected)], _leader.Commit());
        var snapshot = MetadataSnapshot.Read(new MetadataSnapshot(0, [], _leader.ProposedState.ToSnapshot()).ToBytes(), "snapshot");
        Assert.Equal(expected, MetadataState.From(snapshot.State, 0).Image.ClusterVersion);
    }

    [Fact]
    public void Finalization_names_older_and_offline_nodes_and_ignores_decommissioned_ones()
    {
        _leader.Peers.SetVersion(new NodeId(3), Current.Version);    // reported by a process that has ended
        _leader.MarkUnreachable(3);
        _leader.Join(2, Previous);

        Assert.Empty(RequestFinalization());
        Assert.Matches("^node 2 runs an older release.*; node 3 is offline", _leader.OneReply<ControllerRefused>().Message);

        _leader.Join(2, Current);
        _leader.Given(new NodeStatusChanged(3, IsAlive: false, IsDrained: false, IsLeaving: false, IsGivenUp: true));
        Assert.Empty(RequestFinalization(validateOnly: true));
        Assert.Equal([new ClusterUpgraded(Current.Version)], RequestFinalization());
        Assert.Empty(RequestFinalization());
        Assert.Equal(3, _leader.Replies.OfType<MetadataCommitted>().Count());
    }

    [Fact]
    public void Finalization_waits_for_a_node_that_has_just_stopped_responding()
    {
        _leader.Silent.Add(new NodeId(2));

        Assert.Empty(RequestFinalization());
        Assert.Equal(ControllerError.NotAvailable, _leader.OneReply<ControllerRefused>().Error);
    }

    [Fact]
    public void A_request_for_a_waiting_feature_names_the_command()
    {
        _leader.Given(new ClusterUpgraded(Previous.Version));

        Assert.True(_leader.RefuseWithout(ClusterFeature.All[^1], FakeMetadataLeader.Sender, default));
        Assert.Contains("run `actorbroker cluster upgrade finalize`", _leader.OneReply<ControllerRefused>().Message);
        RequestFinalization();
        Assert.False(_leader.RefuseWithout(ClusterFeature.All[^1], FakeMetadataLeader.Sender, default));
    }

    [Fact]
    public void An_older_node_is_refused_after_the_finalization()
    {
        var (client, registry) = (new RecordingActorRef(), new NodeRegistry(_leader, () => new StoredMembership(-1, -1, [new(1, 0)], [])));
        var request = new RegisterNode(4, FakeMetadataLeader.FolderOf(4), Guid.Empty, 0, "h", 1, null, FakeMetadataLeader.AddressOf(4));
        RequestFinalization();

        registry.Register(request with { EventsVersion = Previous.Version }, client);
        Assert.Contains($"upgrade it to {Current.Name}", client.One<NodeRejected>().Reason);

        registry.Register(request with { EventsVersion = Current.Version }, client);
        _leader.Commit();
        Assert.Equal(0, client.One<NodeAccepted>().Incarnation);
    }

    private IMetadataEvent[] RequestFinalization(bool validateOnly = false)
    {
        _upgrades.Execute(new FinalizeUpgrade(default, Current.Version, validateOnly), FakeMetadataLeader.Sender);
        return _leader.Commit();
    }
}
