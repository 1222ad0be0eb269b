using System.Buffers.Binary;

namespace ActorBroker.Log.Delayed;

/// <summary>A view of a control batch that holds (<see cref="HeldBatchWriter"/>) or releases (<see cref="ReleaseMarker"/>) delayed
/// records.</summary>
internal readonly ref struct DelayControlBatch
{
    public const int RecordsHeaderBytes = 10;

    private DelayControlBatch(ControlType type, ReadOnlySpan<byte> value)
    {
        Type = type;
        Value = value;
    }

    public ControlType Type { get; }

    public bool StoresRecords => Type == ControlType.Held;

    public ReadOnlySpan<byte> Value { get; }

    /// <summary>The batch was written together with the next one, and is valid only if that one was not truncated.</summary>
    public bool IsPairedWithNext => Value[1] == 1;

    /// <summary>In a batch that stores delayed records, the producer of their transaction, or −1.</summary>
    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(Value[2..]);

    /// <summary>The delayed records, as consecutive <see cref="DelayedRecordView"/> values.</summary>
    public ReadOnlySpan<byte> Entries => Value[RecordsHeaderBytes..];

    /// <summary>The <see cref="Entries"/> of a batch; empty unless it holds delayed records.</summary>
    public static ReadOnlySpan<byte> EntriesOf(BatchView batch) =>
        TryRead(batch, out var held) && held.StoresRecords ? held.Entries : default;

    /// <param name="batch">Must be complete if it is a control batch.</param>
    public static bool TryRead(BatchView batch, out DelayControlBatch delayBatch)
    {
        delayBatch = default;
        if (!batch.IsInternalControl || batch.Codec != CompressionCodec.None) return false;
        var records = new RecordReader(batch);
        if (!records.MoveNext() || !ControlRecord.TryReadType(records.Current, out var type)
            || type is not (ControlType.Held or ControlType.Released))
        {
            return false;
        }

        delayBatch = new DelayControlBatch(type, records.Current.Value.Span);
        return delayBatch.Value.Length >= RecordsHeaderBytes;
    }
}
