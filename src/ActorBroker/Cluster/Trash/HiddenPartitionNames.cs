using ActorBroker.Messages;

namespace ActorBroker.Cluster.Trash;

internal static class HiddenPartitionNames
{
    /// <summary>What a partition is called while its topic is hidden.</summary>
    public static TopicPartition AsHidden(this TopicPartition partition, Guid topicId) =>
        new(TrashNames.HiddenNameOf(partition.Topic, topicId), partition.Partition);
}
