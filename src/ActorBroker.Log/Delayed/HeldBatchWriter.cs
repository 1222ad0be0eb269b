using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using ActorBroker.Log.Delayed;

namespace ActorBroker.Log;

/// <summary>Builds the control batch that holds delayed records. Not thread-safe.</summary>
/// <remarks>Never compressed: each record is read alone when it is due. The value of its one record, big endian:
/// <code>
///  0  1  version 0
///  1  1  1: valid only together with the next batch
///  2  8  producer id of its transaction, −1: none
/// 10  …  entries
///
/// entry  destination 1 │ cancels 1 │ codec 1 │ not before, ms since 1970 8 │ not before, ms after its arrival 8 │ a plain record, with its
/// whole timestamp
/// </code></remarks>
/// <param name="sent">The producer's batch.</param>
internal sealed class HeldBatchWriter(BatchView sent)
{
    private readonly ArrayBufferWriter<byte> _value = Begin(sent);
    private readonly CompressionCodec _codec = sent.Codec;

    public int Count { get; private set; }

    /// <summary>The approximate size of the whole batch.</summary>
    public int SizeInBytes => BatchView.HeaderBytes + _value.WrittenCount;

    /// <summary>Adds a record in the form in which it will be delivered.</summary>
    /// <param name="headers">The changes to its headers.</param>
    public void Add(Hold hold, Record record, HeaderChange headers)
    {
        var front = _value.GetSpan(DelayedRecordView.HeaderBytes);
        (front[0], front[1], front[2]) = ((byte)hold.Destination, hold.Cancels ? (byte)1 : (byte)0, (byte)_codec);
        BinaryPrimitives.WriteInt64BigEndian(front[3..], hold.AtMs);
        BinaryPrimitives.WriteInt64BigEndian(front[11..], hold.AfterMs);
        _value.Advance(DelayedRecordView.HeaderBytes);
        RecordWriter.Write(_value, record.Timestamp, 0, record.Key, record.Value, headers.Apply(record));
        Count++;
    }

    /// <param name="isFollowed">Whether a batch with the producer's undelayed records follows directly. If that batch is truncated, the
    /// delayed records are ignored too.</param>
    /// <param name="nowMs">The time from which relative delays count. In a transaction, they count from the commit instead.</param>
    public byte[] ToArray(bool isFollowed, long nowMs)
    {
        MemoryMarshal.AsMemory(_value.WrittenMemory).Span[1] = isFollowed ? (byte)1 : (byte)0;
        return ControlRecord.Batch(ControlType.Held, _value.WrittenSpan, nowMs);
    }

    private static ArrayBufferWriter<byte> Begin(BatchView sent)
    {
        var value = new ArrayBufferWriter<byte>(sent.SizeInBytes);
        Span<byte> front = stackalloc byte[DelayControlBatch.RecordsHeaderBytes];
        BinaryPrimitives.WriteInt64BigEndian(front[2..], sent.IsTransactional ? sent.ProducerId : -1);
        value.Write(front);
        return value;
    }
}
