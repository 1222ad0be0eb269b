using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

public sealed class SplitVoteTests
{
    [Theory]
    [InlineData(true, 3, 0, RaftRole.PreCandidate)]
    [InlineData(true, 1, 0, RaftRole.Candidate)]    // the rival has the lower id
    [InlineData(true, 3, 5, RaftRole.Candidate)]    // the rival has the longer log
    [InlineData(false, 3, 0, RaftRole.Candidate)]
    internal void Only_the_higher_ranked_candidate_retries_early(bool retries, int rival, long rivalEnd, RaftRole expected)
    {
        var options = new RaftOptions { RetriesSplitVotes = retries };
        var core = Core(Two, options: options);
        Tick(core, options.ElectionTicksMax);
        Step(core, new VoteResponse(new ReplicaId(rival), Two, 0, 1, IsPreVote: true, IsGranted: true));

        Assert.False(Vote(core, new ReplicaId(rival), epoch: 1, rivalEnd > 0 ? 0 : EpochHistory.None, rivalEnd).IsGranted);
        Tick(core, options.HeartbeatTicks);

        Assert.Equal((expected, 1), (core.Role, core.Epoch));
    }
}
