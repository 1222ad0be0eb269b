namespace ActorBroker.Log;

/// <summary>The uncompacted part of a log that is eligible for compaction.</summary>
/// <param name="End">Excludes segments that are active, unflushed, uncommitted or within the minimum compaction lag.</param>
/// <param name="Bytes">The size of the dirty segments.</param>
/// <param name="CleanBytes">The size of the compacted segments before them.</param>
/// <param name="OldestMs">Time of its first record, or of the first segment if that record has no usable one; −1: it is empty.</param>
internal readonly record struct DirtyPart(Offset End, long Bytes, long CleanBytes, long OldestMs)
{
    public static DirtyPart Of(SegmentList segments, Offset from, Offset committed, CleaningRules rules, UpkeepTime time)
    {
        var part = new DirtyPart(from, 0, 0, -1);
        for (var i = 0; i < segments.Count - 1; i++)
        {
            var segment = segments[i];
            if (segment.IsDirty || segment.End > committed) break;
            if (segment.End <= from)
            {
                part = part with { CleanBytes = part.CleanBytes + segment.SizeInBytes };
                continue;
            }

            if (rules.LagMin > TimeSpan.Zero && time.DeletionMs - Retention.NewestMs(segments, i, time) < rules.LagMin.TotalMilliseconds)
            {
                break;
            }

            var oldestMs = part.Bytes > 0 ? part.OldestMs
                : segment.FirstTimestamp() is >= 0 and var first && !time.IsFuture(first) ? first
                : Retention.NewestMs(segments, i, time);
            part = new DirtyPart(segment.End, part.Bytes + segment.SizeInBytes, part.CleanBytes, oldestMs);
        }

        return part;
    }

    public bool NeedsCompaction(CleaningRules rules, long nowMs)
    {
        if (Bytes <= 0) return false;
        var dirtyRatio = (double)Bytes / (Bytes + CleanBytes);
        var exceedsMaxLag = rules.LagMax is { } max && OldestMs >= 0 && nowMs - OldestMs > max.TotalMilliseconds;
        return dirtyRatio >= rules.DirtyRatioMin || exceedsMaxLag;
    }
}
