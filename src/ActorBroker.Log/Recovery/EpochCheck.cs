namespace ActorBroker.Log;

/// <summary>Verifies the epoch checkpoint against the batches. The file has no checksum, and an epoch that is too high would make every
/// leader's batch appear stale.</summary>
internal static class EpochCheck
{
    /// <summary>Checks the batches on both sides of each epoch boundary, and the last batch. That suffices because epochs only
    /// increase.</summary>
    /// <param name="start">Of the log; a batch before it may be there, and its epoch forgotten.</param>
    /// <exception cref="LogCorruptException">A batch could not be found.</exception>
    public static bool Agrees(EpochHistory epochs, IReadOnlyList<Segment> segments, Offset start)
    {
        var (first, end) = (segments[0].BaseOffset, segments[^1].End);
        if (first == end) return true;
        if (epochs.Count == 0) return false;
        for (var i = 0; i < epochs.Count; i++)
        {
            var (epoch, from) = epochs[i];

            // Deleted offsets cannot be checked.
            if (from <= first && i == 0) continue;
            if (i == 0 && from > start) return false;
            if (from > end || (from == end && from > start)) return false;
            if (from >= first && from < end && EpochAt(segments, from) != epoch) return false;
            if (i > 0 && from > first && EpochAt(segments, from + -1) != epochs[i - 1].Epoch) return false;
        }

        return EpochAt(segments, end + -1) == epochs.Last || epochs[epochs.Count - 1].Start == end;
    }

    /// <summary>Whether the last epoch is that of the batch where it begins.</summary>
    public static bool IsInLog(EpochHistory epochs, IReadOnlyList<Segment> segments) =>
        epochs.Count > 0 && epochs[epochs.Count - 1].Start is var from && from >= segments[0].BaseOffset && from < segments[^1].End
            && EpochAt(segments, from) == epochs.Last;

    private static LeaderEpoch EpochAt(IReadOnlyList<Segment> segments, Offset offset)
    {
        var index = segments.Count - 1;
        while (segments[index].BaseOffset > offset) index--;
        var segment = segments[index];
        var position = segment.PositionOf(offset);
        using var walk = segment.Walk(position, Offset.None, BatchView.HeaderBytes);
        return walk.MoveNext()
            ? walk.Current.Epoch
            : throw new LogCorruptException(segment.Path, position, walk.Problem ?? $"offset {offset} is missing");
    }
}
