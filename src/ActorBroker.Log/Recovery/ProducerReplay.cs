namespace ActorBroker.Log;

/// <summary>Builds the producer table as of an offset: newest snapshot at or below it, and the batch headers from there on, with the markers of transactions.</summary>
internal static class ProducerReplay
{
    /// <param name="end">A batch border in the log.</param>
    /// <param name="unusable">Names of snapshots that had to be ignored are added.</param>
    /// <param name="lastWriteMs">When the replayed batches were written, at the latest; null: now.</param>
    public static void Run(
        SegmentList segments,
        SnapshotStore snapshots,
        ProducerTable producers,
        Offset end,
        TimeProvider clock,
        LogSettings settings,
        List<string> unusable,
        long? lastWriteMs = null)
    {
        var from = Offset.Max(snapshots.Load(producers, end, unusable), segments.First.BaseOffset);
        producers.Aborted?.TruncateTo(from);
        var nowMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        while (from < end)
        {
            var segment = segments[segments.IndexOf(from)];
            using var walk = segment.Walk(segment.PositionOf(from), Offset.None, BatchWalk.SequentialChunkBytes);
            while (walk.MoveNext() && walk.Current.BaseOffset < end)
            {
                if (walk.Current.BaseOffset < from) continue;
                if (walk.Current is { IsControl: true, IsTransactional: true } && !walk.ReadWhole()) break;
                producers.Note(walk.Current, lastWriteMs ?? nowMs, settings);
            }

            if (walk.Problem is { } problem) throw new LogCorruptException(segment.Path, walk.Position, problem);
            from = segment.End;
        }

        producers.Expire(nowMs, settings.ProducerExpiry);
    }
}
