using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Threading.Channels;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Client.Wire;

/// <summary>One connection to a broker. Requests may follow each other without waiting; answers come in their order.</summary>
/// <remarks>Any thread. After the first error every request fails: make a new connection. Two loops live with it: one writes, one reads.</remarks>
internal sealed class KafkaConnection : IDisposable
{
    /// <summary>Why there was no answer: the broker agreed on versions, and closed the connection at the first question.</summary>
    public const string Starting = "it has closed the connection at the first request: it is starting, or requires authentication (security.protocol)";

    /// <summary>What a listener with TLS does to a client without.</summary>
    public const string Wordless = "it has closed the connection without a response";

    /// <summary>Why there was no answer, where the broker had given others.</summary>
    public const string Closed = "it has closed the connection";

    /// <summary>The TCP connection was accepted, but TLS, version negotiation or authentication exceeded the connect timeout.</summary>
    public const string HandshakeTimedOut = "the handshake timed out";

    private const int FrameBytesMax = ByteSizes.GiB;
    private const int FirstFrameBytesMax = ByteSizes.MiB;    // what speaks another protocol claims more
    private const int SentAtOnceMax = ByteSizes.MiB;
    private const int ReceiveBytes = 4 * ByteSizes.KiB;

    /// <summary>What every broker answers at once.</summary>
    public static readonly ApiVersionsRequest Greeting = new() { ClientSoftwareName = "actorbroker", ClientSoftwareVersion = "1.0" };

    private readonly IBrokerSocket _socket;
    private readonly string _clientId;
    private readonly Channel<PendingAnswer> _toWrite = Channel.CreateUnbounded<PendingAnswer>(new UnboundedChannelOptions { SingleReader = true });
    private readonly ConcurrentQueue<PendingAnswer> _unanswered = new();
    private readonly TaskCompletionSource<ConnectionLostException> _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private BrokerVersions _versions = BrokerVersions.ToBegin(3);
    private int _lastCorrelationId;
    private bool _hasAgreed;
    private bool _hasServed;    // has answered more than the greeting

    private KafkaConnection(IBrokerSocket socket, BrokerAddress address, string clientId) => (_socket, Address, _clientId) = (socket, address, clientId);

    public BrokerAddress Address { get; }

    /// <summary>What the broker speaks.</summary>
    public BrokerVersions Versions => Volatile.Read(ref _versions);

    /// <summary>Supplies at least so many bytes for a response, which keeps slices of them. Null allocates them.</summary>
    /// <remarks>Only for a connection with one user, who sets it while no request is in flight.</remarks>
    public Func<int, byte[]>? ResponseBuffer { get; set; }

    /// <summary>Done when the connection has ended, with the reason.</summary>
    public Task<ConnectionLostException> Ended => _ended.Task;

