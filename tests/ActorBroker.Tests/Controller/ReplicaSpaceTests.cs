using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Balancing;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Commands;
using ActorBroker.Messages;
using ActorBroker.Storage;
using ActorBroker.Versions;

namespace ActorBroker.Tests.Controller;

/// <summary>Reassignments and disk space. Sizes are in MiB. Each disk has 1,000 and purges its trash below 40, so a copy must leave 60,
/// and 100 if it only balances.</summary>
public sealed class ReplicaSpaceTests
{
    private const long MiB = ByteSizes.MiB, DiskSize = 1000;
    private static readonly DiskMarks Marks = new(DiskSize * MiB, 40 * MiB);

    private readonly FakeMetadataLeader _leader = new(nodes: 2);
    private readonly ReassignmentManager _moves;
    private readonly Dictionary<int, long> _takenByOthers = [];
    private readonly Dictionary<(string Topic, int Partition), long> _sizes = [];

    public ReplicaSpaceTests()
    {
        _moves = new ReassignmentManager(_leader);
        _leader.Given(new ClusterUpgraded(BrokerRelease.Current.Version));
    }

    private IEnumerable<PartitionImage> Partitions => _leader.Committed.Partitions();

    [Fact]
    public void Balancing_moves_only_what_leaves_a_tenth_of_the_target_free()
    {
        GivenOnFirstNode(200, 200, 200, 30, 200, 30);
        _takenByOthers[2] = 700;

        Run();

        Assert.Equal([3, 5], Partitions.Where(partition => partition.Leader.Value == 2).Select(partition => partition.Number));
        Assert.Null(_moves.SpaceWait);
    }

    [Fact]
    public void Copies_that_finish_between_two_reports_count_against_their_target()
    {
        GivenOnFirstNode(100, 100, 100, 100, 100, 100, 100, 100);
        _takenByOthers[2] = 600;
        Drain(1);
        Report();

        Run(isReporting: false);

        Assert.Equal(3, ReplicasOn(2));
    }

    [Fact]
    public void A_drain_moves_what_fits_says_what_does_not_and_ends_when_there_is_space()
    {
        GivenOnFirstNode(400, 64, 320);
        _takenByOthers[2] = 700;
        Drain(1);

        Run();
        Assert.Equal(1, ReplicasOn(2));
        Assert.Equal("2 replicas wait for disk space: the smallest needs 330 MiB, and node 2 has room for 176 MiB", _moves.SpaceWait);

        _takenByOthers[2] = 0;
        Run();
        Assert.Equal((0, null), (ReplicasOn(1), _moves.SpaceWait));
    }

    [Fact]
    public void The_replica_of_a_lost_node_goes_to_the_node_that_has_room()
    {
        _leader.Given([.. Enumerable.Range(3, 3).Select(FakeMetadataLeader.Registered)]);
        _leader.GivenReplicatedTopic("orders", 1, 1, 2, 3);
        (_sizes[("orders", 0)], _takenByOthers[4]) = (300, 700);
        _leader.Given(new NodeStatusChanged(3, IsAlive: false, IsDrained: false, IsLeaving: false, IsGivenUp: true));

        Run();

        Assert.Equal([1, 2, 5], Partitions.Single().Replicas.Select(node => node.Value));
    }

