using System.Net.Sockets;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Tests.Support;

namespace ActorBroker.MultiNode.Support;

/// <summary>A connection to a partition's leader. When it ends or the leader changes, the new leader is looked up on any node, as a Kafka
/// client does.</summary>
internal sealed class LeaderConnection(Cluster cluster, string topic, int partition)
{
    public static readonly TimeSpan ResponseWithin = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<string, int> _failures = new(StringComparer.Ordinal);
    private KafkaClient? _client;
    private int _asked;

    /// <summary>The reasons for reconnecting, with their counts.</summary>
    public string Failures => string.Join(", ", _failures.Select(pair => $"{pair.Key}: {pair.Value}"));

    /// <summary>Sends a request to the leader, if the partition has one.</summary>
    /// <param name="ask">Sends the request. Its error code decides whether the connection is kept.</param>
    public async Task TryAsync(Func<KafkaClient, Task<ErrorCode>> ask)
    {
        try
        {
            _client ??= await ConnectAsync();
            if (_client is not null && await ask(_client) is var error && error != ErrorCode.None)
            {
                await GiveUpAsync(error.ToString());
            }
        }
        catch (Exception failed) when (failed is IOException or SocketException or TimeoutException or OperationCanceledException)
        {
            await GiveUpAsync(failed.GetType().Name);
        }
    }

    public async ValueTask CloseAsync()
    {
        if (_client is not null)
        {
            await _client.DisposeAsync();
            _client = null;
        }
    }

    /// <returns>Null if the partition has no leader.</returns>
    private async Task<KafkaClient?> ConnectAsync()
    {
        var node = cluster.Nodes[_asked++ % cluster.Nodes.Count];
        await using var client = await node.ConnectAsync();
        var metadata = await client.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = topic }] }, 9)
            .WaitAsync(ResponseWithin);
        var leader = metadata.Topics[0].Partitions.FirstOrDefault(one => one.PartitionIndex == partition)?.LeaderId ?? -1;
        if (metadata.Brokers.FirstOrDefault(broker => broker.NodeId == leader) is not { } broker)
        {
            Count(nameof(ErrorCode.LeaderNotAvailable));
            return null;
        }

        return await KafkaClient.ConnectAsync(broker.Host, broker.Port);
    }

    private async Task GiveUpAsync(string failure)
    {
        Count(failure);
        await CloseAsync();
    }

    private void Count(string failure) => _failures[failure] = _failures.GetValueOrDefault(failure) + 1;
}