    /// <summary>Connects, agrees on versions, and logs in where that is wanted.</summary>
    /// <exception cref="ConnectionLostException">Nobody listens there, or who listens does not speak the protocol.</exception>
    public static async Task<KafkaConnection> OpenAsync(
        IBrokerNetwork network, BrokerAddress address, string clientId, ClientSecurity security, CancellationToken cancellationToken)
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
                security.UsesTls ? await TlsSocket.OpenAsync(socket, address.Host, security, cancellationToken).ConfigureAwait(false) : socket, address, clientId);
            _ = connection.WriteAsync();
            _ = connection.ReadAsync();
            await connection.AgreeAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
            if (security.Mechanism is not null)
            {
                await ClientLogin.RunAsync(request => connection.AskAsync<IResponse>(request), security, cancellationToken).WaitAsync(cancellationToken).ConfigureAwait(false);
            }

            return connection;
        }
        catch (Exception cause)
        {
            connection?.Dispose();
            throw cause switch
            {
                ConnectionLostException => cause,

                // A wait may be ended by disposing of its socket.
                _ when cause is OperationCanceledException || cancellationToken.IsCancellationRequested =>
                    new ConnectionLostException(socket is null ? "nobody answers" : $"{HandshakeTimedOut}: {AskOfSilence(security)}", cause: cause),
                _ => new ConnectionLostException(cause.Message, cause: cause),
            };
        }
    }

    /// <summary>What to ask a person about an address that has never answered.</summary>
    public static string AskOfSilence(ClientSecurity security) => $"is it a Kafka broker, with{(security.UsesTls ? "" : "out")} TLS?";

    /// <summary>Sends a request.</summary>
    /// <param name="done">Called once, on a thread of the connection: with the answer, or with why there is none. It must return soon.</param>
    /// <param name="hasAnswer">False: Produce with acks 0.</param>
    /// <param name="clientId">Null: the connection's own.</param>
    public void Send(IRequest request, Action<IResponse?, Exception?> done, bool hasAnswer = true, string? clientId = null)
    {
        var pending = new PendingAnswer(request, hasAnswer, done) { ClientId = clientId ?? _clientId };
        if (!_toWrite.Writer.TryWrite(pending))
        {
            pending.Fail(_ended.Task.Result);
        }
    }

    /// <param name="clientId">Null: the connection's own.</param>
    /// <exception cref="ConnectionLostException">No answer came.</exception>
    /// <exception cref="NotSupportedException">The broker does not serve this API.</exception>
    public Task<T> AskAsync<T>(IRequest request, string? clientId = null)
        where T : IResponse
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        Send(request, (response, failure) =>
        {
            if (failure is null)
            {
                answer.TrySetResult((T)response!);
            }
            else
            {
                answer.TrySetException(failure);
            }
        }, clientId: clientId);
        return answer.Task;
    }

    public void Dispose() => End(new ConnectionLostException("the client has closed the connection"));

    private async Task AgreeAsync()
    {
        var response = await AskAsync<ApiVersionsResponse>(Greeting).ConfigureAwait(false);
        if ((ErrorCode)response.ErrorCode == ErrorCode.UnsupportedVersion)
        {
            Volatile.Write(ref _versions, BrokerVersions.ToBegin(0));
            response = await AskAsync<ApiVersionsResponse>(Greeting).ConfigureAwait(false);
        }

        if (response.ErrorCode != 0)
        {
            throw new ConnectionLostException($"it refuses this client: {(ErrorCode)response.ErrorCode}");
        }

        Volatile.Write(ref _versions, BrokerVersions.From(response));
        Volatile.Write(ref _hasAgreed, true);
    }

    /// <summary>Encodes and sends what waits, several requests at a time.</summary>
    private async Task WriteAsync()
    {
        List<WireWriter> frames = [];
        List<ReadOnlyMemory<byte>> segments = [];
        List<PendingAnswer> silent = [];
        try
        {
            while (await _toWrite.Reader.WaitToReadAsync().ConfigureAwait(false))
            {
                for (var bytes = 0; bytes < SentAtOnceMax && _toWrite.Reader.TryRead(out var pending);)
                {
                    if (Encode(pending) is { } frame)
                    {
                        (pending.HasAnswer ? (Action<PendingAnswer>)_unanswered.Enqueue : silent.Add)(pending);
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
                silent.ForEach(pending => pending.Written());
                frames.Clear();
                segments.Clear();
                silent.Clear();
            }
        }
        catch (IOException cause)
        {
            var why = Lost(cause);
            silent.ForEach(pending => pending.Fail(why));
            End(why);
        }

        // What was written, or asked for, while the connection ended.
        FailUnanswered();
        while (_toWrite.Reader.TryRead(out var pending))
        {
            pending.Fail(_ended.Task.Result);
        }
    }

    /// <returns>Null: the broker does not serve it, and who asked was told.</returns>
    private WireWriter? Encode(PendingAnswer pending)
    {
        if (Volatile.Read(ref _versions).Choose(pending.Request.Api) is not { } version)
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
                var frame = (ResponseBuffer?.Invoke(length) ?? GC.AllocateUninitializedArray<byte>(length)).AsMemory(0, length);
                var there = Math.Min(end - start, length);
                buffer.AsSpan(start, there).CopyTo(frame.Span);
                start += there;
                while (there < length)
                {
                    there += await ReceiveAsync(frame[there..]).ConfigureAwait(false);
                }

                Answer(frame);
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
        return length >= sizeof(int) && length <= (Volatile.Read(ref _hasAgreed) ? FrameBytesMax : FirstFrameBytesMax)
            ? length
            : throw new InvalidAnswerException($"its response claims {length} bytes: is it a Kafka listener? A client without TLS (security.protocol) needs one without TLS");
    }

    private void Answer(ReadOnlyMemory<byte> frame)
    {
        if (!_unanswered.TryDequeue(out var pending))
        {
            throw new InvalidAnswerException("it sent an unexpected response");
        }

        _hasServed |= Volatile.Read(ref _hasAgreed);
        if (pending.Complete(frame) is { } wrong)
        {
            pending.Fail(new ConnectionLostException(wrong));
            throw new InvalidAnswerException(wrong);
        }
    }

    private async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        var count = await _socket.ReceiveAsync(buffer).ConfigureAwait(false);
        return count > 0 ? count : throw new ClosedException();
    }

    /// <summary>Says of a failure what the user can do about it.</summary>
    private ConnectionLostException Lost(IOException cause)
    {
        var hasAgreed = Volatile.Read(ref _hasAgreed);
        // Who closes without having read what was sent resets the connection.
        var isClosed = cause is ClosedException || cause.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.Shutdown };
        var reason = !isClosed ? cause.Message
            : !hasAgreed ? $"{Wordless}: does it want {(_socket is TlsSocket ? "a client certificate that it trusts" : "TLS")}, "
                + "or do connections from here come faster than a quota allows (connection_creation_rate)?"
            : Volatile.Read(ref _hasServed) ? Closed
            : Starting;
        return new ConnectionLostException(reason, isHopeless: cause is InvalidAnswerException && !hasAgreed, cause);
    }

    private void End(ConnectionLostException why)
    {
        if (!_ended.TrySetResult(why))
        {
            return;
        }

        _toWrite.Writer.TryComplete();
        _socket.Dispose();
        FailUnanswered();
    }

    private void FailUnanswered()
    {
        while (_unanswered.TryDequeue(out var pending))
        {
            pending.Fail(_ended.Task.Result);
        }
    }

    private sealed class ClosedException : IOException;

    /// <summary>What came is not what the protocol says.</summary>
    private sealed class InvalidAnswerException(string message) : IOException(message);
}
