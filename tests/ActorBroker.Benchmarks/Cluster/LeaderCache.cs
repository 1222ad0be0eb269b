using System.Net.Sockets;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>Looks up a topic's partition leaders on one node. Concurrent lookups share a Metadata request.</summary>
internal sealed class LeaderCache(int port, string topic, CancellationToken end)
{
    private readonly Lock _lock = new();
    private readonly byte[] _request = KafkaClient.Frame(NodeFleet.AboutTopic(topic));
    private KafkaClient? _client;
    private Task<MetadataResponse>? _inFlight;
    private Task<MetadataResponse>? _next;

    /// <summary>Finds a partition's leader, with a request that is sent after this call.</summary>
    /// <returns>The leader's ID and port, or null if there is none.</returns>
    public async Task<(int Id, int Port)?> FindAsync(int partition)
    {
        var image = await RefreshAsync();
        var leader = image.Topics[0].Partitions.Find(each => each.PartitionIndex == partition)?.LeaderId ?? -1;
        return image.Brokers.Find(node => node.NodeId == leader) is { } broker ? (leader, broker.Port) : null;
    }

    private Task<MetadataResponse> RefreshAsync()
    {
        lock (_lock)
        {
            if (_inFlight is null or { IsCompleted: true })
            {
                return _inFlight = _next is { IsCompleted: false } ? _next : RequestAsync();
            }

            // The request in flight may predate the leader change, so wait for the next one.
            return _next is null or { IsCompleted: true } ? _next = RequestAfterAsync(_inFlight) : _next;
        }
    }

    private async Task<MetadataResponse> RequestAfterAsync(Task earlier)
    {
        await earlier;
        return await RequestAsync();
    }

    private async Task<MetadataResponse> RequestAsync()
    {
        while (true)
        {
            try
            {
                _client ??= await KafkaClient.ConnectAsync(port, end);
                return KafkaClient.Decode<MetadataResponse>(Kafka.ApiKey.Metadata, await _client.ExchangeAsync(_request, end));
            }
            catch (Exception cause) when (cause is IOException or SocketException)
            {
                _client?.Dispose();
                _client = null;
                await Pause.ForAsync(TimeSpan.FromMilliseconds(5), end);
            }
        }
    }
}
