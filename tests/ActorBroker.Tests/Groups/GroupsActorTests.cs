using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Coordination;
using ActorBroker.Groups;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Sessions;
using Akka.Actor;
using Akka.TestKit;
using JoinGroup = ActorBroker.Groups.JoinGroup;

namespace ActorBroker.Tests.Groups;

/// <summary>Which node coordinates a group, and what happens to a coordinator that loses its partition.</summary>
public sealed class GroupsActorTests : SessionKit
{
    private const string Offsets = "__consumer_offsets";

    [Fact]
    public void Requests_that_wait_for_the_offsets_topic_are_limited()
    {
        var groups = Groups();
        for (var request = 0; request <= 10_000; request++)
        {
            groups.Tell(new PrepareCoordinator(new RequestId(request, 0), "a"), Client);
        }

        Assert.Equal(new RequestId(10_000, 0), Client.ExpectMsg<CoordinatorMissing>().Id);
    }

    [Fact]
    public void A_group_is_coordinated_where_its_own_partition_is_led()
    {
        Image = Image with
        {
            Nodes = Cluster(
                new NodeImage(new NodeId(1), "localhost", 9092, null),
                new NodeImage(new NodeId(2), "localhost", 9093, null),
                new NodeImage(new NodeId(3), "localhost", 9094, null, Status: NodeStatus.Offline)),
        };
        Topic(Offsets, 3);
        foreach (var leader in new[] { 1, 2, 3 })
        {
            Lead(leader - 1, new NodeId(leader));
        }

        var groups = Groups();
        groups.Tell(new PrepareCoordinator(new RequestId(1, 0), "c"), Client);    // "c" hashes to 99, so to partition 0 of 3
        Client.ExpectMsg(new CoordinatorReady(new RequestId(1, 0), new NodeId(1)));
        groups.Tell(new PrepareCoordinator(new RequestId(2, 0), "a"), Client);
        Client.ExpectMsg(new CoordinatorReady(new RequestId(2, 0), new NodeId(2)));
        groups.Tell(new PrepareCoordinator(new RequestId(3, 0), "b"), Client);
        Assert.Contains("__consumer_offsets-2", Client.ExpectMsg<CoordinatorMissing>().Reason, StringComparison.Ordinal);
        ExpectNothing(Controller);
    }

    [Fact]
    public void Coordinator_is_the_leader_of_the_local_replica_when_metadata_lags()
    {
        Image = Image with
        {
            Nodes = Cluster(new NodeImage(new NodeId(1), "localhost", 9092, null), new NodeImage(new NodeId(2), "localhost", 9093, null)),
        };
        Topic(Offsets);
        var name = new TopicPartition(Offsets, 0);
        var route = Directory.Find(name)!;
        Directory.Set(
            name, route with { Role = PartitionRole.Follower, Epoch = new LeaderEpoch(route.Epoch.Value + 1), Followed = new NodeId(2) });

        Groups().Tell(new PrepareCoordinator(new RequestId(1, 0), "g"), Client);

        Client.ExpectMsg(new CoordinatorReady(new RequestId(1, 0), new NodeId(2)));
    }

    [Fact]
    public void First_request_creates_the_offsets_topic_and_concurrent_requests_wait()
    {
        var groups = Groups();
        groups.Tell(new PrepareCoordinator(new RequestId(1, 0), "a"), Client);
        groups.Tell(new PrepareCoordinator(new RequestId(2, 0), "b"), Client);
        Assert.Equal(Offsets, Controller.ExpectMsg<CreateTopic>().Name);
        ExpectNothing(Controller);
        Controller.Reply(new ControllerRefused(default, ControllerError.NotAvailable, "no majority"));
        Client.ExpectMsg(new CoordinatorMissing(new RequestId(1, 0), "no majority"));
        Client.ExpectMsg<CoordinatorMissing>();

        groups.Tell(new PrepareCoordinator(new RequestId(3, 0), "a"), Client);
        Controller.ExpectMsg<CreateTopic>();
        Topic(Offsets);
        Controller.Reply(new ControllerRefused(default, ControllerError.TopicExists, "another node was faster"));
        Client.ExpectMsg(new CoordinatorReady(new RequestId(3, 0), new NodeId(1)));
    }

