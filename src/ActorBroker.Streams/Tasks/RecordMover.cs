using System.Buffers.Binary;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams.Tasks;

/// <summary>Sends the records of an input that are not in their key's partition to the task that has the key's state. Producers do not
/// agree on a hash: librdkafka uses CRC-32 by default, and other clients murmur2. Records in the right partition are not copied.</summary>
/// <param name="moved">The internal topic that carries them.</param>
internal sealed class RecordMover(Topology topology, SourceNode moved)
{
    private const string Header = "actorbroker.moved";
    private const int Bytes = sizeof(int) + sizeof(long);

    private readonly (string Topic, int Partitions) _input = moved.MovedFrom!.Value;

    /// <returns>The record to produce, or null if this one is in the right partition.</returns>
    public OutputRecord? Move(in InputRecord record)
    {
        var to = record.Key is null ? record.From.Partition : topology.Partitioner.Choose(_input.Topic, record.Key, _input.Partitions);
        if (to == record.From.Partition)
        {
            return null;
        }

        var origin = new byte[Bytes];
        BinaryPrimitives.WriteInt32BigEndian(origin, record.From.Partition);
        BinaryPrimitives.WriteInt64BigEndian(origin.AsSpan(sizeof(int)), record.Offset.Value);
        return new OutputRecord(
            moved.Topic, record.Key, record.Value, record.TimestampMs, [.. record.Headers, new RecordHeader(Header, origin)], to);
    }

    /// <summary>A moved record as it was in the input, so that errors and dead letters name its position there.</summary>
    public InputRecord Original(in InputRecord record) => record.Headers is [.., { Key: Header, Value: { Length: Bytes } origin }]
        ? record with
        {
            From = new TopicPartition(_input.Topic, BinaryPrimitives.ReadInt32BigEndian(origin)),
            Offset = new Offset(BinaryPrimitives.ReadInt64BigEndian(origin.AsSpan(sizeof(int)))),
            Headers = [.. record.Headers.Take(record.Headers.Count - 1)],
        }
        : record;
}
