namespace ActorBroker.Log;

/// <summary>When a log is compacted, and what compaction may remove.</summary>
/// <param name="DirtyRatioMin">The uncompacted fraction of the log, from 0 to 1, that triggers compaction.</param>
/// <param name="LagMin">Younger records stay, superseded or not.</param>
/// <param name="LagMax">A segment with a record older than this is compacted whatever the ratio is; null: no age suffices.</param>
/// <param name="TombstoneRetention">A tombstone can be read for so long after everything before it was compacted.</param>
/// <param name="TombstonesMax">
/// Tombstones at or above this offset are kept, because another replica may still have the records that they delete.
/// </param>
public sealed record CleaningRules(
    double DirtyRatioMin, TimeSpan LagMin, TimeSpan? LagMax, TimeSpan TombstoneRetention, Offset TombstonesMax);
