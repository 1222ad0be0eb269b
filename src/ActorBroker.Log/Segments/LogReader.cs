namespace ActorBroker.Log;

/// <summary>Reads whole batches out of segments into pooled buffers, and verifies each.</summary>
internal sealed class LogReader(SegmentList segments)
{
    /// <summary>The number of cached read positions, which let sequential consumers skip the index lookup.</summary>
    private const int CachedPositionsMax = 8;
    private const int LargeBatchBytes = 128 * ByteSizes.KiB;

    private CachedPosition[] _cachedPositions = [];    // most logs of a node are not read
    private int _nextCacheSlot;
    private int _lastBatchBytes;

    /// <summary>Reads from the batch that holds <paramref name="from"/> on, to the end of its segment at most.</summary>
    /// <param name="from">In the log, below its end.</param>
    /// <param name="end">No batch that begins here or later is returned.</param>
    /// <param name="bytesMax">The maximum size of the result; the first batch may exceed it with
    /// <paramref name="minOneBatch"/>.</param>
    /// <exception cref="LogCorruptException">The first batch is damaged. Later damage only shortens the result, if the log was opened with
    /// <c>RecoveryOptions</c>.</exception>
    public LogRead Read(Offset from, Offset end, int bytesMax, bool minOneBatch)
    {
        var segment = segments.ForReading(segments.IndexOf(from));
        if (TryRead(segment, Find(segment, from), from, end, bytesMax, minOneBatch) is { } read) return read;

        // The batch is damaged, or a damaged header before it has misled the search.
        Forget();
        return TryRead(segment, segment.Locate(from), from, end, bytesMax, minOneBatch)
            ?? throw (segment.Damage.Find(from, from + 1) is { } range
                ? new LogCorruptException(range)
                : new LogCorruptException(segment.Path, segment.PositionOf(from), $"offset {from} reads differently each time"));
    }

    /// <summary>Reads the batch that holds an offset, and leaves any damage to <see cref="Read"/>.</summary>
    /// <param name="offset">In the log, below its end.</param>
    public LogRead ReadBatch(Offset offset)
    {
        var segment = segments.ForReading(segments.IndexOf(offset));
        return segment.TryFindAtRandom(offset, out var place, out var bytes)
            && TryRead(segment, place, offset, offset + 1, bytes, minOneBatch: true) is { } read
                ? read
                : Read(offset, offset + 1, bytesMax: 1, minOneBatch: true);
    }

    /// <summary>Skips empty batches and internal control batches.</summary>
    /// <param name="from">In the log, or at its end.</param>
    /// <param name="end">At most that of the log.</param>
    /// <returns>The first offset in a batch that has records or is damaged, or <paramref name="end"/> if there is none.</returns>
    public Offset SkipEmpty(Offset from, Offset end)
    {
        if (from >= end) return from;
        for (var i = segments.IndexOf(from); i < segments.Count && segments[i].BaseOffset < end; i++)
        {
            var segment = segments.ForReading(i);
            var place = Find(segment, Offset.Max(from, segment.BaseOffset));
            using var walk = segment.Walk(place.Position, place.BaseOffset, BatchWalk.NearbyChunkBytes);
            for (var next = place.BaseOffset; next < Offset.Min(end, segment.End); next = walk.NextOffset)
            {
                if (!walk.MoveNext() || (walk.Current.RecordCount > 0 && !walk.Current.IsInternalControl) || !walk.ReadFullBatch())
                {
                    return Offset.Max(from, next);
                }
            }
        }

        return end;
    }

    /// <inheritdoc cref="PartitionLog.FindColdRead"/>
    public ColdRead? FindCold(Offset from, int bytesMax)
    {
        var segment = segments.ForReading(segments.IndexOf(from));
        return segment == segments.Active && ColdRead.IsNearEnd(segment, from)
            ? null
            : ColdRead.Find(segment, from, from == segment.BaseOffset ? 0 : FindCached(segment, from)?.Position, bytesMax);
    }

    /// <summary>Clears the cached positions after truncation or segment deletion.</summary>
    public void Forget() => _cachedPositions = [];

