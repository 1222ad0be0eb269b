using System.Buffers;

namespace ActorBroker.Log;

/// <summary>Pooled bytes of one or more record batches. The last owner disposes it; a second dispose is harmless.</summary>
/// <remarks>One owner at a time; ownership passes with the message that carries it. Not for use after <see cref="Dispose"/>.</remarks>
internal sealed class BatchLease : IDisposable
{
    private readonly int _start;
    private readonly int _length;
    private SharedBytes? _shared;
    private byte[]? _buffer;

    private BatchLease(byte[] buffer, int length) => (_buffer, _length) = (buffer, length);

    internal BatchLease(SharedBytes shared, int start, int length) =>
        (_shared, _buffer, _start, _length) = (shared, shared.Array, start, length);

    /// <summary>Number of valid bytes.</summary>
    public int Length => _length;

    /// <summary>The bytes; writable, because offsets are stamped in place.</summary>
    /// <exception cref="ObjectDisposedException">The lease is disposed.</exception>
    public Memory<byte> Bytes => (_buffer ?? throw new ObjectDisposedException(nameof(BatchLease))).AsMemory(_start, _length);

    /// <summary><paramref name="length"/> pooled bytes with undefined content, for the caller to fill.</summary>
    public static BatchLease Rent(int length) => new(BufferPool<byte>.Shared.Rent(length), length);

    /// <summary>A pooled copy of <paramref name="batch"/>.</summary>
    public static BatchLease CopyOf(ReadOnlySpan<byte> batch)
    {
        var buffer = BufferPool<byte>.Shared.Rent(batch.Length);
        batch.CopyTo(buffer);
        return new BatchLease(buffer, batch.Length);
    }

    /// <summary>Takes ownership of a buffer from the shared <see cref="ArrayPool{T}"/> with <paramref name="length"/> valid
    /// bytes.</summary>
    public static BatchLease Over(byte[] rented, int length)
    {
        Check.AtMost(length, rented.Length);
        return new BatchLease(rented, length);
    }

    /// <summary>Another lease of the same bytes, which neither owner may change from then on.</summary>
    /// <exception cref="ObjectDisposedException">The lease is disposed.</exception>
    public BatchLease Share()
    {
        ObjectDisposedException.ThrowIf(_buffer is null, this);
        return (_shared ??= new SharedBytes(_buffer)).Lease(_start, _length);
    }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref _buffer, null) is not { } buffer)
        {
            return;
        }

        if (_shared is not null)
        {
            _shared.Release();
        }
        else
        {
            BufferPool<byte>.Shared.Return(buffer);
        }
    }

    internal void ThrowIfDisposed() => ObjectDisposedException.ThrowIf(_buffer is null, this);
}
