using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace ActorBroker.Sessions.Transport;

/// <summary>The stream under TLS. It moves many records per system call, and holds no buffer while the connection is idle.</summary>
/// <remarks>One reader and one sender at a time. Writes are only queued. Buffers in use at disposal are left to the collector.</remarks>
internal sealed class CiphertextStream(IClientConnection socket) : Stream
{
    private const int ReceiveBytes = 64 * ByteSizes.KiB;

    /// <summary>The size of a read that follows a full one.</summary>
    private const int BulkReceiveBytes = 4 * ReceiveBytes;

    /// <summary>A record's header ends with the 16-bit length of its body (RFC 8446, 5.1).</summary>
    private const int HeaderBytes = 5;

    /// <summary>Concurrent, because a read can write too: it queues the response to a TLS key update for the next send.</summary>
    private readonly ConcurrentQueue<ReadOnlyMemory<byte>> _written = [];
    private readonly List<ReadOnlyMemory<byte>> _sending = [];
    private ArraySegment<byte> _received;
    private int _lastReadBytes;
    private int _headerLeft = HeaderBytes;
    private int _bodyLeft;

    /// <summary>Only the handshake sends by flushing. Later, a reader's flush would race with the sender.</summary>
    public bool SendsOnFlush { get; set; } = true;

    /// <summary>How many more socket reads may run on the thread that found the socket readable. Later reads move to the thread pool, so
    /// that neither a handshake nor a flood of empty TLS records blocks an event loop.</summary>
    public int InlineReadsLeft { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    /// <summary>The next byte, after a read of zero bytes; null at the end of the stream.</summary>
    public byte? Peek() => _received.Count > 0 ? _received[0] : null;

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _received.Count > 0 ? new(Take(buffer.Span)) : ReceiveAsync(buffer, cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => throw new IOException("TLS renegotiation is not supported");

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        var copy = BufferPool<byte>.Shared.Rent(buffer.Length);
        buffer.CopyTo(copy);
        _written.Enqueue(copy.AsMemory(0, buffer.Length));
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        Write(buffer.Span);
        return ValueTask.CompletedTask;
    }

    /// <summary>Sends all queued records.</summary>
    /// <exception cref="IOException">The connection is lost.</exception>
    public async Task SendAsync()
    {
        while (_written.TryDequeue(out var records))
        {
            _sending.Add(records);
        }

        var send = socket.SendAsync(_sending);
        var hasWaited = !send.IsCompleted;
        if (!await send.ConfigureAwait(false))
        {
            throw new IOException(socket.Loss);
        }

        foreach (var records in _sending)
        {
            Check.That(MemoryMarshal.TryGetArray(records, out var rented));
            BufferPool<byte>.Shared.Return(rented.Array!);
        }

        _sending.Clear();
        if (hasWaited)
        {
            await ToThreadPool();    // the runtime's one socket thread must not encrypt for all slow readers
        }
    }

    public override Task FlushAsync(CancellationToken cancellationToken) =>
        SendsOnFlush ? SendAsync().WaitAsync(cancellationToken) : Task.CompletedTask;

    public override void Flush()
    {
    }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    private static ConfiguredTaskAwaitable ToThreadPool() => Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancel)
    {
        while (true)
        {
            if (_lastReadBytes < TlsRecords.BytesMax)
            {
                var wait = socket.WaitAsync();
                await (cancel.CanBeCanceled ? new(wait.AsTask().WaitAsync(cancel)) : wait).ConfigureAwait(false);
            }

            if (InlineReadsLeft > 0)
            {
                InlineReadsLeft--;
            }
            else
            {
                await ToThreadPool();
            }

            cancel.ThrowIfCancellationRequested();
            var rented = BufferPool<byte>.Shared.Rent(_lastReadBytes >= ReceiveBytes ? BulkReceiveBytes : ReceiveBytes);
            var count = _lastReadBytes = socket.Receive(rented);
            InlineReadsLeft -= (count - 1) / ReceiveBytes;    // a bulk read counts as several
            if (count > 0)
            {
                _received = new(rented, 0, count);
                return Take(buffer.Span);
            }

            BufferPool<byte>.Shared.Return(rented);
            if (count == ReceiveOutcome.End)
            {
                return socket.Loss is { } loss ? throw new IOException(loss) : 0;
            }
        }
    }

    /// <summary>A read ends with its record, because <c>SslStream</c> would copy a partial next one once more to make room.</summary>
    /// <returns>How many of the bytes belong to the current record.</returns>
    private int AdvanceInRecord(ReadOnlySpan<byte> bytes)
    {
        var header = Math.Min(_headerLeft, bytes.Length);
        foreach (var next in bytes[..header])
        {
            _bodyLeft = (ushort)((_bodyLeft << 8) | next);
        }

        var body = Math.Min(_bodyLeft, bytes.Length - header);
        _bodyLeft -= body;
        _headerLeft = _headerLeft == header && _bodyLeft == 0 ? HeaderBytes : _headerLeft - header;
        return header + body;
    }

    private int Take(Span<byte> buffer)
    {
        var count = AdvanceInRecord(_received.AsSpan(0, Math.Min(buffer.Length, _received.Count)));
        _received.AsSpan(0, count).CopyTo(buffer);
        _received = _received[count..];
        if (_received.Count == 0)
        {
            BufferPool<byte>.Shared.Return(_received.Array!);
            _received = default;
        }

        return count;
    }
}
