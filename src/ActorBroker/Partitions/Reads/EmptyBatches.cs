using ActorBroker.Log;

namespace ActorBroker.Partitions.Reads;

/// <summary>Removes batches without records from a read, for <see cref="Fetch.NeedsRecords"/>.</summary>
internal static class EmptyBatches
{
    /// <param name="batches">Whole batches. They are returned as they are if none is empty, and disposed otherwise.</param>
    public static BatchLease? Remove(BatchLease? batches)
    {
        if (batches is null || (CopyNonEmpty(batches.Bytes.Span, []) is var length && length == batches.Length))
        {
            return batches;
        }

        using var all = batches;
        var kept = BatchLease.Rent(length);
        CopyNonEmpty(all.Bytes.Span, kept.Bytes.Span);
        return kept;
    }

    /// <param name="target">If empty, the bytes are only counted.</param>
    private static int CopyNonEmpty(ReadOnlySpan<byte> batches, Span<byte> target)
    {
        var length = 0;
        while (!batches.IsEmpty)
        {
            Check.That(BatchView.ReadHeader(batches, batches.Length, out var batch) == BatchError.None);
            var kept = batch.RecordCount > 0 ? batches[..batch.SizeInBytes] : [];
            if (!target.IsEmpty)
            {
                kept.CopyTo(target[length..]);
            }

            length += kept.Length;
            batches = batches[batch.SizeInBytes..];
        }

        return length;
    }
}
