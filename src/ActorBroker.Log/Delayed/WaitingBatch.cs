using System.Buffers.Binary;

namespace ActorBroker.Log.Delayed;

/// <summary>A view of a control batch that holds (<see cref="HeldBatchWriter"/>) or releases (<see cref="ReleaseMarker"/>) delayed
/// records.</summary>
internal readonly ref struct WaitingBatch
{
    public const int HeldFrontBytes = 10;

    private WaitingBatch(ControlType type, ReadOnlySpan<byte> value)
    {
        Type = type;
        Value = value;
    }

    public ControlType Type { get; }

    public ReadOnlySpan<byte> Value { get; }

    /// <summary>The batch was written together with the next one, and is valid only if that one was not truncated.</summary>
    public bool IsFollowed => Value[1] == 1;

    /// <summary>For held records, the producer of their transaction, or −1.</summary>
    public long ProducerId => BinaryPrimitives.ReadInt64BigEndian(Value[2..]);

    /// <summary>Of held records: one <see cref="HeldEntry"/> after the other.</summary>
    public ReadOnlySpan<byte> Entries => Value[HeldFrontBytes..];

    /// <param name="batch">Whole, if it is a control batch.</param>
    public static bool TryRead(BatchView batch, out WaitingBatch waiting)
    {
        waiting = default;
        if (!OwnRecords.IsOwn(batch) || batch.Codec != CompressionCodec.None) return false;
        var records = new RecordReader(batch);
        if (!records.MoveNext() || !ControlRecord.TryReadType(records.Current, out var type)
            || type is not (ControlType.Held or ControlType.Released))
        {
            return false;
        }

        waiting = new WaitingBatch(type, records.Current.Value.Span);
        return waiting.Value.Length >= HeldFrontBytes;
    }
}
