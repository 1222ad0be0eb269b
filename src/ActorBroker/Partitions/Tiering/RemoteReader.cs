using ActorBroker.Log;
using ActorBroker.Objects;

namespace ActorBroker.Partitions.Tiering;

/// <summary>Reads and searches the offsets [start, end) of one manifest. Any thread.</summary>
internal sealed class RemoteReader(RemoteObjects objects, RemoteManifest manifest, long start, long end, CancellationToken cancel)
{
    /// <summary>Small segments would otherwise fill the read-ahead window with thousands of requests.</summary>
    private const int SegmentsAheadMax = 16;

    public RemoteManifest Manifest => manifest;

    /// <summary>Like <see cref="PartitionLog.Read"/>: whole batches of one segment, from the one that holds the offset.</summary>
    public async Task<(LogRead Read, AbortedTransaction[] Aborted)> ReadAsync(long from, int bytesMax, bool minOneBatch)
    {
        var page = Array.FindIndex(manifest.Pages, each => each.End > from);
        var segments = page < 0 ? manifest.Segments : await objects.PageAsync(manifest.Pages[page], cancel);
        var at = Array.FindIndex(segments, each => each.End > from);
        if (at < 0 || segments[at].Base > from)
        {
            throw new ObjectStoreException(ObjectStoreError.Damaged, $"the manifest of {objects.Folder} lacks offset {from}");
        }

        var (segment, index) = (segments[at], await objects.IndexAsync(segments[at], cancel));
        var first = Array.FindIndex(index.Blocks, block => block.End > from);
        var (count, length) = (1, index.Blocks[first].Length);
        for (; first + count < index.Blocks.Length && length + index.Blocks[first + count].Length <= bytesMax; count++)
        {
            length += index.Blocks[first + count].Length;
        }

        var ahead = ReadAhead.Then([.. segments.Skip(at + 1).Take(SegmentsAheadMax).Where(each => each.Base < end).Select(objects.RefOf)]);
        var buffer = BufferPool<byte>.Shared.Rent(length);
        LogRead read = default;
        try
        {
            await objects.ReadAsync(segment, new(index.Blocks, first, count), buffer.AsMemory(0, length), ahead, cancel);
            read = Select(buffer, length, from, Math.Min(end, segment.End), bytesMax, minOneBatch);
            return (read, SegmentIndex.Overlapping(index.Aborted, from, read.Next.Value));
        }
        finally
        {
            if (read.Batches is null)
            {
                BufferPool<byte>.Shared.Return(buffer);
            }
        }
    }

    /// <summary>The first record with at least this timestamp.</summary>
    public async Task<TimestampHit?> FindAsync(long timestamp)
    {
        await foreach (var segment in objects.SegmentsAsync(manifest, each => IsInRange(each) && each.MaxTimestamp >= timestamp, cancel))
        {
            foreach (var block in await BlocksAsync(segment))
            {
                if (block.MaxTimestamp >= timestamp && await SearchAsync(segment, block, timestamp) is { } hit
                    && hit.Timestamp >= timestamp)
                {
                    return hit;
                }
            }
        }

        return null;
    }

    /// <summary>The first record with the largest timestamp. Visits the most promising extents first, and usually only those.</summary>
    /// <param name="best">The result among the local records.</param>
    public async Task<TimestampHit?> FindLargestAsync(TimestampHit? best)
    {
        await VisitAsync(manifest.Segments);
        foreach (var page in CandidateExtents(manifest.Pages))
        {
            await VisitAsync(await objects.PageAsync(page, cancel));
        }

        return best;

        bool IsBetter(long timestamp, long offset) =>
            timestamp > (best?.Timestamp ?? -1) || (timestamp == best?.Timestamp && offset < best.Value.Offset.Value);

        IEnumerable<RemoteExtent> CandidateExtents(RemoteExtent[] extents) =>
            extents.Where(IsInRange).OrderByDescending(each => each.MaxTimestamp).Where(each => IsBetter(each.MaxTimestamp, each.Base));

        async Task VisitAsync(RemoteExtent[] segments)
        {
            foreach (var segment in CandidateExtents(segments))
            {
                foreach (var block in (await BlocksAsync(segment)).OrderByDescending(each => each.MaxTimestamp))
                {
                    if (IsBetter(block.MaxTimestamp, segment.Base) && await SearchAsync(segment, block, long.MaxValue) is { } hit
                        && IsBetter(hit.Timestamp, hit.Offset.Value))
                    {
                        best = hit;
                    }
                }
            }
        }
    }

    /// <summary>Moves the requested batches to the start of the buffer.</summary>
    private static LogRead Select(byte[] buffer, int length, long from, long end, int bytesMax, bool minOneBatch)
    {
        var (skipped, at, next, hasInternalRecords) = (0, 0, new Offset(from), false);
        while (at < length)
        {
            var batch = SegmentIndex.HeaderAt(buffer.AsSpan(0, length), at);
            if (batch.NextOffset.Value <= from)
            {
                skipped = at += batch.SizeInBytes;
                continue;
            }

            if (batch.BaseOffset.Value >= end || (at + batch.SizeInBytes - skipped > bytesMax && (at > skipped || !minOneBatch)))
            {
                break;
            }

            // OwnRecords are the broker's internal control batches, which consumers do not see.
            (at, next, hasInternalRecords) = (at + batch.SizeInBytes, batch.NextOffset, hasInternalRecords || OwnRecords.IsReplaced(batch));
        }

        buffer.AsSpan(skipped..at).CopyTo(buffer);
        return new LogRead(ReadOutcome.Ok, at == skipped ? null : BatchLease.Over(buffer, at - skipped), next)
        {
            HasOwnRecords = hasInternalRecords,
        };
    }

    private bool IsInRange(RemoteExtent extent) => extent.End > start && extent.Base < end;

    private async Task<IEnumerable<SegmentBlock>> BlocksAsync(RemoteExtent segment)
    {
        var blocks = (await objects.IndexAsync(segment, cancel)).Blocks;
        return blocks.Where((block, i) => block.End > start && (i == 0 || blocks[i - 1].End < end));
    }

    private async Task<TimestampHit?> SearchAsync(RemoteExtent segment, SegmentBlock block, long enough)
    {
        using var bytes = BatchLease.Rent(block.Length);
        await objects.ReadAsync(segment, new([block]), bytes.Bytes, ReadAhead.None, cancel);
        return TimestampHit.Find(
            bytes.Bytes.Span, new Offset(Math.Max(start, segment.Base)), new Offset(Math.Min(end, segment.End)), enough);
    }
}
