using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>What a node that has started must catch up with before it is ready. Pure.</summary>
internal static class CatchUp
{
    /// <summary>The node's replicas outside the ISR, those that wait for the operator first.</summary>
    /// <remarks>A partition that waits for other nodes is left out, because they may be started only when this one is ready. That does not
    /// hold for a replica that has lost its data: the operator must not replace the next disk.</remarks>
    public static IEnumerable<TopicPartition> Pending(ClusterImage image, NodeId node) =>
        from topic in image.Topics.Values
        from partition in topic.Partitions
        where partition.Replicas.Contains(node) && !image.IsInSync(partition, node)
            && (partition.Emptied.Contains(node) || !WaitsForOtherNodes(image, partition))
        orderby partition.MayHaveLostRecords descending
        select new TopicPartition(topic.Name, partition.Number);

    private static bool WaitsForOtherNodes(ClusterImage image, PartitionImage partition) =>
        image.LeaderOf(partition) == NodeId.None && (partition.MayHaveLostRecords || !partition.Replicas.All(image.IsOnline));
}
