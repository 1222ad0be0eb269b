using System.Buffers.Binary;
using System.IO.Hashing;

namespace ActorBroker.Log.Tests.Compression;

/// <summary>What the frames of LZ4 and zstd may hold besides one stream, and what any stream may claim.</summary>
public sealed class FrameTests
{
    private const int BytesMax = 64 << 20;
    private const byte Lz4Plain = 0x60, Lz4BlockChecksum = 0x10, Lz4ContentSize = 0x08, Lz4ContentChecksum = 0x04, Lz4Dictionary = 0x01;

    /// <summary>librdkafka and kafka-python read the first stream alone, or refuse the batch. No producer is known to write more than
    /// one.</summary>
    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void Nothing_may_follow_the_first_stream(CompressionCodec codec)
    {
        byte[] skippable = [0x53, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7];
        using var stream = PayloadCodec.Compress(codec, "abc"u8);
        using var empty = PayloadCodec.Compress(codec, []);
        var one = stream.Bytes.ToArray();
        Assert.Equal("abc"u8, Decompress(codec, one));

        AssertRefused(codec, [.. one, .. one], BatchError.BytesAfterStream);
        AssertRefused(codec, [.. one, .. empty.Bytes.Span], BatchError.BytesAfterStream);
        AssertRefused(codec, [.. empty.Bytes.Span, .. one], BatchError.BytesAfterStream);
        if (codec != CompressionCodec.Snappy)    // a Snappy stream has no end marker, so trailing bytes are another chunk
        {
            AssertRefused(codec, [.. one, 0], BatchError.BytesAfterStream);
            AssertRefused(codec, [.. one, .. skippable], BatchError.BytesAfterStream);
            AssertRefused(codec, [.. skippable, .. one]);
        }
    }

    [Theory]
    [InlineData(Lz4Plain)]
    [InlineData(Lz4Plain | Lz4BlockChecksum)]
    [InlineData(Lz4Plain | Lz4ContentChecksum)]
    [InlineData(Lz4Plain | Lz4ContentSize)]
    [InlineData(Lz4Plain | Lz4BlockChecksum | Lz4ContentChecksum | Lz4ContentSize)]
    public void What_an_LZ4_frame_says_about_its_content_is_checked(byte flags)
    {
        Assert.Equal([1, 2, 3], Decompress(CompressionCodec.Lz4, Lz4Frame(flags, contentSize: 3)));

        var frame = Lz4Frame(flags, contentSize: 4);
        if ((flags & Lz4ContentSize) != 0) AssertRefused(CompressionCodec.Lz4, frame, BatchError.WrongContent);

        frame = Lz4Frame(flags, contentSize: 3);
        frame[frame.AsSpan().IndexOf("\u0001\u0002\u0003"u8)] ^= 1;
        if ((flags & Lz4BlockChecksum) != 0) AssertRefused(CompressionCodec.Lz4, frame);
        else if ((flags & Lz4ContentChecksum) != 0) AssertRefused(CompressionCodec.Lz4, frame, BatchError.WrongContent);
        else Assert.Equal([0, 2, 3], Decompress(CompressionCodec.Lz4, frame));
    }

    /// <summary>The frame has many blocks, so the checksum covers blocks that have left the window.</summary>
    [Fact]
    public void The_content_checksum_of_a_large_LZ4_frame_is_that_of_all_its_blocks()
    {
        var plain = Samples.Make("lines", seed: 5, size: 700_000);
        using var compressed = PayloadCodec.Compress(CompressionCodec.Lz4, plain);
        byte[] checksum = [0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, XxHash32.HashToUInt32(plain));
        byte[] frame = [.. compressed.Bytes.Span, .. checksum];
        frame[4] |= Lz4ContentChecksum;
        frame[6] = (byte)(XxHash32.HashToUInt32(frame.AsSpan(4, 2)) >> 8);
        var target = new Counter();

        Assert.Equal(BatchError.None, PayloadCodec.Unpack(CompressionCodec.Lz4, frame, BytesMax, target));
        Assert.Equal(plain.Length, target.Bytes);
        frame[^1] ^= 1;
        Assert.Equal(BatchError.WrongContent, PayloadCodec.Unpack(CompressionCodec.Lz4, frame, BytesMax, target));
    }

    [Theory]
    [InlineData(17 << 3, true)]             // 128 MiB
    [InlineData((17 << 3) | 1, false)]      // 144 MiB
    [InlineData(20 << 3, false)]            // 1 GiB
    [InlineData(0xff, false)]
    public void A_zstd_frame_may_ask_for_a_window_of_at_most_128_MiB(int window, bool isAccepted)
    {
        byte[] frame = [0x28, 0xb5, 0x2f, 0xfd, 0, (byte)window, 0x19, 0, 0, 1, 2, 3];

        if (isAccepted) Assert.Equal([1, 2, 3], Decompress(CompressionCodec.Zstd, frame));
        else AssertRefused(CompressionCodec.Zstd, frame, BatchError.WindowTooLarge);
    }