    /// <returns>Null if the first batch is damaged, or does not hold the offset.</returns>
    private LogRead? TryRead(Segment segment, BatchPosition place, Offset from, Offset end, int bytesMax, bool minOneBatch)
    {
        var (position, left) = (place.Position, segment.SizeInBytes - place.Position);
        var wanted = Math.Min(Math.Max(bytesMax, BatchView.HeaderBytes), left);
        var buffer = BufferPool<byte>.Shared.Rent(wanted);
        BatchLease? lease = null;
        try
        {
            wanted = Fill(buffer.AsSpan(0, wanted), segment, position);
            if (BatchView.ReadHeader(buffer.AsSpan(0, wanted), left, out var first) is var error and not BatchError.None)
            {
                segment.MarkDamaged(place, BatchWalk.Describe(error));
                return null;
            }

            _lastBatchBytes = first.SizeInBytes;
            if (place.BaseOffset >= end || (first.SizeInBytes > bytesMax && !minOneBatch))
            {
                return new LogRead(ReadOutcome.Ok, null, from);
            }

            if (first.SizeInBytes > wanted)
            {
                if (!LargeBatches.HasPlausibleLength(segment.Log, position, first))
                {
                    segment.MarkDamaged(place, BatchWalk.Describe(BatchError.BadCrc));
                    return null;
                }

                wanted = first.SizeInBytes;
                BufferPool<byte>.Shared.Return(buffer);
                buffer = [];
                buffer = BufferPool<byte>.Shared.Rent(wanted);
                segment.Read(buffer.AsSpan(0, wanted), position);
            }

            var next = Verify(buffer.AsSpan(0, wanted), segment, place, end, out var hasInternalRecords);
            if (next.BaseOffset <= from) return null;
            Remember(new CachedPosition(segment, next));
            lease = BatchLease.Over(buffer, next.Position - position);
            return new LogRead(ReadOutcome.Ok, lease, next.BaseOffset) { HasOwnRecords = hasInternalRecords };
        }
        finally
        {
            if (lease is null && buffer.Length > 0) BufferPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Verifies the whole batches in the buffer that begin below <paramref name="end"/>.</summary>
    /// <returns>What follows the intact ones.</returns>
    private static BatchPosition Verify(
        ReadOnlySpan<byte> bytes, Segment segment, BatchPosition place, Offset end, out bool hasInternalRecords)
    {
        var (position, next) = place;
        var (epoch, epochEnd) = (LeaderEpoch.None, Offset.None);
        hasInternalRecords = false;
        while (next < end && next < segment.End)
        {
            var error = BatchView.Read(bytes[(position - place.Position)..], segment.SizeInBytes - position, out var batch);
            if (error == BatchError.Incomplete) break;
            if (next >= epochEnd && segment.Damage.Epochs is { } epochs) (epoch, epochEnd) = epochs.SpanAt(next);
            var problem = error != BatchError.None ? BatchWalk.Describe(error)
                : batch.BaseOffset != next ? $"the batch has base offset {batch.BaseOffset} where {next} must follow"
                : batch.NextOffset > segment.End ? $"offsets {next}..{batch.LastOffset} do not belong to this segment"
                : batch.Epoch != epoch && epoch != LeaderEpoch.None ? BatchWalk.DescribeEpoch(batch.Epoch, epoch)
                : null;
            if (problem is not null)
            {
                segment.MarkDamaged(new BatchPosition(position, next), problem);
                break;
            }

            if (segment.Damage.Find(next, batch.NextOffset) is { IsUndecodable: true }) break;
            hasInternalRecords |= batch.IsHiddenFromConsumers;
            (position, next) = (position + batch.SizeInBytes, batch.NextOffset);
        }

        return new BatchPosition(position, next);
    }

    /// <summary>Reads large batches one at a time, because copying one that does not fit costs more than a system call.</summary>
    /// <returns>The bytes read: at least the first header and every batch that fits.</returns>
    private int Fill(Span<byte> buffer, Segment segment, int position)
    {
        var (read, next) = (0, 0);
        for (var batchBytes = _lastBatchBytes; batchBytes >= LargeBatchBytes && buffer.Length - next >= BatchView.HeaderBytes;)
        {
            segment.Read(buffer[read..(next + BatchView.HeaderBytes)], position + read);
            read = next + BatchView.HeaderBytes;
            var error = BatchView.ReadHeader(buffer[next..read], segment.SizeInBytes - position - next, out var header);
            if (error != BatchError.None || (batchBytes = header.SizeInBytes) > buffer.Length - next)
            {
                return read;
            }

            next += batchBytes;
        }

        segment.Read(buffer[read..], position + read);
        return buffer.Length;
    }

    private BatchPosition Find(Segment segment, Offset from) => FindCached(segment, from) ?? segment.Find(from);

    private BatchPosition? FindCached(Segment segment, Offset from)
    {
        foreach (ref readonly var place in _cachedPositions.AsSpan())
        {
            if (place.Segment == segment && place.Next.BaseOffset == from) return place.Next;
        }

        return null;
    }

    private void Remember(CachedPosition place)
    {
        if (_cachedPositions.Length == 0)
        {
            _cachedPositions = new CachedPosition[CachedPositionsMax];
        }

        _cachedPositions[_nextCacheSlot] = place;
        _nextCacheSlot = (_nextCacheSlot + 1) % CachedPositionsMax;
    }

    private readonly record struct CachedPosition(Segment? Segment, BatchPosition Next);
}
