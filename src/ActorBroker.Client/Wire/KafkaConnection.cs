using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Client.Wire;

/// <summary>One connection to a broker. Requests are pipelined, and responses arrive in request order.</summary>
/// <remarks>Thread-safe. It runs a write loop and a read loop. After the first error every request fails, and a new connection is
/// needed.</remarks>
internal sealed class KafkaConnection : IDisposable
{
    /// <summary>Failure reason: the broker negotiated versions, then closed the connection at the first request.</summary>
    public const string Starting =
        "it has closed the connection at the first request: it is starting, or requires authentication (security.protocol)";

    /// <summary>Failure reason: closed before any response, as a TLS listener does with a plaintext client.</summary>
    public const string ClosedWithoutResponse = "it has closed the connection without a response";

    /// <summary>Failure reason: closed after it had served requests.</summary>
    public const string Closed = "it has closed the connection";

    /// <summary>The TCP connection was accepted, but TLS, version negotiation or authentication exceeded the connect timeout.</summary>
    public const string HandshakeTimedOut = "the handshake timed out";

    private const int FrameBytesMax = ByteSizes.GiB;
    private const int FirstFrameBytesMax = ByteSizes.MiB;    // another protocol's first bytes decode as a larger length
    private const int SentAtOnceMax = ByteSizes.MiB;
    private const int ReceiveBytes = 4 * ByteSizes.KiB;

    /// <summary>The first request of a connection, to which every broker responds at once.</summary>
    public static readonly ApiVersionsRequest VersionsRequest = new() { ClientSoftwareName = "actorbroker", ClientSoftwareVersion = "1.0" };

    private readonly IBrokerSocket _socket;
    private readonly string _clientId;
    private readonly Channel<InFlightRequest> _toWrite = Channel.CreateUnbounded<InFlightRequest>(
        new UnboundedChannelOptions { SingleReader = true });
    private readonly ConcurrentQueue<InFlightRequest> _inFlight = new();
    private readonly TaskCompletionSource<ConnectionLostException> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private BrokerVersions _versions = BrokerVersions.BeforeNegotiation(3);
    private int _lastCorrelationId;
    private bool _hasNegotiated;
    private bool _hasServed;    // a request after ApiVersions has had its response

    private KafkaConnection(IBrokerSocket socket, BrokerAddress address, string clientId) =>
        (_socket, Address, _clientId) = (socket, address, clientId);

    public BrokerAddress Address { get; }

    /// <summary>The API versions that the broker supports.</summary>
    public BrokerVersions Versions => Volatile.Read(ref _versions);

    /// <summary>Supplies a buffer of at least the given size for a response, which keeps slices of it. If null, buffers are
    /// allocated.</summary>
    /// <remarks>Only for an unshared connection. Set it while no request is in flight.</remarks>
    public Func<int, byte[]>? ResponseBuffer { get; set; }

    /// <summary>Null if <see cref="CloseIfMisrouted"/> does nothing. Set it before the connection is shared.</summary>
    public MisroutingDetector? Misrouting { get; set; }

    /// <summary>Completes with the reason when the connection closes.</summary>
    public Task<ConnectionLostException> Ended => _ended.Task;

    /// <summary>Connects, negotiates versions, and authenticates if configured.</summary>
    /// <param name="clock">Times re-authentication; null for the system's.</param>
    /// <exception cref="ConnectionLostException">The connection, handshake or authentication failed.</exception>
    public static async Task<KafkaConnection> OpenAsync(
        IBrokerNetwork network, BrokerAddress address, string clientId, ClientSecurity security, CancellationToken cancellationToken,
        TimeProvider? clock = null)
    {
        KafkaConnection? connection = null;
        IBrokerSocket? socket = null;
        try
        {
            if (network is AkkaContactNetwork contacts)
            {
                address = await contacts.ResolveAsync(address, cancellationToken).ConfigureAwait(false);
            }

            socket = await network.ConnectAsync(address, cancellationToken).ConfigureAwait(false);
            connection = new KafkaConnection(
                security.UsesTls
                    ? await TlsSocket.OpenAsync(socket, address.Host, security, cancellationToken).ConfigureAwait(false)
                    : socket, address, clientId);
            _ = connection.WriteAsync();
            _ = connection.ReadAsync();
            await connection.NegotiateVersionsAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            if (security.Mechanism is not null)
            {
                var token = await SaslClient.TokenAsync(security, cancellationToken).ConfigureAwait(false);
                var lifetime = await SaslClient.RunAsync(request => connection.RequestAsync<IResponse>(request), security, token)
                    .WaitAsync(cancellationToken).ConfigureAwait(false);
                if (lifetime > TimeSpan.Zero)
                {
                    _ = new Reauthentication(connection, clientId, security, clock ?? TimeProvider.System).RunAsync(lifetime);
                }
            }

            return connection;
        }
        catch (Exception cause)
        {
            connection?.Dispose();
            throw cause switch
            {
                ConnectionLostException => cause,

                // Cancellation may dispose the socket, and so surface as another exception.
                _ when cause is OperationCanceledException || cancellationToken.IsCancellationRequested =>
                    new ConnectionLostException(
                        socket is null ? "no response" : $"{HandshakeTimedOut}: {NoResponseHint(security)}", cause: cause),
                _ => new ConnectionLostException(cause.Message, cause: cause),
            };
        }
    }

