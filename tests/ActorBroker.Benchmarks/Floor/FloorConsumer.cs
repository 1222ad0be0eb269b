using System.Buffers;
using ActorBroker.Kafka.Frames;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Benchmarks.Floor;

/// <summary>A node's only consumer, which reads one topic from its end. It gets each batch from memory, whatever it asks for.</summary>
internal sealed class FloorConsumer
{
    private readonly Dictionary<int, ArrayBufferWriter<byte>> _unread = [];
    private (FloorConnection Client, RequestHeader Header, string Topic)? _parked;
    private bool _hasUnread;

    /// <summary>The topic whose end a consumer has asked for.</summary>
    public string? Topic { get; set; }

    public void Park(FloorConnection client, RequestHeader header, FetchRequest fetch) => _parked = (client, header, fetch.Topics[0].Topic);

    public void Add(int partition, ReadOnlySpan<byte> batch)
    {
        (_unread.TryGetValue(partition, out var batches) ? batches : _unread[partition] = new()).Write(batch);
        _hasUnread = true;
    }

    /// <param name="isOverdue">Respond even without records.</param>
    /// <returns>The connection that has a response to send, if any.</returns>
    public FloorConnection? Respond(bool isOverdue)
    {
        if (_parked is not var (client, header, name) || !(_hasUnread || isOverdue))
        {
            return null;
        }

        var topic = new FetchResponse.FetchableTopicResponse { Topic = name };
        foreach (var (partition, batches) in _unread)
        {
            if (batches.WrittenCount > 0)
            {
                topic.Partitions.Add(new() { PartitionIndex = partition, Records = batches.WrittenMemory });
                batches.ResetWrittenCount();
            }
        }

        client.Respond(header, new FetchResponse { Responses = [topic] });
        (_parked, _hasUnread) = (null, false);
        return client;
    }
}
