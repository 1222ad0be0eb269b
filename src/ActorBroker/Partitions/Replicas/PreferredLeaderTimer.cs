namespace ActorBroker.Partitions.Replicas;

/// <summary>Decides when a non-preferred leader transfers leadership back to the preferred one.</summary>
internal struct PreferredLeaderTimer
{
    /// <summary>In ticks: 30 seconds.</summary>
    public const int LengthTicks = 300;

    private int _since;

    /// <param name="couldPreferredLead">This replica is a non-preferred leader, and the preferred leader is in sync.</param>
    public bool IsDue(bool couldPreferredLead, int ticks)
    {
        if (couldPreferredLead && ticks - _since < LengthTicks)
        {
            return false;
        }

        _since = ticks;
        return couldPreferredLead;
    }
}
