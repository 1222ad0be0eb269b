using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace ActorBroker.Sessions.Transport;

/// <summary>TLS over another connection. For a server, the first wait is the handshake.</summary>
/// <remarks>A read of zero bytes completes when <see cref="SslStream"/> has plaintext, so the read that follows it never waits.</remarks>
internal sealed class TlsConnection : IClientConnection, IHalfClosable
{
    /// <summary>The record type that every client begins with (RFC 8446, 5.1).</summary>
    private const byte Handshake = 22;

    /// <summary>Two records, whose ciphertext fits a pooled array of 32 KiB.</summary>
    private const int EncryptBytes = (2 * TlsRecords.BytesMax) - 256;

    /// <summary>A client that stops reading holds about this much ciphertext.</summary>
    private const int SendBytes = 4 * EncryptBytes;
    private const int InlineReadsPerRecord = 4;

    private static readonly TimeSpan HandshakeMax = TimeSpan.FromSeconds(10);

    private readonly IClientConnection _socket;
    private readonly CiphertextStream _ciphertext;
    private readonly SslStream _stream;
    private readonly Func<SslStream, CancellationToken, Task> _handshake;
    private readonly Func<ReadOnlyMemory<byte>, ValueTask> _encrypt;
    private readonly TimeProvider _clock;
    private Task? _readable;
    private int _unsentBytes;
    private bool _usesTls;
    private bool _isOpen;
    private bool _isEnded;

    /// <param name="handshake">Begins as client or as server.</param>
    /// <param name="clock">Times the handshake out.</param>
    public TlsConnection(IClientConnection socket, Func<SslStream, CancellationToken, Task> handshake, TimeProvider clock)
    {
        (_socket, _handshake, _clock, _encrypt) = (socket, handshake, clock, EncryptAsync);
        _ciphertext = new CiphertextStream(socket);
        _stream = new SslStream(_ciphertext);
    }

    public string Client => _socket.Client;

    public string Address => _socket.Address;

    public long BytesTaken => _socket.BytesTaken;

    public string? Loss { get; private set; }

    public string? Refusal { get; private set; }

    public X509Certificate2? Certificate => _isOpen ? _stream.RemoteCertificate as X509Certificate2 : null;

    /// <summary>Completes, without an exception, when there is plaintext or the connection has ended.</summary>
    private Task Readable => _readable ??= DecryptAsync();

    /// <summary>A client's handshake, before anything is sent.</summary>
    /// <exception cref="IOException">It failed; the message says why.</exception>
    public async Task OpenAsync(CancellationToken cancel)
    {
        try
        {
            await HandshakeAsync(cancel).ConfigureAwait(false);
        }
        catch (Exception cause) when (IsConnectionFailure(cause))
        {
            throw new IOException(Explain(cause), cause);
        }
    }

    public ValueTask WaitAsync() => new(Readable);

    public int Receive(Span<byte> buffer)
    {
        var total = 0;
        try
        {
            while (total < buffer.Length && Readable.IsCompletedSuccessfully && !_isEnded)
            {
                var count = _stream.Read(buffer[total..]);
                (total, _isEnded, _readable) = (total + count, count == 0, count == 0 ? _readable : null);
            }
        }
        catch (Exception cause) when (IsConnectionFailure(cause))
        {
            End(cause);
        }

        return total == 0 && Readable.IsCompleted && _isEnded ? ReceiveOutcome.End : total;
    }

    public async ValueTask<bool> SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
    {
        var record = BufferPool<byte>.Shared.Rent(TlsRecords.BytesMax);
        try
        {
            await TlsRecords.WriteAsync(segments, record, _encrypt).ConfigureAwait(false);
            await FlushAsync().ConfigureAwait(false);
            return true;
        }
        catch (Exception cause) when (IsConnectionFailure(cause))
        {
            Loss ??= Explain(cause);
            return false;
        }
        finally
        {
            BufferPool<byte>.Shared.Return(record);
        }
    }

    public void CloseSending() => (_socket as IHalfClosable)?.CloseSending();

    public void Dispose()
    {
        _socket.Dispose();
        _stream.Dispose();
        _ciphertext.Dispose();
    }

    private static bool IsConnectionFailure(Exception cause) =>
        cause is IOException or AuthenticationException or SocketException or OperationCanceledException or InvalidOperationException;

    private async Task DecryptAsync()
    {
        try
        {
            if (_isOpen || await AcceptAsync().ConfigureAwait(false))
            {
                _ciphertext.InlineReadsLeft = InlineReadsPerRecord;
                await _stream.ReadAsync(Memory<byte>.Empty).ConfigureAwait(false);
            }
        }
        catch (Exception cause) when (IsConnectionFailure(cause))
        {
            End(cause);
        }
    }

    private async Task<bool> AcceptAsync()
    {
        using var end = new CancellationTokenSource(HandshakeMax, _clock);
        await _ciphertext.ReadAsync(Memory<byte>.Empty, end.Token).ConfigureAwait(false);
        _usesTls = _ciphertext.Peek() == Handshake;
        if (_usesTls)
        {
            await HandshakeAsync(end.Token).ConfigureAwait(false);
        }
        else
        {
            (_isEnded, Refusal) = (true, _ciphertext.Peek() is null ? null : "it does not speak TLS (security.protocol=SSL)");
        }

        return _isOpen;
    }

    private async Task HandshakeAsync(CancellationToken cancel)
    {
        try
        {
            await _handshake(_stream, cancel).ConfigureAwait(false);
        }
        catch (AuthenticationException)
        {
            // Send the TLS alert, which tells a client that is still connected why it was rejected.
            await _ciphertext.FlushAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }

        (_isOpen, _ciphertext.SendsOnFlush) = (true, false);
    }

    private async ValueTask EncryptAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            if (_unsentBytes >= SendBytes)
            {
                await FlushAsync().ConfigureAwait(false);
            }

            var count = Math.Min(bytes.Length, EncryptBytes);
            await _stream.WriteAsync(bytes[..count]).ConfigureAwait(false);
            _unsentBytes += count;
            bytes = bytes[count..];
        }
    }

    private Task FlushAsync()
    {
        _unsentBytes = 0;
        return _ciphertext.SendAsync();
    }

    private void End(Exception cause)
    {
        _isEnded = true;
        Loss ??= Explain(cause);

        // A disconnect is not a rejection: clients drop their bootstrap connections, and load balancers their probes.
        Refusal = !_isOpen && cause is (AuthenticationException or OperationCanceledException) ? Loss : null;
    }

    private string Explain(Exception cause) => cause switch
    {
        _ when _isOpen => cause.Message,
        OperationCanceledException => $"its TLS handshake took longer than {HandshakeMax.TotalSeconds} s",
        AuthenticationException => $"the TLS handshake failed: {cause.GetBaseException().Message}",
        _ when _usesTls => $"it disconnected during the TLS handshake: {cause.Message}",
        _ => $"it disconnected during the TLS handshake, or does not speak TLS: {cause.Message}",
    };
}
