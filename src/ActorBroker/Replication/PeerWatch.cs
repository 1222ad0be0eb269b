namespace ActorBroker.Replication;

/// <summary>Tracks whether this node and one peer receive each other's heartbeats. Both ends have one.</summary>
/// <remarks>Each end picks a session number, and every heartbeat carries it with the last number received from the peer. A node that sees
/// its current number echoed knows that the peer has seen all earlier changes. After silence, or numbers other than the agreed ones, a node
/// declares the peer lost and picks a new number. That reports the loss to the peer, even if only one direction had failed.</remarks>
/// <param name="draw">Returns a nonzero number that no node has used.</param>
/// <param name="missingMax">See <see cref="RaftTiming.MissedNodeHeartbeatsMax"/>.</param>
internal sealed class PeerWatch(Func<long> draw, int missingMax = PeerWatch.MissingMax)
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200);

    /// <summary>Consecutive heartbeats that may be missed: two seconds. A false alarm about a busy node would unquiesce thousands of
    /// groups.</summary>
    public const int MissingMax = 10;

    /// <summary>The same limit after the peer has closed a connection, as a stopped process does.</summary>
    public const int MissingMaxInDoubt = 2;

    private PeerSession _numbers = new(draw(), 0);
    private bool _isAgreed;
    private bool _isInDoubt;
    private int _missing;

    /// <summary><see cref="PeerSession.None"/> while the other node is lost.</summary>
    public PeerSession Session => _isAgreed ? _numbers : PeerSession.None;

    /// <summary>The numbers for the next heartbeat.</summary>
    public PeerSession Numbers => _numbers;

    /// <returns>Whether to send a heartbeat at once, because the peer may not know the current numbers.</returns>
    public bool OnHeartbeat(PeerSession numbers)
    {
        var before = Session;
        if (_isAgreed && numbers != _numbers)
        {
            EndSession();
        }

        (_missing, _isInDoubt) = (0, false);
        _numbers = _numbers with { Other = numbers.Other };
        _isAgreed = numbers.Own == _numbers.Own;
        return !_isAgreed || Session != before;
    }

    /// <summary>The other node has closed a connection to this one.</summary>
    public void OnDisconnected() => _isInDoubt = true;

    /// <summary>Counts a missed heartbeat. Called once per <see cref="Interval"/>, so this node's own pauses do not count against the
    /// peer.</summary>
    public void OnTick()
    {
        if (++_missing > (_isInDoubt ? MissingMaxInDoubt : missingMax))
        {
            EndSession();
        }
    }

    /// <summary>Ends the session, if there is one.</summary>
    public void EndSession()
    {
        if (_isAgreed)
        {
            (_numbers, _isAgreed) = (new PeerSession(draw(), 0), false);
        }
    }
}
