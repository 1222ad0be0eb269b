using System.Net.Sockets;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;

namespace ActorBroker.Benchmarks.Scale;

/// <summary>Sends Produce requests with <c>acks=all</c>, one at a time and without retries.</summary>
internal sealed class RecordWriter : IDisposable
{
    private KafkaClient? _client;
    private int _port;

    /// <returns>The partitions that acknowledged their record.</returns>
    public async Task<int[]> WriteAsync(int port, string topic, IEnumerable<int> partitions, CancellationToken end)
    {
        var batch = new BatchWriter();
        batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[100]);
        var records = batch.ToArray();
        var data = partitions.Select(number => new ProduceRequest.PartitionProduceData { Index = number, Records = records });
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 30_000, TopicData = [new() { Name = topic, PartitionData = [.. data] }] };
        try
        {
            if (_client is null || _port != port)
            {
                Dispose();
                (_client, _port) = (await KafkaClient.ConnectAsync(port, end), port);
            }

            var response = await _client.AskAsync<ProduceResponse>(request, end);
            return [.. response.Responses[0].PartitionResponses.Where(each => each.ErrorCode == 0).Select(each => each.Index)];
        }
        catch (Exception cause) when (cause is IOException or SocketException)
        {
            Dispose();
            return [];
        }
    }

    public void Dispose()
    {
        _client?.Dispose();
        _client = null;
    }
}