    /// <summary>A hint for the error message about an address that has never responded.</summary>
    public static string NoResponseHint(ClientSecurity security) => $"is it a Kafka broker, with{(security.UsesTls ? "" : "out")} TLS?";

    /// <summary>Sends a request.</summary>
    /// <param name="done">Called once on a connection thread, with the response or the failure. It must not block.</param>
    /// <param name="hasResponse">False for Produce with acks=0.</param>
    /// <param name="clientId">Null for the connection's client ID.</param>
    public void Send(
        IRequest request, Action<IResponse?, Exception?> done, bool hasResponse = true, string? clientId = null,
        Func<int, byte[]>? responseBuffer = null) =>
        Send(new InFlightRequest(request, hasResponse, done) { ClientId = clientId ?? _clientId, ResponseBuffer = responseBuffer });

    public void Send(InFlightRequest pending)
    {
        if (!_toWrite.Writer.TryWrite(pending))
        {
            pending.Fail(_ended.Task.Result);
        }
    }

    /// <param name="clientId">Null for the connection's client ID.</param>
    /// <exception cref="ConnectionLostException">The connection closed before the response.</exception>
    /// <exception cref="NotSupportedException">The broker does not serve this API.</exception>
    public Task<T> RequestAsync<T>(IRequest request, string? clientId = null, Func<int, byte[]>? responseBuffer = null)
        where T : IResponse
    {
        var reply = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Send(request, InFlightRequest.Completing(reply), clientId: clientId, responseBuffer: responseBuffer);
        return reply.Task;
    }

    /// <summary>Closes the connection if it seems to have reached the wrong broker, so that the next one resolves the address again. A
    /// connection with a request in flight stays open, because that request's outcome would be lost.</summary>
    /// <param name="error">The error of a request that the metadata has routed to this broker.</param>
    public void CloseIfMisrouted(SessionError error)
    {
        if (Misrouting?.Record(error) == true && _inFlight.IsEmpty)
        {
            End(new ConnectionLostException(
                $"it has returned {error} for {MisroutingDetector.Limit.TotalSeconds} s, so its address may have led to another broker"));
        }
    }

    /// <summary>Closes the connection, and fails its requests.</summary>
    public void End(ConnectionLostException why)
    {
        if (!_ended.TrySetResult(why))
        {
            return;
        }

        _toWrite.Writer.TryComplete();
        _socket.Dispose();
        FailInFlight();
    }

    public void Dispose() => End(new ConnectionLostException("the client has closed the connection"));

    private async Task NegotiateVersionsAsync()
    {
        var response = await RequestAsync<ApiVersionsResponse>(VersionsRequest).ConfigureAwait(false);
        if ((ErrorCode)response.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            Volatile.Write(ref _versions, BrokerVersions.BeforeNegotiation(0));
            response = await RequestAsync<ApiVersionsResponse>(VersionsRequest).ConfigureAwait(false);
        }

        if (response.ErrorCode != 0)
        {
            throw new ConnectionLostException($"it refuses this client: {(ErrorCode)response.ErrorCode}");
        }

        Volatile.Write(ref _versions, BrokerVersions.From(response));
        Volatile.Write(ref _hasNegotiated, true);
    }

    private async Task WriteAsync()
    {
        await WriteAsync(_toWrite.Reader).ConfigureAwait(false);

        // Fail the requests that were written or queued while the connection was closing.
        FailInFlight();
        while (_toWrite.Reader.TryRead(out var pending))
        {
            pending.Fail(_ended.Task.Result);
        }
    }

    /// <summary>The write loop: encodes and sends the queued requests, several per socket write.</summary>
    private async Task WriteAsync(ChannelReader<InFlightRequest> queue)
    {
        List<WireWriter> frames = [];
        List<ReadOnlyMemory<byte>> segments = [];
        List<InFlightRequest> withoutResponse = [];
        try
        {
            while (await queue.WaitToReadAsync().ConfigureAwait(false))
            {
                ChannelReader<InFlightRequest>? sequel = null;
                for (var bytes = 0; bytes < SentAtOnceMax && sequel is null && queue.TryRead(out var pending);)
                {
                    sequel = pending.Sequel;
                    if (Encode(pending) is { } frame)
                    {
                        (pending.HasResponse ? (Action<InFlightRequest>)_inFlight.Enqueue : withoutResponse.Add)(pending);
                        frames.Add(frame);
                        frame.AddTo(segments);
                        bytes += frame.Length;
                    }
                }

                if (segments.Count > 0)
                {
                    await _socket.SendAsync(segments).ConfigureAwait(false);
                }

                frames.ForEach(frame => frame.Dispose());
                withoutResponse.ForEach(pending => pending.Written());
                frames.Clear();
                segments.Clear();
                withoutResponse.Clear();
                if (sequel is not null)
                {
                    await WriteAsync(sequel).ConfigureAwait(false);
                }
            }
        }
        catch (IOException cause)
        {
            var why = Lost(cause);
            withoutResponse.ForEach(pending => pending.Fail(why));
            End(why);
        }
    }