    [Fact]
    public void Command_is_rejected_if_the_partition_is_not_led_here_or_has_failed()
    {
        var groups = Groups();
        groups.Tell(new DescribeGroup(new RequestId(1, 0), "g"), Client);
        Client.ExpectMsg(new GroupRefused(new RequestId(1, 0), GroupError.NotCoordinator));
        Topic(Offsets);
        FailPartition(Offsets);
        groups.Tell(new DescribeGroup(new RequestId(2, 0), "g"), Client);
        Client.ExpectMsg(new GroupRefused(new RequestId(2, 0), GroupError.NotCoordinator));
        Unroute(Offsets);
        groups.Tell(new DescribeGroup(new RequestId(3, 0), "g"), Client);
        Client.ExpectMsg(new GroupRefused(new RequestId(3, 0), GroupError.NotCoordinator));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(-1)]
    [InlineData(2)]
    public void OffsetFetch_is_refused_like_any_command_whichever_leader_the_metadata_names(int leader)
    {
        Image = Image with
        {
            Nodes = Cluster(new NodeImage(new NodeId(1), "localhost", 9092, null), new NodeImage(new NodeId(2), "localhost", 9093, null)),
        };
        Topic(Offsets);
        Unroute(Offsets);
        Lead(0, new NodeId(leader));

        Groups().Tell(new FetchOffsets(new RequestId(1, 0), "g", null), Client);

        Assert.Equal(GroupError.NotCoordinator, Client.ExpectMsg<GroupRefused>().Error);
    }

    [Fact]
    public void Only_groups_of_partitions_that_are_led_here_are_listed()
    {
        var groups = Groups();
        groups.Tell(new ListGroups(new RequestId(1, 0)), Client);
        Assert.Empty(Client.ExpectMsg<GroupsListed>().Groups);
        var here = Topic(Offsets, 2);
        Directory.Remove(new TopicPartition(Offsets, 1));
        groups.Tell(new ListGroups(new RequestId(2, 0)), Client);
        Load(here);
        Assert.Equal(GroupError.None, Client.ExpectMsg<GroupsListed>().Error);
        Unroute(Offsets);
        groups.Tell(new ListGroups(new RequestId(3, 0)), Client);
        Client.ExpectMsg<GroupsListed>();
    }

    [Fact]
    public void Pending_requests_fail_when_the_coordinator_loses_its_partition()
    {
        var log = Topic(Offsets);
        Topic("t");
        var groups = Groups();
        groups.Tell(Join("g"), Client);
        Load(log);
        groups.Tell(Commit("other"), Client);
        log.ExpectMsg<Append>().Batch.Dispose();

        Unroute(Offsets);
        Clock.Advance(TimeSpan.FromMilliseconds(300));

        Assert.Equal(GroupError.CoordinatorNotAvailable, Assert.Single(Client.ExpectMsg<OffsetsCommitted>().Outcomes));
        Assert.Equal(GroupError.NotCoordinator, Client.ExpectMsg<JoinedGroup>().Error);
        groups.Tell(new DescribeGroup(new RequestId(3, 0), "g"), Client);
        Client.ExpectMsg(new GroupRefused(new RequestId(3, 0), GroupError.NotCoordinator));
    }

    [Fact]
    public void Requests_stashed_during_loading_fail_when_the_coordinator_stops()
    {
        var log = Topic(Offsets);
        var groups = Groups();
        groups.Tell(new DescribeGroup(new RequestId(1, 0), "g"), Client);
        groups.Tell(new ListGroups(new RequestId(2, 0)), Client);
        log.ExpectMsg<FindOffset>();
        Unroute(Offsets);
        Clock.Advance(TimeSpan.FromMilliseconds(300));

        var responses = Client.ReceiveN(2).ToArray();    // from two actors, in either order
        Assert.Contains(new GroupRefused(new RequestId(1, 0), GroupError.NotCoordinator), responses);
        Assert.Empty(Assert.Single(responses.OfType<GroupsListed>()).Groups);
    }

    [Fact]
    public void New_partition_actor_gets_a_new_coordinator_that_loads_it()
    {
        var log = Topic(Offsets);
        var groups = Groups();
        groups.Tell(Join("g"), Client);
        Load(log);
        var next = CreateTestProbe();
        Reroute(Offsets, route => route with { Actor = next });

        groups.Tell(new DescribeGroup(new RequestId(2, 0), "g"), Client);

        Assert.Equal(GroupError.NotCoordinator, Client.ExpectMsg<JoinedGroup>().Error);
        Load(next);
        Assert.Equal("Dead", Client.ExpectMsg<GroupDescribed>().State);
    }

