using System.Buffers.Binary;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Cli.Bench;

/// <summary>A blocking connection: one thread sends and then waits for the responses, without tasks or thread pool wake-ups. Received data
/// stays in one buffer, which grows to the largest frame.</summary>
/// <remarks>Not thread-safe, except for disposal, which ends a blocked call with a <see cref="ConnectionException"/>.</remarks>
internal sealed class RawConnection : IDisposable
{
    /// <summary>Far above the size of any requested response.</summary>
    public const int FrameBytesMax = 512 * ByteSizes.MiB;

    private const int FirstBufferBytes = 64 * ByteSizes.KiB;
    private static readonly TimeSpan PollMax = TimeSpan.FromMilliseconds(100);    // bounds the time to notice a disposal
    private readonly Socket _socket;
    private readonly BrokerVersions _versions;
    private readonly TimeSpan _timeout;
    private SslStream? _tls;
    private byte[] _buffer = new byte[FirstBufferBytes];
    private int _begin;    // start of the received data that is not consumed yet
    private int _end;
    private volatile bool _isDisposed;

    private RawConnection(BrokerAddress broker, BrokerVersions versions, Socket socket, TimeSpan timeout) =>
        (Broker, _versions, _socket, _timeout) = (broker, versions, socket, timeout);

    public BrokerAddress Broker { get; }

