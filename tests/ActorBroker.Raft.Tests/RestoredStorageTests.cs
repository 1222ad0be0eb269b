using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

public sealed class RestoredStorageTests
{
    private static readonly RaftOptions Skipping = new() { SkippedEpochsMax = 100 };
    private static readonly HardState Stored = HardState.New(Group) with { Epoch = 1 };

    [Fact]
    public void Only_the_first_campaign_skips_epochs()
    {
        var core = Core(One, Stored, options: Skipping);

        Assert.InRange(Campaign(core), 2, 101);
        Assert.Equal(1, Campaign(core));
    }

    [Fact]
    public void A_replica_that_has_had_a_leader_skips_no_epoch()
    {
        var core = Core(One, Stored, options: Skipping);
        Step(core, Probe(from: 0, EpochHistory.None));

        Assert.Equal(1, Campaign(core));
    }

    [Fact]
    public void A_replica_that_was_cut_off_skips_the_epochs_that_it_may_have_missed()
    {
        var core = Core(One, Stored, options: Skipping);
        Step(core, Probe(from: 0, EpochHistory.None));
        Tick(core, 2 * Skipping.ElectionTicksMax);

        Assert.InRange(Campaign(core), 2, 101);
    }

    [Fact]
    public void A_new_group_skips_no_epoch() => Assert.Equal(1, Campaign(Core(One, HardState.New(Group), options: Skipping)));

    [Fact]
    public void A_follower_that_lacks_a_control_entry_fetches_its_uncommitted_records_again()
    {
        var core = Core(One, Stored with { CommitHint = 4 }, new LogState(0, 10, [new EpochStart(1, 0)]));

        var response = Sent<AppendResponse>(Step(core, Probe(from: 10, previousEpoch: 1) with { ControlsBefore = 1 }));

        Assert.Equal((AppendOutcome.Diverged, 4), (response.Outcome, response.EndOffset));
        Assert.True(core.HardState.Power.MayLackTail);
    }

    private static AppendRequest Probe(long from, int previousEpoch) =>
        new(Two, One, 1, from, previousEpoch, from, EpochHistory.None, [], 0, 0, 0);

    /// <returns>By how much the epoch has grown.</returns>
    private static int Campaign(RaftCore core)
    {
        while (core.Role != RaftRole.PreCandidate) Tick(core, 1);
        var before = core.Epoch;
        Step(core, new VoteResponse(Three, One, before, before + 1, IsPreVote: true, IsGranted: true));
        return core.Epoch - before;
    }
}