    [Fact]
    public void A_coordinator_ends_with_the_term_of_its_partition_though_the_same_actor_leads_again()
    {
        var log = Topic(Offsets);
        var groups = Groups();
        groups.Tell(Join("g"), Client);
        Load(log);
        Reroute(Offsets, route => route with { Epoch = new LeaderEpoch(3) });

        Clock.Advance(TimeSpan.FromMilliseconds(300));

        Assert.Equal(GroupError.NotCoordinator, Client.ExpectMsg<JoinedGroup>().Error);
        groups.Tell(new DescribeGroup(new RequestId(2, 0), "g"), Client);
        Load(log, epoch: 3);
        Assert.Equal("Dead", Client.ExpectMsg<GroupDescribed>().State);
    }

    [Fact]
    public void A_coordinator_ends_when_its_partition_follows_and_writes_in_no_other_term()
    {
        var log = Topic(Offsets);
        Topic("t");
        var groups = Groups();
        groups.Tell(Commit("g"), Client);
        Load(log);
        var append = log.ExpectMsg<Append>();
        append.Batch.Dispose();
        Assert.Equal(new LeaderEpoch(1), append.CurrentEpoch);
        Reroute(Offsets, route => route with { Role = PartitionRole.Follower, Epoch = new LeaderEpoch(2) });

        var late = CreateTestProbe();
        groups.Tell(new DescribeGroup(new RequestId(2, 0), "g"), late);

        late.ExpectMsg(new GroupRefused(new RequestId(2, 0), GroupError.NotCoordinator));
        Assert.Equal(GroupError.CoordinatorNotAvailable, Assert.Single(Client.ExpectMsg<OffsetsCommitted>().Outcomes));
        ExpectNothing(log);
    }

    [Fact]
    public void Member_timeouts_use_a_monotonic_clock()
    {
        var log = Topic(Offsets);
        var groups = Groups(initialDelay: TimeSpan.Zero);
        groups.Tell(Join("g"), Client);
        Load(log);
        Client.ExpectMsg<JoinedGroup>();
        Clock.Advance(TimeSpan.FromSeconds(29));
        Assert.Equal("CompletingRebalance", State(groups));
        Clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal("Empty", State(groups));
    }

