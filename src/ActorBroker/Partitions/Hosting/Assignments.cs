using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Derives a node's replica assignment and topic settings from the metadata.</summary>
internal static class Assignments
{
    private const int InternalSegmentBytesMax = 16 * ByteSizes.MiB;

    /// <summary>Internal topics, except the event history, are always compacted. Their segments are small, because a coordinator reads the
    /// whole log before it starts.</summary>
    public static TopicSettings SettingsOf(TopicImage topic, TopicSettings defaults)
    {
        var settings = defaults.With(topic.Configs);
        if (topic.IsHidden)
        {
            settings = settings.With(AgreedSettings.KeepingAll) with { IsHidden = true };
        }
        else if (topic.LeaderEpochMin > 0)
        {
            settings = settings with { LeaderEpochMin = topic.LeaderEpochMin };
        }

        if (settings.Keys.IsIndexed)
        {
            settings = settings with { Keys = settings.Keys with { Partitions = topic.Partitions.Length } };
        }
        else if (KeySettings.IsDeclinedIn(topic.Configs))
        {
            settings = settings with { Keys = settings.Keys with { IsDeclined = true } };
        }

        return !topic.IsInternal ? settings : settings with
        {
            CleanupPolicy = topic.Name == TopicNames.ClusterEvents ? CleanupPolicy.Delete : CleanupPolicy.Compact,
            SegmentBytes = Math.Min(settings.SegmentBytes, InternalSegmentBytesMax),
            Tiering = TieringSettings.Off,
        };
    }

    /// <param name="drained">The drained nodes.</param>
    /// <returns>Null if the node has no replica, so its data is deleted.</returns>
    public static ReplicaAssignment? Of(TopicImage topic, PartitionImage partition, NodeId node, IReadOnlySet<NodeId> drained) =>
        partition.Involves(node)
        // IsAsCreated: the partition still has its initial epoch, leader and replicas.
        ? new ReplicaAssignment(partition.Epoch, partition.Move, topic.IsAsCreated(partition))
        {
            Replicas = partition.Replicas,
            FirstLeader = topic.IsAsCreated(partition) ? partition.Leader : NodeId.None,
            PreferredLeader = partition.PreferredLeader(drained.Contains),
            HasFirstReplicas = !partition.HasMoved,
            HasPeers = partition.HasPeers,
            IsSoleSurvivor = partition.IsSoleSurvivor,
            HasLostLog = partition.ReplicasWithLostLog.Contains(node),
            MayHaveLostRecords = partition.MayHaveLostRecords,
        }
        : null;
}
