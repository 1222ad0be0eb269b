using System.Buffers.Binary;
using System.Net.Sockets;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Tests.Support;

/// <summary>A frame-level connection for tests and benchmarks: sends single requests in any version and reads responses in order. For real
/// client behavior, use the client library.</summary>
internal sealed class KafkaClient : IAsyncDisposable, IDisposable
{
    /// <summary>The last version of each API that identifies topics by name. Later versions use topic ids.</summary>
    private static readonly Dictionary<ApiKey, short> ByName =
        new() { [ApiKey.Fetch] = 12, [ApiKey.OffsetCommit] = 9, [ApiKey.OffsetFetch] = 9 };

    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(30);
    private readonly TcpClient _tcp = new() { NoDelay = true };
    private readonly Queue<(ApiKey Key, short Version, int CorrelationId)> _expected = new();
    private int _correlationId;

    public NetworkStream Stream => _tcp.GetStream();

    /// <summary>The client id of requests sent with an explicit version.</summary>
    public string ClientId { get; set; } = "test";

    public static Task<KafkaClient> ConnectAsync(BrokerNode node) => ConnectAsync(node.KafkaHost, node.KafkaPort);

    public static Task<KafkaClient> ConnectAsync(int port, CancellationToken cancellationToken) =>
        ConnectAsync("127.0.0.1", port, cancellationToken);

    /// <exception cref="SocketException">Nothing listens on the port.</exception>
    public static async Task<KafkaClient> ConnectAsync(string host, int port, CancellationToken cancellationToken = default)
    {
        var client = new KafkaClient();
        try
        {
            await client._tcp.ConnectAsync(host, port, cancellationToken);
            return client;
        }
        catch
        {
            client.Dispose();
            throw;
        }
    }

    /// <summary>Sends one request on a new connection.</summary>
    public static async Task<T> AskOnceAsync<T>(int port, IRequest request, CancellationToken cancellationToken)
        where T : IResponse
    {
        using var client = await ConnectAsync(port, cancellationToken);
        return await client.AskAsync<T>(request, cancellationToken);
    }

    /// <summary>A request as it is sent, in the newest version.</summary>
    public static byte[] Frame(IRequest request) => Frame(request, VersionOf(request.Api), 1);

    /// <summary>Decodes the response to a <see cref="Frame(IRequest)"/>.</summary>
    public static T Decode<T>(ApiKey api, byte[] response)
        where T : IResponse => Decode<T>(api, VersionOf(api), 1, response);

    /// <summary>Sends a request and waits for its response.</summary>
    public async Task<T> AskAsync<T>(IRequest request, short version)
        where T : IResponse
    {
        await SendAsync(request, version);
        return await ReadAsync<T>();
    }

    /// <summary>Sends a request in the newest version and waits without a timeout.</summary>
    public async Task<T> AskAsync<T>(IRequest request, CancellationToken cancellationToken)
        where T : IResponse => Decode<T>(request.Api, await ExchangeAsync(Frame(request), cancellationToken));

    public async Task SendAsync(IRequest request, short version, bool expectResponse = true)
    {
        var frame = Frame(request, version, ++_correlationId, ClientId);
        if (expectResponse)
        {
            _expected.Enqueue((request.Api, version, _correlationId));
        }

        await Stream.WriteAsync(frame).AsTask().WaitAsync(TimeLimit);
    }

    /// <summary>Reads the next response, which must belong to the oldest pending request.</summary>
    public async Task<T> ReadAsync<T>()
        where T : IResponse
    {
        var (key, version, correlationId) = _expected.Dequeue();
        var frame = await ReadFrameAsync()
            ?? throw new EndOfStreamException($"the connection was closed before the answer to {key} v{version}");
        return Decode<T>(key, version, correlationId, frame);
    }

    /// <summary>The bytes of the next frame, without its length; null when the connection is closed.</summary>
    public async Task<byte[]?> ReadFrameAsync()
    {
        using var timeout = new CancellationTokenSource(TimeLimit);
        try
        {
            return await ReceiveAsync(timeout.Token);
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>Waits until the node closes the connection.</summary>
    public async Task ExpectClosedAsync()
    {
        if (await ReadFrameAsync() is { } frame)
        {
            throw new InvalidDataException($"the node answers with {frame.Length} bytes instead of closing the connection");
        }
    }

    /// <summary>Sends a frame and receives the response, without its length.</summary> <exception cref="IOException">The connection has
    /// ended.</exception>
    public async Task<byte[]> ExchangeAsync(byte[] frame, CancellationToken cancellationToken)
    {
        await SendAsync(frame, cancellationToken);
        return await ReceiveAsync(cancellationToken);
    }

    /// <summary>Sends a frame; earlier requests may still be in flight.</summary>
    public ValueTask SendAsync(ReadOnlyMemory<byte> frame, CancellationToken cancellationToken) =>
        Stream.WriteAsync(frame, cancellationToken);

    /// <summary>The next response, without its length.</summary>
    public async Task<byte[]> ReceiveAsync(CancellationToken cancellationToken)
    {
        var length = new byte[FrameReader.LengthBytes];
        await Stream.ReadExactlyAsync(length, cancellationToken);
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
        await Stream.ReadExactlyAsync(frame, cancellationToken);
        return frame;
    }

    public void Dispose() => _tcp.Dispose();

    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    private static short VersionOf(ApiKey api) => ByName.TryGetValue(api, out var version) ? version : ApiVersions.ServedOf(api).Max;

    private static byte[] Frame(IRequest request, short version, int correlationId, string clientId = "test")
    {
        using var writer = new WireWriter();
        RequestEncoder.Encode(writer, version, correlationId, clientId, request);
        return writer.ToArray();
    }

    private static T Decode<T>(ApiKey api, short version, int correlationId, byte[] frame)
        where T : IResponse
    {
        var reader = new WireReader(frame);
        var body = ResponseDecoder.Decode(api, version, ref reader, out var responded);
        return responded == correlationId && reader.Error == WireError.None && reader.Remaining == 0 && body is T response
            ? response
            : throw new InvalidDataException(
                $"the answer to {api} v{version} cannot be read: {reader.Error}, {reader.Remaining} bytes too many, to request {responded} "
                    + $"of {correlationId}");
    }
}
