using System.Buffers.Binary;

namespace ActorBroker.Log.Delayed;

/// <summary>Marks all delayed records for one destination as released (delivered, and no longer pending), up to a given record in due
/// order.</summary>
/// <remarks>The value of a control record, big endian:
/// <code>
///  0  1  version 0
///  1  1  1: valid only together with the next batch, which has the records
///  2  1  destination
///  3  8  due time of the last released record, ms since 1970
/// 11  8  offset of that record's batch
/// 19  4  byte position of that record in its batch
/// 23  8  applies only to records that became pending below this offset
/// </code></remarks>
/// <param name="ReadEnd">The offset up to which the leader had read the log when it chose the records to release.</param>
internal readonly record struct ReleaseMarker(Destination Destination, DelayedIndexEntry Last, Offset ReadEnd)
{
    public const int Bytes = 31;

    public bool HasDeliverableDestination => Destination is Destination.Partition or Destination.DeadLetters;

    public static ReleaseMarker Read(ReadOnlySpan<byte> value) => new(
        (Destination)value[2],
        new DelayedIndexEntry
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
        BinaryPrimitives.WriteInt64BigEndian(value[23..], ReadEnd.Value);
        return ControlRecord.Batch(ControlType.Released, value, nowMs);
    }
}
