namespace ActorBroker.Log;

/// <summary>What a compaction would do.</summary>
/// <param name="From">The first dirty offset, where key mapping starts.</param>
/// <param name="To">The end of the range whose keys are mapped.</param>
/// <param name="TombstonesEnd">Tombstones before this offset may be removed.</param>
internal readonly record struct CleaningPlan(Offset From, Offset To, Offset TombstonesEnd)
{
    /// <param name="stable">The first offset that is uncommitted or belongs to an open transaction.</param>
    /// <returns>Null if no compaction is due.</returns>
    public static CleaningPlan? Of(
        SegmentList segments, CleanerCheckpoint checkpoint, Offset stable, CleaningRules rules, RetentionTime time)
    {
        var from = Offset.Max(checkpoint.To, segments.First.BaseOffset);
        var dirty = DirtyRange.Of(segments, from, Offset.Min(stable, rules.DirtyEndMax), rules, time);
        var tombstonesEnd = Offset.Min(checkpoint.CompactedForAtLeast(rules.TombstoneRetention, time), rules.TombstonesMax);
        if (dirty.NeedsCompaction(rules, time.DeletionMs)) return new CleaningPlan(from, dirty.End, tombstonesEnd);
        var hasExpiredTombstones = checkpoint.FirstTombstone != Offset.None && checkpoint.FirstTombstone < tombstonesEnd;
        return hasExpiredTombstones ? new CleaningPlan(from, from, tombstonesEnd) : null;
    }
}
