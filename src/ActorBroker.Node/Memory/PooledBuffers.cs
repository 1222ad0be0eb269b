using System.Buffers;

namespace ActorBroker.Node.Memory;

/// <summary>Takes large idle buffers out of a pool, so that the next full collection frees them.</summary>
/// <remarks>The shared pool keeps 32 buffers per size and core, and gives up only one of them in each full collection.
/// It has no method to empty it. A consumer or replica that catches up fills it with buffers of a megabyte.</remarks>
internal static class PooledBuffers
{
    private const int BytesMin = 32 * ByteSizes.KiB, BytesMax = 4 * ByteSizes.MiB;

    /// <summary>Ends the loop while other threads keep returning buffers.</summary>
    private static readonly int BuffersPerSizeMax = (32 * Environment.ProcessorCount) + 1;

    public static void Discard(ArrayPool<byte> pool)
    {
        for (var size = BytesMin; size <= BytesMax; size *= 2)
        {
            for (var taken = 0; taken < BuffersPerSizeMax; taken++)
            {
                var allocated = GC.GetAllocatedBytesForCurrentThread();
                _ = pool.Rent(size);
                if (GC.GetAllocatedBytesForCurrentThread() - allocated >= size)
                {
                    break;    // the pool had none left, and allocated this one
                }
            }
        }
    }
}
