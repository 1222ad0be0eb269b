using ActorBroker.Replication;

namespace ActorBroker.Tests.Replication;

/// <summary>Two nodes that monitor each other. The test controls the network and the time, counted in heartbeats.</summary>
public class PeerWatchTests
{
    private long _numbers;
    private PeerWatch _a;
    private PeerWatch _b;

    public PeerWatchTests() => (_a, _b) = (NewProcess(), NewProcess());

    [Fact]
    public void Two_nodes_that_hear_each_other_agree_on_a_session()
    {
        Assert.Equal(PeerSession.None, _a.Session);

        Beat();

        Assert.NotEqual(PeerSession.None, _a.Session);
        Assert.Equal(_a.Session, _b.Session.Mirrored());
    }

    [Fact]
    public void A_session_lasts_while_they_hear_each_other()
    {
        Beat();
        var before = _a.Session;

        Pass(PeerWatch.MissingMax * 10);

        Assert.Equal(before, _a.Session);
        Assert.Equal(before, _b.Session.Mirrored());
    }

    [Fact]
    public void Both_notice_when_nothing_passes_between_them_and_begin_another_session_later()
    {
        Beat();
        var before = _a.Session;

        Pass(PeerWatch.MissingMax + 1, aToB: false, bToA: false);
        Assert.Equal((PeerSession.None, PeerSession.None), (_a.Session, _b.Session));
        Beat();

        Assert.Equal(_a.Session, _b.Session.Mirrored());
        Assert.NotEqual(before.Own, _a.Session.Own);
        Assert.NotEqual(before.Other, _a.Session.Other);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Both_notice_when_only_one_is_not_heard(bool aIsHeard)
    {
        Beat();

        Pass(PeerWatch.MissingMax + 2, aToB: aIsHeard, bToA: !aIsHeard);
        Assert.Equal((PeerSession.None, PeerSession.None), (_a.Session, _b.Session));

        Pass(PeerWatch.MissingMax * 10, aToB: aIsHeard, bToA: !aIsHeard);
        Assert.Equal((PeerSession.None, PeerSession.None), (_a.Session, _b.Session));
    }

    [Fact]
    public void One_that_has_hung_up_is_lost_sooner_but_not_if_it_is_heard_again()
    {
        Beat();
        var before = _a.Session;

        _a.Doubt();
        Pass(PeerWatch.MissingMax);
        Assert.Equal(before, _a.Session);

        _a.Doubt();
        Pass(PeerWatch.MissingMaxInDoubt + 1, aToB: false, bToA: false);
        Assert.Equal((PeerSession.None, before), (_a.Session, _b.Session.Mirrored()));
    }

    [Fact]
    public void A_process_that_takes_the_place_of_another_one_is_noticed_however_quickly()
    {
        Beat();
        var before = _a.Session;

        _b = NewProcess();
        Assert.True(_a.Hear(_b.Numbers.Mirrored()));
        Assert.Equal(PeerSession.None, _a.Session);
        Beat();

        Assert.NotEqual(before, _a.Session);
        Assert.Equal(_a.Session, _b.Session.Mirrored());
    }

    [Fact]
    public void A_session_that_one_ends_is_over_for_the_other_although_they_hear_each_other()
    {
        Beat();
        var before = _b.Session;

        _a.Lose();
        _b.Hear(_a.Numbers.Mirrored());
        Assert.Equal(PeerSession.None, _b.Session);
        Beat();

        Assert.Equal(_a.Session, _b.Session.Mirrored());
        Assert.NotEqual(before, _b.Session);
    }

    [Fact]
    public void Whatever_is_lost_or_late_no_session_comes_back_and_in_the_end_there_is_one()
    {
        var random = new Random(7);
        for (var run = 0; run < 200; run++)
        {
            var (toA, toB, overAtA, overAtB) = (new List<PeerSession>(), new List<PeerSession>(), new HashSet<PeerSession>(), new HashSet<PeerSession>());
            for (var step = 0; step < 300; step++)
            {
                var (beforeA, beforeB) = (_a.Session, _b.Session);
                toA.Add(_b.Numbers.Mirrored());
                toB.Add(_a.Numbers.Mirrored());
                var (hearer, sent) = random.Next(2) == 0 ? (_a, toA) : (_b, toB);
                hearer.Hear(sent[random.Next(4) == 0 ? random.Next(sent.Count) : sent.Count - 1]);
                if (random.Next(20) == 0)
                {
                    for (var missing = 0; missing < PeerWatch.MissingMax / 2; missing++)
                    {
                        _a.Look();
                        _b.Look();
                    }
                }

                AssertStaysOver(beforeA, _a.Session, overAtA);
                AssertStaysOver(beforeB, _b.Session, overAtB);
            }

            Pass(PeerWatch.MissingMax * 2);
            Assert.NotEqual(PeerSession.None, _a.Session);
            Assert.Equal(_a.Session, _b.Session.Mirrored());
        }

        static void AssertStaysOver(PeerSession before, PeerSession now, HashSet<PeerSession> over)
        {
            if (now != before && before != PeerSession.None)
            {
                over.Add(before);
            }

            Assert.DoesNotContain(now, over);
        }
    }

    private PeerWatch NewProcess() => new(() => ++_numbers);

    /// <summary>Exchanges heartbeats and their immediate responses.</summary>
    private void Beat(bool aToB = true, bool bToA = true)
    {
        var (aSpeaks, bSpeaks) = (true, true);
        for (var answers = 0; aSpeaks || bSpeaks; answers++)
        {
            Assert.True(answers < 10);
            var (a, b) = (_a.Numbers, _b.Numbers);
            (aSpeaks, bSpeaks) = (bSpeaks && bToA && _a.Hear(b.Mirrored()), aSpeaks && aToB && _b.Hear(a.Mirrored()));
        }
    }

    private void Pass(int heartbeats, bool aToB = true, bool bToA = true)
    {
        for (var heartbeat = 0; heartbeat < heartbeats; heartbeat++)
        {
            _a.Look();
            _b.Look();
            Beat(aToB, bToA);
        }
    }
}