    [Fact]
    public void A_gzip_member_may_have_every_field_that_the_format_knows()
    {
        using var member = PayloadCodec.Compress(CompressionCodec.Gzip, "abc"u8);
        var header = member.Bytes[..10].ToArray();
        var rest = member.Bytes[10..].ToArray();
        header[3] = 0x1f;
        byte[] fields = [2, 0, 0, 7, .. "name\0"u8, .. "a comment\0"u8, 0, 0];
        BinaryPrimitives.WriteUInt16LittleEndian(fields.AsSpan(^2), (ushort)Crc32.HashToUInt32([.. header, .. fields[..^2]]));

        Assert.Equal("abc"u8, Decompress(CompressionCodec.Gzip, [.. header, .. fields, .. rest]));

        AssertRefused(CompressionCodec.Gzip, [.. header, .. fields[..^1], (byte)~fields[^1], .. rest]);
        byte[] wrongChecksum = [.. rest[..^5], (byte)~rest[^5], .. rest[^4..]];
        AssertRefused(CompressionCodec.Gzip, [.. header, .. fields, .. wrongChecksum], BatchError.WrongContent);
        rest[^1] ^= 1;
        AssertRefused(CompressionCodec.Gzip, [.. header, .. fields, .. rest], BatchError.WrongContent);
        for (var cut = 0; cut <= fields.Length; cut++) AssertRefused(CompressionCodec.Gzip, [.. header, .. fields[..cut]]);
        header[3] = 0x20;
        AssertRefused(CompressionCodec.Gzip, [.. header, .. member.Bytes[10..].Span]);
    }

    [Fact]
    public void A_frame_that_needs_a_dictionary_is_refused()
    {
        AssertRefused(CompressionCodec.Lz4, Lz4Frame(Lz4Plain | Lz4Dictionary, contentSize: 3));
        AssertRefused(CompressionCodec.Zstd, [0x28, 0xb5, 0x2f, 0xfd, 0x21, 5, 3, 0x19, 0, 0, 1, 2, 3]);
    }

    [Fact]
    public void A_legacy_LZ4_frame_is_refused() =>
        AssertRefused(CompressionCodec.Lz4, [0x02, 0x21, 0x4c, 0x18, 4, 0, 0, 0, 0x30, 1, 2, 3]);

    [Theory]
    [InlineData(CompressionCodec.Snappy, "ffffffff070001", false)]
    [InlineData(CompressionCodec.Snappy, "ffffffff0f0001", false)]
    [InlineData(CompressionCodec.Snappy, "82534e41505059000000000100000001" + "7fffffff" + "ffffffff070001", false)]
    [InlineData(CompressionCodec.Snappy, "82534e41505059000000000100000001" + "00000007" + "ffffffff070001", false)]
    [InlineData(CompressionCodec.Lz4, "04224d186070" + "73" + "ffffff7f010203", false)]
    [InlineData(CompressionCodec.Lz4, "04224d186070" + "73" + "03000080010203" + "00000000", true)]
    [InlineData(CompressionCodec.Zstd, "28b52ffde0" + "0000000000010000" + "190000010203", false)]
    [InlineData(CompressionCodec.Zstd, "28b52ffd0088" + "190000010203", true)]
    public void A_stream_that_claims_gigabytes_gets_no_memory_for_them(CompressionCodec codec, string hex, bool isWhole)
    {
        var stream = Convert.FromHexString(hex);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var error = PayloadCodec.Decompress(codec, stream, BytesMax, out var plain);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal(isWhole ? BatchError.None : BatchError.BadCompression, error);
        using (plain) Assert.Equal(isWhole ? 3 : null, plain?.Length);
    }

    /// <summary>The bytes 1, 2, 3 stored plain in blocks of up to 4 MiB.</summary>
    private static byte[] Lz4Frame(int flags, ulong contentSize)
    {
        byte[] content = [1, 2, 3];
        byte[] checksum = [0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, XxHash32.HashToUInt32(content));
        byte[] descriptor =
        [
            (byte)flags, 0x70,
            .. (flags & Lz4ContentSize) != 0 ? BitConverter.GetBytes(contentSize) : [],
            .. (flags & Lz4Dictionary) != 0 ? new byte[] { 5, 0, 0, 0 } : [],
        ];
        return
        [
            0x04, 0x22, 0x4d, 0x18, .. descriptor, (byte)(XxHash32.HashToUInt32(descriptor) >> 8),
            3, 0, 0, 0x80, .. content, .. (flags & Lz4BlockChecksum) != 0 ? checksum : [],
            0, 0, 0, 0, .. (flags & Lz4ContentChecksum) != 0 ? checksum : [],
        ];
    }

    private static byte[] Decompress(CompressionCodec codec, byte[] stream)
    {
        Assert.Equal(BatchError.None, PayloadCodec.Decompress(codec, stream, BytesMax, out var plain));
        using (plain) return plain!.Bytes.ToArray();
    }

    private static void AssertRefused(CompressionCodec codec, byte[] stream, BatchError expected = BatchError.BadCompression)
    {
        Assert.Equal(expected, PayloadCodec.Decompress(codec, stream, BytesMax, out var plain));
        Assert.Null(plain);
    }

    private sealed class Counter : IDecompressionSink
    {
        public int Bytes { get; private set; }

        public int Consume(ReadOnlySpan<byte> piece, bool isLast)
        {
            Bytes += piece.Length;
            return piece.Length;
        }
    }
}
