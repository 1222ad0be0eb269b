using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

public sealed class DeferredTimeoutTests
{
    [Theory]
    [InlineData(RaftRole.Follower, RaftRole.PreCandidate)]
    [InlineData(RaftRole.Leader, RaftRole.Follower)]
    internal void A_replica_keeps_its_role_until_timeouts_apply_again(RaftRole role, RaftRole afterwards)
    {
        var options = new RaftOptions();
        var core = role == RaftRole.Leader ? Leader(options) : Core(Two, options: options);

        core.DefersTimeouts = true;
        Tick(core, 5 * options.ElectionTicksMax);
        Assert.Equal((role, 0L), (core.Role, core.LeaseTicks));

        core.DefersTimeouts = false;
        Tick(core, 1);
        Assert.Equal(afterwards, core.Role);
    }
}
