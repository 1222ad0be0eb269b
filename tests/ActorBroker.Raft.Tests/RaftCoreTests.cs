using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>The effects that a single core emits for given inputs.</summary>
public sealed class RaftCoreTests
{
    [Fact]
    public void A_vote_is_durable_before_it_is_sent()
    {
        var core = Core(Two);
        Tick(core, 10);

        var effects = Step(core, new VoteRequest(One, Two, 1, 1, EpochHistory.None, 0, IsPreVote: false, IsTransfer: false));

        var vote = Array.FindIndex(effects, effect => effect is Send { Message: VoteResponse { IsGranted: true } });
        var stored = Array.FindIndex(
            effects, effect => effect is PersistHardState { State: { Epoch: 1, Vote: { } voted } } && voted == One);
        Assert.InRange(stored, 0, vote - 1);
    }

    [Fact]
    public void Restarted_replica_does_not_vote_twice_in_an_epoch()
    {
        var core = Core(Two, stored: HardState.New(Group) with { Epoch = 1, Vote = One });
        Tick(core, 10);

        Assert.False(Vote(core, Three, epoch: 1).IsGranted);
        Assert.True(Vote(core, One, epoch: 1).IsGranted);
    }

    [Fact]
    public void Restarted_replica_grants_no_vote_within_the_election_timeout()
    {
        var core = Core(Two, stored: HardState.New(Group) with { Epoch = 1 });
        Tick(core, 9);

        Assert.False(Vote(core, One, epoch: 2).IsGranted);
    }

    [Fact]
    public void Votes_for_a_shorter_log_are_refused()
    {
        var core = Core(Two, log: new LogState(0, 5, [new(1, 0), new(3, 4)]), stored: HardState.New(Group) with { Epoch = 3 });
        Tick(core, 10);

        Assert.False(Vote(core, One, epoch: 4, lastEpoch: 2, end: 100).IsGranted);
        Assert.False(Vote(core, One, epoch: 5, lastEpoch: 3, end: 4).IsGranted);
        Assert.True(Vote(core, One, epoch: 6, lastEpoch: 3, end: 5).IsGranted);
    }

    [Fact]
    public void Messages_to_an_earlier_incarnation_are_ignored()
    {
        var core = Core(Two with { Incarnation = 1 });

        Assert.Empty(Step(core, Heartbeat(epoch: 5)));
        Assert.Equal(0, core.Epoch);
    }

    [Fact]
    public void Records_are_acknowledged_once_they_are_durable()
    {
        var core = Core(Two);

        var received = Step(core, Append(epoch: 1, from: 0, prevEpoch: EpochHistory.None, end: 3, entriesEpoch: 1));
        core.Durable(2);
        var first = Drain(core);
        core.Durable(3);
        var second = Drain(core);

        Assert.Contains(new AppendReceived(0, 3, 1), received);
        Assert.DoesNotContain(received, effect => effect is Send);
        Assert.Equal(2, Sent<AppendResponse>(first).EndOffset);
        Assert.Equal(3, Sent<AppendResponse>(second).EndOffset);
    }

    [Fact]
    public void Reordered_append_does_not_truncate_the_log()
    {
        var core = Core(Two);
        Step(core, Append(epoch: 1, from: 0, prevEpoch: EpochHistory.None, end: 3, entriesEpoch: 1));
        Step(core, Append(epoch: 1, from: 3, prevEpoch: 1, end: 5, entriesEpoch: 1));

        var late = Step(core, Append(epoch: 1, from: 0, prevEpoch: EpochHistory.None, end: 2, entriesEpoch: 1));

        Assert.DoesNotContain(late, effect => effect is TruncateLog);
        Assert.Equal(5, core.LogEnd);
    }

    [Fact]
    public void Append_from_before_the_log_start_does_not_truncate_the_log()
    {
        var core = Core(Two, log: new LogState(10, 14, [new(2, 8)]), stored: HardState.New(Group) with { Epoch = 3, CommitHint = 12 });

        var effects = Step(core, Append(epoch: 3, from: 5, prevEpoch: 1, end: 8, entriesEpoch: 1));

        Assert.DoesNotContain(effects, effect => effect is TruncateLog or AppendReceived or SafetyViolated);
        Assert.Equal(12, Sent<AppendResponse>(effects).EndOffset);
    }

