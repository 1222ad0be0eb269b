using System.Collections.Concurrent;

namespace ActorBroker.Log.Tests.Batches;

public sealed class RecompressionTests
{
    /// <summary>Sizes of record values. The last size exceeds every decompression window, and is not a multiple of any codec's block
    /// size.</summary>
    private static readonly int[] ValueBytes = [1, 40_000, 700_001];

    private static readonly ConcurrentDictionary<(CompressionCodec Codec, int ValueBytes), byte[]> Inputs = new();

    public static TheoryData<CompressionCodec, CompressionCodec, int> Pairs
    {
        get
        {
            var pairs = new TheoryData<CompressionCodec, CompressionCodec, int>();
            foreach (var from in Enum.GetValues<CompressionCodec>())
            {
                pairs.Add(from, CompressionCodec.None, 0);
                pairs.Add(from, CompressionCodec.Snappy, 0);
                foreach (var level in (int[])[-1, 1, 9]) pairs.Add(from, CompressionCodec.Gzip, level);
                foreach (var level in (int[])[1, 9, 17]) pairs.Add(from, CompressionCodec.Lz4, level);
                foreach (var level in (int[])[-5, 3, 22]) pairs.Add(from, CompressionCodec.Zstd, level);
            }

            return pairs;
        }
    }

    [Theory, MemberData(nameof(Pairs))]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public void Records_and_header_stay_what_they_were(CompressionCodec from, CompressionCodec to, int level)
    {
        foreach (var bytes in ValueBytes)
        {
            var batch = Read(Batch(from, bytes));

            using var packed = Recompression.Run(batch, to, level, int.MaxValue);

            Assert.Equal(BatchError.None, BatchCheck.Check(packed!.Bytes.Span, int.MaxValue, out var again));
            Assert.Equal(to, again.Codec);
            Assert.Equal(Records(batch), Records(again));
            Assert.Equal(
                (batch.LastOffsetDelta, batch.BaseTimestamp, batch.MaxTimestamp, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence),
                (again.LastOffsetDelta, again.BaseTimestamp, again.MaxTimestamp, again.ProducerId, again.ProducerEpoch,
                    again.BaseSequence));
        }
    }

    [Theory]
    [InlineData(CompressionCodec.None)]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void Recompression_returns_nothing_when_the_result_is_too_large(CompressionCodec to)
    {
        var batch = Read(Batch(CompressionCodec.Zstd, 700_001));
        using var whole = Recompression.Run(batch, to, PayloadCodec.UsualLevel(to), int.MaxValue);

        using var exact = Recompression.Run(batch, to, PayloadCodec.UsualLevel(to), whole!.Length);

        Assert.Equal(whole.Length, exact!.Length);
        Assert.Null(Recompression.Run(batch, to, PayloadCodec.UsualLevel(to), whole.Length - 1));
        Assert.Null(Recompression.Run(batch, to, PayloadCodec.UsualLevel(to), 100));
        // Abandoned attempts leave no state behind.
        using var next = Recompression.Run(batch, to, PayloadCodec.UsualLevel(to), whole.Length);
        Assert.True(next!.Bytes.Span.SequenceEqual(whole.Bytes.Span));
    }

    private static BatchView Read(byte[] bytes)
    {
        Assert.Equal(BatchError.None, BatchCheck.Check(bytes, int.MaxValue, out var batch));
        return batch;
    }

    private static byte[] Batch(CompressionCodec codec, int valueBytes) =>
        Inputs.GetOrAdd((codec, valueBytes), key => Build(key.Codec, key.ValueBytes));

    private static byte[] Build(CompressionCodec codec, int valueBytes)
    {
        var writer = new BatchWriter { Codec = codec, ProducerId = 7, ProducerEpoch = 2, BaseSequence = 40 };
        writer.Add(1_700_000_000_000, "alice"u8, Samples.Make("mixed", seed: 5, valueBytes));
        writer.Add(1_700_000_000_500, default, Samples.Make("lines", seed: 6, valueBytes), [new RecordHeader("trace", new byte[] { 1 })]);
        return writer.ToArray();
    }

    private static List<string> Records(BatchView batch)
    {
        var records = new List<string>();
        using var reader = new RecordReader(batch);
        while (reader.MoveNext())
        {
            var record = reader.Current;
            records.Add(
                $"{record.Offset} {record.Timestamp} {record.Key.IsNull} {Convert.ToHexString(record.Key.Span)} "
                    + $"{Crc32C.Of(record.Value.Span)} {record.Value.Span.Length} {record.HeaderCount}");
        }

        return records;
    }
}
