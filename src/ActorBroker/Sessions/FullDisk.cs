using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Storage;

namespace ActorBroker.Sessions;

/// <summary>Refuses records while this node is short of disk space (broker.storage.free-bytes-min), or while full disks leave a partition
/// without a majority of replicas that can store them.</summary>
internal static class FullDisk
{
    /// <summary>Returns why a partition rejects writes, or null.</summary>
    /// <remarks>The connectors' small topics are exempt, as committed offsets are. A sink may hold what fills the disk, and only a write to
    /// them resumes it, commits its progress or deletes it.</remarks>
    public static string? WhyRefused(NodeServices node, TopicPartition partition) =>
        node.Storage.Space is { Shortage: null, HasPeersLowOnSpace: false } ? null
        : partition.Topic.StartsWith(InternalNames.ConnectPrefix, StringComparison.Ordinal)
            && node.Storage.Space.Pressure != DiskPressure.Critical ? null
        : node.Storage.Space.Shortage is { } shortage ? $"{partition}: {shortage}"
        : WhyNoMajority(node, partition);

    /// <summary>The retriable error for <see cref="WhyRefused"/>. Without a majority, looking for another leader would not help.</summary>
    public static ErrorCode ErrorOf(NodeServices node, TopicPartition partition) =>
        WhyNoMajority(node, partition) is null ? ErrorCode.KafkaStorageError : ErrorCode.NotEnoughReplicas;

    /// <summary>Returns an error message if full disks leave no majority of replicas that can store records, or null. Such writes would
    /// only fill this node's disk and then time out.</summary>
    private static string? WhyNoMajority(NodeServices node, TopicPartition partition)
    {
        var image = node.Metadata.Current;
        var replicas = image.Partition(partition)?.Replicas ?? [];
        var (available, full) = (0, NodeId.None);
        foreach (var replica in replicas)
        {
            var hasSpace = node.Storage.Space.PressureOf(replica.Value) == DiskPressure.None;
            available += hasSpace && image.IsOnline(replica) ? 1 : 0;
            full = hasSpace ? full : replica;
        }

        return full == NodeId.None || available > replicas.Length / 2 ? null
            : $"{partition}: only {available} of {replicas.Length} replicas can take records, because the disk of node {full} is nearly "
                + "full. Free disk space there, or lower retention.ms or retention.bytes";
    }
}
