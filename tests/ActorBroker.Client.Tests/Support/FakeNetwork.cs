using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Threading.Channels;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Client.Tests.Support;

/// <summary>Scripted brokers, without sockets.</summary>
internal sealed class FakeNetwork : IBrokerNetwork
{
    /// <summary>The response of the broker at a port; null for none. Throwing an <see cref="IOException"/> closes the connection.</summary>
    public Func<int, IRequest, IResponse?> Response { get; set; } = (_, _) => null;

    /// <summary>Ports that refuse connections.</summary>
    public HashSet<int> Gone { get; } = [];

    /// <summary>Ports of starting brokers, which close the connection at any request but ApiVersions.</summary>
    public HashSet<int> Starting { get; } = [];

    public HashSet<ApiKey> Missing { get; } = [];

    /// <summary>The next request with such an API key is executed, and then the connection closes without a response.</summary>
    public HashSet<ApiKey> Lost { get; } = [];

    /// <summary>The received requests, except ApiVersions.</summary>
    public ConcurrentQueue<(int Port, IRequest Request)> Received { get; } = [];

    public Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken) =>
        Gone.Contains(address.Port)
            ? throw new IOException("connection refused")
            : Task.FromResult<IBrokerSocket>(new FakeSocket(this, address.Port));

    private IResponse? Handle(int port, IRequest request)
    {
        if (request is ApiVersionsRequest)
        {
            return new ApiVersionsResponse
            {
                ApiKeys = [.. ApiVersions.Served.Where(api => !Missing.Contains(api.Key))
                    .Select(
                        api => new ApiVersionsResponse.ApiVersion
                        {
                            ApiKey = (short)api.Key,
                            MinVersion = api.Value.Min,
                            MaxVersion = api.Value.Max,
                        })],
            };
        }

        Received.Enqueue((port, request));
        return Response(port, request);
    }

    private sealed class FakeSocket(FakeNetwork network, int port) : IBrokerSocket
    {
        private readonly Channel<byte[]> _responses = Channel.CreateUnbounded<byte[]>();
        private byte[] _sent = [];
        private ReadOnlyMemory<byte> _rest;

        public Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
        {
            _sent = [.. _sent, .. segments.SelectMany(segment => segment.ToArray())];
            while (_sent.Length >= FrameReader.LengthBytes && BinaryPrimitives.ReadInt32BigEndian(_sent) is var length
                && _sent.Length >= FrameReader.LengthBytes + length)
            {
                var reader = new WireReader(_sent.AsMemory(FrameReader.LengthBytes, length));
                Assert.True(RequestHeader.TryRead(ref reader, out var header));
                var request = RequestDecoder.Decode(header, ref reader)!;
                if (network.Starting.Contains(port) && request is not ApiVersionsRequest)
                {
                    _responses.Writer.TryWrite([]);
                }
                else if (network.Handle(port, request) is var response && network.Lost.Remove(header.Key))
                {
                    _responses.Writer.TryWrite([]);
                }
                else if (response is not null)
                {
                    using var writer = new WireWriter();
                    ResponseEncoder.Encode(writer, header.Key, header.Version, header.CorrelationId, response);
                    _responses.Writer.TryWrite(writer.ToArray());
                }

                _sent = _sent[(FrameReader.LengthBytes + length)..];
            }

            return Task.CompletedTask;
        }

        public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
        {
            if (_rest.IsEmpty)
            {
                _rest = await _responses.Reader.WaitToReadAsync() && _responses.Reader.TryRead(out var response)
                    ? response
                    : throw new IOException("it is closed");
            }

            var count = Math.Min(buffer.Length, _rest.Length);
            _rest[..count].CopyTo(buffer);
            _rest = _rest[count..];
            return count;
        }

        public void Dispose() => _responses.Writer.TryComplete();
    }
}
