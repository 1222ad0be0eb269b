using System.Buffers.Binary;
using System.Collections.Concurrent;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;
using ActorBroker.Kafka.Wire;

namespace ActorBroker.Client.Tests.Support;

/// <summary>The real network, except that responses can be changed, or dropped together with their connection.</summary>
internal sealed class InterceptingNetwork : IBrokerNetwork
{
    /// <summary>Transforms a response. Null drops it and closes the connection.</summary>
    public Func<IRequest, IResponse, IResponse?> Intercept { get; set; } = (_, response) => response;

    /// <summary>Selects requests whose response is withheld while the connection stays open. Evaluated when the response arrives.</summary>
    public Func<IRequest, bool> Withhold { get; set; } = _ => false;

    /// <summary>A host that refuses connections and returns no more responses.</summary>
    public string? DeadHost { get; set; }

    /// <summary>The requests sent, with their versions.</summary>
    public ConcurrentQueue<(IRequest Request, short Version)> Requests { get; } = [];

    /// <summary>Makes brokers appear to support only transaction version 1.</summary>
    public static IResponse WithOldTransactions(IRequest request, IResponse response)
    {
        if (response is ApiVersionsResponse versions)
        {
            versions.FinalizedFeatures.Clear();
        }

        return response;
    }

    /// <summary>Makes brokers appear to support only the classic group protocol.</summary>
    public static IResponse WithOldGroups(IRequest request, IResponse response)
    {
        (response as ApiVersionsResponse)?.ApiKeys.RemoveAll(api => api.ApiKey == (short)ApiKey.ConsumerGroupHeartbeat);
        return response;
    }

    public async Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken) =>
        address.Host == DeadHost
            ? throw new IOException("dead")
            : new Socket(this, address.Host, await SocketNetwork.Instance.ConnectAsync(address, cancellationToken));

    private sealed class Socket(InterceptingNetwork network, string host, IBrokerSocket inner) : IBrokerSocket
    {
        private readonly ConcurrentQueue<(RequestHeader Header, IRequest Request)> _inFlight = [];
        private readonly CancellationTokenSource _end = new();
        private byte[] _sent = [];
        private ReadOnlyMemory<byte> _rest;

        public Task SendAsync(IReadOnlyList<ReadOnlyMemory<byte>> segments)
        {
            _sent = [.. _sent, .. segments.SelectMany(segment => segment.ToArray())];
            while (_sent.Length >= FrameReader.LengthBytes && BinaryPrimitives.ReadInt32BigEndian(_sent) is var length
                && _sent.Length >= FrameReader.LengthBytes + length)
            {
                var reader = new WireReader(_sent.AsMemory(FrameReader.LengthBytes, length).ToArray());
                Assert.True(RequestHeader.TryRead(ref reader, out var header));
                var request = RequestDecoder.Decode(header, ref reader)!;
                network.Requests.Enqueue((request, header.Version));
                _inFlight.Enqueue((header, request));
                _sent = _sent[(FrameReader.LengthBytes + length)..];
            }

            return inner.SendAsync(segments);
        }

        public async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
        {
            if (_rest.IsEmpty)
            {
                _rest = await NextAsync();
            }

            var count = Math.Min(buffer.Length, _rest.Length);
            _rest[..count].CopyTo(buffer);
            _rest = _rest[count..];
            return count;
        }

        public void Dispose()
        {
            _end.Cancel();
            inner.Dispose();
        }

        /// <summary>Returns the next response frame; empty once the connection has closed.</summary>
        private async Task<ReadOnlyMemory<byte>> NextAsync()
        {
            var length = new byte[FrameReader.LengthBytes];
            if (!await FillAsync(length))
            {
                return default;
            }

            var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            if (!await FillAsync(frame) || !_inFlight.TryDequeue(out var sent))
            {
                return default;
            }

            if (network.Withhold(sent.Request))
            {
                await new TaskCompletionSource().Task.WaitAsync(_end.Token);
            }

            if (host == network.DeadHost || network.Intercept(sent.Request, Decode(sent.Header, frame)) is not { } response)
            {
                inner.Dispose();
                return default;
            }

            using var writer = new WireWriter();
            ResponseEncoder.Encode(writer, sent.Header.Key, sent.Header.Version, sent.Header.CorrelationId, response);
            return writer.ToArray();
        }

        private static IResponse Decode(RequestHeader header, byte[] frame)
        {
            var reader = new WireReader(frame);
            return ResponseDecoder.Decode(header.Key, header.Version, ref reader, out _)!;
        }

        private async Task<bool> FillAsync(Memory<byte> buffer)
        {
            while (!buffer.IsEmpty)
            {
                var count = await inner.ReceiveAsync(buffer);
                if (count == 0)
                {
                    return false;
                }

                buffer = buffer[count..];
            }

            return true;
        }
    }
}
