using System.Buffers.Binary;
using System.Text.Json.Serialization;
using ActorBroker.Log;

namespace ActorBroker.Replication;

/// <summary>Offsets whose loss an operator has accepted.</summary>
/// <param name="Epoch">That of the last of them. A log with another epoch there has other records.</param>
/// <param name="At">The offset of its control batch; −1 until the log has one.</param>
/// <param name="AtEpoch">The epoch of that batch, which a later leader may replace.</param>
/// <param name="Markers">The number of transaction markers that the replica which gave the range up could write again.</param>
internal sealed record LostRange(
    [property: JsonPropertyName("From")] long From,
    [property: JsonPropertyName("End")] long End,
    [property: JsonPropertyName("Epoch")] int Epoch,
    [property: JsonPropertyName("At")] long At = -1,
    [property: JsonPropertyName("AtEpoch")] int AtEpoch = -1,
    [property: JsonPropertyName("Markers")] int Markers = 0)
{
    /// <summary>Big endian: format 0 in 2 bytes, topic ID, from, end, epoch, markers.</summary>
    private const int ValueBytes = 42;

    /// <returns>Null for any other batch, and for one that was copied from another topic.</returns>
    public static LostRange? Read(BatchView batch, Guid topicId)
    {
        if (!BatchCheck.IsDecodable(batch)) return null;    // a scrub reports it
        using var records = new RecordReader(batch);
        foreach (var record in records)
        {
            if (ControlRecord.TryReadType(record, out var type) && type == ControlType.AcceptedLoss
                && record.Value.Span is [0, 0, ..] and { Length: ValueBytes } value && new Guid(value[2..18], bigEndian: true) == topicId)
            {
                return new(
                    BinaryPrimitives.ReadInt64BigEndian(value[18..]), BinaryPrimitives.ReadInt64BigEndian(value[26..]),
                    BinaryPrimitives.ReadInt32BigEndian(value[34..]), batch.BaseOffset.Value, batch.Epoch.Value,
                    BinaryPrimitives.ReadInt32BigEndian(value[38..]));
            }
        }

        return null;
    }

    public bool Contains(long offset) => From <= offset && offset < End;

    public byte[] ToBatch(Guid topicId, long nowMs)
    {
        Span<byte> value = stackalloc byte[ValueBytes];
        value.Clear();
        topicId.ToByteArray(bigEndian: true).CopyTo(value[2..]);
        BinaryPrimitives.WriteInt64BigEndian(value[18..], From);
        BinaryPrimitives.WriteInt64BigEndian(value[26..], End);
        BinaryPrimitives.WriteInt32BigEndian(value[34..], Epoch);
        BinaryPrimitives.WriteInt32BigEndian(value[38..], Markers);
        return ControlRecord.Batch(ControlType.AcceptedLoss, value, nowMs);
    }
}
