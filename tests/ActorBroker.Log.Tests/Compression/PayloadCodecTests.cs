using System.IO.Hashing;
using FsCheck.Fluent;
using Snappier;

namespace ActorBroker.Log.Tests.Compression;

public sealed class PayloadCodecTests
{
    private static readonly int[] Sizes =
        [0, 1, 4, 5, 12, 13, 14, 31, 32, 64, 100, 300, 4_096, 32_768, 32_769, 65_535, 65_536, 65_537, 140_000];

    public static TheoryData<CompressionCodec> Codecs => [.. Enum.GetValues<CompressionCodec>()];

    [Theory, MemberData(nameof(Codecs))]
    public void What_is_compressed_decompresses_to_the_same(CompressionCodec codec)
    {
        foreach (var kind in Samples.Kinds)
        {
            foreach (var size in Sizes) AssertRoundTrip(codec, Samples.Make(kind, seed: (ulong)size + 1, size));
        }
    }

    [Theory, MemberData(nameof(Codecs))]
    public void Any_bytes_survive_a_round_trip(CompressionCodec codec)
    {
        var repetitive = Gen.Choose(0, 3).Select(value => (byte)value).ArrayOf(2_000);
        var noise = Gen.Choose(0, 255).Select(value => (byte)value).ArrayOf();
        Properties.Holds(
            Gen.OneOf(repetitive, noise, noise.SelectMany(a => repetitive.Select(b => (byte[])[.. a, .. b, .. a]))),
            bytes => RoundTrips(codec, bytes));
    }

    [Fact]
    public void Raw_snappy_is_read_as_well_as_xerial()
    {
        foreach (var kind in Samples.Kinds)
        {
            foreach (var size in Sizes)
            {
                var plain = Samples.Make(kind, seed: 3, size);
                var raw = Snappy.CompressToArray(plain);
                Assert.Equal(BatchError.None, PayloadCodec.Decompress(CompressionCodec.Snappy, raw, size, out var again));
                using (again) Assert.True(again!.Bytes.Span.SequenceEqual(plain));
            }
        }
    }

    [Theory, MemberData(nameof(Codecs))]
    public void Random_bytes_are_refused_or_decompress_within_the_bound(CompressionCodec codec)
    {
        Properties.Holds(
            Gen.Choose(0, 255).Select(value => (byte)value).ArrayOf(),
            bytes => EndsWithinTheBound(codec, bytes, 1_000),
            runs: 300);
    }

