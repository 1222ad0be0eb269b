namespace ActorBroker.Log;

/// <summary>Builds the producer table as of an offset: newest snapshot at or below it, and the batch headers from there on, with the
/// markers of transactions.</summary>
internal static class ProducerReplay
{
    /// <param name="end">A batch boundary in the log.</param>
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
        var from = StartAfter(snapshots.Load(producers, end, unusable), segments, producers);
        producers.Aborted?.TruncateTo(from);
        var time = RetentionTime.Of(clock);
        Replay(segments, producers, from, end, time with { NowMs = lastWriteMs ?? time.NowMs }, settings);
        producers.Expire(time.DeletionMs, settings.ProducerExpiry);
    }

    /// <summary>The producers as of an earlier offset. Changes neither the log's table nor its files.</summary>
    public static ProducerTable At(
        Offset end, SegmentList segments, SnapshotStore snapshots, AbortedIndex? aborted, RetentionTime time, LogSettings settings)
    {
        var producers = new ProducerTable();
        Replay(segments, producers, StartAfter(snapshots.Read(producers, end, aborted), segments, producers), end, time, settings);
        return producers;
    }

    /// <summary>Discards a snapshot from before the first segment, because the batches in between are gone. Its sequence numbers would
    /// reject valid batches, and its transactions might never end.</summary>
    private static Offset StartAfter(Offset snapshot, SegmentList segments, ProducerTable producers)
    {
        if (snapshot < segments.First.BaseOffset)
        {
            producers.Clear();
        }

        return Offset.Max(snapshot, segments.First.BaseOffset);
    }

    private static void Replay(
        SegmentList segments, ProducerTable producers, Offset from, Offset end, RetentionTime written, LogSettings settings)
    {
        while (from < end)
        {
            var segment = segments[segments.IndexOf(from)];
            using var walk = new VerifiedWalk(segment, segment.Find(from), BatchWalk.SequentialChunkBytes);
            while (walk.NextOffset < end && (walk.TryMoveNext() || walk.Damage is not null))
            {
                if (walk.Damage is { } damage)
                {
                    if (damage.End > from) producers.Skip(damage);
                }
                else if (walk.Current.BaseOffset >= from)
                {
                    var isMarker = walk.Current is { IsControl: true, IsTransactional: true };
                    producers.Apply(isMarker ? walk.ReadFullBatch() : walk.Current, written, settings);
                }
            }

            from = segment.End;
        }
    }
}
