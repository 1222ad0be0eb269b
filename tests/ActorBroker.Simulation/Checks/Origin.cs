using ActorBroker.Administration.Alarms;

namespace ActorBroker.Simulation.Checks;

/// <summary>The offsets whose loss could explain what has happened to one record. Usually that is only its own.</summary>
/// <param name="End">Exclusive; null for all later offsets.</param>
/// <param name="IsTransactional">A loss of the coordinator's state could explain it too.</param>
internal readonly record struct Origin(long From, long? End, bool IsTransactional = false)
{
    public bool Overlaps(OffsetRange range) => !(range.From >= End) && !(From >= range.End);
}
