using ActorBroker.Log;
using ActorBroker.Partitions.Hosting;

namespace ActorBroker.Partitions.Passivation;

/// <summary>
/// The journal entry in which a stopping shard lists its single replicas that were never used, so that they keep their epochs. An entry
/// for each would cost memory, because the journal keeps them all.
/// <code>
/// entry  (topic id 16 | partition | epoch)*    numbers are unsigned LEB128
/// </code>
/// </summary>
/// <remarks>The list is only a hint. It says nothing about a partition that has a state of its own or a folder.</remarks>
internal static class UnusedPartitions
{
    private const string IdPrefix = "unused:";

    /// <summary>Keeps the entry below the journal's limit. Any further partitions start in a new epoch.</summary>
    private const int PartitionsMax = 500_000;

    public static string IdOf(ShardId shard) => IdPrefix + shard.Name;

    public static bool IsId(string id) => id.StartsWith(IdPrefix, StringComparison.Ordinal);

    /// <returns>Null if no partition is unused.</returns>
    public static byte[]? Encode(IEnumerable<HostedPartition> partitions)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);

        foreach (var partition in partitions.Where(partition => partition is { HasPeers: false, Closed.IsNew: true }).Take(PartitionsMax))
        {
            writer.Write(partition.TopicId.ToByteArray());
            writer.Write7BitEncodedInt(partition.Name.Partition);
            writer.Write7BitEncodedInt(partition.Closed!.Epoch.Value);
        }

        return bytes.Length == 0 ? null : bytes.ToArray();
    }

    /// <param name="bytes">From <see cref="Encode"/>; the journal has verified their checksum.</param>
    public static void Decode(byte[] bytes, Dictionary<(Guid, int), PassivatedLog> logs)
    {
        using var reader = new BinaryReader(new MemoryStream(bytes));
        while (reader.BaseStream.Position < bytes.Length)
        {
            var partition = (new Guid(reader.ReadBytes(16)), reader.Read7BitEncodedInt());
            logs[partition] = PassivatedLog.New(new LeaderEpoch(reader.Read7BitEncodedInt()));
        }
    }
}