    [Fact]
    public void Only_the_part_that_is_new_is_appended()
    {
        var core = Core(Two);
        Step(core, Append(epoch: 1, from: 0, prevEpoch: EpochHistory.None, end: 3, entriesEpoch: 1));

        var more = Step(core, Append(epoch: 1, from: 1, prevEpoch: 1, end: 5, entriesEpoch: 1));

        Assert.Contains(new AppendReceived(3, 5, 1), more);
    }

    [Fact]
    public void Membership_is_persisted_before_its_record_and_truncated_with_it()
    {
        var core = Core(Two);
        var next = new MembershipAt(0, 1, new Membership([One, Two]));

        var received = Step(
            core, Append(epoch: 1, from: 0, prevEpoch: EpochHistory.None, end: 1, entriesEpoch: 1) with { Memberships = [next] });
        var stored = Array.FindIndex(received, effect => effect is PersistHardState persist && persist.State.Memberships.Contains(next));
        Assert.InRange(stored, 0, Array.FindIndex(received, effect => effect is AppendReceived) - 1);
        Assert.Equal(next, core.Membership);

        var cut = Step(core, new AppendRequest(Three, Two, 2, 0, EpochHistory.None, 1, 2, [], 0, 0, 0));
        Assert.Contains(new TruncateLog(0), cut);
        Assert.Equal(Group, core.Membership.Membership);
    }

    [Fact]
    public void A_membership_whose_record_was_lost_is_forgotten_at_the_restart()
    {
        var stored = HardState.New(Group);
        stored = stored with { Epoch = 2, Memberships = stored.Memberships.Add(new MembershipAt(3, 2, new Membership([Two]))) };

        Assert.Equal(Group, Core(Two, stored, new LogState(0, 3, [new(2, 0)])).Membership.Membership);
        Assert.Equal(Group, Core(Two, stored, new LogState(0, 4, [new(1, 0)])).Membership.Membership);
        Assert.NotEqual(Group, Core(Two, stored, new LogState(0, 4, [new(2, 0)])).Membership.Membership);
    }

    [Fact]
    public void Membership_missing_from_the_recovered_log_is_durably_discarded()
    {
        var stored = HardState.New(Group);
        stored = stored with { Epoch = 2, Memberships = stored.Memberships.Add(new MembershipAt(3, 2, new Membership([Two]))) };
        var core = Core(Two, stored, new LogState(0, 3, [new(2, 0)]));

        var effects = Step(core, Append(epoch: 2, from: 3, prevEpoch: 2, end: 4, entriesEpoch: 2));

        Assert.Single(Assert.IsType<PersistHardState>(effects[0]).State.Memberships);
    }

    [Fact]
    public void Install_request_keeps_a_log_that_already_matches()
    {
        var core = Core(Two, log: new LogState(0, 12, [new(1, 0), new(2, 9)]), stored: HardState.New(Group) with { Epoch = 2 });

        var effects = Step(core, new InstallRequest(One, Two, 3, 10, [new(1, 0), new(2, 9)], MembershipAt.Initial(Group), 0));

        Assert.DoesNotContain(effects, effect => effect is StartOver);
        Assert.Equal((12, 10), (core.LogEnd, core.Commit));
        Assert.Equal((AppendOutcome.Matched, 10), (Sent<AppendResponse>(effects).Outcome, Sent<AppendResponse>(effects).EndOffset));
    }

    [Fact]
    public void Crash_during_a_log_reset_leaves_the_old_log_or_the_new_one()
    {
        var core = Core(Two, log: new LogState(0, 4, [new(1, 0)]), stored: HardState.New(Group) with { Epoch = 1 });
        var there = new MembershipAt(7, 2, new Membership([One, Two]));

        var effects = Step(core, new InstallRequest(One, Two, 3, 10, [new(1, 0), new(2, 6)], there, 0));
        var stored = effects.OfType<PersistHardState>().Last().State;
        Assert.True(
            Array.FindIndex(effects, effect => effect is StartOver) > Array.FindLastIndex(effects, effect => effect is PersistHardState));

        var before = Core(Two, stored, new LogState(0, 4, [new(1, 0)]));
        Assert.Equal((Group, 4), (before.Membership.Membership, before.LogEnd));

        var after = Core(Two, stored, new LogState(10, 10, [new(1, 0), new(2, 6)]));
        Assert.Equal((there, 10, 10), (after.Membership, after.LogEnd, after.Commit));

        core.StartedOver(10);
        Assert.Equal(10, Sent<AppendResponse>(Drain(core)).EndOffset);
        Assert.Equal(there, core.Membership);
    }

