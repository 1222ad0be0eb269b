using ActorBroker.Backup;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Cli.Tests.Backup;

public sealed class RestoredBatchTests
{
    private static readonly ProducerIdentity Producer = new(7, 0);

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Zstd)]
    public void Records_stay_byte_for_byte_and_the_sequence_is_the_number_of_records_before(CompressionCodec codec)
    {
        var stored = StoredFiles.Batch(500, ["a", "b"], codec: codec);

        using var restored = RestoredBatch.Of(stored, Producer, rank: int.MaxValue + 11L);

        var batch = Validated(restored);
        Assert.Equal(stored[BatchView.HeaderBytes..], batch.Payload.ToArray());
        Assert.Equal((Offset.Zero, 7, 10), (batch.BaseOffset, batch.ProducerId, batch.BaseSequence));
    }

    [Fact]
    public void Compacted_batch_is_reencoded_without_gaps()
    {
        using var restored = RestoredBatch.Of(StoredFiles.Batch(5, ["a", "b"], offsets: [6, 9], CompressionCodec.Lz4), Producer, rank: 3);

        var batch = Validated(restored);
        Assert.Equal((2, 1, CompressionCodec.Lz4), (batch.RecordCount, batch.LastOffsetDelta, batch.Codec));
    }

    [Fact]
    public void Log_append_time_becomes_the_create_time()
    {
        var writer = new BatchWriter();
        writer.Add(1, "k"u8, "v"u8, [new RecordHeader("h", [1])]);
        writer.Add(2, "k"u8, null);
        var stored = writer.ToArray();
        BatchView.StampLogAppendTime(stored, 5000);

        using var restored = RestoredBatch.Of(stored, Producer, rank: 0);

        var batch = Validated(restored);
        Assert.Equal(TimestampType.CreateTime, batch.TimestampType);
        using var records = new RecordReader(batch);
        Assert.True(records.MoveNext());
        Assert.Equal((5000, 1), (records.Current.Timestamp, records.Current.HeaderCount));
        Assert.True(records.MoveNext());
        Assert.Equal(5000, records.Current.Timestamp);
        Assert.True(records.Current.Value.IsNull);
    }

    /// <summary>Validates the batch as a broker does before it appends.</summary>
    private static BatchView Validated(BatchLease restored)
    {
        Assert.Equal(BatchError.None, BatchCheck.Check(restored.Bytes.Span, int.MaxValue, out var batch));
        return batch;
    }
}
