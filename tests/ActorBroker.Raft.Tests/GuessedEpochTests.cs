using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>A leader that has lost its file of epochs can only guess the epoch before its log start.</summary>
public sealed class GuessedEpochTests
{
    [Theory]
    [InlineData(0, 5, RaftRole.Follower)]
    [InlineData(4, 5, RaftRole.Follower)]
    [InlineData(0, 4, RaftRole.Stopped)]
    [InlineData(4, 4, RaftRole.Stopped)]
    internal void Only_an_entry_that_the_leader_has_can_conflict_with_a_committed_one(int prevEpoch, long leaderStart, RaftRole role)
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 3, CommitHint = 5 }, new LogState(0, 5, [new EpochStart(3, 0)]));

        Step(core, Append(epoch: 4, from: 5, prevEpoch, end: 6, entriesEpoch: 4) with { LogStart = leaderStart });

        Assert.Equal(role, core.Role);
    }

    /// <summary>The follower has a snapshot up to offset 5, in epoch 3. The leader has epoch 4 from offset 4 on.</summary>
    [Theory]
    [InlineData(4, 3, false, RaftRole.Follower)]
    [InlineData(4, 3, true, RaftRole.Stopped)]
    [InlineData(5, 4, false, RaftRole.Follower)]
    [InlineData(5, 4, true, RaftRole.Stopped)]
    [InlineData(5, 3, true, RaftRole.Follower)]
    internal void A_known_epoch_before_the_log_start_conflicts_like_any_other(long from, int prevEpoch, bool isKnown, RaftRole role)
    {
        var (state, log) = (HardState.New(Group) with { Epoch = 3, CommitHint = 5 }, new LogState(5, 5, [new EpochStart(3, 0)]));
        var core = new RaftCore(Two, new RaftOptions { KnowsEpochBeforeStart = isKnown }, state, log, new Random(1));

        Step(core, Append(epoch: 4, from, prevEpoch, end: 6, entriesEpoch: 4));

        Assert.Equal(role, core.Role);
    }
}
