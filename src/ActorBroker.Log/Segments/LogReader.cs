using System.Buffers;

namespace ActorBroker.Log;

/// <summary>Reads whole batches out of segments into pooled buffers.</summary>
internal sealed class LogReader(SegmentList segments)
{
    /// <summary>The number of cached read positions, which let sequential consumers skip the index lookup.</summary>
    private const int PlacesMax = 8;
    private const int LargeBatchBytes = 128 * ByteSizes.KiB;

    private Place[] _places = [];    // most logs of a node are not read
    private int _nextPlace;
    private int _lastBatchBytes;

    /// <summary>Reads from the batch that holds <paramref name="from"/> on, to the end of its segment at most.</summary>
    /// <param name="from">In the log, below its end.</param>
    /// <param name="end">No batch that begins here or later is returned.</param>
    /// <param name="bytesMax">The maximum size of the result; the first batch may exceed it with
    /// <paramref name="firstBatchWhole"/>.</param>
    public LogRead Read(Offset from, Offset end, int bytesMax, bool firstBatchWhole)
    {
        var segment = segments.ForReading(segments.IndexOf(from));
        var position = PositionOf(segment, from);
        var wanted = Math.Min(Math.Max(bytesMax, BatchView.HeaderBytes), segment.SizeInBytes - position);
        var buffer = ArrayPool<byte>.Shared.Rent(wanted);
        BatchLease? lease = null;
        try
        {
            wanted = Fill(buffer.AsSpan(0, wanted), segment, position);
            var first = Header(buffer.AsSpan(0, wanted), segment, position);
            if (from < first.BaseOffset || from >= first.NextOffset)
            {
                throw new LogCorruptException(
                    segment.Path, position, $"the batch covers {first.BaseOffset}..{first.LastOffset}, not {from}");
            }

            _lastBatchBytes = first.SizeInBytes;
            if (first.BaseOffset >= end || (first.SizeInBytes > bytesMax && !firstBatchWhole))
            {
                return new LogRead(ReadOutcome.Ok, null, from);
            }

            if (first.SizeInBytes > wanted)
            {
                wanted = first.SizeInBytes;
                ArrayPool<byte>.Shared.Return(buffer);
                buffer = [];
                buffer = ArrayPool<byte>.Shared.Rent(wanted);
                segment.Read(buffer.AsSpan(0, wanted), position);
            }

            var length = WholeBatches(buffer.AsSpan(0, wanted), segment, position, end, out var next, out var hasOwnRecords);
            Remember(new Place(segment, next, position + length));
            lease = BatchLease.Over(buffer, length);
            return new LogRead(ReadOutcome.Ok, lease, next) { HasOwnRecords = hasOwnRecords };
        }
        finally
        {
            if (lease is null && buffer.Length > 0) ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Skips empty batches and internal control batches.</summary>
    /// <param name="from">In the log, or at its end.</param>
    /// <param name="end">At most that of the log.</param>
    /// <returns>The first offset in a batch with records, or <paramref name="end"/> if there is none.</returns>
    public Offset SkipEmpty(Offset from, Offset end)
    {
        if (from >= end) return from;
        for (var i = segments.IndexOf(from); i < segments.Count && segments[i].BaseOffset < end; i++)
        {
            var segment = segments.ForReading(i);
            using var walk = segment.Walk(
                PositionOf(segment, Offset.Max(from, segment.BaseOffset)), Offset.None, BatchWalk.NearbyChunkBytes);
            while (walk.MoveNext() && walk.Current.BaseOffset < end)
            {
                if (walk.Current.RecordCount > 0 && !OwnRecords.IsOwn(walk.Current)) return Offset.Max(from, walk.Current.BaseOffset);
            }

            if (walk.Problem is { } problem) throw new LogCorruptException(segment.Path, walk.Position, problem);
        }

        return end;
    }

    /// <summary>Clears the cached positions after truncation or segment deletion.</summary>
    public void Forget() => _places = [];

    /// <summary>Bytes of the whole batches at the start of the buffer that begin below <paramref name="end"/>; at least one.</summary>
    private static int WholeBatches(
        ReadOnlySpan<byte> bytes, Segment segment, int position, Offset end, out Offset next, out bool hasOwnRecords)
    {
        var length = 0;
        next = Offset.None;
        hasOwnRecords = false;
        while (bytes.Length - length >= BatchView.HeaderBytes)
        {
            var header = Header(bytes[length..], segment, position + length);
            if (length > 0 && header.BaseOffset != next)
            {
                throw new LogCorruptException(
                    segment.Path, position + length, $"the batch has base offset {header.BaseOffset} where {next} must follow");
            }

            if (header.BaseOffset >= end || header.SizeInBytes > bytes.Length - length) break;
            length += header.SizeInBytes;
            hasOwnRecords |= OwnRecords.IsReplaced(header);
            next = header.NextOffset;
        }

        Check.That(length > 0);
        return length;
    }

    private static BatchView Header(ReadOnlySpan<byte> bytes, Segment segment, int position)
    {
        var error = BatchView.ReadHeader(bytes, segment.SizeInBytes - position, out var header);
        if (error != BatchError.None) throw new LogCorruptException(segment.Path, position, BatchWalk.Describe(error));
        if (header.NextOffset <= header.BaseOffset || header.NextOffset > segment.End)
        {
            throw new LogCorruptException(
                segment.Path, position, $"offsets {header.BaseOffset}..{header.LastOffset} do not belong to this segment");
        }

        return header;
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
            batchBytes = Header(buffer[next..read], segment, position + next).SizeInBytes;
            if (batchBytes > buffer.Length - next)
            {
                return read;
            }

            next += batchBytes;
        }

        segment.Read(buffer[read..], position + read);
        return buffer.Length;
    }

    private int PositionOf(Segment segment, Offset from)
    {
        foreach (ref readonly var place in _places.AsSpan())
        {
            if (place.Segment == segment && place.Next == from && place.Position < segment.SizeInBytes) return place.Position;
        }

        return segment.PositionOf(from);
    }

    private void Remember(Place place)
    {
        if (_places.Length == 0)
        {
            _places = new Place[PlacesMax];
        }

        _places[_nextPlace] = place;
        _nextPlace = (_nextPlace + 1) % PlacesMax;
    }

    private readonly record struct Place(Segment? Segment, Offset Next, int Position);
}
