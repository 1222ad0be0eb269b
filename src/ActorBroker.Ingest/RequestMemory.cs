using System.Net;
using System.Numerics;

namespace ActorBroker.Ingest;

/// <summary>The buffers of one request, which count against the <see cref="MemoryBudget"/> until it is disposed.</summary>
/// <remarks>Owner: the request; one thread at a time.</remarks>
/// <param name="sender">A hash of the request's sender.</param>
internal sealed class RequestMemory(MemoryBudget budget, int sender = 0) : IDisposable
{
    /// <summary>Larger buffers are left to the garbage collector, because the pool would keep one of each size for each thread.</summary>
    private const int PooledBytesMax = ByteSizes.MiB;

    private readonly List<byte[]> _buffers = [];
    private long _taken;

    /// <summary>The most that this request may hold.</summary>
    public long BytesMax { get; set => field = Math.Min(value, budget.LargeBytesMax); } = budget.LargeBytesMax;

    /// <summary>Counts memory that is held elsewhere for this request.</summary>
    /// <exception cref="HttpRefusal">The request is too large, or the budget is used up.</exception>
    public void Reserve(long bytes)
    {
        if (_taken + bytes > BytesMax)
        {
            throw HttpRefusal.TooLarge(
                $"The request and its records need more than {MessageFormat.Size(BytesMax)} of memory. Send fewer items at a time.");
        }

        if (!budget.TryTake(bytes, _taken + bytes, sender))
        {
            throw new HttpRefusal(
                (int)HttpStatusCode.ServiceUnavailable,
                "Other requests use all memory that this port has for this sender (broker.ingest.memory-max). Send it again.");
        }

        _taken += bytes;
    }

    public void Release(long bytes)
    {
        Check.That(bytes <= _taken);
        _taken -= bytes;
        budget.Release(bytes, sender);
    }

    /// <returns>A buffer of at least that size, with any content.</returns>
    /// <inheritdoc cref="Reserve" path="/exception"/>
    public byte[] Rent(int bytes)
    {
        var size = bytes > PooledBytesMax ? bytes : (int)BitOperations.RoundUpToPowerOf2((uint)Math.Max(bytes, 256));
        Reserve(size);
        var buffer = size > PooledBytesMax ? GC.AllocateUninitializedArray<byte>(size) : BufferPool<byte>.Shared.Rent(size);
        Check.That(buffer.Length == size);
        _buffers.Add(buffer);
        return buffer;
    }

    public void Return(byte[] buffer)
    {
        Check.That(_buffers.Remove(buffer));
        Release(buffer.Length);
        Recycle(buffer);
    }

    public void Dispose()
    {
        _buffers.ForEach(Recycle);
        _buffers.Clear();
        Release(_taken);
    }

    private static void Recycle(byte[] buffer)
    {
        if (buffer.Length <= PooledBytesMax) BufferPool<byte>.Shared.Return(buffer);
    }
}
