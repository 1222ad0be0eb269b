using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Leaders;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;
using ActorBroker.Topics;

namespace ActorBroker.Tests.Controller;

/// <summary>Allocated bytes measure the work, because they do not depend on the machine.</summary>
public sealed class ControllerScaleTests
{
    private const int Partitions = 12_000;
    private readonly FakeMetadataLeader _leader = new();

    public ControllerScaleTests() =>
        _leader.Settings = _leader.Settings with { PartitionsMax = Partitions, PartitionsTotalMax = Partitions };

    [Fact]
    public void An_idle_leader_does_not_scan_the_partitions()
    {
        Create(new TopicCommands(_leader), "orders", Partitions);
        var moves = _leader.NewReassignments();
        Tick();
        Tick();

        Assert.InRange(BytesAllocatedBy(Tick), 0, Partitions);

        void Tick()
        {
            _leader.Now += TimeSpan.FromMinutes(1);
            moves.OnTick();
        }
    }

    [Fact]
    public void Creating_a_topic_does_not_visit_the_other_topics()
    {
        var topics = new TopicCommands(_leader);
        long[] bytes = [.. Enumerable.Range(1000, 2000).Select(number => BytesAllocatedBy(() => Create(topics, $"t.{number}", 1)))];

        Assert.InRange(bytes.TakeLast(100).Min(), 0, 2 * bytes.Take(100..200).Min());
        var leaders = _leader.Committed.Topics.Values.CountBy(topic => topic.Partitions[0].Leader);
        Assert.Equal([666, 667, 667], leaders.Select(node => node.Value).Order());
    }

    [Fact]
    public void Lost_replicas_are_rebuilt_with_one_record_at_linear_cost()
    {
        var topic = _leader.GivenReplicatedTopic("orders", Partitions, 1, 2, 3);
        var moves = _leader.NewReassignments();
        for (var partition = 0; partition < Partitions; partition++)
        {
            moves.OnLost(new ReportReplicaLost(topic, partition, 3));
        }

        Assert.InRange(BytesAllocatedBy(moves.OnTick), 0, Partitions * 5000);
        Assert.Equal(Partitions, Assert.IsType<MovesStarted>(Assert.Single(_leader.Commit())).Moves.Length);
    }

    [Fact]
    public void The_next_ISR_report_is_due_as_soon_as_a_full_one_is_committed()
    {
        var topic = _leader.GivenReplicatedTopic("orders", InSyncReports.PartitionsMax + 1, 1, 2, 3);
        var reports = new InSyncReports(new NodeId(1));
        for (var partition = 0; partition <= InSyncReports.PartitionsMax; partition++)
        {
            reports.Add(new FollowersLag(new TopicPartition("orders", partition), topic, new LeaderEpoch(1), [new NodeId(3)]));
        }

        var full = reports.Take(_leader.Committed, PeerLiveness.Empty)!;
        Assert.False(reports.IsNextDue(_leader.Committed));
        _leader.Given(full);

        Assert.True(reports.IsNextDue(_leader.Committed));
        Assert.Single(reports.Take(_leader.Committed, PeerLiveness.Empty)!.Partitions);
    }

    [Fact]
    public void A_cluster_at_its_partition_limit_creates_only_internal_topics()
    {
        var topics = new TopicCommands(_leader);
        Create(topics, "orders", Partitions);

        Assert.IsType<TopicReady>(Create(topics, TopicNames.ConsumerOffsets, 1));
        Assert.Equal(
            "The cluster would have 12001 partitions; the limit is 12000. "
            + "Delete topics, or raise broker.topics.partitions-total-max on all nodes.",
            Assert.IsType<ControllerRefused>(Create(topics, "more", 1)).Message);
    }

    private static long BytesAllocatedBy(Action work)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        work();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private IReply Create(TopicCommands topics, string name, int partitions)
    {
        var command = new CreateTopic(default, name, partitions, 3, [], [], ValidateOnly: false, TopicNames.IsInternal(name));
        topics.Create(command, FakeMetadataLeader.Sender);
        _leader.Commit();
        return _leader.Replies[^1];
    }
}
