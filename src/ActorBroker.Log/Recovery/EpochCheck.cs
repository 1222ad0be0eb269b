namespace ActorBroker.Log;

/// <summary>Verifies the epoch checkpoint against the batches. A checkpoint in the older format has no checksum, and an epoch that is too
/// high would make every leader's batch appear stale.</summary>
internal static class EpochCheck
{
    /// <summary>Checks the batches on both sides of each epoch boundary, and at both ends. That suffices because epochs only
    /// increase.</summary>
    /// <param name="start">The log start offset. Batches below it may still exist although the history no longer has their epochs.</param>
    /// <exception cref="LogCorruptException">A batch could not be found.</exception>
    public static bool MatchesBatches(EpochHistory epochs, IReadOnlyList<Segment> segments, Offset start)
    {
        var (first, end) = (segments[0].BaseOffset, segments[^1].End);
        if (first == end) return true;
        if (epochs.Count == 0 || ContradictsFirstBatches(epochs, segments)) return false;
        for (var i = 0; i < epochs.Count; i++)
        {
            var (epoch, from) = epochs[i];

            // Deleted offsets cannot be checked.
            if (from <= first && i == 0) continue;
            if (i == 0 && from > start) return false;
            if (from > end || (from == end && from > start)) return false;
            if (from >= first && from < end && Differs(segments, from, epoch)) return false;
            if (i > 0 && from > first && Differs(segments, from + -1, epochs[i - 1].Epoch)) return false;
        }

        return !Differs(segments, end + -1, epochs.Last) || epochs[epochs.Count - 1].Start == end;
    }

    /// <summary>Whether the last epoch is that of the batch where it begins.</summary>
    public static bool IsInLog(EpochHistory epochs, IReadOnlyList<Segment> segments) =>
        epochs.Count > 0 && epochs[epochs.Count - 1].Start is var from && from >= segments[0].BaseOffset && from < segments[^1].End
            && !Differs(segments, from, epochs.Last);

    /// <summary>Whether an update of the checkpoint was lost: the last two batches both have a later epoch than its last entry. A single
    /// such batch may just have a damaged epoch field.</summary>
    public static bool IsOutdated(EpochHistory epochs, IReadOnlyList<Segment> segments) =>
        segments[^1].End > segments[0].BaseOffset && BatchAt(segments, segments[^1].End + -1) is var (baseOffset, epoch)
        && epoch > epochs.Last && baseOffset > segments[0].BaseOffset && BatchAt(segments, baseOffset + -1)?.Epoch > epochs.Last;

    /// <summary>As in <see cref="IsOutdated"/>, it takes two batches. Damage to them is left for a read to report.</summary>
    private static bool ContradictsFirstBatches(EpochHistory epochs, IReadOnlyList<Segment> segments)
    {
        var contradictions = 0;
        foreach (var segment in segments)
        {
            using var walk = segment.Walk(0, segment.BaseOffset, BatchView.HeaderBytes);
            while (walk.MoveNext())
            {
                if (epochs.Allows(walk.Current.BaseOffset, walk.Current.Epoch)) return false;
                if (++contradictions == 2) return true;
            }
        }

        return false;
    }

    private static bool Differs(IReadOnlyList<Segment> segments, Offset offset, LeaderEpoch epoch) =>
        BatchAt(segments, offset) is { } batch && batch.Epoch != epoch;

    /// <returns>Null if the batch at the offset is damaged.</returns>
    private static (Offset BaseOffset, LeaderEpoch Epoch)? BatchAt(IReadOnlyList<Segment> segments, Offset offset)
    {
        var index = segments.Count - 1;
        while (segments[index].BaseOffset > offset) index--;
        var segment = segments[index];
        using var walk = new VerifiedWalk(segment, segment.Find(offset), BatchView.HeaderBytes);
        return walk.TryMoveNext() ? (walk.Current.BaseOffset, walk.Current.Epoch) : null;
    }
}
