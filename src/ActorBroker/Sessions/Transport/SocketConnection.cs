using System.Net.Sockets;
using System.Runtime.InteropServices;
using ActorBroker.Scheduling;

namespace ActorBroker.Sessions.Transport;

/// <summary>A client on a TCP socket.</summary>
internal sealed class SocketConnection : IClientConnection, IHalfClosable
{
    /// <summary>The size of one send. It is smaller where the OS does not report acknowledged bytes, because completed sends then measure
    /// the progress.</summary>
    private static readonly int BytesPerSend = OperatingSystem.IsLinux() ? 4 * ByteSizes.MiB : 256 * ByteSizes.KiB;

    /// <summary>Segments up to this size are coalesced, because copying them is cheaper than a vectored send.</summary>
    private const int CopiedBytesMax = 2 * ByteSizes.KiB;

    private const int CoalesceBufferBytes = 64 * ByteSizes.KiB;

    private readonly Socket _socket;
    private readonly SocketReadiness? _readiness;
    private readonly SocketOperation _wait = new();
    private readonly SocketOperation _send = new();
    private readonly List<ArraySegment<byte>> _sending = [];
    private long _bytesSent;

    /// <param name="loops">The event loops that watch the socket for incoming data. If null, the connection waits with .NET's asynchronous
    /// socket operations.</param>
    public SocketConnection(Socket socket, EventLoopGroup? loops = null)
    {
        _socket = socket;
        socket.NoDelay = true;
        socket.Blocking = false;
        InlineCompletions.ApplyIfEnabled(socket);
        (Address, Client) = SocketInfo.NamesOf(socket);
        _readiness = loops?.TryAdd(socket);
    }

    public string Client { get; }

    public string Address { get; }

    public long BytesTaken => SocketInfo.BytesAcknowledged(_socket) ?? Volatile.Read(ref _bytesSent);

    public string? Loss { get; private set; }

    public ValueTask WaitAsync() => _readiness?.WaitAsync() ?? _wait.WaitAsync(_socket);

    public int Receive(Span<byte> buffer)
    {
        _readiness?.BeforeRead();
        var count = _socket.Receive(buffer, SocketFlags.None, out var error);
        _readiness?.AfterRead(filledBuffer: count == buffer.Length);
        if (count > 0)
        {
            return count;
        }

        if (error == SocketError.WouldBlock)
        {
            return ReceiveOutcome.Nothing;
        }

        // The OS reports an error only once, and the wait may have consumed it.
        IsLost(error == SocketError.Success ? _wait.SocketError : error);
        return ReceiveOutcome.End;
    }

    public ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments) =>
        segments.Count == 1 ? SendOneAsync(segments[0]) : SendManyAsync(segments);

    public void CloseSending()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Send);
        }
        catch (SocketException cause)
        {
            Loss ??= cause.SocketErrorCode.ToString();
        }
    }

    public void Dispose()
    {
        _socket.Dispose();
        _readiness?.Dispose();
        _wait.Dispose();
        _send.Dispose();
    }

    /// <summary>The socket nearly always has room for a short response, which then needs no asynchronous operation.</summary>
    private ValueTask<bool> SendOneAsync(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length > CoalesceBufferBytes)
        {
            return SendRestAsync(bytes);
        }

        var sent = _socket.Send(bytes.Span, SocketFlags.None, out var error);
        Volatile.Write(ref _bytesSent, _bytesSent + sent);
        if (error != SocketError.WouldBlock && IsLost(error))
        {
            return new(false);
        }

        return sent == bytes.Length ? new(true) : SendRestAsync(bytes[sent..]);
    }

    private async ValueTask<bool> SendRestAsync(ReadOnlyMemory<byte> rest)
    {
        while (rest.Length > 0)
        {
            if (IsLost(await _send.SendAsync(_socket, rest[..Math.Min(rest.Length, BytesPerSend)]).ConfigureAwait(false)))
            {
                return false;
            }

            rest = rest[Sent()..];
        }

        return true;
    }

    private async ValueTask<bool> SendManyAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
    {
        var copies = BufferPool<byte>.Shared.Rent(CoalesceBufferBytes);
        try
        {
            var (next, offset) = (0, 0);
            while (next < segments.Count)
            {
                (next, offset) = Collect(segments, next, offset, copies);
                while (_sending.Count > 1)
                {
                    if (IsLost(await _send.SendAsync(_socket, _sending).ConfigureAwait(false)))
                    {
                        return false;
                    }

                    Skip(Sent());
                }

                if (_sending is [var last] && !await SendOneAsync(last).ConfigureAwait(false))
                {
                    return false;
                }

                _sending.Clear();
            }

            return true;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(copies);
        }
    }

    private bool IsLost(SocketError error)
    {
        if (error == SocketError.Success)
        {
            return false;
        }

        Loss = error.ToString();
        return true;
    }

    private int Sent()
    {
        var sent = _send.BytesTransferred;
        Volatile.Write(ref _bytesSent, _bytesSent + sent);
        return sent;
    }

    /// <summary>Collects the segments for one send.</summary>
    /// <param name="copies">The buffer into which small segments are coalesced.</param>
    /// <returns>Where the rest begins.</returns>
    private (int Next, int Offset) Collect(IReadOnlyList<ReadOnlyMemory<byte>> segments, int next, int offset, byte[] copies)
    {
        var copied = 0;
        for (var left = BytesPerSend; left > 0 && next < segments.Count;)
        {
            var rest = segments[next][offset..];
            var part = rest[..Math.Min(rest.Length, left)];
            if (part.Length <= CopiedBytesMax && part.Length <= copies.Length - copied)
            {
                part.Span.CopyTo(copies.AsSpan(copied));
                AddCopy(copies, copied, part.Length);
                copied += part.Length;
            }
            else
            {
                Check.That(MemoryMarshal.TryGetArray(part, out var array));
                _sending.Add(array);
            }

            left -= part.Length;
            (next, offset) = part.Length == rest.Length ? (next + 1, 0) : (next, offset + part.Length);
        }

        return (next, offset);
    }

    private void AddCopy(byte[] copies, int at, int count)
    {
        if (_sending.Count > 0 && _sending[^1] is var last && last.Array == copies)
        {
            Check.That(last.Offset + last.Count == at);
            _sending[^1] = new ArraySegment<byte>(copies, last.Offset, last.Count + count);
        }
        else
        {
            _sending.Add(new ArraySegment<byte>(copies, at, count));
        }
    }

    private void Skip(int sent)
    {
        var whole = 0;
        while (whole < _sending.Count && sent >= _sending[whole].Count)
        {
            sent -= _sending[whole++].Count;
        }

        _sending.RemoveRange(0, whole);
        if (sent > 0)
        {
            _sending[0] = _sending[0][sent..];
        }
    }
}
