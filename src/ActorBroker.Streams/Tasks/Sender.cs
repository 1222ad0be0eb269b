using System.Buffers.Binary;
using ActorBroker.Log;

namespace ActorBroker.Streams.Tasks;

/// <summary>Identifies an upstream task that writes to a repartition topic.</summary>
/// <param name="Source">The index of its source topic in the topology; the first one if it has several.</param>
internal readonly record struct Sender(int Source, int Partition)
{
    private const string Header = "actorbroker.sender";
    private const int Bytes = sizeof(int) + sizeof(int) + sizeof(long);

    /// <summary>Adds a header with this sender and its stream time.</summary>
    public IReadOnlyList<RecordHeader> AddHeader(IReadOnlyList<RecordHeader> headers, long timeMs)
    {
        var value = new byte[Bytes];
        BinaryPrimitives.WriteInt32BigEndian(value, Source);
        BinaryPrimitives.WriteInt32BigEndian(value.AsSpan(sizeof(int)), Partition);
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(sizeof(int) + sizeof(int)), timeMs);
        return [.. headers, new RecordHeader(Header, value)];
    }

    /// <summary>Removes and parses the header that <see cref="AddHeader"/> added.</summary>
    /// <returns>Null if the record has no such header.</returns>
    public static (Sender Sender, long TimeMs)? RemoveHeader(ref InputRecord record)
    {
        if (record.Headers is not [.., { Key: Header, Value: { Length: Bytes } value }])
        {
            return null;
        }

        record = record with { Headers = [.. record.Headers.Take(record.Headers.Count - 1)] };
        return (new Sender(BinaryPrimitives.ReadInt32BigEndian(value), BinaryPrimitives.ReadInt32BigEndian(value.AsSpan(sizeof(int)))),
            BinaryPrimitives.ReadInt64BigEndian(value.AsSpan(sizeof(int) + sizeof(int))));
    }
}
