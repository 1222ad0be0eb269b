using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>Takes replicas out of the ISR when what their leaders knew of them no longer holds. Only a leader's report, made after the
/// reset, brings a replica back. Pure.</summary>
internal static class IsrResets
{
    /// <summary>The first metadata version in which the ISR survives elections and is reset by the events of this class.</summary>
    public const int Since = 10;

    /// <summary>A single replica is its own leader and needs no confirmation, unless its data is gone.</summary>
    public static ClusterImage OnStarted(ClusterImage image, NodeId node, bool isEmpty) => Reset(
        image, node, partition => isEmpty ? partition.WithEmptied(node) : partition.Replicas.Length > 1 ? partition.WithOutOfSync(node)
            : partition);

    /// <summary>Leaders report nothing about an offline node, so it may have fallen behind. Partitions that it still leads keep
    /// it.</summary>
    public static ClusterImage OnOnline(ClusterImage image, NodeId node) => Reset(
        image, node, partition => partition.Leader == node || partition.Replicas.Length == 1 ? partition : partition.WithOutOfSync(node));

    /// <summary>Makes the reports that were based on an earlier image invalid.</summary>
    public static ClusterImage Counted(ClusterImage image) => image with { IsrResetCount = image.IsrResetCount + 1 };

    private static ClusterImage Reset(ClusterImage image, NodeId node, Func<PartitionImage, PartitionImage> change)
    {
        foreach (var topic in image.Topics.Values.Where(topic => topic.Partitions.Any(IsOnNode)))
        {
            image = image.With(topic with { Partitions = [.. topic.Partitions.Select(each => IsOnNode(each) ? change(each) : each)] });
        }

        return Counted(image);

        bool IsOnNode(PartitionImage partition) => partition.Replicas.Contains(node);
    }
}
