using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>What a node that has started must catch up with before it is ready. Pure.</summary>
internal static class StartupCatchUp
{
    /// <summary>The node's replicas outside the ISR. Those of partitions that stay offline until the operator accepts a data loss come
    /// first.</summary>
    /// <remarks>A partition that waits for other nodes is left out, because a rolling start may start them only when this node is ready. A
    /// replica that has lost its log is always included, because reporting ready too early would tell the operator that it is safe to
    /// replace the next node's disk. That is the only reason to wait for a hidden topic, and only while its replica can be
    /// rebuilt.</remarks>
    public static IEnumerable<TopicPartition> Pending(ClusterImage image, NodeId node) =>
        from topic in image.WithHidden.Topics.Values
        from partition in topic.Partitions
        where partition.Replicas.Contains(node) && !image.IsInSync(partition, node)
            && (partition.ReplicasWithLostLog.Contains(node) || !WaitsForOtherNodes(image, partition))
        where !topic.IsHidden || (partition.ReplicasWithLostLog.Contains(node) && !partition.MayHaveLostRecords)
        orderby partition.MayHaveLostRecords descending
        select new TopicPartition(topic.Name, partition.Number);

    private static bool WaitsForOtherNodes(ClusterImage image, PartitionImage partition) =>
        image.LeaderOf(partition) == NodeId.None && (partition.MayHaveLostRecords || !partition.Replicas.All(image.IsOnline));
}
