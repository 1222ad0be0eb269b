using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Messages;

namespace ActorBroker.Storage;

/// <summary>Names a partition's folder after the partition. A topic name with capital letters gets a checksum suffix
/// (<c>Orders~2f0c8a51d3e6b794-0</c>), so that <c>Orders</c> and <c>orders</c> differ on case-insensitive file systems. So does a
/// <see cref="Cluster.TopicImage.FolderName"/>, whose checksum covers the topic's ID.</summary>
internal static class PartitionFolder
{
    /// <summary>The file name limit of common file systems, in bytes.</summary>
    private const int LengthMax = 255;

    /// <summary>Separates the topic name from the checksum. Topic names cannot contain this character.</summary>
    public const char ChecksumSeparator = '~';

    public static string NameOf(TopicPartition partition)
    {
        var topic = partition.Topic;
        if (!topic.AsSpan().ContainsAnyInRange('A', 'Z') && !TrashNames.IsHiddenName(topic))
        {
            return partition.ToString();
        }

        var ending = string.Create(CultureInfo.InvariantCulture, $"{ChecksumSeparator}{Checksum(topic)}-{partition.Partition}");
        var name = TrashNames.OwnNameOf(topic);
        return string.Concat(name.AsSpan(0, Math.Min(name.Length, LengthMax - ending.Length)), ending);
    }

    /// <summary>The topic's name, which is cut short if it has capitals and is very long.</summary>
    public static string TopicOf(string folderName) => folderName[..Math.Max(0, folderName.LastIndexOf('-'))].Split(ChecksumSeparator)[0];

    /// <summary>The partition's number; −1 for a folder that is no partition's.</summary>
    public static int NumberOf(string folderName)
    {
        var dash = folderName.LastIndexOf('-');
        return dash > 0 && int.TryParse(folderName.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? number
            : -1;
    }

    private static string Checksum(string topic) => Convert.ToHexStringLower(SHA256.HashData(Encoding.ASCII.GetBytes(topic)).AsSpan(0, 8));
}
