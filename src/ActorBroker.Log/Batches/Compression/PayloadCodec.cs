namespace ActorBroker.Log;

/// <summary>Compresses and decompresses the payload of a batch by its codec.</summary>
internal static class PayloadCodec
{
    /// <summary>The default zlib level; explicit levels are 1 to 9.</summary>
    public const int GzipLevelUsual = -1;

    /// <summary>The default LZ4 level; the range is 1 to 17.</summary>
    public const int Lz4LevelUsual = 9;

    /// <summary>The default zstd level. The maximum is 22; negative levels are the fastest.</summary>
    public const int ZstdLevelUsual = 3;

    private const long UsualExpansion = 4;

    /// <summary>Decompresses untrusted bytes. Never throws; writes at most <paramref name="bytesMax"/> bytes, whatever the stream
    /// claims.</summary>
    /// <param name="codec">An undefined value results in <see cref="BatchError.BadCompression"/>.</param>
    /// <param name="input">The whole stream and nothing else.</param>
    /// <param name="bytesMax">Larger output results in <see cref="BatchError.TooLarge"/>.</param>
    /// <param name="plain">The caller disposes it. Null unless the result is <see cref="BatchError.None"/>.</param>
    public static BatchError Decompress(CompressionCodec codec, ReadOnlySpan<byte> input, int bytesMax, out BatchLease? plain)
    {
        using var output = new OutputBuffer(bytesMax, ExpectedBytes(input, bytesMax));
        var error = Decompress(codec, input, output);
        plain = error == BatchError.None ? output.ToLease() : null;
        return error;
    }

    /// <summary>Streams untrusted compressed bytes to a target. Memory use is independent of the content size, except for large blocks such
    /// as a raw snappy block. Never throws.</summary>
    /// <returns>An arbitrary error if the target stopped early; the target has the actual reason.</returns>
    internal static BatchError Unpack(CompressionCodec codec, ReadOnlySpan<byte> input, int bytesMax, IDecompressionSink target)
    {
        using var output = new OutputBuffer(bytesMax, ExpectedBytes(input, bytesMax), target);
        var error = Decompress(codec, input, output);
        if (error == BatchError.None) output.Complete();
        return error;
    }

    /// <summary>Compresses trusted bytes. The caller disposes the lease.</summary>
    public static BatchLease Compress(CompressionCodec codec, ReadOnlySpan<byte> input)
    {
        using var target = new CompressingSink(codec, UsualLevel(codec), input.Length, Array.MaxLength);
        target.Consume(input, isLast: true);
        return target.ToLease();
    }

    /// <summary>Recompresses a stream with another codec in chunks, so memory use does not depend on the uncompressed size.</summary>
    /// <param name="input">A complete, validated stream.</param>
    /// <param name="bytesMax">The output limit.</param>
    /// <param name="to">A defined <see cref="CompressionCodec"/>.</param>
    /// <param name="level">The codec's compression level; see the constants of this class.</param>
    /// <returns>A lease that the caller disposes; null if the output would exceed <paramref name="bytesMax"/>.</returns>
    public static BatchLease? Exchange(CompressionCodec from, ReadOnlySpan<byte> input, CompressionCodec to, int level, int bytesMax)
    {
        var plainBytes = input.Length;
        if (from != CompressionCodec.None)
        {
            var counter = new CountingTarget();
            Check.That(Unpack(from, input, RecordReader.DecompressedBytesMax, counter) == BatchError.None);
            plainBytes = counter.Bytes;
        }

        if (to == CompressionCodec.None && plainBytes > bytesMax) return null;

        using var target = new CompressingSink(to, level, plainBytes, bytesMax);
        if (from == CompressionCodec.None) target.Consume(input, isLast: true);
        else Unpack(from, input, RecordReader.DecompressedBytesMax, target);
        return target.IsTooLarge ? null : target.ToLease();
    }

    /// <summary>The default compression level of Kafka clients.</summary>
    public static int UsualLevel(CompressionCodec codec) => codec switch
    {
        CompressionCodec.Gzip => GzipLevelUsual,
        CompressionCodec.Lz4 => Lz4LevelUsual,
        CompressionCodec.Zstd => ZstdLevelUsual,
        _ => 0,
    };

    private static int ExpectedBytes(ReadOnlySpan<byte> input, int bytesMax) => (int)Math.Min(UsualExpansion * input.Length, bytesMax);

    private static BatchError Decompress(CompressionCodec codec, ReadOnlySpan<byte> input, OutputBuffer output) => codec switch
    {
        CompressionCodec.None => output.TryWrite(input) ? BatchError.None : BatchError.TooLarge,
        CompressionCodec.Gzip => GzipCodec.Decompress(input, output),
        CompressionCodec.Snappy => SnappyCodec.Decompress(input, output),
        CompressionCodec.Lz4 => Lz4Codec.Decompress(input, output),
        CompressionCodec.Zstd => ZstdCodec.Decompress(input, output),
        _ => BatchError.UnknownCodec,
    };

    private sealed class CountingTarget : IDecompressionSink
    {
        public int Bytes { get; private set; }

        public int Consume(ReadOnlySpan<byte> piece, bool isLast)
        {
            Bytes += piece.Length;
            return piece.Length;
        }
    }
}
