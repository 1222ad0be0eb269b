using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>Power failures while unflushed records count as durable.</summary>
public sealed class PowerLossTests
{
    private static readonly LogState AfterPowerCut = new(0, 3, [new(1, 0)], MayLackTail: true);

    [Fact]
    public void Replica_persists_a_power_loss_until_it_has_caught_up()
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 1 }, AfterPowerCut);
        var first = Step(core, Append(epoch: 1, from: 3, prevEpoch: 1, end: 4, entriesEpoch: 1));
        var stored = Assert.IsType<PersistHardState>(first[0]).State;
        Assert.Equal(new PowerLoss(1, true, 0), stored.Power);

        var again = Core(Two, stored, AfterPowerCut with { MayLackTail = false });
        Assert.Equal(stored.Power, again.HardState.Power);

        Step(again, Heartbeat(epoch: 1));
        Assert.True(again.HardState.Power.MayLackTail);

        // RegainedAfter tells a follower that it has recovered the entries that a power loss cost it.
        var caughtUp = Step(again, Heartbeat(epoch: 1) with { RegainedAfter = 1 });
        Assert.Equal(new PowerLoss(1, false, 0), Assert.Single(caughtUp.OfType<PersistHardState>()).State.Power);
    }

    [Fact]
    public void Catch_up_from_before_the_latest_power_loss_is_ignored()
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 1, Power = new PowerLoss(1, false, 0) }, AfterPowerCut);

        Step(core, Heartbeat(epoch: 1) with { RegainedAfter = 1 });    // in flight during the power loss

        Assert.Equal(new PowerLoss(2, true, 0), core.HardState.Power);
    }

    [Fact]
    public void Vote_after_a_power_loss_counts_only_if_all_voters_agree()
    {
        var core = Core(One);
        while (core.Role != RaftRole.PreCandidate) Tick(core, 1);

        Step(core, new VoteResponse(Two, One, 0, 1, IsPreVote: true, IsGranted: true, MayLackTail: true));
        Assert.Equal(RaftRole.PreCandidate, core.Role);

        Step(core, new VoteResponse(Three, One, 0, 1, IsPreVote: true, IsGranted: true, MayLackTail: true));
        Assert.Equal(RaftRole.Candidate, core.Role);

        Step(core, new VoteResponse(Two, One, 1, 1, IsPreVote: false, IsGranted: true, MayLackTail: true));
        Assert.Equal(RaftRole.Candidate, core.Role);

        Step(core, new VoteResponse(Three, One, 1, 1, IsPreVote: false, IsGranted: true, MayLackTail: true));
        Assert.Equal((RaftRole.Leader, 1), (core.Role, core.HardState.Power.Epoch));
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 1)]
    public void Voter_that_its_node_has_replaced_is_not_awaited(bool isTwoUnsure, int lossEpoch)
    {
        var rebuilt = Three with { Incarnation = 1 };
        var core = Core(One, HardState.New(new Membership([One, Two, Three, rebuilt])));
        while (core.Role != RaftRole.PreCandidate) Tick(core, 1);

        foreach (var (epoch, role) in ((int, RaftRole)[])[(0, RaftRole.PreCandidate), (1, RaftRole.Candidate)])
        {
            Step(core, new VoteResponse(Two, One, epoch, 1, IsPreVote: epoch == 0, IsGranted: true, MayLackTail: isTwoUnsure));
            Assert.Equal(role, core.Role);
            Step(core, new VoteResponse(rebuilt, One, epoch, 1, IsPreVote: epoch == 0, IsGranted: true, MayLackTail: true));
        }

        Assert.Equal((RaftRole.Leader, lossEpoch), (core.Role, core.HardState.Power.Epoch));
    }

    [Fact]
    public void Leader_discards_acknowledgements_from_before_a_power_loss()
    {
        var core = Leader(new RaftOptions());
        core.Propose(5);
        Drain(core);
        core.Durable(5);
        Acknowledge(core, Two, 5);
        Drain(core);

        // EndHeldBy(n) is the offset up to which the log is durable on n voters.
        Assert.Equal(5, core.EndHeldBy(2));

        var lost = new AppendResponse(Two, One, core.Epoch, AppendOutcome.Diverged, 5, 3, 1, 0, PowerCuts: 1);
        var probe = Sent<AppendRequest>(Step(core, lost));
        Assert.Equal((3, 0), (probe.FromOffset, probe.RegainedAfter));
        Assert.Equal(0, core.EndHeldBy(2));

        Acknowledge(core, Two, 5);    // in flight during the power loss
        Assert.Equal(0, core.EndHeldBy(2));

        Drain(core);
        Step(core, lost with { Outcome = AppendOutcome.Matched, RequestOffset = 5, EndOffset = 5 });

        // Announce sends the commit index to the followers at once.
        core.Announce();
        Assert.Equal(
            (5, 1),
            (core.EndHeldBy(2),
                Drain(core).OfType<Send>().Select(send => (AppendRequest)send.Message).Single(request => request.To == Two).RegainedAfter));
    }

    [Fact]
    public void Follower_truncates_committed_records_that_the_majority_lost()
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 1, CommitHint = 3 }, new LogState(0, 3, [new(1, 0)]));
        var next = Append(epoch: 2, from: 1, prevEpoch: 1, end: 2, entriesEpoch: 2) with { LossEpoch = 2 };

        var effects = Step(core, next);

        Assert.Equal([new CommitForgotten(0), new TruncateLog(1)], effects.Where(effect => effect is CommitForgotten or TruncateLog));
        Assert.Equal((2, 2), (core.LogEnd, core.HardState.Power.Epoch));
        Assert.DoesNotContain(effects, effect => effect is SafetyViolated);
    }

    [Fact]
    public void Append_with_a_membership_is_flagged_for_flushing()
    {
        var core = Core(Two);
        var membership = new MembershipAt(1, 1, new Membership([One, Two]));

        var effects = Step(
            core, Append(epoch: 1, from: 0, prevEpoch: EpochHistory.None, end: 2, entriesEpoch: 1) with { Memberships = [membership] });

        Assert.Contains(new AppendReceived(0, 2, 1, BringsMembership: true), effects);
    }

    [Fact]
    public void Sole_voter_cannot_resume_leading_after_a_power_loss()
    {
        var alone = HardState.Appointed(new Membership([One]), 1, One);

        // LeadOn resumes leadership in the stored term, without an election.
        Assert.Throws<InvariantException>(Core(One, alone, AfterPowerCut).LeadOn);
    }
}
