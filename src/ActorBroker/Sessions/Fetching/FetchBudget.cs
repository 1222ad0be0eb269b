using ActorBroker.Log;

namespace ActorBroker.Sessions.Fetching;

/// <summary>Enforces <c>max_bytes</c> and <c>partition_max_bytes</c> on one response: only its first batch may exceed them
/// (KIP-74).</summary>
/// <remarks>Partitions are read in parallel, so which batch is the first is known only when all have replied.</remarks>
internal struct FetchBudget(int bytesMax)
{
    public long BytesTaken { get; private set; }

    /// <summary>The whole batches of the next partition that fit.</summary>
    public ReadOnlyMemory<byte> Take(ReadOnlyMemory<byte> batches, int partitionBytesMax)
    {
        var room = Math.Min(partitionBytesMax, bytesMax - BytesTaken);
        var length = batches.Length <= room ? batches.Length : 0;
        while (length < batches.Length)
        {
            Check.That(BatchView.ReadHeader(batches.Span[length..], int.MaxValue, out var batch) == BatchError.None);
            if (length + batch.SizeInBytes > room && BytesTaken + length > 0)
            {
                break;
            }

            length += batch.SizeInBytes;
        }

        BytesTaken += length;
        return batches[..length];
    }
}
