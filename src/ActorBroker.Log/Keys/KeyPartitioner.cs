using System.IO.Hashing;

namespace ActorBroker.Log;

/// <summary>Where Kafka's clients put a key by default.</summary>
internal static class KeyPartitioner
{
    /// <param name="partitioner"><c>crc32</c> for librdkafka, or <c>murmur2</c> for the Java client.</param>
    public static int PartitionOf(string partitioner, ReadOnlySpan<byte> key, int partitions) => partitioner == KeyNames.Crc32Partitioner
        ? (int)(Crc32.HashToUInt32(key) % (uint)partitions)
        : Murmur2.PartitionOf(key, partitions);
}
