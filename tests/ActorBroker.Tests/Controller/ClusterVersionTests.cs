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
    private static readonly BrokerRelease Oldest = BrokerRelease.OldestRollbackTarget, Previous = BrokerRelease.Previous;
    private static readonly BrokerRelease Current = BrokerRelease.Current;
    private readonly FakeMetadataLeader _leader = new();
    private readonly UpgradeManager _upgrades;

    public ClusterVersionTests() => _upgrades = new UpgradeManager(_leader);

    public static TheoryData<int> HeldVersions => [Oldest.Version, Previous.Version];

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

        var expected = (autoFinalize ? Current : Oldest).Version;
        Assert.Equal([new ClusterUpgraded(expected)], _leader.Commit());
        var snapshot = MetadataSnapshot.Read(new MetadataSnapshot(0, [], _leader.ProposedState.ToSnapshot()).ToBytes(), "snapshot");
        Assert.Equal(expected, MetadataState.From(snapshot.State, 0).Image.ClusterVersion);
    }

    [Theory]
    [MemberData(nameof(HeldVersions))]
    public void A_node_of_the_previous_release_holds_the_version_and_its_upgrade_alone_does_not_raise_it(int held)
    {
        _leader.Given(new ClusterUpgraded(held));
        _leader.Join(2, Previous);

        Assert.Empty(RequestFinalization());
        Assert.Equal(
            $"node 2 runs an older release: upgrade it to {Current.Name} or later", _leader.OneReply<ControllerRefused>().Message);

        _leader.Join(2, Current);
        _upgrades.Advance();
        Assert.Empty(_leader.Proposed);
        Assert.Equal([new ClusterUpgraded(Current.Version)], RequestFinalization());
    }

    [Theory]
    [MemberData(nameof(HeldVersions))]
    public void Automatic_finalization_waits_for_the_last_node_of_the_previous_release(int held)
    {
        _leader.Settings = _leader.Settings with { Cluster = _leader.Settings.Cluster with { AutoFinalize = true } };
        _leader.Given(new ClusterUpgraded(held));
        _leader.Join(2, Previous);
        _upgrades.Advance();
        Assert.Empty(_leader.Proposed);

        _leader.Join(2, Current);
        _upgrades.Advance();

        Assert.Equal([new ClusterUpgraded(Current.Version)], _leader.Commit());
    }

    [Fact]
    public void A_mixed_cluster_can_be_finalized_to_the_previous_release_by_its_version()
    {
        _leader.Given(new ClusterUpgraded(Oldest.Version));
        _leader.Join(2, Previous);

        _upgrades.Execute(new FinalizeUpgrade(default, Previous.Version, ValidateOnly: false), FakeMetadataLeader.Sender);

        Assert.Equal([new ClusterUpgraded(Previous.Version)], _leader.Commit());
        Assert.True(_leader.Committed.Supports(ClusterFeature.Trash));
        Assert.False(_leader.Committed.Supports(ClusterFeature.HiddenTopics));
    }

    [Fact]
    public void A_waiting_feature_of_the_previous_release_names_the_release_that_the_finalization_needs() =>
        Assert.Contains($"upgrade all nodes to {Current.Name} or later, and run", ClusterFeature.Trash.Refusal);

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

    [Theory]
    [MemberData(nameof(HeldVersions))]
    public void An_older_node_is_refused_after_the_finalization(int version)
    {
        var (client, registry) = (new RecordingActorRef(), new NodeRegistry(_leader, () => new StoredMembership(-1, -1, [new(1, 0)], [])));
        var request = new RegisterNode(4, FakeMetadataLeader.FolderOf(4), Guid.Empty, 0, "h", 1, null, FakeMetadataLeader.AddressOf(4));
        RequestFinalization();

        registry.Register(request with { EventsVersion = version }, client);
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
