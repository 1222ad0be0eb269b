using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>A follower starts from an older copy of its storage, which only its leader can notice.</summary>
public sealed class RestoredFollowerTests
{
    [Fact]
    public void Leader_discards_the_acknowledgements_that_a_later_response_contradicts()
    {
        var core = Leader(new RaftOptions());
        core.Propose(5);
        Drain(core);
        core.Durable(5);
        Acknowledge(core, Two, 5);
        Drain(core);
        var overtaken = new AppendResponse(Two, One, core.Epoch, AppendOutcome.Diverged, 5, 3, 1, SentAt: 0);

        Step(core, overtaken);
        Assert.Equal(5, core.EndHeldBy(2));

        core.Tick();
        core.Announce();
        var later = Drain(core).OfType<Send>().Select(send => send.Message).OfType<AppendRequest>().First().SentAt;
        var probe = Sent<AppendRequest>(Step(core, overtaken with { SentAt = later }));
        Assert.Equal((0, 3, -1), (core.EndHeldBy(2), probe.FromOffset, probe.RegainedAfter));
    }

    [Fact]
    public void Follower_does_not_count_as_complete_until_it_has_caught_up()
    {
        var core = Core(Two);

        Step(core, Heartbeat(epoch: 1) with { RegainedAfter = -1 });
        Assert.True(core.HardState.Power.MayLackTail);

        Step(core, Heartbeat(epoch: 1) with { RegainedAfter = 1 });
        Step(core, Heartbeat(epoch: 1) with { RegainedAfter = -1 });    // a delayed duplicate
        Assert.False(core.HardState.Power.MayLackTail);
    }
}
