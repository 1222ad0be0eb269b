using System.Buffers;

namespace ActorBroker.Log;

/// <summary>A pooled, bounded output buffer for a codec. Without a target it grows and becomes a lease (<see cref="ToLease"/>). With one,
/// it flushes to the target whenever it is full.</summary>
/// <remarks>Not thread-safe. Each instance is used within a single call of a codec.</remarks>
internal sealed class OutputBuffer : IBufferWriter<byte>, IDisposable
{
    private const int BytesMin = 4 * ByteSizes.KiB;

    /// <summary>The buffer size from which a full buffer is flushed to the target. It holds two LZ4 blocks or four snappy chunks of the
    /// size that clients write.</summary>
    private const int WindowBytes = 128 * ByteSizes.KiB;

    private readonly int _bytesMax;
    private readonly IDecompressionSink? _target;
    private byte[] _bytes;
    private int _dropped;

    /// <param name="bytesMax">The output limit, regardless of the size that the input declares.</param>
    /// <param name="expectedBytes">A guess at the size, to save growing.</param>
    public OutputBuffer(int bytesMax, int expectedBytes = 0)
    {
        Check.That(bytesMax >= 0);
        _bytesMax = bytesMax;
        _bytes = BufferPool<byte>.Shared.Rent(Math.Max(BytesMin, Math.Min(expectedBytes, bytesMax)));
    }

    /// <param name="bytesMax">The output limit, regardless of the size that the input declares.</param>
    /// <param name="expectedBytes">A guess at the size, to save growing.</param>
    /// <param name="target">Receives the output; <see cref="Complete"/> passes it the last chunk.</param>
    public OutputBuffer(int bytesMax, int expectedBytes, IDecompressionSink target)
        : this(bytesMax, Math.Min(expectedBytes, WindowBytes)) => _target = target;

    /// <summary>Whether the output is streamed to a target.</summary>
    public bool IsWindow => _target is not null;

    /// <summary>The total number of bytes written.</summary>
    public int Total => _dropped + Length;

    /// <summary>The number of bytes that are still buffered.</summary>
    public int Length { get; private set; }

    /// <summary>The bytes remaining before the limit.</summary>
    public int BytesLeft => _bytesMax - Total;

    public Span<byte> Written => _bytes.AsSpan(0, Length);

    /// <summary>The free space after <see cref="Written"/>: at least what <see cref="TryReserve"/> reserved, and within the
    /// limit.</summary>
    public Span<byte> FreeSpace => _bytes.AsSpan(Length, Math.Min(_bytes.Length - Length, BytesLeft));

    /// <summary>Reserves <paramref name="more"/> bytes. Returns false if that exceeds the limit or the target has stopped.</summary>
    public bool TryReserve(int more)
    {
        Check.That(more >= 0);
        if (more > BytesLeft) return false;
        if (more <= _bytes.Length - Length) return true;
        if (IsWindow && _bytes.Length >= WindowBytes && !TryFlush()) return false;
        if (more <= _bytes.Length - Length) return true;
        var wanted = Math.Max((long)Length + more, Math.Min(2L * _bytes.Length, _bytesMax));
        var larger = BufferPool<byte>.Shared.Rent((int)Math.Min(wanted, Array.MaxLength));
        Written.CopyTo(larger);
        BufferPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
        return true;
    }

    /// <summary>Appends bytes. Returns false if that exceeds the limit or the target has stopped.</summary>
    public bool TryWrite(ReadOnlySpan<byte> bytes)
    {
        if (!TryReserve(bytes.Length)) return false;
        bytes.CopyTo(_bytes.AsSpan(Length));
        Length += bytes.Length;
        return true;
    }

    /// <summary>Commits bytes that were written to the free space.</summary>
    public void Advance(int count)
    {
        Check.That(count >= 0);
        Check.AtMost(count, Math.Min(_bytes.Length - Length, BytesLeft));
        Length += count;
    }

    /// <summary>A span of at least <paramref name="sizeHint"/> bytes. Only for trusted output that stays within the limit.</summary>
    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Check.That(TryReserve(Math.Max(sizeHint, 1)));
        return FreeSpace;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Check.That(TryReserve(Math.Max(sizeHint, 1)));
        return _bytes.AsMemory(Length, FreeSpace.Length);
    }

    /// <summary>Flushes the remaining bytes to the target.</summary>
    public void Complete() => _target!.Consume(Written, isLast: true);

    /// <summary>Transfers the bytes to a lease and leaves the buffer empty.</summary>
    public BatchLease ToLease()
    {
        Check.That(!IsWindow);
        var lease = BatchLease.Over(_bytes, Length);
        (_bytes, Length) = ([], 0);
        return lease;
    }

    public void Dispose()
    {
        if (_bytes.Length > 0) BufferPool<byte>.Shared.Return(_bytes);
        (_bytes, Length) = ([], 0);
    }

    private bool TryFlush()
    {
        var taken = _target!.Consume(Written, isLast: false);
        if (taken < 0) return false;
        Written[taken..].CopyTo(_bytes);
        (Length, _dropped) = (Length - taken, _dropped + taken);
        return true;
    }
}
