using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Hosting;

/// <summary>What the cluster's metadata wants of a node's part in a partition.</summary>
internal static class Assignments
{
    private const int OwnSegmentBytesMax = 16 * ByteSizes.MiB;

    /// <summary>But for its events, the broker's own topics keep the last record of each key, whatever the node's defaults are and whatever a client has set. Whoever coordinates by them
    /// reads all there is before it begins: so little of it waits to be compacted.</summary>
    public static TopicSettings SettingsOf(TopicImage topic, TopicSettings defaults)
    {
        var settings = defaults.With(topic.Configs);
        return !topic.IsInternal ? settings : settings with
        {
            CleanupPolicy = topic.Name == TopicNames.ClusterEvents ? CleanupPolicy.Delete : CleanupPolicy.Compact,
            SegmentBytes = Math.Min(settings.SegmentBytes, OwnSegmentBytesMax),
            Tiering = TieringSettings.Off,
        };
    }

    /// <param name="drained">Nodes that people want to be empty.</param>
    /// <returns>Null: nothing, and what the node has of it is deleted.</returns>
    public static Assign? Of(TopicImage topic, PartitionImage partition, NodeId node, IReadOnlySet<NodeId> drained) => partition.IsWith(node)
        ? new Assign(partition.Epoch, partition.Move, topic.IsAsCreated(partition))
        {
            Replicas = partition.Replicas,
            FirstLeader = topic.IsAsCreated(partition) ? partition.Leader : NodeId.None,
            PreferredLeader = partition.PreferredLeader(drained.Contains),
            IsDrained = drained.Contains(node),
            HasFirstReplicas = !partition.HasMoved,
            IsGroup = partition.IsGroup,
            IsLeftAlone = partition.IsLeftAlone,
            IsEmptied = partition.Emptied.Contains(node),
            MayHaveLostRecords = partition.MayHaveLostRecords,
        }
        : null;
}