    [Fact]
    public void Replica_responds_but_appends_nothing_during_a_log_reset()
    {
        var core = Core(Two);
        Step(core, new InstallRequest(One, Two, 1, 10, [new(1, 0)], MembershipAt.Initial(Group), 0));

        var response = Sent<AppendResponse>(Step(core, Append(epoch: 1, from: 10, prevEpoch: 1, end: 12, entriesEpoch: 1)));

        Assert.Equal(AppendOutcome.StartingOver, response.Outcome);
        Assert.Equal(0, core.LogEnd);
    }

    [Fact]
    public void A_commit_is_announced_to_all_at_once_and_only_by_a_leader()
    {
        var core = Leader(new RaftOptions());
        core.Propose(1);
        core.Durable(core.LogEnd);
        ReadAll(core);
        Acknowledge(core, Two, core.LogEnd);
        Drain(core);

        // Announce sends the commit index to the followers at once.
        core.Announce();

        var sent = Drain(core).OfType<Send>().Select(send => (AppendRequest)send.Message).ToArray();
        Assert.Equal([Two, Three], sent.Select(request => request.To).Order());
        Assert.All(sent, request => Assert.Equal(core.Commit, request.Commit));
        Assert.Equal(core.LogEnd, core.Commit);

        var follower = Core(Two);
        follower.Announce();
        Assert.True(follower.Effects.IsEmpty);
    }

    [Fact]
    public void Appends_in_flight_are_limited_by_the_window()
    {
        var core = Leader(new RaftOptions { AppendsInFlightMax = 2 });
        Acknowledge(core, Two, 0);

        var sent = new List<AppendRequest>();
        for (var i = 0; i < 5; i++)
        {
            core.Propose(1);
            sent.AddRange(ReadAll(core).Where(append => append.To == Two));
        }

        Assert.Equal([(0, 1), (1, 2)], sent.Select(append => (append.FromOffset, append.EndOffset)));

        Acknowledge(core, Two, 1);
        Assert.Equal([(2L, 5L)], ReadAll(core).Where(append => append.To == Two).Select(append => (append.FromOffset, append.EndOffset)));
    }

