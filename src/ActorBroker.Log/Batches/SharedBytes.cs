using System.Buffers;

namespace ActorBroker.Log;

/// <summary>A reference-counted pooled buffer. It returns to the pool when the last reference is released.</summary>
/// <remarks>Thread-safe. The creator holds the first reference.</remarks>
/// <param name="rented">From the shared <see cref="ArrayPool{T}"/>.</param>
internal class SharedBytes(byte[] rented)
{
    private int _holders = 1;

    /// <summary>The whole buffer. Do not use it after releasing the reference.</summary>
    public byte[] Array { get; } = rented;

    /// <summary>Whether there are several references. If only the caller adds references, false stays valid until it adds one.</summary>
    public bool IsShared => Volatile.Read(ref _holders) > 1;

    /// <summary>Leases a batch in this buffer. The lease holds a reference until it is disposed.</summary>
    public BatchLease Lease(int start, int length)
    {
        Check.That(start >= 0 && length >= 0 && length <= Array.Length - start);
        Check.That(Interlocked.Increment(ref _holders) > 1);
        return new BatchLease(this, start, length);
    }

    /// <summary>Releases a reference. Call once per reference.</summary>
    public void Release()
    {
        var left = Interlocked.Decrement(ref _holders);
        Check.That(left >= 0);
        if (left == 0)
        {
            BufferPool<byte>.Shared.Return(Array);
            OnReturned();
        }
    }

    /// <summary>Called once, on the thread that releases the last reference.</summary>
    protected virtual void OnReturned()
    {
    }
}