    [Theory, MemberData(nameof(Codecs))]
    public void A_damaged_stream_of_ours_is_refused_or_decompresses_within_the_bound(CompressionCodec codec)
    {
        using var whole = PayloadCodec.Compress(codec, Samples.Make("lines", seed: 1, size: 3_000));
        var stream = whole.Bytes.ToArray();
        for (var at = 0; at < stream.Length; at++)
        {
            foreach (var flip in new byte[] { 0x01, 0x10, 0x80, 0xff })
            {
                stream[at] ^= flip;
                Assert.True(EndsWithinTheBound(codec, stream, 5_000));
                stream[at] ^= flip;
            }
        }
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    [InlineData(CompressionCodec.Snappy)]
    public void A_compressed_stream_truncated_at_any_byte_is_rejected(CompressionCodec codec)
    {
        using var whole = PayloadCodec.Compress(codec, Samples.Make("lines", seed: 1, size: 3_000));
        for (var length = 0; length < whole.Length; length++)
        {
            var error = PayloadCodec.Decompress(codec, whole.Bytes.Span[..length], 5_000, out var plain);
            using (plain)
            {
                // A Xerial stream without chunks is valid and empty.
                if (codec == CompressionCodec.Snappy && length == 16) Assert.Equal(0, plain?.Length);
                else Assert.NotEqual(BatchError.None, error);
            }
        }
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void A_bomb_is_stopped_at_the_bound(CompressionCodec codec)
    {
        using var bomb = PayloadCodec.Compress(codec, new byte[20 << 20]);

        Assert.Equal(BatchError.TooLarge, PayloadCodec.Decompress(codec, bomb.Bytes.Span, 1 << 20, out var plain));

        Assert.Null(plain);
    }

    [Theory, MemberData(nameof(Codecs))]
    public void One_byte_beyond_the_bound_is_too_large(CompressionCodec codec)
    {
        foreach (var size in Sizes.Where(size => size > 0))
        {
            using var stream = PayloadCodec.Compress(codec, Samples.Make("lines", seed: 2, size));
            Assert.Equal((size, BatchError.TooLarge), (size, PayloadCodec.Decompress(codec, stream.Bytes.Span, size - 1, out _)));
        }
    }

    /// <summary>A thread may reuse its encoder, also after it has stopped in the middle of a stream.</summary>
    [Theory]
    [InlineData(CompressionCodec.Gzip, 1, 9)]
    [InlineData(CompressionCodec.Zstd, -131_072, 22)]
    public void An_abandoned_stream_and_its_level_do_not_affect_the_next(CompressionCodec codec, int fastest, int smallest)
    {
        var plain = Samples.Make("lines", seed: 2, size: 20_000);
        using var noise = PayloadCodec.Compress(CompressionCodec.Lz4, Samples.Make("random", seed: 2, size: 600_000));
        byte[] Compress(int level)
        {
            using var stream = PayloadCodec.Exchange(CompressionCodec.None, plain, codec, level, bytesMax: 1 << 20);
            return stream!.Bytes.ToArray();
        }

        var (small, fast) = (Compress(smallest), Compress(fastest));
        Assert.Null(PayloadCodec.Exchange(CompressionCodec.Lz4, noise.Bytes.Span, codec, fastest, bytesMax: 1_000));

        Assert.Equal(fast, Compress(fastest));
        Assert.Equal(small, Compress(smallest));
        Assert.InRange(small.Length, 1, fast.Length - 1);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    [InlineData(7)]
    public void An_unknown_codec_is_refused(byte codec) =>
        Assert.Equal(BatchError.UnknownCodec, PayloadCodec.Decompress((CompressionCodec)codec, [1, 2, 3], 100, out _));

    [Fact]
    public void A_checksum_that_does_not_match_is_refused()
    {
        // Stored plain, so that nothing but the checksum can notice.
        byte[] zstd = [0x28, 0xb5, 0x2f, 0xfd, 0x24, 3, 0x19, 0, 0, 1, 2, 3, 0, 0, 0, 0];
        BitConverter.TryWriteBytes(zstd.AsSpan(12), (uint)XxHash64.HashToUInt64([1, 2, 3]));
        Assert.Equal(BatchError.None, PayloadCodec.Decompress(CompressionCodec.Zstd, zstd, 3, out var plain));
        using (plain) Assert.Equal([1, 2, 3], plain!.Bytes.ToArray());
        zstd[10] ^= 1;
        Assert.Equal(BatchError.WrongContent, PayloadCodec.Decompress(CompressionCodec.Zstd, zstd, 3, out _));
    }

    private static void AssertRoundTrip(CompressionCodec codec, byte[] plain) =>
        Assert.True(RoundTrips(codec, plain), $"{codec}, {plain.Length} bytes");

    private static bool RoundTrips(CompressionCodec codec, byte[] plain)
    {
        using var compressed = PayloadCodec.Compress(codec, plain);
        var error = PayloadCodec.Decompress(codec, compressed.Bytes.Span, plain.Length, out var again);
        using (again) return error == BatchError.None && again!.Bytes.Span.SequenceEqual(plain);
    }

    private static bool EndsWithinTheBound(CompressionCodec codec, byte[] stream, int bytesMax)
    {
        var error = PayloadCodec.Decompress(codec, stream, bytesMax, out var plain);
        using (plain) return error == BatchError.None ? plain!.Length <= bytesMax : plain is null;
    }
}
