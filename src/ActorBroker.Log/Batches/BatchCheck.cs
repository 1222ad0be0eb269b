namespace ActorBroker.Log;

/// <summary>Validates a client's batch before it is appended. Every consumer can read a batch that passes.</summary>
/// <remarks>Follows Kafka's produce rules for magic 2. The protocol layer maps each error to a Kafka error code.</remarks>
internal static class BatchCheck
{
    /// <summary>Validates one partition's records field of a produce request, including every record. Never throws; allocates nothing for
    /// an uncompressed batch, and little for a compressed one.</summary>
    /// <param name="records">Must be exactly one batch.</param>
    /// <param name="batchBytesMax">Largest whole batch accepted, in bytes. Its decompressed records may take up to
    /// <see cref="RecordReader.DecompressedBytesMax"/>.</param>
    /// <param name="batch">Valid only if the result is <see cref="BatchError.None"/>.</param>
    /// <param name="times">The timestamp range of the records, which may differ from the batch header
    /// (<see cref="BatchView.StampCreateTime"/>).</param>
    /// <param name="keysRequired">The topic is compacted: a record without a key is <see cref="BatchError.MissingKey"/>.</param>
    public static BatchError Check(
        ReadOnlySpan<byte> records, int batchBytesMax, out BatchView batch, out RecordTimes times, bool keysRequired = false)
    {
        times = default;
        var error = BatchView.Read(records, batchBytesMax, out batch);
        if (error == BatchError.None) error = CheckHeader(batch, records.Length);
        if (error == BatchError.None) error = CheckRecords(batch, out times, keysRequired: keysRequired);
        if (error != BatchError.None) batch = default;
        return error;
    }

    /// <summary>Checks a batch without returning its timestamps.</summary>
    public static BatchError Check(ReadOnlySpan<byte> records, int batchBytesMax, out BatchView batch) =>
        Check(records, batchBytesMax, out batch, out _);

    /// <summary>Validates only the records, decompressing them in chunks if needed. Never throws.</summary>
    /// <param name="batch">Its header must be valid.</param>
    /// <param name="plainBytesMax">Largest unpacked payload accepted, in bytes; above it <see cref="BatchError.TooLarge"/>.</param>
    /// <param name="keysRequired">The topic is compacted: a record without a key is <see cref="BatchError.MissingKey"/>.</param>
    public static BatchError CheckRecords(
        BatchView batch, out RecordTimes times, int plainBytesMax = RecordReader.DecompressedBytesMax, bool keysRequired = false)
    {
        var visitor = new RecordTimes.Visitor(batch, keysRequired);
        var error = PayloadScan.Run(batch, plainBytesMax, ref visitor, out var may);
        times = visitor.Times with { MayAskForDelay = may.Delay, MayHaveCondition = may.Condition };
        return visitor.IsKeyMissing ? BatchError.MissingKey : error;
    }

    /// <summary>Whether all of a producer's records in a stored batch can be read. A valid CRC does not prove that, because its writer may
    /// have had a bug. Control batches are not examined. Never throws.</summary>
    public static bool IsDecodable(BatchView batch)
    {
        if (batch.IsControl) return true;
        using var records = new RecordReader(batch);
        return records.FindError() == BatchError.None;
    }

    private static BatchError CheckHeader(BatchView batch, int recordsBytes)
    {
        if (recordsBytes != batch.SizeInBytes) return BatchError.MoreThanOneBatch;
        if (batch.RecordCount == 0 || batch.RecordCount != (long)batch.LastOffsetDelta + 1) return BatchError.BadRecordCount;
        if (batch.IsControl) return BatchError.ControlBatch;

        // Only the producer ID is reliable: without one, some clients still write epoch 0 and sequence 0.
        if (batch.ProducerId >= 0 && (batch.BaseSequence < 0 || batch.ProducerEpoch < 0)) return BatchError.BadSequence;
        if (batch.ProducerId < 0 && batch.IsTransactional) return BatchError.BadSequence;
        return batch.Codec <= CompressionCodec.Zstd ? BatchError.None : BatchError.UnknownCodec;
    }
}
