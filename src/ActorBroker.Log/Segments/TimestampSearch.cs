using System.Buffers;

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
            if (Youngest(segment, from, from, end, timestampMs) is { } hit && hit.Timestamp >= timestampMs) return hit;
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
            best = Younger(best, LargestIn(segment, from, end));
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
            if (batch.NextOffset <= start || OwnRecords.IsReplaced(batch) || batch.MaxTimestamp <= (best?.Timestamp ?? -1)) continue;
            best = Younger(best, Youngest(batch, start, end, enough));
        }

        return best;
    }

    /// <remarks>The index leads to the segment's largest timestamp, which may be out of bounds or belong to a replica's own record. Then
    /// any record near it gives a lower bound, from which the index leads on: the whole segment is seldom read.</remarks>
    private static TimestampHit? LargestIn(Segment segment, Offset start, Offset end)
    {
        var from = Offset.Max(start, segment.FirstCandidate(segment.MaxTimestamp));
        for (var step = 1L; ; step *= 2)
        {
            var hit = Youngest(segment, from, start, end, long.MaxValue);
            var earlier = Offset.Max(start, hit is { } found ? segment.FirstCandidate(found.Timestamp) : new Offset(from.Value - step));
            if (earlier >= from) return hit;
            from = earlier;
        }
    }

    /// <summary>The newest record in [<paramref name="start"/>, <paramref name="end"/>), or the first whose timestamp is at least
    /// <paramref name="enough"/>.</summary>
    /// <param name="at">Where to begin in the segment.</param>
    private static TimestampHit? Youngest(Segment segment, Offset at, Offset start, Offset end, long enough)
    {
        TimestampHit? best = null;
        using var walk = segment.Walk(segment.PositionOf(at), Offset.None, BatchWalk.SequentialChunkBytes);
        while (walk.MoveNext() && walk.Current.BaseOffset < end)
        {
            if (OwnRecords.IsReplaced(walk.Current) || walk.Current.MaxTimestamp <= (best?.Timestamp ?? -1)) continue;
            if (enough != long.MaxValue && walk.Current.MaxTimestamp < enough) continue;
            best = Younger(best, Youngest(segment, walk.Position, walk.Current.SizeInBytes, start, end, enough));
            if (best?.Timestamp >= enough) return best;
        }

        if (walk.Problem is { } problem) throw new LogCorruptException(segment.Path, walk.Position, problem);
        return best;
    }

    private static TimestampHit? Youngest(Segment segment, int position, int size, Offset start, Offset end, long enough)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(size);
        try
        {
            segment.Read(buffer.AsSpan(0, size), position);
            var error = BatchView.Read(buffer.AsSpan(0, size), size, out var batch);
            if (error != BatchError.None) throw new LogCorruptException(segment.Path, position, BatchWalk.Describe(error));
            return Youngest(batch, start, end, enough);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    private static TimestampHit Youngest(BatchView batch, Offset start, Offset end, long enough)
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

    private static TimestampHit? Younger(TimestampHit? best, TimestampHit? other) =>
        other is { } hit && hit.Timestamp >= 0 && hit.Timestamp > (best?.Timestamp ?? -1) ? hit : best;
}
