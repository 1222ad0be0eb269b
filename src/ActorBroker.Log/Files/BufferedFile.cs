namespace ActorBroker.Log.Files;

/// <summary>A segment's file, which can keep small appends in memory and write them later in one piece. Reads see them, and every other
/// operation writes them first.</summary>
/// <remarks>Disposing drops them, as the end of the process would. So only bytes that the <see cref="SharedLog"/> gets a copy of may be
/// buffered. A flush frees the memory, and the shared log flushes each segment before it reuses its space, which bounds the
/// total.</remarks>
internal sealed class BufferedFile(ILogFile file) : ILogFile
{
    private const int BufferBytesMin = 4 * ByteSizes.KiB, BufferBytesMax = 64 * ByteSizes.KiB;

    private readonly Lock _gate = new();
    private volatile byte[]? _buffer;
    private long _start;
    private int _count;

    public string Path => file.Path;

    public long Length
    {
        get
        {
            WriteBuffered();
            return file.Length;
        }
    }

    public long LastWriteMs => file.LastWriteMs;

    /// <summary>Appends in memory, unless the bytes are enough for a write of their own.</summary>
    /// <param name="position">The end of the file, with what is buffered.</param>
    public bool TryBuffer(List<ReadOnlyMemory<byte>> parts, long position)
    {
        var bytes = 0L;
        foreach (var part in parts) bytes += part.Length;
        if (bytes > BufferBytesMax / 2) return false;

        lock (_gate)
        {
            if (_count + bytes > BufferBytesMax) WriteBuffered();
            if (_count == 0) _start = position;
            Check.That(position == _start + _count);
            var buffer = Grow(_count + (int)bytes);
            foreach (var part in parts)
            {
                part.Span.CopyTo(buffer.AsSpan(_count));
                _count += part.Length;
            }
        }

        return true;
    }

    /// <summary>After an error the bytes stay readable.</summary>
    public void WriteBuffered()
    {
        if (_buffer is null) return;
        lock (_gate)
        {
            if (_count > 0) file.Write(_buffer.AsSpan(0, _count), _start);
            _count = 0;
        }
    }

    public int Read(Span<byte> buffer, long position)
    {
        var (fromFile, fromMemory) = _buffer is null ? (buffer.Length, 0) : ReadBuffered(buffer, position);
        var read = fromFile == 0 ? 0 : file.Read(buffer[..fromFile], position);
        return read < fromFile ? read : read + fromMemory;
    }

    public bool IsCached(long position) => (_buffer is not null && position >= Volatile.Read(ref _start)) || file.IsCached(position);

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        WriteBuffered();
        file.Write(bytes, position);
    }

    public void Write(IReadOnlyList<ReadOnlyMemory<byte>> buffers, long position)
    {
        WriteBuffered();
        file.Write(buffers, position);
    }

    public void SetLength(long length)
    {
        WriteBuffered();
        file.SetLength(length);
    }

    public void Flush()
    {
        lock (_gate)
        {
            WriteBuffered();
            Free();
        }

        file.Flush();
    }

    /// <summary>No other thread uses the file any more.</summary>
    public void Dispose()
    {
        Free();
        file.Dispose();
    }

    /// <returns>How many bytes at the beginning are left to the file, and how many after them are copied.</returns>
    private (int FromFile, int FromMemory) ReadBuffered(Span<byte> target, long position)
    {
        lock (_gate)
        {
            if (_count == 0) return (target.Length, 0);

            var fromFile = (int)Math.Clamp(_start - position, 0, target.Length);
            var skipped = (int)Math.Clamp(position - _start, 0, _count);
            var fromMemory = Math.Min(_count - skipped, target.Length - fromFile);
            _buffer.AsSpan(skipped, fromMemory).CopyTo(target[fromFile..]);
            return (fromFile, fromMemory);
        }
    }

    private byte[] Grow(int bytes)
    {
        if (_buffer is { } present && present.Length >= bytes) return present;

        var (smaller, grown) = (_buffer, BufferPool<byte>.Shared.Rent(Math.Max(BufferBytesMin, bytes)));
        smaller.AsSpan(0, _count).CopyTo(grown);
        _buffer = grown;
        if (smaller is not null) BufferPool<byte>.Shared.Return(smaller);
        return grown;
    }

    private void Free()
    {
        if (_buffer is { } freed) BufferPool<byte>.Shared.Return(freed);
        (_buffer, _count) = (null, 0);
    }
}
