using System.Buffers.Binary;
using System.Text;
using ActorBroker.Fuzz.Running;
using ActorBroker.Log;

namespace ActorBroker.Fuzz.Targets;

/// <summary>The seed batches, and the fix-up that gets a mutated one past the first checks.</summary>
internal static class Batches
{
    private const int LengthAt = 8;
    private const int CrcAt = 17;
    private const int CrcFrom = 21;
    private const int AttributesAt = 21;

    /// <summary>Batches captured from clients, and generated ones for each codec.</summary>
    public static IReadOnlyList<FuzzSeed> Seeds { get; } =
    [
        .. TestData.Vectors("ActorBroker.Log.Tests/Vectors", "batch-"),
        .. Enum.GetValues<CompressionCodec>().Select(codec => new FuzzSeed($"own-{codec}", Make(codec, -1))),
        .. Enum.GetValues<CompressionCodec>().Select(codec => new FuzzSeed($"own-idempotent-{codec}", Make(codec, 17))),
        .. Enum.GetValues<CompressionCodec>().Select(codec => new FuzzSeed($"no-stream-of-{codec}", Mislabeled(codec))),
        new("no-largest-time", Make(CompressionCodec.None, -1, maxTimestamp: -1)),
        new("largest-time-of-another-age", Make(CompressionCodec.Lz4, -1, maxTimestamp: long.MaxValue)),
    ];

    public static byte[] Make(CompressionCodec codec, long producerId, long? maxTimestamp = null)
    {
        var batch = new BatchWriter
        {
            Codec = codec,
            MaxTimestamp = maxTimestamp,
            ProducerId = producerId,
            ProducerEpoch = (short)(producerId < 0 ? -1 : 0),
            BaseSequence = producerId < 0 ? -1 : 0,
        };
        for (var i = 0; i < 20; i++)
        {
            batch.Add(
                1_700_000_000_000 + (i * 250), Encoding.UTF8.GetBytes($"key {i % 3}"),
                Encoding.UTF8.GetBytes($"value {i} of this batch, and some words that come again and again"));
        }

        return batch.ToArray();
    }

    /// <summary>An uncompressed batch whose attributes claim a codec.</summary>
    private static byte[] Mislabeled(CompressionCodec codec)
    {
        var batch = Make(CompressionCodec.None, -1);
        batch[AttributesAt + 1] |= (byte)codec;
        FixLengthAndCrc(batch);
        return batch;
    }

    /// <summary>Recomputes the length and the checksum.</summary>
    public static void FixLengthAndCrc(Span<byte> batch)
    {
        if (batch.Length < BatchView.HeaderBytes)
        {
            return;
        }

        BinaryPrimitives.WriteInt32BigEndian(batch[LengthAt..], batch.Length - 12);
        BinaryPrimitives.WriteUInt32BigEndian(batch[CrcAt..], Crc32C.Of(batch[CrcFrom..]));
    }
}
