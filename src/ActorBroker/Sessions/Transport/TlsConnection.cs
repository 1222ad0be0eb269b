using System.Buffers;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Sessions.Transport;

/// <summary>The other end of a TCP socket, behind TLS. For a server, the first wait is the handshake.</summary>
/// <param name="handshake">Begins as client or as server.</param>
/// <param name="clock">Measures how long the handshake takes.</param>
internal sealed class TlsConnection(Socket socket, Func<SslStream, CancellationToken, Task> handshake, TimeProvider clock) : IClientConnection
{
    private const int BufferBytes = 64 * ByteSizes.KiB;

    /// <summary>With its header and what encryption adds (RFC 5246, 6.2.3).</summary>
    private const int RecordBytesMax = TlsRecords.BytesMax + 2048 + 5;

    /// <summary>What every client begins with: the type of a record (RFC 8446, 5.1).</summary>
    private const byte Handshake = 22;

    private static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    private readonly SslStream _stream = new(Under(socket));
    private readonly byte[] _first = new byte[1];
    private byte[]? _buffer;
    private int _start;
    private int _end;
    private bool _isOpen;
    private bool _isEnded;
    private long _taken;

    public string Client { get; } = SocketFacts.NamesOf(socket).Client;

    public string Address { get; } = SocketFacts.NamesOf(socket).Address;

    public long BytesTaken => SocketFacts.BytesAcknowledged(socket) ?? Volatile.Read(ref _taken);

    public string? Loss { get; private set; }

    public string? Refusal { get; private set; }

    public X509Certificate2? Certificate => _isOpen ? _stream.RemoteCertificate as X509Certificate2 : null;

    /// <summary>Shakes hands, as a client does before anything is sent.</summary>
    /// <exception cref="IOException">It did not come about; the message says why.</exception>
    public async Task OpenAsync(CancellationToken cancel)
    {
        try
        {
            await ShakeHandsAsync(cancel).ConfigureAwait(false);
        }
        catch (Exception cause) when (IsLoss(cause))
        {
            throw new IOException(Explain(cause), cause);
        }
    }

    public async ValueTask WaitAsync()
    {
        if (_start < _end || _isEnded)
        {
            return;
        }

        try
        {
            if (!_isOpen)
            {
                using var end = new CancellationTokenSource(HandshakeMax, clock);
                _isEnded = await socket.ReceiveAsync(_first, SocketFlags.Peek, end.Token).ConfigureAwait(false) == 0;
                if (_isEnded || _first[0] != Handshake)
                {
                    (_isEnded, Refusal) = (true, _isEnded ? null : "it does not speak TLS (security.protocol=SSL)");
                    return;
                }

                await ShakeHandsAsync(end.Token).ConfigureAwait(false);
            }

            await _stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);    // a connection that is quiet has no buffer
            _buffer ??= ArrayPool<byte>.Shared.Rent(BufferBytes);
            (_start, _end) = (0, await _stream.ReadAsync(_buffer).ConfigureAwait(false));
            _isEnded = _end == 0;

            // Records that are there already go along: each turn of the session wakes a thread.
            while (!_isEnded && _end is >= TlsRecords.BytesMax and < BufferBytes && socket.Available >= RecordBytesMax)
            {
                var count = await _stream.ReadAsync(_buffer.AsMemory(_end)).ConfigureAwait(false);
                (_end, _isEnded) = (_end + count, count == 0);
            }
        }
        catch (Exception cause) when (IsLoss(cause))
        {
            _isEnded = true;
            Loss ??= Explain(cause);
            // Who hangs up is not refused: clients do so with what they have dialled to begin with, and load balancers with all.
            Refusal = !_isOpen && cause is (AuthenticationException or OperationCanceledException) ? Loss : null;
        }
    }

    public int Receive(Span<byte> buffer)
    {
        if (_start == _end)
        {
            return _isEnded ? ReceiveOutcome.End : ReceiveOutcome.Nothing;
        }

        var count = Math.Min(_end - _start, buffer.Length);
        _buffer.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        if (_start == _end)
        {
            ArrayPool<byte>.Shared.Return(_buffer!);
            _buffer = null;
        }

        return count;
    }

    public async ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
    {
        var record = ArrayPool<byte>.Shared.Rent(TlsRecords.BytesMax);
        try
        {
            await TlsRecords.WriteAsync(segments, record, WriteAsync).ConfigureAwait(false);
            return true;
        }
        catch (Exception cause) when (IsLoss(cause))
        {
            Loss ??= Explain(cause);
            return false;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(record);
        }
    }

    /// <summary>Whoever waits notices, and gives the buffer back; a buffer that somebody may still fill is left to the garbage collector.</summary>
    public void Dispose() => _stream.Dispose();

    private async Task ShakeHandsAsync(CancellationToken cancel)
    {
        await handshake(_stream, cancel).ConfigureAwait(false);
        _isOpen = true;
    }

    private async ValueTask WriteAsync(ReadOnlyMemory<byte> bytes)
    {
        await _stream.WriteAsync(bytes).ConfigureAwait(false);
        Volatile.Write(ref _taken, _taken + bytes.Length);
    }

    private static NetworkStream Under(Socket socket)
    {
        socket.NoDelay = true;
#pragma warning disable RS0030 // the real network behind the interface
        return new NetworkStream(socket, ownsSocket: true);
#pragma warning restore RS0030
    }

    private static bool IsLoss(Exception cause) => cause is IOException or AuthenticationException or ObjectDisposedException or SocketException or OperationCanceledException or InvalidOperationException;

    private string Explain(Exception cause) => cause switch
    {
        _ when _isOpen => cause.InnerException is SocketException lost ? lost.SocketErrorCode.ToString() : cause.Message,
        OperationCanceledException => $"its TLS handshake took longer than {HandshakeMax.TotalSeconds} s",
        AuthenticationException => $"the TLS handshake failed: {cause.InnerException?.Message ?? cause.Message}",
        _ when _first[0] == Handshake => $"it disconnected during the TLS handshake: {cause.Message}",
        _ => $"it disconnected during the TLS handshake, or does not speak TLS: {cause.Message}",
    };
}
