using ActorBroker.Log;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Maintenance;

/// <summary>The retention of a log that is neither tiered nor copied from another cluster by a cluster link. Followers adopt the log start
/// of their leader.</summary>
internal static class LocalRetention
{
    public static void Apply(Replica replica, TopicSettings topic, PartitionContext context)
    {
        if (replica.Tier.Active is not null || topic.Link.IsLinked || (topic.AgeMax is null && topic.BytesMax is null))
        {
            return;
        }

        var firstNeeded = Offset.Min(context.FirstUncopied(topic), replica.Keys?.StartMax ?? replica.Log.Offsets.End);
        replica.Deferred.DeleteBefore(replica.Log.RetentionStart(topic.AgeMax, topic.BytesMax, firstNeeded));
    }
}
