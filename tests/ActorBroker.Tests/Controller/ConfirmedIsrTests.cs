using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Leaders;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Controller;

/// <summary>Node 1 leads a partition with replicas on nodes 1 to 3. The tests send node 1's ISR reports to a fake metadata leader. A
/// follower is confirmed when the partition's leader has seen it catch up in their current peer session.</summary>
public sealed class ConfirmedIsrTests
{
    private const int FirstProcess = 100;
    private const int SecondProcess = 200;

    private readonly FakeMetadataLeader _leader = new();
    private readonly InSyncReports _reports = new(new NodeId(1));
    private readonly HashSet<int> _awaitingVote = [];
    private readonly IsrManager _isr;
    private readonly Guid _topic;
    private PeerLiveness _sessions = PeerLiveness.Empty;

    public ConfirmedIsrTests()
    {
        _isr = new IsrManager(_leader, node => _awaitingVote.Contains(node.Value));
        _leader.Given(new ClusterUpgraded(ReplayVersions.LastingIsr));
        foreach (var node in (int[])[1, 2, 3])
        {
            Register(node, FirstProcess);
            Connect(node, FirstProcess);
        }

        _topic = _leader.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        Confirm(2, 3);
    }

    private ClusterImage Image => _leader.Committed;

    private PartitionImage Partition => _leader.Partition("orders", 0);

    private int[] Isr => [.. Partition.Replicas.Where(node => Image.IsInSync(Partition, node)).Select(node => node.Value)];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Restarted_node_leaves_the_ISR_until_its_new_process_is_confirmed(bool isEmpty)
    {
        Register(3, SecondProcess, isEmpty);
        Assert.Equal([1, 2], Isr);

        Confirm(2, 3);    // the session with the old process has not timed out yet
        Assert.Equal([1, 2], Isr);

        Connect(3, SecondProcess);
        Report();
        Assert.Equal([1, 2], Isr);

        Confirm(2, 3);
        Assert.Equal([1, 2, 3], Isr);
        Assert.Empty(Partition.ReplicasWithLostLog);
    }

    [Fact]
    public void Repeated_registration_of_one_process_changes_nothing()
    {
        Register(3, FirstProcess);

        Assert.Equal([1, 2, 3], Isr);
    }

    [Fact]
    public void Report_from_before_a_restart_is_ignored()
    {
        var delayed = new ReportInSync(new InSyncChanged([new LaggingReplicas(_topic, 0, 1, [])]), Image.IsrResetCount);
        Register(3, SecondProcess, isEmpty: true);

        _isr.OnInSync(delayed);

        Assert.Empty(_leader.Proposed);
    }

    [Fact]
    public void Election_reported_by_a_previous_process_is_ignored()
    {
        Register(3, SecondProcess, isEmpty: true);

        _isr.OnLeaders(new ReportLeaders(new LeadersElected(3, [new LedTopic(_topic, [0], [2])]), FirstProcess));

        Assert.Empty(_leader.Proposed);
    }

    [Fact]
    public void New_term_adds_only_its_leader_to_the_ISR()
    {
        Register(1, SecondProcess);
        Register(3, SecondProcess);
        Assert.Equal(NodeId.None, Image.LeaderOf(Partition));

        Elect(1);
        Confirm();

        Assert.Equal([1, 2], Isr);
    }

    [Fact]
    public void Node_that_is_reachable_again_needs_a_confirmation_from_a_current_session()
    {
        _leader.Given(new NodeStatusChanged(3, IsAlive: false, IsDrained: false, IsLeaving: false));
        Connect(3, FirstProcess, count: 2);
        _leader.Given(new NodeStatusChanged(3, IsAlive: true, IsDrained: false, IsLeaving: false));
        Report();
        Assert.Equal([1, 2], Isr);

        Confirm(2, 3);
        Assert.Equal([1, 2, 3], Isr);
    }

    [Fact]
    public void Node_that_lost_its_logs_joins_the_ISR_only_after_the_metadata_quorum()
    {
        Register(3, SecondProcess, isEmpty: true);
        Connect(3, SecondProcess);
        _awaitingVote.Add(3);
        Confirm(2, 3);
        Assert.Equal([1, 2], Isr);

        _awaitingVote.Clear();
        Report();
        Assert.Equal([1, 2, 3], Isr);
    }

    [Fact]
    public void Reassignment_to_a_node_that_lost_its_logs_is_cancelled()
    {
        Register(4, FirstProcess);
        _leader.Given(new MovesStarted([new StartedMove(_topic, 0, 1, From: 3, To: 4)]));

        Register(4, SecondProcess, isEmpty: true);

        Assert.Equal(new PartitionMove(-1, new NodeId(4), NodeId.None), Partition.Move);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(false, 2, 3)]
    [InlineData(true, 1, 2)]
    [InlineData(true, 2, 3, 1)]
    public void Loss_is_suspected_when_a_majority_including_the_leader_has_lost_its_log(bool mayHaveLost, params int[] lostLogs)
    {
        Array.ForEach(lostLogs, node => Register(node, SecondProcess, isEmpty: true));

        Assert.Equal(mayHaveLost, Partition.MayHaveLostRecords);
    }

