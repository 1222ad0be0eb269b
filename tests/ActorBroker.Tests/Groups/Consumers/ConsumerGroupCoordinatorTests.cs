using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Tests.Sessions;
using ActorBroker.Tests.Support;
using Akka.Actor;
using Akka.TestKit;

namespace ActorBroker.Tests.Groups.Consumers;

/// <summary>What a coordinator stores for groups of the new consumer protocol, and when it responds.</summary>
public sealed class ConsumerGroupCoordinatorTests : SessionKit
{
    private const string Offsets = "__consumer_offsets";
    private readonly TestProbe _log;
    private readonly IActorRef _groups;

    public ConsumerGroupCoordinatorTests()
    {
        _log = Topic(Offsets);
        Topic("t", 2);
        var node = Node();
        var settings = BrokerSettings.Read(NodeConfig.Build(new BrokerNodeOptions())).Groups;
        _groups = Start(Props.Create(() => new GroupsActor(node.Node, settings, node.Metadata, Directory, node.Clock)));
        _groups.Tell(new DescribeGroup(default, "g"), Client);
        _log.ExpectMsg<FindOffset>();
        _log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        _log.ExpectMsg<Fetch>();
        _log.Reply(new Fetched(default, null, Offset.Zero, Offset.Zero, Offset.Zero));
        Client.ExpectMsg<GroupDescribed>();
    }

    [Fact]
    public void Member_gets_its_assignment_only_after_it_is_stored()
    {
        _groups.Tell(NewHeartbeat("a", 0), Client);
        var append = _log.ExpectMsg<Append>();
        ExpectNothing(Client);
        var stored = Table(append).Consumers.Group("g");
        Assert.Equal((2, 2, 2), (stored.Epoch, stored.TargetEpoch, stored.Find("a")!.Assigned.Count));
        Assert.Equal("t", Assert.Single(stored.Topics).Name);

        Stored(append);
        Assert.Equal(2, Client.ExpectMsg<ConsumerHeartbeatResponded>().Assigned!.Count);
        _groups.Tell(NewHeartbeat("a", 2), Client);
        Assert.Null(Client.ExpectMsg<ConsumerHeartbeatResponded>().Assigned);
        ExpectNothing(_log);
    }

    [Fact]
    public void Changes_during_a_write_are_batched()
    {
        _groups.Tell(NewHeartbeat("a", 0), Client);
        var first = _log.ExpectMsg<Append>();
        _groups.Tell(NewHeartbeat("b", 0), Client);
        _groups.Tell(NewHeartbeat("c", 0), Client);
        ExpectNothing(_log);
        Stored(first);
        Assert.Equal("a", Client.ExpectMsg<ConsumerHeartbeatResponded>().MemberId);
        var second = _log.ExpectMsg<Append>();
        Assert.Equal(4, Table(second).Consumers.Group("g").Epoch);
        Stored(second);
        Assert.Equal(["b", "c"], Client.ReceiveN(2).Cast<ConsumerHeartbeatResponded>().Select(response => response.MemberId));
    }

    [Fact]
    public void Failed_write_returns_an_error_and_a_retry_delivers_the_change()
    {
        _groups.Tell(NewHeartbeat("a", 0), Client);
        var append = _log.ExpectMsg<Append>();
        append.Batch.Dispose();
        _log.Reply(new AppendRefused(append.Id, AppendError.NotLeader, Offset.None));
        Assert.Equal(GroupError.CoordinatorNotAvailable, Client.ExpectMsg<GroupRefused>().Error);

        Clock.Advance(TimeSpan.FromMilliseconds(300));
        var again = _log.ExpectMsg<Append>();
        Assert.Equal(2, Table(again).Consumers.Group("g").Find("a")!.Assigned.Count);
        Stored(again);
        _groups.Tell(NewHeartbeat("a", 2), Client);
        Assert.Equal(2, Client.ExpectMsg<ConsumerHeartbeatResponded>().Assigned!.Count);
    }

    [Fact]
    public void Pending_requests_fail_when_the_coordinator_resigns()
    {
        _groups.Tell(NewHeartbeat("a", 0), Client);
        _log.ExpectMsg<Append>().Batch.Dispose();
        _groups.Tell(NewHeartbeat("b", 0), Client);
        Unroute(Offsets);
        Clock.Advance(TimeSpan.FromMilliseconds(300));
        Assert.Equal(
            [GroupError.CoordinatorNotAvailable, GroupError.NotCoordinator],
            Client.ReceiveN(2).Cast<GroupRefused>().Select(refused => refused.Error).Order());
    }

