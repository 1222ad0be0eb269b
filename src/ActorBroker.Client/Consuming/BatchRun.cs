using ActorBroker.Log;

namespace ActorBroker.Client.Consuming;

/// <summary>Finds the offset range of a run of batches from their headers alone.</summary>
internal static class BatchRun
{
    /// <param name="from">Offset that is expected next.</param>
    /// <param name="next">Offset after the last batch.</param>
    /// <returns>False unless these are whole batches with increasing offsets, starting at the expected one.</returns>
    public static bool TryMeasure(ReadOnlySpan<byte> batches, Offset from, out Offset next)
    {
        next = from;
        for (var at = 0; at < batches.Length;)
        {
            if (BatchView.ReadHeader(batches[at..], int.MaxValue, out var batch) != BatchError.None || !batch.IsWhole)
            {
                return false;
            }

            // The first batch may begin before the requested offset, but must end after it. Later batches must not overlap.
            if (batch.NextOffset <= next || (at > 0 && batch.BaseOffset < next))
            {
                return false;
            }

            next = batch.NextOffset;
            at += batch.SizeInBytes;
        }

        return true;
    }
}
