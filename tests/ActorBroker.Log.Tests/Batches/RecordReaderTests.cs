namespace ActorBroker.Log.Tests.Batches;

public sealed class RecordReaderTests
{
    public static TheoryData<CompressionCodec> Codecs => [.. Enum.GetValues<CompressionCodec>()];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_reader_that_was_enumerated_stamps_batches_of_every_size_unchanged(CompressionCodec codec)
    {
        foreach (var count in (int[])[1, 3, 20, 500, 5000])
        {
            var batch = BatchView.Trust(Write(codec, count));
            using var records = new RecordReader(batch);
            var expected = ValuesOf(records);

            using var stamped = VersionHeaders.Stamp(batch, records, [.. Enumerable.Repeat(1L, count)]);

            using var stored = new RecordReader(BatchView.Of(stamped));
            Assert.Equal(count, expected.Count);
            Assert.Equal(expected, ValuesOf(stored));
        }
    }

    [Fact]
    public void A_copy_cannot_read_a_released_buffer() => Assert.Throws<ObjectDisposedException>(() =>
    {
        var records = new RecordReader(BatchView.Trust(Write(CompressionCodec.Zstd, 3)));
        var copy = records;
        records.Dispose();
        copy.MoveNext();
    });

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Enumerating_or_stamping_undecodable_records_throws(CompressionCodec codec)
    {
        var bytes = Write(codec, 3);
        bytes.AsSpan(BatchView.HeaderBytes).Clear();

        var error = Assert.Throws<InvalidDataException>(() => ValuesOf(new RecordReader(BatchView.Trust(bytes))));

        Assert.StartsWith("the records of offsets 0..2 cannot be decoded", error.Message, StringComparison.Ordinal);
        Assert.Throws<InvalidDataException>(
            () => VersionHeaders.Stamp(BatchView.Trust(bytes), new RecordReader(BatchView.Trust(bytes)), [1, 2, 3]));
    }

    private static byte[] Write(CompressionCodec codec, int count)
    {
        var (writer, random) = (new BatchWriter { Codec = codec }, new Random(count));
        for (var i = 0; i < count; i++) writer.Add(i, "key"u8, random.GetItems("abcd"u8, 150));
        return writer.ToArray();
    }

    private static List<string> ValuesOf(RecordReader records)
    {
        List<string> values = [];
        foreach (var record in records) values.Add(Convert.ToHexString(record.Value.Span));
        return values;
    }
}
