using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>Quiescence: an idle group needs neither messages nor ticks.</summary>
public sealed class QuiescenceTests
{
    private static readonly RaftOptions Options = new() { QuiesceAfterTicks = 4 };

    [Fact]
    public void Leader_quiesces_after_all_followers_have()
    {
        var core = Leader(Options);
        RespondToHeartbeats(core, ticks: 8, Two);

        Assert.False(core.IsQuiesced);

        RespondToHeartbeats(core, ticks: 8, Two, Three);
        Assert.True(core.IsQuiesced);

        core.Tick();
        Assert.True(core.Effects.IsEmpty);
    }

    [Fact]
    public void Group_quiesces_without_lost_peers_but_needs_a_majority()
    {
        var core = Leader(Options);
        core.PeerLost(3);
        RespondToHeartbeats(core, ticks: 8, Two);
        Assert.True(core.IsQuiesced);

        core.PeerLost(2);
        Assert.False(core.IsQuiesced);

        Tick(core, 10);
        Assert.Equal(RaftRole.Follower, core.Role);
    }

    [Fact]
    public void Quiesced_leader_has_no_lease_until_new_responses_arrive()
    {
        var core = Leader(Options);
        var last = RespondToHeartbeats(core, ticks: 8, Two, Three);
        Assert.Equal((true, 0), (core.IsQuiesced, core.LeaseTicks));

        core.Propose(1);
        Drain(core);
        Step(core, last);
        Assert.Equal((false, 0), (core.IsQuiesced, core.LeaseTicks));

        RespondToHeartbeats(core, ticks: 2, Two);
        Assert.True(core.LeaseTicks > 0);
    }

    [Fact]
    public void A_leadership_mark_is_confirmed_at_any_step_towards_quiescence() => Assert.All(Enumerable.Range(0, 16), markAt =>
    {
        var (core, steps, mark) = (Leader(Options), 0, long.MaxValue);

        RespondToHeartbeats(core, ticks: 32, () => mark = steps++ == markAt ? core.MarkLeadership() : mark, Two, Three);

        Assert.Equal((true, true), (core.HasLedSince(mark), core.IsQuiesced));
    });

    [Fact]
    public void Follower_stays_quiesced_until_its_leader_is_lost_or_sends_again()
    {
        var core = QuiescedFollower();
        Tick(core, 1000);
        core.PeerLost(3);
        Step(core, Heartbeat(epoch: 1) with { SentAt = 5 });    // overtaken by the final heartbeat
        Assert.False(Vote(core, Three, epoch: 2).IsGranted);
        Assert.True(core.IsQuiesced);

        core.PeerLost(1);
        Assert.False(core.IsQuiesced);
        Assert.Equal(RaftRole.Follower, core.Role);
        Tick(core, 9);
        Assert.False(Vote(core, Three, epoch: 2).IsGranted);    // as if the leader's last heartbeat had arrived on activation
        Tick(core, 1);
        Assert.True(Vote(core, Three, epoch: 2).IsGranted);

        var other = QuiescedFollower();
        Step(other, Heartbeat(epoch: 1) with { SentAt = 7 });
        Assert.False(other.IsQuiesced);
    }

    [Fact]
    public void Follower_does_not_quiesce_with_a_lost_leader_or_uncommitted_entries()
    {
        var last = Heartbeat(epoch: 1) with { IsLast = true };
        var warned = Core(Two);
        warned.PeerLost(1);
        Step(warned, last);
        Assert.False(warned.IsQuiesced);

        var behind = Core(Two, HardState.New(Group) with { Epoch = 1 }, new LogState(0, 3, [new(1, 0)]));
        Assert.False(Sent<AppendResponse>(Step(behind, last with { FromOffset = 3, EndOffset = 3, PrevEpoch = 1, Commit = 2 })).IsQuiesced);
        Assert.True(Sent<AppendResponse>(Step(behind, last with { FromOffset = 3, EndOffset = 3, PrevEpoch = 1, Commit = 3 })).IsQuiesced);

        // Has a record that its leader never had.
        var ahead = Core(Two, HardState.New(Group) with { Epoch = 1 }, new LogState(0, 4, [new(1, 0)]));
        Assert.True(
            Sent<AppendResponse>(Step(ahead, last with { Epoch = 2, FromOffset = 3, EndOffset = 3, PrevEpoch = 1, Commit = 3 }))
                .IsQuiesced);
    }

    [Fact]
    public void Quiesced_follower_grants_a_vote_to_its_former_leader()
    {
        var core = QuiescedFollower();

        Assert.True(Vote(core, One, epoch: 2).IsGranted);
    }

    [Fact]
    public void Pre_vote_activates_the_leader_only_if_it_is_from_a_member()
    {
        var core = Leader(Options);
        RespondToHeartbeats(core, ticks: 8, Two, Three);
        var request = new VoteRequest(new ReplicaId(9), One, core.Epoch, core.Epoch + 1, 1, 0, IsPreVote: true, IsTransfer: false);

        Step(core, request);
        Assert.True(core.IsQuiesced);

        Step(core, request with { From = Two });
        Assert.False(core.IsQuiesced);
        Tick(core, 1);
        core.Tick();
        Assert.Equal(2, Drain(core).OfType<Send>().Count(send => send.Message is AppendRequest { IsLast: false }));
    }

    private static RaftCore QuiescedFollower()
    {
        var core = Core(Two, options: Options);
        Step(core, Heartbeat(epoch: 1) with { SentAt = 6, IsLast = true });
        Assert.True(core.IsQuiesced);
        return core;
    }

    private static AppendResponse RespondToHeartbeats(RaftCore core, int ticks, params ReplicaId[] followers) =>
        RespondToHeartbeats(core, ticks, static () => { }, followers);

    /// <summary>Ticks the leader. The given followers respond to its heartbeats, and quiesce on a final one.</summary>
    private static AppendResponse RespondToHeartbeats(RaftCore core, int ticks, Action beforeStep, params ReplicaId[] followers)
    {
        AppendResponse? response = null;
        for (var i = 0; i < ticks; i++)
        {
            beforeStep();
            core.Tick();
            foreach (var request in Drain(core).OfType<Send>().Select(send => send.Message).OfType<AppendRequest>()
                .Where(request => followers.Contains(request.To)))
            {
                response = new AppendResponse(
                    request.To, One, core.Epoch, AppendOutcome.Matched, request.FromOffset, request.FromOffset, EpochHistory.None,
                    request.SentAt, IsQuiesced: request.IsLast);
                beforeStep();
                Step(core, response);
            }
        }

        return response!;
    }
}
