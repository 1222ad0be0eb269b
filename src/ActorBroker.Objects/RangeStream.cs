using ActorBroker.Log.Files;

namespace ActorBroker.Objects;

/// <summary>A read-only, seekable stream over a source with positional reads.</summary>
internal abstract class RangeStream(long length) : Stream
{
    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    public abstract override int Read(Span<byte> buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => new(Read(buffer.Span));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override long Seek(long offset, SeekOrigin origin) =>
        Position = offset + origin switch { SeekOrigin.Begin => 0, SeekOrigin.Current => Position, SeekOrigin.End => length };

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    protected int Available(int wanted) => (int)Math.Clamp(length - Position, 0, wanted);
}

/// <summary>A part of a file, as the content of an upload. The file stays open.</summary>
internal sealed class LogFileStream(ILogFile file, long start, long length) : RangeStream(length)
{
    public override int Read(Span<byte> buffer)
    {
        var count = Available(buffer.Length);
        if (file.Read(buffer[..count], start + Position) < count)
        {
            throw new EndOfStreamException($"{file.Path} was truncated to less than {start + Length} bytes while it was being read");
        }

        Position += count;
        return count;
    }
}

internal sealed class ObjectStream(IObjectStore store, string name, long length) : RangeStream(length)
{
    public override int Read(Span<byte> buffer) => throw new NotSupportedException("An object can only be read asynchronously.");

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = Available(buffer.Length);
        if (count > 0 && await store.ReadAsync(name, Position, buffer[..count], cancellationToken).ConfigureAwait(false) < count)
        {
            throw ObjectStoreException.TooShort(store, name, Length);
        }

        Position += count;
        return count;
    }
}
