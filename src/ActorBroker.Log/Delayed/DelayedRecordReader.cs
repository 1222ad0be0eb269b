namespace ActorBroker.Log.Delayed;

/// <summary>Reads delayed records from the control batches that store them in a log's segments.</summary>
internal sealed class DelayedRecordReader(SegmentList segments)
{
    /// <summary>Reads the stored bytes of one delayed record. This takes one system call, unless compaction has moved the record's
    /// batch.</summary>
    /// <param name="buffer">From <see cref="BufferPool{T}.Shared"/>; replaced if it is too small.</param>
    /// <returns>The entry's bytes; none if its key is erased, or an operator has accepted the loss of its batch.</returns>
    /// <exception cref="LogCorruptException">The entry's checksum does not match.</exception>
    public ReadOnlySpan<byte> Read(scoped in DelayedIndexEntry record, scoped ref byte[] buffer)
    {
        var batch = new Offset(record.Batch);
        var segment = segments.ForReading(segments.IndexOf(batch));
        if (buffer.Length < record.Length)
        {
            BufferPool<byte>.Shared.Return(buffer);
            buffer = BufferPool<byte>.Shared.Rent(record.Length);
        }

        var bytes = buffer.AsSpan(0, record.Length);
        if (TryRead(segment, record.BatchPosition, record, bytes)) return bytes;
        var place = segment.Locate(batch);
        if (TryRead(segment, place.Position, record, bytes)) return bytes;
        using var walk = new VerifiedWalk(segment, place, BatchView.HeaderBytes);
        if (walk.MoveNext() && (walk.Current.RecordCount == 0 || IsErased(walk.ReadFullBatch(), record))) return [];
        throw new LogCorruptException(
            segment.Path, place.Position, $"a delayed record in the batch at offset {batch} has a checksum mismatch");
    }

    /// <summary>Walks from the batch that holds an offset to the end of its segment.</summary>
    public VerifiedWalk Walk(Offset from)
    {
        var segment = segments.ForReading(segments.IndexOf(from));
        return new VerifiedWalk(segment, segment.Find(from), BatchWalk.NearbyChunkBytes);
    }

    private static bool IsErased(BatchView batch, in DelayedIndexEntry record) => !DelayControlBatch.EntriesOf(batch).IsEmpty
        && record.At + record.Length <= batch.SizeInBytes && new DelayedRecordView(batch.Bytes[record.At..]).IsErased;

    private static bool TryRead(Segment segment, int batchPosition, in DelayedIndexEntry record, Span<byte> bytes)
    {
        if ((long)batchPosition + record.At + bytes.Length > segment.SizeInBytes) return false;
        segment.Read(bytes, batchPosition + record.At);
        return Crc32C.Of(bytes) == record.Crc;
    }
}
