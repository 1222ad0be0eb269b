namespace ActorBroker.Log;

/// <summary>Finds records by timestamp. Scans only batches whose header allows a match.</summary>
/// <remarks>Undecodable records are a producer's fault, not disk corruption, so the result then comes from the batch header.</remarks>
internal sealed class TimestampSearch(SegmentList segments)
{
    /// <summary>The first record in [<paramref name="start"/>, <paramref name="end"/>) with a timestamp of at least
    /// <paramref name="timestampMs"/>.</summary>
    public TimestampHit? FirstFrom(long timestampMs, Offset start, Offset end)
    {
        for (var i = segments.IndexOf(start); i < segments.Count && segments[i].BaseOffset < end; i++)
        {
            var segment = segments.ForReading(i);
            if (segment.MaxTimestamp < timestampMs) continue;
            var from = Offset.Max(segment.FirstCandidate(timestampMs), Offset.Max(start, segment.BaseOffset));
            if (from >= segment.End) continue;
            if (Newest(segment, from, from, end, timestampMs) is { } hit && hit.Timestamp >= timestampMs) return hit;
        }

        return null;
    }

    /// <summary>The record in [<paramref name="start"/>, <paramref name="end"/>) with the largest timestamp, the first of
    /// several.</summary>
    public TimestampHit? Largest(Offset start, Offset end)
    {
        TimestampHit? best = null;
        for (var i = segments.IndexOf(start); i < segments.Count && segments[i].BaseOffset < end; i++)
        {
            var segment = segments.ForReading(i);
            var from = Offset.Max(start, segment.BaseOffset);
            if (from >= segment.End || segment.MaxTimestamp <= (best?.Timestamp ?? -1)) continue;
            best = Newer(best, LargestIn(segment, from, end));
        }

        return best;
    }

    /// <inheritdoc cref="TimestampHit.Find"/>
    public static TimestampHit? In(ReadOnlySpan<byte> batches, Offset start, Offset end, long enough)
    {
        TimestampHit? best = null;
        foreach (var batch in new BatchSequence(batches, int.MaxValue))
        {
            if (batch.BaseOffset >= end || best?.Timestamp >= enough) break;
            if (batch.NextOffset <= start || batch.IsHiddenFromConsumers || batch.MaxTimestamp <= (best?.Timestamp ?? -1)) continue;
            best = Newer(best, Newest(batch, start, end, enough));
        }

        return best;
    }

    /// <remarks>The time index points to the segment's largest timestamp, which may lie outside the range or belong to an internal control
    /// batch. Any visible record near it then gives a lower bound for the next index lookup, so the whole segment is seldom read.</remarks>
    private static TimestampHit? LargestIn(Segment segment, Offset start, Offset end)
    {
        var from = Offset.Max(start, segment.FirstCandidate(segment.MaxTimestamp));
        for (var step = 1L; ; step *= 2)
        {
            var hit = Newest(segment, from, start, end, long.MaxValue);
            var earlier = Offset.Max(start, hit is { } found ? segment.FirstCandidate(found.Timestamp) : new Offset(from.Value - step));
            if (earlier >= from) return hit;
            from = earlier;
        }
    }

    /// <summary>The newest record in [<paramref name="start"/>, <paramref name="end"/>), or the first whose timestamp is at least
    /// <paramref name="enough"/>.</summary>
    /// <param name="at">Where to begin in the segment.</param>
    private static TimestampHit? Newest(Segment segment, Offset at, Offset start, Offset end, long enough)
    {
        TimestampHit? best = null;
        using var walk = new VerifiedWalk(segment, segment.Locate(at), BatchWalk.SequentialChunkBytes);
        while (walk.NextOffset < end && walk.MoveNext())
        {
            if (walk.Current.IsHiddenFromConsumers || walk.Current.MaxTimestamp <= (best?.Timestamp ?? -1)) continue;
            if (enough != long.MaxValue && walk.Current.MaxTimestamp < enough) continue;
            best = Newer(best, Newest(walk.ReadFullBatch(), start, end, enough));
            if (best?.Timestamp >= enough) return best;
        }

        return best;
    }

    private static TimestampHit Newest(BatchView batch, Offset start, Offset end, long enough)
    {
        var record = new NewestRecordVisitor(batch, start, end, enough);
        var error = PayloadScan.Run(batch, RecordReader.DecompressedBytesMax, ref record);
        return error == BatchError.None || record.IsFinal
            ? new TimestampHit(record.Offset, record.Timestamp, batch.Epoch)
            : new TimestampHit(Offset.Max(batch.BaseOffset, start), batch.MaxTimestamp, batch.Epoch)
            {
                Unreadable = new UnreadableBatch(batch.BaseOffset, batch.ProducerId, error),
            };
    }

    private static TimestampHit? Newer(TimestampHit? best, TimestampHit? other) =>
        other is { } hit && hit.Timestamp >= 0 && hit.Timestamp > (best?.Timestamp ?? -1) ? hit : best;
}
