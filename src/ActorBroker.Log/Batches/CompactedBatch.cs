namespace ActorBroker.Log;

/// <summary>A batch whose offset range also covers later batches that compaction removed.</summary>
internal static class CompactedBatch
{
    /// <summary>Returns the batches from an offset on, for a reader that already has the earlier ones in their original form.</summary>
    /// <param name="batches">Whole batches. If the first begins before the offset, all its records must lie before the offset too. This
    /// lease is disposed if a new one is returned.</param>
    /// <returns>The given batches. If the first begins before the offset, it is replaced by an empty batch that covers its remaining
    /// offsets.</returns>
    public static BatchLease From(BatchLease batches, Offset offset)
    {
        Check.That(BatchView.ReadHeader(batches.Bytes.Span, batches.Length, out var first) == BatchError.None);
        if (first.BaseOffset >= offset) return batches;
        using var given = batches;
        using (var records = new RecordReader(first))
        {
            while (records.MoveNext()) Check.That(records.Current.Offset < offset);
        }

        var rest = new BatchWriter
        {
            BaseOffset = offset,
            LastOffsetDelta = checked((int)(first.LastOffset - offset)),
            Epoch = first.Epoch,
        }.ToArray();
        var following = given.Bytes.Span[first.SizeInBytes..];
        var buffer = BufferPool<byte>.Shared.Rent(rest.Length + following.Length);
        rest.CopyTo(buffer, 0);
        following.CopyTo(buffer.AsSpan(rest.Length));
        return BatchLease.Over(buffer, rest.Length + following.Length);
    }
}
