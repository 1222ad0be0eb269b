using System.IO.Compression;

namespace ActorBroker.Log;

/// <summary>Compresses one or more chunks, such as the output of another codec, into one stream.</summary>
/// <remarks>Not thread-safe. Each instance is used within a single call of <see cref="PayloadCodec"/>.</remarks>
/// <param name="plainBytes">The total uncompressed size.</param>
/// <param name="bytesMax">Compression stops once the output exceeds this size.</param>
internal sealed class CompressingSink(CompressionCodec codec, int level, int plainBytes, int bytesMax) : IDecompressionSink, IDisposable
{
    private readonly OutputBuffer _output = new(Array.MaxLength, Math.Min(plainBytes, bytesMax));
    private GZipEncoder? _gzip;
    private bool _hasStarted;

    public bool IsTooLarge => _output.Total > bytesMax;

    public int Consume(ReadOnlySpan<byte> piece, bool isLast)
    {
        var used = codec switch
        {
            CompressionCodec.None => Copy(piece),
            CompressionCodec.Gzip => GzipCodec.Compress(piece, isLast, _gzip ??= new GZipEncoder(level), _output),
            CompressionCodec.Snappy => SnappyCodec.Compress(piece, isFirst: !_hasStarted, isLast, _output),
            CompressionCodec.Lz4 => Lz4Codec.Compress(piece, isFirst: !_hasStarted, isLast, level, _output),
            CompressionCodec.Zstd => ZstdCodec.Compress(piece, isFirst: !_hasStarted, isLast, level, plainBytes, _output),
            _ => throw new InvariantException($"codec {codec} is known"),
        };
        _hasStarted = true;
        return IsTooLarge ? -1 : used;
    }

    /// <summary>The stream, once the last piece was taken. The caller disposes it.</summary>
    public BatchLease ToLease() => _output.ToLease();

    public void Dispose()
    {
        _gzip?.Dispose();
        _output.Dispose();
    }

    private int Copy(ReadOnlySpan<byte> piece)
    {
        Check.That(_output.TryWrite(piece));
        return piece.Length;
    }
}
