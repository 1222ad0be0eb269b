using System.Buffers.Binary;
using ActorBroker.Log.Delayed;

namespace ActorBroker.Log;

/// <summary>Tells whether a record is erased, by its key or by itself. See <see cref="ErasureBatch.HashOfRecord"/>.</summary>
internal delegate bool ErasureTest(NullableBytes key, Offset offset, int place);

/// <summary>Takes the erased records out of one batch.</summary>
/// <remarks>Unlike compaction, it keeps the batch's offsets, producer, transaction and largest timestamp. So it needs to know nothing of
/// the rest of the log, and neither retries nor retention notice it.</remarks>
internal static class BatchEraser
{
    /// <returns>Null if the batch has no such record.</returns>
    /// <exception cref="InvalidDataException">A record cannot be decoded.</exception>
    public static byte[]? Without(BatchView batch, ErasureTest erases)
    {
        if (batch.IsControl) return WithoutDelayed(batch, erases);

        using var records = new RecordReader(batch);
        var hasErased = false;
        foreach (var record in records) hasErased = hasErased || IsErased(record);
        if (!hasErased) return null;

        var writer = BatchWriter.Like(batch);
        foreach (var record in records)
        {
            if (!IsErased(record)) writer.Add(record);
        }

        return Finish(writer, batch);

        bool IsErased(in Record record) => erases(record.Key, record.Offset, 0);
    }

    public static byte[] Emptied(BatchView batch) => Finish(BatchWriter.Like(batch), batch);

    /// <summary>Consumers must get an empty batch as a control batch. <see cref="OwnRecords"/> does that for a producer's.</summary>
    private static byte[] Finish(BatchWriter writer, BatchView original)
    {
        (writer.MaxTimestamp, writer.IsControl) = (original.MaxTimestamp, writer is { Count: 0, ProducerId: < 0 });
        writer.Codec = writer.Count == 0 ? CompressionCodec.None : writer.Codec;
        return writer.ToArray();
    }

    /// <summary>Delayed records are overwritten, because releases and the index name the others by their position in the batch.</summary>
    private static byte[]? WithoutDelayed(BatchView batch, ErasureTest erases)
    {
        byte[]? copy = null;
        for (var rest = DelayControlBatch.EntriesOf(batch); !rest.IsEmpty;)
        {
            var entry = new DelayedRecordView(rest);
            Check.That(batch.Bytes.Overlaps(rest, out var at));
            if (!entry.IsErased && erases(entry.At(0).Key, batch.BaseOffset, at))
            {
                DelayedRecordView.Erase((copy ??= batch.Bytes.ToArray()).AsSpan(at));
            }

            rest = rest[entry.Bytes.Length..];
        }

        if (copy is not null)
        {
            BinaryPrimitives.WriteUInt32BigEndian(copy.AsSpan(BatchHeaderLayout.CrcAt), Crc32C.Of(copy.AsSpan(BatchHeaderLayout.CrcFrom)));
        }

        return copy;
    }
}
