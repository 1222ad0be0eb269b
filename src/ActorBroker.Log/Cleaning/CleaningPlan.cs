namespace ActorBroker.Log;

/// <summary>What a compaction would do.</summary>
/// <param name="From">Keys are looked for from here on; all before is compacted already.</param>
/// <param name="To">End of the part in which they are looked for.</param>
/// <param name="TombstonesEnd">Tombstones before it may go.</param>
internal readonly record struct CleaningPlan(Offset From, Offset To, Offset TombstonesEnd)
{
    /// <param name="stable">Nothing from here on is certain to stay: it is not committed, or belongs to an open transaction.</param>
    /// <returns>Null: nothing is worth it.</returns>
    public static CleaningPlan? Of(SegmentList segments, CleanMarks marks, Offset stable, CleaningRules rules, UpkeepTime time)
    {
        var from = Offset.Max(marks.To, segments.First.BaseOffset);
        var dirty = DirtyPart.Of(segments, from, stable, rules, time);
        var tombstonesEnd = Offset.Min(marks.CleanFor(rules.TombstoneRetention, time), rules.TombstonesMax);
        return dirty.IsWorthIt(rules, time.DeletionMs) ? new CleaningPlan(from, dirty.End, tombstonesEnd)
            : marks.FirstTombstone != Offset.None && marks.FirstTombstone < tombstonesEnd ? new CleaningPlan(from, from, tombstonesEnd)
            : null;
    }
}
