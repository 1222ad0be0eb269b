using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>Removes replicas from the ISR when their leaders' knowledge of them is outdated. Only a leader's report that is made after the
/// reset adds a replica again. Pure.</summary>
internal static class IsrResets
{
    /// <summary>Removes a restarted node from the ISR of its partitions. A partition's only replica stays in the ISR, unless the node has
    /// restarted with another data directory.</summary>
    public static ClusterImage OnStarted(ClusterImage image, NodeImage node, NodeStarted started) => Reset(image, node.Id, partition =>
        started.IsEmpty ? partition.WithOtherFolder(node.Id, started.FormerFolder, node.FolderId)
        : partition.Replicas.Length > 1 ? partition.WithOutOfSync(node.Id)
        : partition);

    /// <summary>Leaders report nothing about an offline node, so a node that comes back may have fallen behind. It leaves the ISR of every
    /// replicated partition that it does not lead.</summary>
    public static ClusterImage OnOnline(ClusterImage image, NodeId node) => Reset(
        image, node, partition => partition.Leader == node || partition.Replicas.Length == 1 ? partition : partition.WithOutOfSync(node));

    /// <summary>Makes the reports that were based on an earlier image invalid.</summary>
    public static ClusterImage IncrementResetCount(ClusterImage image) => image with { IsrResetCount = image.IsrResetCount + 1 };

    private static ClusterImage Reset(ClusterImage image, NodeId node, Func<PartitionImage, PartitionImage> change)
    {
        foreach (var topic in image.Topics.Values.Where(topic => topic.Partitions.Any(IsOnNode)))
        {
            image = image.With(topic with { Partitions = [.. topic.Partitions.Select(each => IsOnNode(each) ? change(each) : each)] });
        }

        return IncrementResetCount(image);

        bool IsOnNode(PartitionImage partition) => partition.Replicas.Contains(node);
    }
}
