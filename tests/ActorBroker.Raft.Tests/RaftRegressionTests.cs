using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>Bugs that the simulation found, as explicit scenarios, because a seed's history changes with the simulation.</summary>
public sealed class RaftRegressionTests
{
    /// <summary>The bug: the leader considered the follower's read to be in progress forever.</summary>
    [Fact]
    public void A_read_for_a_follower_that_turned_out_to_have_more_is_followed_by_the_next_one()
    {
        var core = Leader(new RaftOptions());
        Acknowledge(core, Two, 0);
        core.Propose(3);
        var read = Assert.Single(Drain(core).OfType<ReadEntries>());
        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Matched, 2, 2, EpochHistory.None, 0));    // it already had these records

        Assert.False(core.EntriesRead(read.ReadId, 3, 100));

        Assert.Equal(2, Assert.Single(Drain(core).OfType<ReadEntries>()).FromOffset);
    }

    /// <summary>The bug: the others finished the reassignment without the learner, which then assumed that it had been removed.</summary>
    [Fact]
    public void A_learner_is_not_promoted_before_it_knows_that_it_is_one()
    {
        var (core, four) = (Leader(new RaftOptions()), new ReplicaId(4));
        core.Propose(3);
        Drain(core);

        Assert.Equal(ChangeOutcome.Accepted, ChangeAfter(Two, 3, ChangeKind.AddLearner));
        Assert.Equal(ChangeOutcome.NotCaughtUp, ChangeAfter(Two, 4, ChangeKind.Promote));
        Step(core, new AppendResponse(four, One, core.Epoch, AppendOutcome.Diverged, 4, 0, EpochHistory.None, 0));    // its log is still empty
        Assert.Equal(ChangeOutcome.NotCaughtUp, ChangeAfter(four, 3, ChangeKind.Promote));
        Assert.Equal(ChangeOutcome.Accepted, ChangeAfter(four, 4, ChangeKind.Promote));

        ChangeOutcome ChangeAfter(ReplicaId follower, long acknowledged, ChangeKind kind)
        {
            Acknowledge(core, follower, acknowledged);
            Drain(core);
            core.Durable(core.LogEnd);
            Drain(core);
            var outcome = core.Change(new MembershipChange(kind, four));
            Drain(core);
            return outcome;
        }
    }

    [Fact]
    public void A_follower_whose_records_are_of_an_earlier_epoch_names_the_end_of_the_request_as_the_latest_point()
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 1 }, new LogState(0, 5, [new(1, 0)]));

        var answer = Sent<AppendResponse>(Step(core, Append(epoch: 3, from: 4, prevEpoch: 2, end: 6, entriesEpoch: 3)));

        Assert.Equal((AppendOutcome.Diverged, 4, 1), (answer.Outcome, answer.EndOffset, answer.HintEpoch));
    }

    /// <summary>The bug: the sender had restarted and was leader again, so the old tick would have produced a lease.</summary>
    [Fact]
    public void The_refusal_of_an_old_epoch_brings_back_no_tick()
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 5 });

        var answer = Sent<AppendResponse>(Step(core, Heartbeat(epoch: 4) with { SentAt = 77 }));

        Assert.Equal((AppendOutcome.OldEpoch, 5, -1), (answer.Outcome, answer.Epoch, answer.SentAt));
    }

    /// <summary>The bug: no leader was elected, because the pre-vote of a voter one epoch behind was discarded as stale.</summary>
    [Fact]
    public void A_voter_of_an_earlier_epoch_may_say_yes_to_a_pre_vote()
    {
        var core = Core(One, HardState.New(Group) with { Epoch = 7 });
        while (core.Role != RaftRole.PreCandidate) Tick(core, 1);

        Step(core, new VoteResponse(Two, One, 6, 8, IsPreVote: true, IsGranted: true));

        Assert.Equal((RaftRole.Candidate, 8), (core.Role, core.Epoch));
    }

    /// <summary>The bug: after a restart, it took over from a departing leader that still had a lease.</summary>
    [Fact]
    public void A_sole_voter_that_was_left_over_waits_like_any_other()
    {
        var stored = HardState.New(new Membership([One, Two]));
        stored = stored with { Epoch = 1, Memberships = stored.Memberships.Add(new MembershipAt(1, 1, new Membership([Two]))) };
        var leftOver = Core(Two, stored, new LogState(0, 2, [new(1, 0)]));
        var always = Core(Two, HardState.New(new Membership([Two])) with { Epoch = 1 }, new LogState(0, 2, [new(1, 0)]));

        Tick(leftOver, 1);
        Tick(always, 1);

        Assert.Equal((RaftRole.Follower, RaftRole.Leader), (leftOver.Role, always.Role));
    }

    /// <summary>The epoch history no longer covers the offsets in the response.</summary>
    [Fact]
    public void An_answer_about_records_that_were_deleted_meanwhile_lets_the_follower_start_over()
    {
        var core = Leader(new RaftOptions(), new LogState(0, 8, [new(1, 0), new(2, 3), new(3, 5)]));
        Step(core, new AppendResponse(Two, One, core.Epoch, AppendOutcome.Diverged, 8, 5, 2, 0));
        core.LogStartMoved(7);
        Drain(core);

        core.LogStartMoved(8);
        Drain(core);
        Step(core, new AppendResponse(Three, One, core.Epoch, AppendOutcome.Diverged, 8, 4, 2, 0));

        Assert.Contains(core.Followers, follower => follower is { State: ProgressState.Install } && follower.Id == Two);
        Assert.Contains(core.Followers, follower => follower is { State: ProgressState.Install } && follower.Id == Three);
    }
}
