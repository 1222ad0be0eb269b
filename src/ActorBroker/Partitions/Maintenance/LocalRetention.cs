using ActorBroker.Log;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>The retention of a log that is neither tiered nor linked. Followers adopt the log start of their leader.</summary>
internal static class LocalRetention
{
    /// <returns>Whether segments were deleted.</returns>
    public static bool Apply(ReplicatedLog raft, PartitionLog log, TieredLog tier, TopicSettings topic, PartitionContext identity)
    {
        if (tier.Active is not null || topic.Link.IsLinked || (topic.AgeMax is null && topic.BytesMax is null)
            || log.ApplyRetention(topic.AgeMax, topic.BytesMax, topic.Table.KeptFrom(identity.TopicId, identity.Name.Partition)) == 0)
        {
            return false;
        }

        raft.StartMoved();
        return true;
    }
}
