namespace ActorBroker.Replication;

/// <summary>What a node knows of another one: whether they hear each other. Both ends have one.</summary>
/// <remarks>Each end has a number for the other, and says in every heartbeat its own and the other's as it heard it. Who hears its own present number knows that
/// the other has heard all that went before. Who hears nothing for a while, or anything else than was agreed on, has lost the other and draws another number, which
/// tells the other end of the loss, even if that one hears well and was not heard.</remarks>
/// <param name="draw">Gives a number that no node has had, and not 0.</param>
/// <param name="missingMax">See <see cref="RaftTiming.MissedNodeHeartbeatsMax"/>.</param>
internal sealed class PeerWatch(Func<long> draw, int missingMax = PeerWatch.MissingMax)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Heartbeats in a row that may fail to come, two seconds of them: a node that is busy is not lost, and thousands of groups would wake.</summary>
    public const int MissingMax = 10;

    /// <summary>The same while the other node has hung up, as one does that has ended.</summary>
    public const int MissingMaxInDoubt = 2;

    private PeerSession _numbers = new(draw(), 0);
    private bool _isAgreed;
    private bool _isInDoubt;
    private int _missing;

    /// <summary><see cref="PeerSession.None"/> while the other node is lost.</summary>
    public PeerSession Session => _isAgreed ? _numbers : PeerSession.None;

    /// <summary>What to say to the other node.</summary>
    public PeerSession Numbers => _numbers;

    /// <returns>Whether to answer at once: the other node may not know yet what this one knows.</returns>
    public bool Hear(PeerSession numbers)
    {
        var before = Session;
        if (_isAgreed && numbers != _numbers)
        {
            Lose();
        }

        (_missing, _isInDoubt) = (0, false);
        _numbers = _numbers with { Other = numbers.Other };
        _isAgreed = numbers.Own == _numbers.Own;
        return !_isAgreed || Session != before;
    }

    /// <summary>The other node has closed a connection to this one.</summary>
    public void Doubt() => _isInDoubt = true;

    /// <summary>Notices silence. Called once each <see cref="Interval"/>; time in which this node itself stood still does not count against the other.</summary>
    public void Look()
    {
        if (++_missing > (_isInDoubt ? MissingMaxInDoubt : missingMax))
        {
            Lose();
        }
    }

    /// <summary>Ends the session, if there is one.</summary>
    public void Lose()
    {
        if (_isAgreed)
        {
            (_numbers, _isAgreed) = (new PeerSession(draw(), 0), false);
        }
    }
}