    /// <summary>Connects. Versions are those that another connection to this broker agreed on.</summary>
    /// <exception cref="ConnectionException">The connection fails or times out.</exception>
    public static RawConnection Open(
        BrokerAddress broker, BrokerVersions versions, AdminOptions options, CancellationToken cancellationToken)
    {
#pragma warning disable RS0030 // a load generator blocks on its connections
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp)
#pragma warning restore RS0030
        {
            NoDelay = true,
            SendTimeout = (int)options.RequestTimeout.TotalMilliseconds,
            ReceiveTimeout = (int)options.RequestTimeout.TotalMilliseconds,
        };
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(options.ConnectTimeout);
        using var closing = limit.Token.Register(socket.Dispose);
        try
        {
            socket.Connect(broker.Host, broker.Port);    // an asynchronous connect would take the socket out of blocking mode
            return new RawConnection(broker, versions, socket, options.RequestTimeout);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            socket.Dispose();
            cancellationToken.ThrowIfCancellationRequested();
            throw new ConnectionException(
                broker, limit.IsCancellationRequested ? $"no connection within {options.ConnectTimeout.TotalSeconds} s" : failure.Message,
                failure);
        }
    }

    /// <summary>Performs the TLS handshake and SASL authentication, if configured. Call it first.
    /// The connection never re-authenticates, so a run must end before its token expires.</summary>
    /// <exception cref="ConnectionException">The handshake or the authentication fails.</exception>
    public async Task AuthenticateAsync(ClientSecurity security, CancellationToken cancellationToken)
    {
        try
        {
            if (security.UsesTls) StartTls(security);
            if (security.Mechanism is not null)
            {
                var token = await SaslClient.TokenAsync(security, cancellationToken);
                await SaslClient.RunAsync(request => Task.FromResult(Request(request)), security, token);
            }
        }
        catch (Exception failure) when (failure is IOException or AuthenticationException or ConnectionLostException)
        {
            throw Failed(failure);
        }
    }

    /// <exception cref="CliException">The broker does not support the API.</exception>
    public short VersionOf(ApiKey key) =>
        _versions.Choose(key) ?? throw new CliException($"broker {Broker} does not serve {key} in a version known here");

    /// <summary>Sends whole frames.</summary>
    public void Send(ReadOnlySpan<byte> frames)
    {
        try
        {
            if (_tls is not null) _tls.Write(frames);
            else while (!frames.IsEmpty) frames = frames[_socket.Send(frames)..];
        }
        catch (Exception failure) when (failure is SocketException or IOException or ObjectDisposedException)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Waits until something can be received, or the connection has ended.</summary>
    /// <param name="atMost">Rounded up to whole milliseconds, and limited to <see cref="PollMax"/>, so callers must loop.</param>
    public bool WaitForResponse(TimeSpan atMost)
    {
        if (_end > _begin) return true;
        var milliseconds = Math.Clamp(Math.Ceiling(atMost.TotalMilliseconds), 1, PollMax.TotalMilliseconds);
        try
        {
            return _socket.Poll(TimeSpan.FromMilliseconds(milliseconds), SelectMode.SelectRead);
        }
        catch (Exception failure) when (failure is SocketException or ObjectDisposedException)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Takes the next response, without its length prefix, if it is completely buffered. Valid until
    /// <see cref="Receive"/>.</summary>
    public bool TryTake(out ReadOnlyMemory<byte> frame)
    {
        frame = default;

        // Look peeks at the length prefix, and reports whether a complete frame has arrived.
        switch (FrameReader.Look(_buffer.AsSpan(_begin, _end - _begin), FrameBytesMax, out var length))
        {
            case FrameOutcome.Frame:
                frame = _buffer.AsMemory(_begin + FrameReader.LengthBytes, length);
                _begin += FrameReader.LengthBytes + length;
                return true;
            case FrameOutcome.Incomplete:
                return false;
            default:
                throw new ConnectionException(Broker, $"its response claims {length} bytes: is it a Kafka listener?");
        }
    }

    /// <summary>Blocks until a response arrives, and returns it. Valid until the next call.</summary>
    /// <exception cref="ConnectionException">The connection closed or timed out.</exception>
    public ReadOnlyMemory<byte> Receive()
    {
        ReadOnlyMemory<byte> frame;
        while (!TryTake(out frame)) ReceiveMore();
        return frame;
    }

    public void Dispose()
    {
        _isDisposed = true;
        _socket.Dispose();
        _tls?.Dispose();
    }

    private void StartTls(ClientSecurity security)
    {
#pragma warning disable RS0030 // a load generator blocks on its connections
        _tls = new SslStream(new NetworkStream(_socket));
#pragma warning restore RS0030
        _tls.AuthenticateAsClient(TlsSocket.OptionsFor(Broker.Host, security));
    }

    private IResponse Request(IRequest request)
    {
        var version = VersionOf(request.Api);
        using var writer = new WireWriter();
        RequestEncoder.Encode(writer, version, 0, CommandLine.Name, request);
        Send(writer.ToArray());
        var reader = new WireReader(Receive());
        return ResponseDecoder.Decode(request.Api, version, ref reader, out _)
            ?? throw new ConnectionException(Broker, $"its response to {request.Api} cannot be read");
    }

    private void ReceiveMore()
    {
        MakeRoom();
        try
        {
            var count = _tls?.Read(_buffer.AsSpan(_end)) ?? _socket.Receive(_buffer.AsSpan(_end));
            if (count == 0) throw new ConnectionException(Broker, "it closed the connection");
            _end += count;
        }
        catch (Exception failure) when (failure is SocketException or IOException or ObjectDisposedException)
        {
            throw Failed(failure);
        }
    }

    /// <summary>Makes room for the rest of the current frame. Buffered bytes are moved only if it would not fit otherwise.</summary>
    private void MakeRoom()
    {
        var waiting = _end - _begin;
        if (waiting == 0) (_begin, _end) = (0, 0);
        var frameBytes = waiting < FrameReader.LengthBytes
            ? FirstBufferBytes / 2
            : FrameReader.LengthBytes + BinaryPrimitives.ReadInt32BigEndian(_buffer.AsSpan(_begin));
        if (_begin + frameBytes <= _buffer.Length && _end < _buffer.Length) return;
        var target = frameBytes <= _buffer.Length
            ? _buffer
            : new byte[(int)System.Numerics.BitOperations.RoundUpToPowerOf2((uint)frameBytes)];
        Buffer.BlockCopy(_buffer, _begin, target, 0, waiting);
        (_buffer, _begin, _end) = (target, 0, waiting);
    }

    private ConnectionException Failed(Exception failure) => failure switch
    {
        _ when _isDisposed => new ConnectionException(Broker, "the connection was closed", failure),
        IOException { InnerException: SocketException cause } => Failed(cause),
        SocketException { SocketErrorCode: SocketError.TimedOut or SocketError.WouldBlock } =>
            new ConnectionException(
                Broker, $"no response within {_timeout.TotalSeconds} s: raise --timeout, or look at the broker's log", failure),
        _ => new ConnectionException(Broker, failure.Message, failure),
    };
}
