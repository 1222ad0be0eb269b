namespace ActorBroker.Log;

/// <summary>One batch that has its offsets and waits for the write.</summary>
internal readonly record struct StagedBatch(ReadOnlyMemory<byte> Bytes, Offset BaseOffset, Offset LastOffset, long MaxTimestamp)
{
    public Offset NextOffset => LastOffset + 1;

    /// <returns>The batches back to back; null if there are none, or more than <paramref name="bytesMax"/> bytes.</returns>
    public static BatchLease? Copy(List<StagedBatch> batches, int bytesMax)
    {
        var length = 0L;
        foreach (var batch in batches)
        {
            length += batch.Bytes.Length;
        }

        if (length == 0 || length > bytesMax)
        {
            return null;
        }

        var (buffer, at) = (BufferPool<byte>.Shared.Rent((int)length), 0);
        foreach (var batch in batches)
        {
            batch.Bytes.Span.CopyTo(buffer.AsSpan(at));
            at += batch.Bytes.Length;
        }

        return BatchLease.Over(buffer, at);
    }
}
