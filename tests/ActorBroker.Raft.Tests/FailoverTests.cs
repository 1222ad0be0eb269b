using static ActorBroker.Raft.Tests.OneCore;

namespace ActorBroker.Raft.Tests;

/// <summary>Replicas 2 and 3 follow replica 1, and get reports that it is down.</summary>
public sealed class FailoverTests
{
    private RaftCore _two = Follower(Two);
    private RaftCore _three = Follower(Three);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Both_reports_elect_a_leader_in_the_next_epoch_without_a_tick(bool atOnce)
    {
        List<ReplicaId?> leaders = [];
        for (var tieBreaker = 0; tieBreaker < 100; tieBreaker++)
        {
            (_two, _three) = (Follower(Two), Follower(Three));
            _two.PeerDown(1, tieBreaker);
            if (!atOnce)
            {
                Exchange();
            }

            _three.PeerDown(1, tieBreaker);
            Exchange();

            Assert.Equal((2, 2, _two.Leader), (_two.Epoch, _three.Epoch, _three.Leader));
            leaders.Add(_two.Leader);
        }

        Assert.InRange(leaders.Count(leader => leader == Two), 30, 70);
        Assert.DoesNotContain(null, leaders);
    }

    [Theory]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public void The_longer_log_wins_whichever_replica_gets_the_report_first(int first, int longer)
    {
        (_two, _three) = (Follower(Two, longer == 2 ? 5 : 4), Follower(Three, longer == 3 ? 5 : 4));

        foreach (var core in first == 2 ? new[] { _two, _three } : [_three, _two])
        {
            core.PeerDown(1, tieBreaker: 0);
            Exchange();
        }

        Assert.Equal((new ReplicaId(longer), 2), (_two.Leader, _two.Epoch));
    }

    [Fact]
    public void One_report_causes_no_election_while_the_other_follower_has_its_leader()
    {
        _two.PeerDown(1, tieBreaker: 0);
        for (var tick = 0; tick < 100; tick++)
        {
            Exchange();
            Step(_three, Heartbeat(epoch: 1, Three));
            _two.Tick();
            _three.Tick();
        }

        Exchange();
        Step(_two, Heartbeat(epoch: 1, Two));
        Assert.Equal((1, One, 1, One), (_two.Epoch, _two.Leader, _three.Epoch, _three.Leader));
    }

    [Fact]
    public void A_voter_without_the_report_is_asked_again_when_it_has_lost_its_leader()
    {
        var options = new RaftOptions();
        _two.PeerDown(1, tieBreaker: 0);
        Exchange();
        _three.DefersTimeouts = true;
        Tick(_three, options.ElectionTicksMin);

        for (var tick = 0; tick < options.HeartbeatTicks; tick++)
        {
            _two.Tick();
            Exchange();
        }

        Assert.Equal(RaftRole.Leader, _two.Role);
    }

    [Fact]
    public void A_leader_that_has_stepped_down_need_not_wait_for_its_followers_to_time_out()
    {
        var request = new VoteRequest(One, Two, 1, 2, EpochHistory.None, 0, IsPreVote: true, IsTransfer: false);
        var core = Follower(Two);

        Assert.True(Sent<VoteResponse>(Step(core, request)).IsGranted);
        Assert.False(Sent<VoteResponse>(Step(core, request with { From = Three })).IsGranted);
        Assert.False(Vote(core, Three, epoch: 2).IsGranted);
        Assert.True(Vote(core, One, epoch: 2).IsGranted);
    }

    [Fact]
    public void Ranks_apply_only_until_the_election_timeout()
    {
        var rival = new VoteRequest(Three, Two, 1, 2, EpochHistory.None, 0, IsPreVote: true, IsTransfer: false);
        var tieBreaker = Enumerable.Range(0, 100).First(value => !Grants(value, ticks: 0));

        Assert.True(Grants(tieBreaker, new RaftOptions().ElectionTicksMax));

        bool Grants(int value, int ticks)
        {
            var core = Follower(Two);
            core.PeerDown(1, value);
            Drain(core);
            Tick(core, ticks);
            return Sent<VoteResponse>(Step(core, rival)).IsGranted;
        }
    }

    [Fact]
    public void A_report_about_another_node_changes_nothing()
    {
        var leader = Leader(new RaftOptions());
        Drain(leader);

        _two.PeerDown(3, tieBreaker: 0);
        leader.PeerDown(1, tieBreaker: 0);

        Assert.Equal((One, true, RaftRole.Leader), (_two.Leader, _two.Effects.IsEmpty, leader.Role));
    }

    private static RaftCore Follower(ReplicaId self, long records = 0)
    {
        var log = records == 0 ? null : new LogState(0, records, [new EpochStart(1, 0)]);
        var core = Core(self, HardState.New(Group) with { Epoch = 1, CommitHint = records }, log);
        Step(core, Heartbeat(epoch: 1, self));
        return core;
    }

    /// <summary>Delivers the messages between the two in rounds, so that those of one round cross.</summary>
    private void Exchange()
    {
        while (Drain(_two).Concat(Drain(_three)).OfType<Send>().ToList() is { Count: > 0 } round)
        {
            foreach (var message in round.Select(send => send.Message).Where(message => message.To != One))
            {
                var core = message.To == Two ? _two : _three;
                var earlier = Drain(core);
                core.Step(message);
                Array.ForEach([.. earlier, .. Drain(core)], core.Effects.Add);
            }
        }
    }
}