    [Fact]
    public void Election_without_the_replica_that_lost_its_log_clears_the_suspected_loss()
    {
        Register(1, SecondProcess, isEmpty: true);
        Register(2, SecondProcess, isEmpty: true);

        Elect(3);

        Assert.Equal((false, new NodeId(3)), (Partition.MayHaveLostRecords, Image.LeaderOf(Partition)));
        Assert.Equal([3], Isr);
    }

    [Theory]
    [InlineData(3, 1, 2)]
    [InlineData(2, 2, 3, 1)]
    public void Accepted_loss_continues_from_the_intact_replica_or_the_first_that_lost_its_log(int remaining, params int[] lostLogs)
    {
        Array.ForEach(lostLogs, node => Register(node, SecondProcess, isEmpty: true));

        AcceptLoss();

        Assert.Equal([new NodeId(remaining)], Partition.Replicas.ToArray());
        Assert.False(Partition.MayHaveLostRecords);
    }

    [Fact]
    public void Loss_is_not_accepted_while_the_intact_replica_is_offline()
    {
        Register(1, SecondProcess, isEmpty: true);
        Register(2, SecondProcess, isEmpty: true);
        _leader.Given(new NodeStatusChanged(3, IsAlive: false, IsDrained: false, IsLeaving: false));

        Assert.StartsWith("node 3 has its most complete replica", AcceptLoss()!.Message, StringComparison.Ordinal);
        Assert.True(Partition.MayHaveLostRecords);
    }

    [Fact]
    public void Snapshot_keeps_processes_resets_and_lost_logs()
    {
        Register(2, SecondProcess, isEmpty: true);
        Register(1, SecondProcess, isEmpty: true);

        var stored = StateSerializer.Read(StateSerializer.SnapshotManifest, StateSerializer.Write(_leader.ProposedState.ToSnapshot()));
        var image = MetadataState.From((StoredCluster)stored, 0).Image;

        Assert.Equal((Image.IsrResetCount, SecondProcess), (image.IsrResetCount, image.Nodes[new NodeId(2)].Process));
        Assert.Equal([2, 1], image.Topics["orders"].Partitions[0].ReplicasWithLostLog.Select(node => node.Value));
    }

    [Fact]
    public void Readiness_waits_for_the_ISR_but_not_for_other_nodes_unless_the_data_is_gone()
    {
        Register(1, SecondProcess);
        Assert.Single(StartupCatchUp.Pending(Image, new NodeId(1)));

        _leader.Given(new NodeStatusChanged(2, IsAlive: false, IsDrained: false, IsLeaving: false));
        Assert.Empty(StartupCatchUp.Pending(Image, new NodeId(1)));

        Register(1, SecondProcess + 1, isEmpty: true);
        Assert.Single(StartupCatchUp.Pending(Image, new NodeId(1)));
    }

    private void Register(int node, int process, bool isEmpty = false)
    {
        var registered = FakeMetadataLeader.Registered(node);
        registered = isEmpty ? registered with { FolderId = Guid.NewGuid() } : registered;
        var request = new RegisterNode(
            node, registered.FolderId, Guid.Empty, 0, registered.Host, registered.Port, null, registered.AkkaAddress)
        {
            Process = process,
        };
        _leader.Given([registered, .. IsrManager.OnRegistration(Image, request)]);
    }

    private void Connect(int node, int process, uint count = 1) =>
        _sessions = new(_sessions.Sessions.SetItem(node, new PeerSession(count, ProcessId.SessionNumber(process, count))));

    private void Elect(int node) => _leader.Given(new LeadersElected(node, [new LedTopic(_topic, [0], [Partition.Epoch.Value + 1])]));

    private void Confirm(params int[] nodes)
    {
        _reports.Add(new FollowersLag(new TopicPartition("orders", 0), _topic, new LeaderEpoch(Partition.Epoch.Value), [])
        {
            Confirmed = [.. nodes.Select(node => new NodeId(node))],
            Peers = _sessions,
        });
        Report();
    }

    private void Report()
    {
        if (_reports.Take(Image, _sessions) is { } change)
        {
            _isr.OnInSync(new ReportInSync(change, Image.IsrResetCount));
            _leader.Commit();
        }
    }

    private MoveRefusal? AcceptLoss()
    {
        new UncleanElectionManager(_leader)
            .Elect(new ElectRemaining(default, [new TopicPartition("orders", 0)]), FakeMetadataLeader.Sender);
        _leader.Commit();
        return _leader.OneReply<MovesPlanned>().Refusals.Single();
    }
}
