namespace ActorBroker.Log;

/// <summary>What a compaction would do.</summary>
/// <param name="From">The first dirty offset, where key mapping starts.</param>
/// <param name="To">The end of the range whose keys are mapped.</param>
/// <param name="TombstonesEnd">Tombstones before it may go.</param>
internal readonly record struct CleaningPlan(Offset From, Offset To, Offset TombstonesEnd)
{
    /// <param name="stable">The first offset that is uncommitted or belongs to an open transaction.</param>
    /// <returns>Null if no compaction is due.</returns>
    public static CleaningPlan? Of(SegmentList segments, CleanerCheckpoint marks, Offset stable, CleaningRules rules, UpkeepTime time)
    {
        var from = Offset.Max(marks.To, segments.First.BaseOffset);
        var dirty = DirtyPart.Of(segments, from, stable, rules, time);
        var tombstonesEnd = Offset.Min(marks.CleanFor(rules.TombstoneRetention, time), rules.TombstonesMax);
        if (dirty.NeedsCompaction(rules, time.DeletionMs)) return new CleaningPlan(from, dirty.End, tombstonesEnd);
        var hasExpiredTombstones = marks.FirstTombstone != Offset.None && marks.FirstTombstone < tombstonesEnd;
        return hasExpiredTombstones ? new CleaningPlan(from, from, tombstonesEnd) : null;
    }
}