    [Fact]
    public void Read_does_not_cross_an_epoch_boundary()
    {
        var core = Leader(new RaftOptions(), new LogState(0, 4, [new(1, 0), new(2, 3)]));
        Acknowledge(core, Two, 0, requested: 4);

        Assert.DoesNotContain(Drain(core), effect => effect is ReadEntries);

        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Diverged, 4, 0, EpochHistory.None, 0));
        var read = Assert.Single(Acknowledge(core, Two, 0).OfType<ReadEntries>());
        Assert.Equal((0, 3), (read.FromOffset, read.EndMax));
    }

    [Fact]
    public void Empty_read_is_retried_on_the_next_response()
    {
        var core = Leader(new RaftOptions());
        Acknowledge(core, Two, 0);
        core.Propose(1);
        var read = Assert.Single(Drain(core).OfType<ReadEntries>());

        Assert.False(core.EntriesRead(read.ReadId, 0, 0));
        Assert.Empty(Drain(core));
        Assert.Contains(Acknowledge(core, Two, 0), effect => effect is ReadEntries);
    }

    [Fact]
    public void Entries_read_in_an_earlier_leadership_are_not_sent()
    {
        var core = Leader(new RaftOptions());
        Acknowledge(core, Two, 0);
        core.Propose(2);
        var old = Assert.Single(Drain(core).OfType<ReadEntries>());

        // Another leader overwrites these offsets, and then this replica is elected again.
        Step(core, new AppendRequest(Two, One, 2, 0, EpochHistory.None, 2, 2, [], 2, 0, 0));
        core.Durable(2);
        Drain(core);
        Elect(core);
        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Diverged, 2, 0, EpochHistory.None, 0));
        var read = Assert.Single(Acknowledge(core, Two, 0).OfType<ReadEntries>());
        Drain(core);

        Assert.Equal((old.To, old.FromOffset, old.EndMax), (read.To, read.FromOffset, read.EndMax));
        Assert.False(core.EntriesRead(old.ReadId, 2, 100));
        Assert.True(core.EntriesRead(read.ReadId, 2, 100));
        Assert.Equal(read.ReadId, Assert.Single(Drain(core).OfType<SendEntries>()).ReadId);
    }

    [Fact]
    public void Failed_log_reset_is_retried()
    {
        var core = Core(Two);
        var install = new InstallRequest(One, Two, 1, 10, [new(1, 0)], MembershipAt.Initial(Group), 0);
        Step(core, install);

        core.StartOverFailed(10);

        Assert.Null(Drain(core).OfType<PersistHardState>().Last().State.PendingReset);
        Assert.Contains(Step(core, install), effect => effect is StartOver);
    }

    [Fact]
    public void Leader_counts_itself_only_for_durable_entries()
    {
        var core = Leader(new RaftOptions());
        core.Propose(2);
        Drain(core);

        Acknowledge(core, Two, 2);
        Assert.Equal(0, core.Commit);

        Acknowledge(core, Three, 2);
        Assert.Equal(2, core.Commit);

        // EndHeldBy(n) is the offset up to which the log is durable on n voters.
        Assert.Equal(0, core.EndHeldBy(3));
        Assert.Equal(2, core.EndHeldBy(2));

        core.Durable(2);
        Assert.Equal(2, core.EndHeldBy(3));

        Drain(core);
        Acknowledge(core, Three, 1);    // a delayed response
        Assert.Equal(2, core.EndHeldBy(3));
        Assert.Equal([new(Two, ProgressState.Replicate, 2, 0), new(Three, ProgressState.Replicate, 2, 0)], core.Followers);
    }

    [Fact]
    public void Lease_starts_when_the_acknowledged_heartbeat_was_sent()
    {
        var core = Leader(new RaftOptions());
        Assert.Equal(0, core.LeaseTicks);
        var sentAt = 0L;
        for (var i = 0; i < 2; i++)
        {
            core.Tick();
            if (Drain(core).OfType<Send>().Select(send => send.Message).OfType<AppendRequest>().FirstOrDefault() is { } heartbeat)
            {
                sentAt = heartbeat.SentAt;
            }
        }

        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Matched, 0, 0, EpochHistory.None, sentAt));
        Assert.Equal(8, core.LeaseTicks);

        Tick(core, 5);
        Assert.Equal(3, core.LeaseTicks);

        core.TransferLeadership(Two);
        Drain(core);
        Assert.Equal(0, core.LeaseTicks);
    }

    [Fact]
    public void Leadership_is_confirmed_only_by_responses_to_requests_after_the_mark()
    {
        var core = Leader(new RaftOptions());
        var mark = core.MarkLeadership();

        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Matched, 0, 0, EpochHistory.None, SentAt: mark));

        // HasLedSince: a majority has confirmed this leader after the mark, as in Raft's ReadIndex.
        Assert.False(core.HasLedSince(mark));

        Tick(core, 2);
        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Matched, 0, 0, EpochHistory.None, SentAt: mark + 1));
        Assert.True(core.HasLedSince(mark));
        Assert.False(core.HasLedSince(core.MarkLeadership()));
    }

    /// <summary>The normal heartbeat queues behind the records in flight, which may take longer than the follower's election
    /// timeout.</summary>
    [Fact]
    public void Extra_heartbeat_may_overtake_records_in_flight()
    {
        var core = Leader(new RaftOptions());
        Acknowledge(core, Two, 0);
        core.Propose(2);
        ReadAll(core);
        List<AppendRequest> sent = [];
        while (sent.Count == 0)
        {
            core.Tick();
            sent.AddRange(
                Drain(core).OfType<Send>().Select(send => send.Message).OfType<AppendRequest>().Where(request => request.To == Two));
        }

        Assert.Equal([(0, true), (2, false)], sent.Select(request => (request.FromOffset, request.MayOvertake)));
    }

    [Theory]
    [InlineData(9)]
    [InlineData(10)]
    public void Acknowledged_appends_replace_heartbeats_and_the_silence_after_them_is_one_interval(int busyTicks)
    {
        var options = new RaftOptions();
        var core = Leader(options);
        Acknowledge(core, Two, 0);
        for (var end = 1; end <= busyTicks; end++)
        {
            core.Propose(1);
            ReadAll(core);
            core.Durable(end);
            Drain(core);
            Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Matched, end - 1, end, EpochHistory.None, core.Ticks));
            Assert.Empty(TickAndTakeRequestsToTwo());
        }

        Tick(core, options.HeartbeatTicks - 2);
        Assert.Equal(busyTicks, Assert.Single(TickAndTakeRequestsToTwo()).Commit);

        AppendRequest[] TickAndTakeRequestsToTwo()
        {
            core.Tick();
            return [.. Drain(core).OfType<Send>().Select(send => send.Message).OfType<AppendRequest>().Where(request => request.To == Two)];
        }
    }

    [Fact]
    public void Leader_needs_no_no_op_after_a_clean_shutdown()
    {
        var core = Leader(new RaftOptions());
        core.Propose(3);
        Drain(core);
        core.Durable(3);
        Acknowledge(core, Two, 3);
        Drain(core);
        var log = new LogState(0, 3, [new(1, 0)]);

        var again = Core(One, core.HardState, log);
        Elect(again);

        Assert.Equal((3, 3), (again.Commit, again.LogEnd));
    }

    [Fact]
    public void Only_a_new_core_that_voted_for_itself_may_lead_without_an_election()
    {
        var appointed = HardState.Appointed(Group, 4, One);
        var leader = Core(One, appointed);

        // LeadOn resumes leadership in the stored term, without an election.
        leader.LeadOn();
        Assert.Contains(new RoleChanged(RaftRole.Leader, 4, One), Drain(leader));

        var late = Core(One, appointed);
        Tick(late, 1);
        Assert.Throws<InvariantException>(late.LeadOn);
        Assert.Throws<InvariantException>(Core(Two, appointed).LeadOn);
        Assert.Throws<InvariantException>(Core(One).LeadOn);
        Assert.Throws<InvariantException>(leader.LeadOn);
        // A log with a record of this epoch shows that the replica has led it before, and it may have lost later records.
        Assert.Throws<InvariantException>(Core(One, appointed, new LogState(0, 1, [new(4, 0)])).LeadOn);
    }

    /// <summary>A response may echo a tick from before the restart.</summary>
    [Fact]
    public void Responses_give_no_lease_to_a_leader_restarted_in_its_epoch()
    {
        var alone = new Membership([One], [Two]);
        var core = Core(One, HardState.Appointed(alone, 1, One), new LogState(0, 2, [new(1, 0)]));
        core.LeadOn();
        Drain(core);
        Assert.Equal((2, 8), (core.Commit, core.LeaseTicks));

        Step(core, new AppendResponse(Two, One, 1, AppendOutcome.Matched, 2, 2, EpochHistory.None, SentAt: 500));
        Assert.Equal(ChangeOutcome.Accepted, core.Change(new MembershipChange(ChangeKind.Promote, Two)));
        Drain(core);
        core.Durable(3);
        Step(core, new AppendResponse(Two, One, 1, AppendOutcome.Matched, 3, 3, EpochHistory.None, SentAt: 500));

        Assert.Equal((3, 0), (core.Commit, core.LeaseTicks));
    }

    [Fact]
    public void Stopped_replica_ignores_all_input()
    {
        var core = Core(Two, log: new LogState(0, 3, [new(1, 0)]), stored: HardState.New(Group) with { Epoch = 1, CommitHint = 3 });

        var effects = Step(core, Append(epoch: 2, from: 1, prevEpoch: 1, end: 2, entriesEpoch: 2));

        Assert.Contains(effects, effect => effect is SafetyViolated);
        Assert.DoesNotContain(effects, effect => effect is TruncateLog);
        Assert.Equal(RaftRole.Stopped, core.Role);
        Assert.Empty(Step(core, Heartbeat(epoch: 3)));
        Tick(core, 100);
        Assert.Equal(2, core.Epoch);
    }

    [Fact]
    public void Effects_must_be_drained_before_the_next_input()
    {
        var core = Core(One);
        core.Step(Heartbeat(epoch: 1, to: One, from: Two));

        Assert.Throws<InvariantException>(core.Tick);
    }
}