    [Fact]
    public void A_replica_is_rebuilt_on_a_new_disk_only_if_it_fits()
    {
        var topic = _leader.GivenReplicatedTopic("orders", 1, 1, 2);
        _sizes[("orders", 0)] = 300;
        Report();
        Assert.Empty(Rebuild(freeMiB: 350));
        Assert.StartsWith("1 replica waits for disk space", _moves.SpaceWait, StringComparison.Ordinal);
        Assert.IsType<MovesStarted>(Assert.Single(Rebuild(freeMiB: 400)));

        IMetadataEvent[] Rebuild(long freeMiB)
        {
            _moves.Reports.Add(ReportOf(2) with { Largest = [], FreeBytes = freeMiB * MiB });
            _moves.OnLost(new ReportReplicaLost(topic, 0, 2));
            return Tick(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void A_manual_reassignment_that_does_not_fit_is_refused()
    {
        GivenOnFirstNode(320);
        _takenByOthers[2] = 700;
        Report();

        Assert.Equal(
            "orders-0 needs 330 MiB, and node 2 has room for 240 MiB: free disk space there, or choose another node.",
            Reassign(2)?.Message);
    }

    [Fact]
    public void Nothing_is_copied_to_a_node_before_its_current_process_has_reported()
    {
        GivenOnFirstNode(1);
        Report();
        _leader.Given(new NodeStarted(2, Process: 7, IsEmpty: false));
        Drain(1);

        Run(isReporting: false);
        Assert.Equal((0, null), (ReplicasOn(2), _moves.SpaceWait));

        Run();
        Assert.Equal(1, ReplicasOn(2));
    }

    [Fact]
    public void A_copy_is_cancelled_when_its_target_runs_short()
    {
        GivenOnFirstNode(100);
        Report();
        Assert.Null(Reassign(2));

        _moves.Reports.Add(ReportOf(2) with { IsShortForCopies = true });

        Assert.IsType<MoveCancelled>(Assert.Single(Tick(TimeSpan.Zero)));
    }

    [Fact]
    public void A_long_copy_is_cancelled_only_when_it_stops_making_progress()
    {
        GivenOnFirstNode(100);
        Report();
        Assert.Null(Reassign(2));
        var half = _leader.Settings.Cluster.MoveTimeout / 2;
        for (var copied = 1; copied <= 10; copied++)
        {
            _moves.Reports.Add(ReportOf(2) with { CopiedBytes = copied });
            Assert.Empty(Tick(half));
        }

        _moves.Reports.Add(ReportOf(2) with { CopiedBytes = 10 });
        Assert.IsType<MoveCancelled>(Assert.Single(Tick(half + TimeSpan.FromSeconds(1))));
    }

    [Theory]
    [InlineData(-1, 3)]
    [InlineData(1, 1)]
    public void Only_a_topic_with_the_default_factor_grows_when_the_third_node_arrives(int factor, int expected)
    {
        Create(factor);
        Run();
        Assert.All(Partitions, partition => Assert.Single(partition.Replicas));

        _leader.Given(FakeMetadataLeader.Registered(3));
        Run();

        Assert.All(Partitions, partition => Assert.Equal(expected, partition.Replicas.Length));
    }

    [Fact]
    public void A_snapshot_keeps_the_default_factor_and_choosing_one_ends_it()
    {
        Create(factor: -1);
        Assert.True(IsDefaultInSnapshot());

        Assert.Null(Reassign(NodeId.None.Value));

        Assert.False(IsDefaultInSnapshot());

        bool IsDefaultInSnapshot()
        {
            var bytes = new MetadataSnapshot(1, [], _leader.ProposedState.ToSnapshot()).ToBytes();
            return MetadataState.From(MetadataSnapshot.Read(bytes, "test").State, 1).Image.Topics["orders"].HasDefaultFactor;
        }
    }

    [Fact]
    public void No_partition_is_left_with_two_replicas_when_the_third_node_is_small()
    {
        Create(factor: -1);
        Enumerable.Range(0, 4).ToList().ForEach(number => _sizes[("orders", number)] = 100);
        _leader.Given(FakeMetadataLeader.Registered(3));
        _takenByOthers[3] = 800;

        Run();

        Assert.Equal([1, 1, 1, 3], Partitions.Select(partition => partition.Replicas.Length).Order());
        Assert.StartsWith("3 replicas wait for disk space", _moves.SpaceWait, StringComparison.Ordinal);
    }

    [Fact]
    public void A_topic_whose_directories_would_cost_a_node_its_trash_is_refused()
    {
        _takenByOthers[2] = 959;
        Report();
        var topics = new TopicCommands(_leader, _moves.Reports);

        topics.Create(new CreateTopic(default, "orders", 96, 2, [], [], ValidateOnly: true, IsInternal: false), FakeMetadataLeader.Sender);
        Assert.StartsWith(
            "Topic orders: the directories of 96 replicas need 1.5 MiB on node 2, which has room for 1 MiB.",
            _leader.OneReply<ControllerRefused>().Message, StringComparison.Ordinal);

        topics.Create(new CreateTopic(default, "orders", 64, 2, [], [], ValidateOnly: true, IsInternal: false), FakeMetadataLeader.Sender);
        _leader.OneReply<TopicReady>();
    }

    private void Create(int factor)
    {
        var command = new CreateTopic(default, "orders", 4, factor, [], [], ValidateOnly: false, IsInternal: false);
        new TopicCommands(_leader).Create(command, FakeMetadataLeader.Sender);
        _leader.Commit();
        _leader.OneReply<TopicReady>();
    }

    private void GivenOnFirstNode(params long[] sizes)
    {
        _leader.GivenReplicatedTopic("orders", sizes.Length, 1);
        foreach (var (number, size) in sizes.Index()) _sizes[("orders", number)] = size;
    }

    private void Drain(int node) => _leader.Given(new NodeStatusChanged(node, IsAlive: true, IsDrained: true, IsLeaving: false));

    private MoveRefusal? Reassign(int node)
    {
        var target = new PartitionTarget(new TopicPartition("orders", 0), [new NodeId(node)]);
        _moves.Reassign(new MovePartitions(default, [target]), FakeMetadataLeader.Sender, _ => null);
        _leader.Commit();
        return Assert.Single(_leader.OneReply<MovesPlanned>().Refusals);
    }

    /// <summary>A minute and a half in which every reassignment succeeds. That is too short for balancing by load.</summary>
    private void Run(bool isReporting = true)
    {
        for (var round = 0; round < 45; round++)
        {
            if (isReporting) Report();
            Tick(TimeSpan.FromSeconds(2));
            foreach (var partition in Partitions.Where(partition => partition.IsReassigning))
            {
                var leader = partition.Move!.From == partition.Leader ? partition.Move.To : partition.Leader;
                var topic = _leader.Committed.Topics["orders"].Id;
                _moves.OnReady(new(new(topic, partition.Number, partition.Move.Number, partition.Epoch.Value + 1, leader.Value)));
            }

            _leader.Commit();
        }
    }

    private IMetadataEvent[] Tick(TimeSpan after)
    {
        _leader.Now += after;
        _moves.OnTick();
        return _leader.Commit();
    }

    private void Report() => _leader.Committed.OnlineNodes.ToList().ForEach(node => _moves.Reports.Add(ReportOf(node.Id.Value)));

    private ReportLoad ReportOf(int node)
    {
        ReplicaSize[] held = [.. from topic in _leader.Committed.Topics.Values
                                 from partition in topic.Partitions
                                 where partition.Replicas.Contains(new NodeId(node))
                                 let size = _sizes.GetValueOrDefault((topic.Name, partition.Number))
                                 select new ReplicaSize(topic.Id, partition.Number, size * MiB)];
        var free = ((DiskSize - _takenByOthers.GetValueOrDefault(node)) * MiB) - held.Sum(each => each.Bytes);
        return new ReportLoad(node, LoadSettings.Default.Window, IsComplete: false, [], default, held, 0, free) { Marks = Marks };
    }

    private int ReplicasOn(int node) => Partitions.Count(partition => partition.Replicas.Contains(new NodeId(node)));
}
