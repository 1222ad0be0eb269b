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
    private static readonly BrokerRelease Previous = BrokerRelease.Previous, Current = BrokerRelease.Current;
    private readonly FakeMetadataLeader _leader = new();
    private readonly UpgradeManager _upgrades;

    public ClusterVersionTests() => _upgrades = new UpgradeManager(_leader);

    [Fact]
    public void A_migrated_cluster_is_finalized_at_once_whatever_its_other_nodes_run()
    {
        _leader.Settings = _leader.Settings with { PeerVersionMin = Current.Version };
        _leader.Given(new ClusterUpgraded(Previous.Version - 1));
        _leader.MarkUnreachable(2);
        _leader.Join(3, Previous);

        _upgrades.Advance();
        _upgrades.Advance();

        Assert.Equal([new ClusterUpgraded(Current.Version)], _leader.Commit());
        var snapshot = MetadataSnapshot.Read(new MetadataSnapshot(0, [], _leader.ProposedState.ToSnapshot()).ToBytes(), "snapshot");
        Assert.Equal(Current.Version, MetadataState.From(snapshot.State, 0).Image.ClusterVersion);
    }

    [Fact]
    public void A_node_that_has_strayed_into_an_unfinalized_cluster_does_not_lock_out_its_nodes()
    {
        _leader.Settings = _leader.Settings with { PeerVersionMin = Previous.Version };
        _leader.Given(new ClusterUpgraded(Previous.Version - 1));
        _leader.Join(2, Previous);

        _upgrades.Advance();

        Assert.Empty(_leader.Proposed);
    }

    [Fact]
    public void A_node_of_the_previous_release_holds_the_version_and_its_upgrade_alone_does_not_raise_it()
    {
        _leader.Given(new ClusterUpgraded(Previous.Version));
        _leader.Join(2, Previous);

        Assert.Empty(RequestFinalization());
        Assert.Equal(
            $"node 2 runs an older release: upgrade it to {Current.Name} or later", _leader.OneReply<ControllerRefused>().Message);

        _leader.Join(2, Current);
        _upgrades.Advance();
        Assert.Empty(_leader.Proposed);
        Assert.Equal([new ClusterUpgraded(Current.Version)], RequestFinalization());
    }

    [Fact]
    public void Automatic_finalization_waits_for_the_last_node_of_the_previous_release()
    {
        _leader.Settings = _leader.Settings with { Cluster = _leader.Settings.Cluster with { AutoFinalize = true } };
        _leader.Given(new ClusterUpgraded(Previous.Version));
        _leader.Join(2, Previous);
        _upgrades.Advance();
        Assert.Empty(_leader.Proposed);

        _leader.Join(2, Current);
        _upgrades.Advance();

        Assert.Equal([new ClusterUpgraded(Current.Version)], _leader.Commit());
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
    public void A_feature_waits_for_the_finalization_and_names_its_command()
    {
        var feature = new ClusterFeature("an example");
        _leader.Given(new ClusterUpgraded(Previous.Version));

        Assert.False(_leader.Committed.Supports(feature));
        Assert.Contains("run `actorbroker cluster upgrade finalize`", feature.Refusal);
        RequestFinalization();
        Assert.True(_leader.Committed.Supports(feature));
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