    /// <returns>Null if the broker lacks the API. The request has then been failed.</returns>
    private WireWriter? Encode(InFlightRequest pending)
    {
        if (Volatile.Read(ref _versions).Choose(pending.Request) is not { } version)
        {
            pending.Fail(new NotSupportedException($"the broker does not serve {pending.Request.Api} in a version that this client knows"));
            return null;
        }

        (pending.Version, pending.CorrelationId) = (version, ++_lastCorrelationId);
        var frame = new WireWriter();
        RequestEncoder.Encode(frame, version, pending.CorrelationId, pending.ClientId, pending.Request);
        return frame;
    }

    private async Task ReadAsync()
    {
        var buffer = new byte[ReceiveBytes];
        var (start, end) = (0, 0);
        try
        {
            while (true)
            {
                while (end - start < FrameReader.LengthBytes)
                {
                    buffer.AsSpan(start, end - start).CopyTo(buffer);
                    (start, end) = (0, end - start);
                    end += await ReceiveAsync(buffer.AsMemory(end)).ConfigureAwait(false);
                }

                var length = LengthAt(buffer.AsSpan(start));
                start += FrameReader.LengthBytes;
                var supply = (_inFlight.TryPeek(out var next) ? next.ResponseBuffer : null) ?? ResponseBuffer;
                var frame = (supply?.Invoke(length) ?? GC.AllocateUninitializedArray<byte>(length)).AsMemory(0, length);
                var received = Math.Min(end - start, length);
                buffer.AsSpan(start, received).CopyTo(frame.Span);
                start += received;
                while (received < length)
                {
                    received += await ReceiveAsync(frame[received..]).ConfigureAwait(false);
                }

                CompleteNext(frame);
            }
        }
        catch (IOException cause)
        {
            End(Lost(cause));
        }
    }

    private int LengthAt(ReadOnlySpan<byte> bytes)
    {
        var length = BinaryPrimitives.ReadInt32BigEndian(bytes);
        return length >= sizeof(int) && length <= (Volatile.Read(ref _hasNegotiated) ? FrameBytesMax : FirstFrameBytesMax)
            ? length
            : throw new InvalidResponseException(
                $"its response claims {length} bytes: is it a Kafka listener? A client without TLS (security.protocol) needs one "
                    + "without TLS");
    }

    private void CompleteNext(ReadOnlyMemory<byte> frame)
    {
        if (!_inFlight.TryDequeue(out var pending))
        {
            throw new InvalidResponseException("it sent an unexpected response");
        }

        _hasServed |= Volatile.Read(ref _hasNegotiated);
        if (pending.Complete(frame) is { } wrong)
        {
            pending.Fail(new ConnectionLostException(wrong));
            throw new InvalidResponseException(wrong);
        }
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        var count = await _socket.ReceiveAsync(buffer).ConfigureAwait(false);
        return count > 0 ? count : throw new ClosedException();
    }

    /// <summary>Translates an I/O error into a reason that the user can act on.</summary>
    private ConnectionLostException Lost(IOException cause)
    {
        var hasNegotiated = Volatile.Read(ref _hasNegotiated);
        // A peer that closes with unread data resets the connection.
        var isClosed = cause is ClosedException
            || cause.InnerException
                is SocketException
            {
                SocketErrorCode: SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.Shutdown,
            };
        var reason = !isClosed ? cause.Message
            : !hasNegotiated
            ? $"{ClosedWithoutResponse}: does it want {(_socket is TlsSocket ? "a client certificate that it trusts" : "TLS")}, "
                + "or do connections from here come faster than a quota allows (connection_creation_rate)?"
            : Volatile.Read(ref _hasServed) ? Closed
            : Starting;
        return new ConnectionLostException(reason, isPermanent: cause is InvalidResponseException && !hasNegotiated, cause);
    }

    private void FailInFlight()
    {
        while (_inFlight.TryDequeue(out var pending))
        {
            pending.Fail(_ended.Task.Result);
        }
    }

    private sealed class ClosedException : IOException;

    /// <summary>The broker's bytes violate the protocol.</summary>
    private sealed class InvalidResponseException(string message) : IOException(message);
}
