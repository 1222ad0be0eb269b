namespace ActorBroker.Log;

/// <summary>When a log is compacted, and what compaction may remove.</summary>
/// <param name="DirtyRatioMin">The uncompacted fraction of the log, from 0 to 1, that triggers compaction.</param>
/// <param name="LagMin">Records younger than this are kept, even if they are superseded.</param>
/// <param name="LagMax">A segment with an older record is compacted regardless of the dirty ratio; null for no limit.</param>
/// <param name="TombstoneRetention">How long a tombstone stays readable after everything before it was compacted.</param>
/// <param name="TombstonesMax">
/// Tombstones at or above this offset are kept, because another replica may still have the records that they delete.
/// </param>
internal sealed record CleaningRules(
    double DirtyRatioMin, TimeSpan LagMin, TimeSpan? LagMax, TimeSpan TombstoneRetention, Offset TombstonesMax)
{
    /// <summary>A segment that ends beyond this offset is not compacted, and supersedes nothing.</summary>
    public Offset DirtyEndMax { get; init; } = new(long.MaxValue);
}
