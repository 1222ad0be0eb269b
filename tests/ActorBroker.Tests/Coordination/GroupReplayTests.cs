using ActorBroker.Cluster;
using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions;
using ActorBroker.Tests.Groups;
using ActorBroker.Tests.Sessions;

namespace ActorBroker.Tests.Coordination;

/// <summary>A group coordinator's in-memory state must equal the state that a new coordinator loads from its log.</summary>
public sealed class GroupReplayTests : SessionKit
{
    private static readonly TopicPartition First = new("t", 0);
    private static readonly TimeSpan Session = TimeSpan.FromSeconds(30);
    private readonly NodeServices _node;

    public GroupReplayTests()
    {
        Topic("t", 2);
        _node = Node();
        EventFilter.DeadLetter().Mute();    // timers of coordinators that are stopping
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_stale_marker_does_not_end_the_next_transaction(bool firstCommits)
    {
        using var live = Load(new ModelLog());
        live.Tell(Commit(1, producer: 7));
        live.Tell(Marker(7, number: 1, firstCommits));
        live.Tell(Commit(2, producer: 7));
        live.Tell(Marker(7, number: 1, firstCommits));
        live.Ask<Appended>(Marker(7, number: 2, !firstCommits));

        Assert.Equal(firstCommits ? 1 : 2, Committed(live));
    }

    [Fact]
    public void Offsets_apply_in_log_order_and_not_in_commit_order()
    {
        using var live = Load(new ModelLog());
        live.Tell(Commit(9, producer: 1));
        live.Tell(Commit(12, producer: 2));
        live.Tell(Marker(2, 1, commits: true));
        live.Ask<Appended>(Marker(1, 2, commits: true));

        Assert.Equal(12, Committed(live));
    }

    [Fact]
    public void Deleting_a_group_deletes_its_pending_offsets()
    {
        using var live = Load(new ModelLog());
        live.Ask<OffsetsCommitted>(Commit(9, producer: 1));
        Assert.Equal(GroupError.None, live.Ask<GroupResponded>(new DeleteGroup(default, "g")).Error);
        live.Ask<Appended>(Marker(1, 1, commits: true));

        Assert.Null(Committed(live));
    }

    [Fact]
    public void A_failed_command_fails_the_writes_in_flight_and_the_reload_waits_for_them()
    {
        using var live = Load(new ModelLog());
        live.Tell(Commit(5));
        var inFlight = live.Log.Requests.Dequeue();
        live.Tell(Commit(6) with { GroupId = new string('z', 40_000) });
        Assert.Equal(GroupError.CoordinatorNotAvailable, Assert.Single(live.Received.OfType<OffsetsCommitted>()).Outcomes[0]);

        live.Log.ServeAll();
        live.Log.Requests.Enqueue(inFlight);
        Assert.Equal(5, Committed(live));
    }

    [Fact]
    public void A_late_reply_to_an_abandoned_load_is_ignored()
    {
        var log = new ModelLog();
        log.Add(GroupRecords.OffsetKey("g", First), GroupRecords.OffsetValue(Commit(5).Offsets[0].Offset));
        Enumerable.Range(0, 60).ToList().ForEach(other => log.Add(GroupRecords.GroupKey($"{other}"), null));
        using var live = CoordinatorHarness.ForGroups(Sys, _node, log);
        log.ServeOne();
        log.ServeOne();
        Clock.Advance(TimeSpan.FromSeconds(31));

        Assert.Equal(5, Committed(live));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_unreadable_record_stops_the_load_until_a_later_one_replaces_it(bool isTruncated)
    {
        var (log, key, value) = (new ModelLog(), GroupRecords.OffsetKey("g", First), GroupRecords.OffsetValue(Commit(5).Offsets[0].Offset));
        log.Add(key, isTruncated ? value[..5] : [0, 99, .. value[2..]]);
        using var live = Load(log);
        Assert.Equal(GroupError.CoordinatorNotAvailable, live.Ask<GroupRefused>(new FetchOffsets(default, "g", null)).Error);

        log.Add(key, value);
        Clock.Advance(TimeSpan.FromSeconds(31));
        Assert.Equal(5, Committed(live));
    }

    [Fact]
    public void A_silent_member_is_removed_when_its_session_ends_between_two_ticks()
    {
        using var live = Load(new ModelLog());
        live.Tell(new JoinGroup(
            default, "g", "", null, "c", "h", "consumer", [new("range", [])], TimeSpan.FromSeconds(6.1), Session, false));
        Clock.Advance(TimeSpan.FromSeconds(6));
        Assert.Single(live.Ask<GroupDescribed>(new DescribeGroup(default, "g")).Members);
        Clock.Advance(TimeSpan.FromSeconds(0.11));
        Assert.Empty(live.Ask<GroupDescribed>(new DescribeGroup(default, "g")).Members);
    }

    [Fact]
    public void Group_session_timeout_survives_a_coordinator_failover()
    {
        Image = Image with { GroupConfigs = Image.GroupConfigs.Add("g", new GroupConfigured("g", SessionTimeoutMs: 120_000)) };
        using var live = Load(new ModelLog());
        live.Ask<ConsumerHeartbeatResponded>(Heartbeat("m", 0));
        using var next = Load(live.Log.Copy());

        Clock.Advance(TimeSpan.FromSeconds(119));
        Assert.All([live, next], harness => Assert.Single(harness.Ask<GroupDescribed>(new DescribeGroup(default, "g")).Members));
        Clock.Advance(TimeSpan.FromSeconds(2));
        Assert.All([live, next], harness => Assert.Empty(harness.Ask<GroupDescribed>(new DescribeGroup(default, "g")).Members));
    }

    [Fact]
    public void A_coordinator_with_lagging_metadata_keeps_the_offsets_of_a_topic_that_it_does_not_know_yet()
    {
        var withoutTopic = Image.Without(Image.Topic("t")!);
        Image = Image with { Version = 10 };
        using var live = Load(new ModelLog());
        live.Ask<OffsetsCommitted>(Commit(5));

        Image = withoutTopic with { Version = 9 };
        using var next = Load(live.Log.Copy());
        Assert.Equal(5, Committed(next));

        Image = withoutTopic with { Version = 11 };    // deleted
        Assert.Null(Committed(next));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData(0, 6)]
    [InlineData(5, 14)]
    [InlineData(0, 14)]
    public void After_any_history_the_live_state_equals_the_loaded_state(int firstKind, int kindsEnd)
    {
        for (var seed = 0; seed < 25; seed++)
        {
            var random = new Random(seed);
            using var live = Load(new ModelLog());
            for (var step = 1; step <= 120; step++)
            {
                live.Tell(Command(random.Next(firstKind, kindsEnd), random, step, live));
                while (random.Next(2) == 0)
                {
                    live.Log.ServeOne(random.Next(4) == 0 ? AppendError.TooFewInSync : null);
                }

                Clock.Advance(random.Next(20) switch { 0 => Session * 2, < 4 => TimeSpan.FromSeconds(1), _ => TimeSpan.Zero });
                if (step % 15 == 0)
                {
                    Compare(live, $"seed {seed}, step {step}");
                }
            }
        }
    }

    [Fact]
    public void Offset_retention_starts_before_the_last_member_gets_its_leave_response()
    {
        using var live = Load(new ModelLog());
        live.Tell(new CommitOffsets(default, "g", -1, "", null, [(First, new(new Offset(1), LeaderEpoch.None, "", 0))]));
        var joined = live.Ask<JoinedGroup>(new JoinGroup(
            default, "g", "", null, "c", "h", "consumer",
            [new GroupProtocol("range", GroupStaticMemberTests.Subscription(1, "t"))], Session, Session, false));
        var client = CoordinatorHarness.Start(Sys, _ => { }, (_, _) => Clock.Advance(TimeSpan.FromDays(6)));

        live.Tell(new LeaveGroup(default, "g", [new LeavingMember(joined.MemberId, null)]), client);
        live.Log.ServeAll();
        Assert.Equal(1, Committed(live));
        Clock.Advance(TimeSpan.FromDays(2));
        live.Log.ServeAll();

        Assert.Null(Committed(live));
    }

    private void Compare(CoordinatorHarness live, string where)
    {
        // Refused writes are retried on the next tick.
        live.Log.ServeAll();
        Clock.Advance(TimeSpan.FromSeconds(1));
        live.Log.ServeAll();
        live.Tell(new ExpireOffsets());
        live.Log.ServeAll();

        // A classic group is stored only when its rebalance ends, so its state is not compared during a rebalance.
        var isStored = live.Ask<ConsumerGroupDescribed>(new DescribeConsumerGroup(default, "g")).Error == GroupError.None
            || live.Ask<GroupDescribed>(new DescribeGroup(default, "g")).State is "Stable" or "Empty" or "Dead";
        foreach (var log in new[] { live.Log.Copy(), live.Log.Compacted(false), live.Log.Compacted(true) })
        {
            using var loaded = Load(log);
            var (expected, actual) = (State(live, isStored), State(loaded, isStored));
            Assert.True(expected == actual, $"{where}\nlive:   {expected}\nloaded: {actual}");
        }
    }

    private static string State(CoordinatorHarness harness, bool withClassic)
    {
        var offsets = harness.Ask<OffsetsFetched>(new FetchOffsets(default, "g", [First, new("t", 1)]) { IsStable = true });
        var group = harness.Ask<ConsumerGroupDescribed>(new DescribeConsumerGroup(default, "g"));
        var classic = harness.Ask<GroupDescribed>(new DescribeGroup(default, "g"));
        string[] parts =
        [
            .. offsets.Offsets.Select(each => $"{each.Offset?.Offset} {offsets.Unstable.Contains(each.Partition)}"),
            $"{group.State} {group.Epoch} {group.TargetEpoch}",
            .. group.Members.Select(each => $"{each.MemberId} {each.Epoch} {Numbers(each.Assigned)}>{Numbers(each.Target)}").Order(),
            withClassic ? $"{classic.State} {string.Join(',', classic.Members.Select(each => each.MemberId).Order())}" : "",
        ];
        return string.Join(" | ", parts);

        static string Numbers(PartitionSet partitions) => string.Concat(partitions.Select(partition => partition.Number));
    }

    private static object Command(int kind, Random random, int step, CoordinatorHarness live)
    {
        var (member, instance) = ($"m{random.Next(2)}", random.Next(3) == 0 ? "static" : null);
        var joined = live.Received.OfType<JoinedGroup>().LastOrDefault(each => each.Error == GroupError.None)
            ?? JoinedGroup.Refused(default, GroupError.None, "");
        var epoch = live.Received.OfType<ConsumerHeartbeatResponded>().LastOrDefault(each => each.MemberId == member)?.Epoch ?? 0;
        return kind switch
        {
            0 or 1 => Commit(step, random.Next(3), random.Next(2)),
            2 or 3 => Marker(random.Next(3), random.Next(3) == 0 ? random.Next(step) : step, random.Next(3) > 0),
            4 => new DeleteOffsets(default, "g", [new TopicPartition("t", random.Next(2))]),
            5 => random.Next(2) == 0 ? Commit(step) : new DeleteGroup(default, "g"),
            6 => new ExpireOffsets(),
            7 => new JoinGroup(
                default, "g", random.Next(3) == 0 ? joined.MemberId : "", instance, "c", "h", "consumer",
                [new GroupProtocol("range", GroupStaticMemberTests.Subscription(1, "t"))], Session, Session, false),
            8 => new SyncGroup(default, "g", joined.Generation, joined.MemberId, null, null, null, []),
            9 => new LeaveGroup(default, "g", [new LeavingMember(joined.MemberId, null)]),
            _ => Heartbeat(member, kind switch { 10 => 0, 11 => epoch, _ => -1 }),
        };
    }

    private static ConsumerHeartbeat Heartbeat(string member, int epoch) =>
        new(default, "g", member, epoch, null, null, "c", "h", Session, ["t"], null, null, PartitionSet.Empty);

    private CoordinatorHarness Load(ModelLog log)
    {
        var harness = CoordinatorHarness.ForGroups(Sys, _node, log);
        log.ServeAll();
        return harness;
    }

    private static long? Committed(CoordinatorHarness harness) =>
        harness.Ask<OffsetsFetched>(new FetchOffsets(default, "g", [First])).Offsets[0].Offset?.Offset.Value;

    private static CommitOffsets Commit(long offset, long producer = -1, int partition = 0) =>
        new(default, "g", -1, "", null, [(new("t", partition), new(new Offset(offset), LeaderEpoch.None, "", long.MaxValue / 2))])
        {
            Transaction = producer < 0 ? null : new BatchTransaction("id", producer, 0, MayJoin: true),
        };

    private static EndGroupTransaction Marker(long producer, long number, bool commits) => new(
        default, 0, producer, commits,
        ControlRecord.EndMarker(commits ? ControlType.Commit : ControlType.Abort, producer, 0, 1, 0, number));
}