    [Fact]
    public void Time_at_which_the_last_member_left_is_stored()
    {
        var log = Topic(Offsets);
        var groups = Groups(initialDelay: TimeSpan.Zero);
        groups.Tell(Join("g"), Client);
        Load(log);
        var before = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        groups.Tell(new LeaveGroup(default, "g", [new LeavingMember(Client.ExpectMsg<JoinedGroup>().MemberId, null)]), Client);

        var append = log.ExpectMsg<Append>();
        Assert.InRange(Table(append.Batch).Group("g").EmptySince ?? 0, before, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        append.Batch.Dispose();
    }

    [Fact]
    public void Members_get_a_full_session_after_loading_however_long_it_took()
    {
        var log = Topic(Offsets);
        var groups = Groups();
        var stored = new Group("g", GroupDriver.Settings);
        stored.Restore(3, "consumer", "range", "m", [(Join("g") with { MemberId = "m" }, [1])]);
        groups.Tell(new DescribeGroup(default, "g"), Client);
        log.ExpectMsg<FindOffset>();
        log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        Read(log, Offset.Zero, new Offset(2), (GroupRecords.GroupKey("g"), GroupRecords.GroupValue(stored, 0)));
        Clock.Advance(TimeSpan.FromSeconds(29));
        Read(log, new Offset(1), new Offset(2), (GroupRecords.GroupKey("other"), null));

        Assert.Equal("Stable", Client.ExpectMsg<GroupDescribed>().State);
        Clock.Advance(TimeSpan.FromSeconds(29));
        Assert.Equal("Stable", State(groups));
    }

    [Fact]
    public void Offsets_stored_without_a_topic_id_are_rewritten_with_it()
    {
        var log = Topic(Offsets);
        Topic("t");
        var groups = Groups();
        groups.Tell(new FetchOffsets(new RequestId(1, 0), "g", null), Client);
        log.ExpectMsg<FindOffset>();
        log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        var old = new CommittedOffset(new Offset(42), LeaderEpoch.None, "", long.MaxValue / 2);
        Read(log, Offset.Zero, new Offset(1), (GroupRecords.OffsetKey("g", new TopicPartition("t", 0)), GroupRecords.OffsetValue(old)));

        Assert.Equal(42, Assert.Single(Client.ExpectMsg<OffsetsFetched>().Offsets).Offset!.Offset.Value);
        var append = log.ExpectMsg<Append>();
        Assert.Equal(Image.Topic("t")!.Id, Assert.Single(Table(append.Batch).Offsets).Offset.TopicId);
        append.Batch.Dispose();
        log.Reply(new Appended(append.Id, new Offset(1), -1, Offset.Zero));
    }

    [Fact]
    public void Offsets_of_a_topic_recreated_under_another_coordinator_are_hidden_and_deleted()
    {
        var log = Topic(Offsets);
        Topic("t");
        var groups = Groups();
        var partition = new TopicPartition("t", 0);
        groups.Tell(new FetchOffsets(new RequestId(1, 0), "g", [partition]), Client);
        log.ExpectMsg<FindOffset>();
        log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        var old = new CommittedOffset(new Offset(42), LeaderEpoch.None, "", long.MaxValue / 2, TopicId: Guid.NewGuid());
        Read(log, Offset.Zero, new Offset(1), (GroupRecords.OffsetKey("g", partition), GroupRecords.OffsetValue(old)));

        Assert.Null(Assert.Single(Client.ExpectMsg<OffsetsFetched>().Offsets).Offset);
        var append = log.ExpectMsg<Append>();
        foreach (var batch in new BatchSequence(append.Batch.Bytes.Span, int.MaxValue))
        {
            var records = new RecordReader(batch);
            Assert.True(records.MoveNext());
            Assert.Equal(GroupRecords.OffsetKey("g", partition), records.Current.Key.Span.ToArray());
            Assert.True(records.Current.Value.IsNull);
            records.Dispose();
        }

        append.Batch.Dispose();
        log.Reply(new Appended(append.Id, new Offset(1), -1, Offset.Zero));
        Assert.Equal("Dead", State(groups));
    }

    private string State(IActorRef groups)
    {
        groups.Tell(new DescribeGroup(default, "g"), Client);
        return Client.ExpectMsg<GroupDescribed>().State;
    }

    private static CommitOffsets Commit(string group) => new(
        new RequestId(1, 0), group, -1, "", null,
        [(new TopicPartition("t", 0), new CommittedOffset(Offset.Zero, LeaderEpoch.None, "", 0))]);

    private static JoinGroup Join(string group) => new(
        new RequestId(1, 0), group, "", null, "c", "h", "consumer", [new GroupProtocol("range", [1])], TimeSpan.FromSeconds(30),
        TimeSpan.FromSeconds(30), false);

    /// <summary>Loads an empty log.</summary>
    private static void Load(TestProbe log, int epoch = 1)
    {
        Assert.Equal(epoch, log.ExpectMsg<FindOffset>().CurrentEpoch.Value);
        log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        Assert.Equal(epoch, log.ExpectMsg<Fetch>().CurrentEpoch.Value);
        log.Reply(new Fetched(default, null, Offset.Zero, Offset.Zero, Offset.Zero));
    }

    /// <summary>What a new coordinator would read.</summary>
    private static GroupTable Table(BatchLease written)
    {
        var table = new GroupTable(GroupDriver.Settings);
        foreach (var batch in new BatchSequence(written.Bytes.Span, int.MaxValue))
        {
            var records = new RecordReader(batch);
            while (records.MoveNext())
            {
                GroupRecords.Apply(table, records.Current.Key.Span.ToArray(), records.Current.Value.Span.ToArray());
            }

            records.Dispose();
        }

        return table;
    }

    /// <summary>Serves the next read of the log with one record.</summary>
    private static void Read(TestProbe log, Offset from, Offset end, (byte[] Key, byte[]? Value) record)
    {
        Assert.Equal(from, log.ExpectMsg<Fetch>().From);
        var batch = new BatchWriter { BaseOffset = from };
        batch.Add(0, record.Key, record.Value);
        log.Reply(new Fetched(default, batch.ToLease(), end, end, Offset.Zero));
    }

    private void Lead(int partition, NodeId leader)
    {
        var topic = Image.Topic(Offsets)!;
        Image = Image.With(
            topic with { Partitions = topic.Partitions.SetItem(partition, topic.Partitions[partition] with { Leader = leader }) });
    }

    private new IActorRef Groups(TimeSpan? initialDelay = null)
    {
        var node = Node();
        var settings = BrokerSettings.Read(
            NodeConfig.Build(new BrokerNodeOptions())).Groups with
        { InitialRebalanceDelay = initialDelay ?? TimeSpan.FromSeconds(10) };
        return Start(Props.Create(() => new GroupsActor(node.Node, settings, node.Metadata, Directory, node.Clock)));
    }
}
