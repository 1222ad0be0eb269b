namespace ActorBroker.Ranking;

/// <summary>Decides when a replica starts a <see cref="PlannedTransfer"/>.</summary>
/// <remarks>A transfer blocks appends, and nodes can disagree on their ranks for a while. So a cooldown follows each attempt. It belongs to
/// the replica and not to its term, and so also slows a leadership that keeps coming back.</remarks>
internal struct TransferTimer
{
    /// <summary>Longer than a node heartbeat, so that nodes whose ranks change together have heard of each other.</summary>
    private static readonly TimeSpan RankDelay = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan PreferredDelay = TimeSpan.FromSeconds(30);
    private static readonly ExponentialBackoff Cooldown = new(TimeSpan.FromSeconds(2), TimeSpan.FromMinutes(1));

    private TimeSpan _plannedAt;
    private TimeSpan _cooldownEnd;
    private int _attempts;
    private TransferReason _reason;

    /// <summary>The delay begins again whenever the reason changes.</summary>
    /// <returns>Null if no transfer is planned.</returns>
    public TimeSpan? DueAt(TransferReason reason, TimeSpan now)
    {
        (_plannedAt, _reason) = (reason == _reason ? _plannedAt : now, reason);
        var at = _plannedAt + (reason == TransferReason.BetterRank ? RankDelay : PreferredDelay);
        return reason == TransferReason.None ? null : at > _cooldownEnd ? at : _cooldownEnd;
    }

    /// <summary>The cooldown doubles, unless the last one has been over for twice its length.</summary>
    public void OnAttempt(TimeSpan now)
    {
        _attempts = now - _cooldownEnd < Cooldown.Doubled(_attempts) ? _attempts + 1 : 1;
        (_cooldownEnd, _reason) = (now + Cooldown.Doubled(_attempts - 1), TransferReason.None);
    }

    public void OnNewTerm() => _reason = TransferReason.None;
}