    [Fact]
    public void Departed_member_leaves_no_records()
    {
        _groups.Tell(NewHeartbeat("a", 0), Client);
        var joined = _log.ExpectMsg<Append>();
        var table = Table(joined, isKept: true);
        Stored(joined);
        _groups.Tell(NewHeartbeat("a", -1), Client);
        var left = _log.ExpectMsg<Append>();
        Read(left, table);
        Assert.Empty(table.Consumers.Group("g").Members);
        Assert.NotNull(table.Consumers.Group("g").EmptySince);
        Stored(left);
    }

    /// <summary>The matching topics are not stored: the next coordinator must resolve the pattern before it revokes anything.</summary>
    [Fact]
    public async Task Pattern_matches_the_same_topics_after_a_coordinator_failover()
    {
        var group = new ConsumerGroup("g", GroupDriver.Settings);
        var topics = new FixedTopics();
        topics.Set("t", 2);
        group.Heartbeat(NewHeartbeat("a", 0) with { Topics = null, Pattern = "t.*" }, Client, topics, 0);
        var id = Image.Topic("t")!.Id;
        group.Restore(topics: [new AssignableTopic("t", id, 2)]);
        var member = group.Find("a")!;
        member.Assigned = member.Target = PartitionSet.Of([new GroupPartition(id, 0), new GroupPartition(id, 1)]);
        var batch = new BatchWriter();
        foreach (var (key, value) in ConsumerGroupRecords.All(group))
        {
            batch.Add(0, key, value);
        }

        Reroute(Offsets, route => route with { Epoch = new LeaderEpoch(2) });
        _groups.Tell(NewHeartbeat("a", 1), Client);
        _log.ExpectMsg<FindOffset>();
        _log.Reply(new OffsetFound(default, Offset.Zero, -1, LeaderEpoch.Zero));
        _log.ExpectMsg<Fetch>();
        _log.Reply(new Fetched(default, batch.ToLease(), new Offset(6), new Offset(6), Offset.Zero));

        var reply = Client.ExpectMsg<IReply>();
        await Eventually.TrueAsync(() =>
        {
            if (reply is not GroupRefused { Error: GroupError.CoordinatorLoading })
            {
                return true;
            }

            _groups.Tell(NewHeartbeat("a", 1), Client);
            reply = Client.ExpectMsg<IReply>();
            return false;
        });

        Assert.Equal((1, null), reply is ConsumerHeartbeatResponded response ? (response.Epoch, response.Assigned) : default);
        Clock.Advance(TimeSpan.FromMilliseconds(300));
        _groups.Tell(NewHeartbeat("a", 1), Client);
        Assert.Equal(1, Client.ExpectMsg<ConsumerHeartbeatResponded>().Epoch);
        ExpectNothing(_log);
    }

    private void Stored(Append append)
    {
        append.Batch.Dispose();
        _log.Reply(new Appended(append.Id, Offset.Zero, -1, Offset.Zero));
    }

    private static GroupTable Table(Append append, bool isKept = false)
    {
        var table = new GroupTable(GroupDriver.Settings);
        Read(append, table);
        Assert.True(isKept || table.Consumers.Groups.Count == 1);
        return table;
    }

    private static void Read(Append append, GroupTable table)
    {
        foreach (var batch in new BatchSequence(append.Batch.Bytes.Span, int.MaxValue))
        {
            var records = new RecordReader(batch);
            while (records.MoveNext())
            {
                var value = records.Current.Value.IsNull ? (ReadOnlyMemory<byte>?)null : records.Current.Value.Span.ToArray();
                Assert.True(GroupRecords.Apply(table, records.Current.Key.Span.ToArray(), value));
            }

            records.Dispose();
        }
    }

    private static ConsumerHeartbeat NewHeartbeat(string member, int epoch) => new(
        new RequestId(1, 0), "g", member, epoch, null, null, "c", "h", epoch == 0 ? TimeSpan.FromSeconds(60) : null,
        epoch == 0 ? ["t"] : null, null, null,
        epoch == 0 ? PartitionSet.Empty : null);
}
