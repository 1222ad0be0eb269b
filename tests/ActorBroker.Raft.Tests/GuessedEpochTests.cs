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
    public void Only_an_entry_that_the_leader_has_can_conflict_with_a_committed_one(int prevEpoch, long leaderStart, RaftRole role)
    {
        var core = Core(Two, HardState.New(Group) with { Epoch = 3, CommitHint = 5 }, new LogState(0, 5, [new EpochStart(3, 0)]));

        Step(core, Append(epoch: 4, from: 5, prevEpoch, end: 6, entriesEpoch: 4) with { LogStart = leaderStart });

        Assert.Equal(role, core.Role);
    }
}
