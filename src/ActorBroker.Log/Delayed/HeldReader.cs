using System.Buffers;

namespace ActorBroker.Log.Delayed;

/// <summary>Reads held records out of a log's segments.</summary>
internal sealed class HeldReader(SegmentList segments)
{
    /// <summary>One record's entry, with one system call unless compaction has moved its batch.</summary>
    /// <param name="buffer">From <see cref="ArrayPool{T}.Shared"/>; replaced if it is too small.</param>
    /// <exception cref="LogCorruptException">The entry's checksum does not match.</exception>
    public HeldEntry Read(in WaitingRecord record, ref byte[] buffer)
    {
        var batch = new Offset(record.Batch);
        var segment = segments.ForReading(segments.IndexOf(batch));
        if (buffer.Length < record.Length)
        {
            ArrayPool<byte>.Shared.Return(buffer);
            buffer = ArrayPool<byte>.Shared.Rent(record.Length);
        }

        var bytes = buffer.AsSpan(0, record.Length);
        return TryRead(segment, record.BatchPosition, record, bytes) || TryRead(segment, segment.PositionOf(batch), record, bytes)
            ? new HeldEntry(bytes)
            : throw new LogCorruptException(
                segment.Path, segment.PositionOf(batch), $"a delayed record in the batch at offset {batch} has a checksum mismatch");
    }

    /// <summary>Walks from the batch that holds an offset to the end of its segment.</summary>
    public BatchWalk Walk(Offset from, out Segment segment)
    {
        segment = segments.ForReading(segments.IndexOf(from));
        return segment.Walk(segment.PositionOf(from), Offset.None, BatchWalk.NearbyChunkBytes);
    }

    /// <summary>Reads the walk's current batch and verifies its CRC.</summary>
    /// <exception cref="LogCorruptException">It is damaged.</exception>
    public static BatchView Whole(scoped ref BatchWalk walk, Segment segment) =>
        walk.ReadWhole()
            ? walk.Current
            : throw new LogCorruptException(segment.Path, walk.Position, walk.Problem ?? "the batch is cut off");

    private static bool TryRead(Segment segment, int batchPosition, in WaitingRecord record, Span<byte> bytes)
    {
        if ((long)batchPosition + record.At + bytes.Length > segment.SizeInBytes) return false;
        segment.Read(bytes, batchPosition + record.At);
        return Crc32C.Of(bytes) == record.Crc;
    }
}
