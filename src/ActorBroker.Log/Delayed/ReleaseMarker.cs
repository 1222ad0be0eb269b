using System.Buffers.Binary;

namespace ActorBroker.Log.Delayed;

/// <summary>Marks all delayed records for one destination as released, up to a given record in due order.</summary>
/// <remarks>The value of a control record, big endian:
/// <code>
///  0  1  version 0
///  1  1  1: valid only together with the next batch, which has the records
///  2  1  destination
///  3  8  the last one: when it was due, ms since 1970
/// 11  8                offset of its batch
/// 19  4                its place in there, bytes
/// 23  8  applies only to records that became pending below this offset
/// </code></remarks>
/// <param name="Seen">The leader had read the log up to here when it chose them.</param>
internal readonly record struct ReleaseMarker(Destination Destination, WaitingRecord Last, Offset Seen)
{
    public const int Bytes = 31;

    public static ReleaseMarker Read(ReadOnlySpan<byte> value) => new(
        (Destination)value[2],
        new WaitingRecord
        {
            DueMs = BinaryPrimitives.ReadInt64BigEndian(value[3..]),
            Batch = BinaryPrimitives.ReadInt64BigEndian(value[11..]),
            At = BinaryPrimitives.ReadInt32BigEndian(value[19..]),
        },
        new Offset(BinaryPrimitives.ReadInt64BigEndian(value[23..])));

    public byte[] ToBatch(bool isFollowed, long nowMs)
    {
        Span<byte> value = stackalloc byte[Bytes];
        (value[0], value[1], value[2]) = (0, isFollowed ? (byte)1 : (byte)0, (byte)Destination);
        BinaryPrimitives.WriteInt64BigEndian(value[3..], Last.DueMs);
        BinaryPrimitives.WriteInt64BigEndian(value[11..], Last.Batch);
        BinaryPrimitives.WriteInt32BigEndian(value[19..], Last.At);
        BinaryPrimitives.WriteInt64BigEndian(value[23..], Seen.Value);
        return ControlRecord.Batch(ControlType.Released, value, nowMs);
    }
}
