using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Describes this node's replicas of hidden topics from their routes, so it neither opens their logs nor activates them.
/// </summary>
internal sealed class HiddenReplicas(PartitionDirectory directory, NodeStorage storage)
{
    public List<TrashSizeData> SizesOf(TopicImage topic) =>
    [
        .. from partition in topic.Partitions
           let metrics = RouteOf(topic, partition)?.Metrics
           where metrics is not null
           select new TrashSizeData
           {
               PartitionIndex = partition.Number,
               Bytes = metrics.End > 0 || HasFolder(topic, partition) ? ReplicaSpace.Of(metrics.Bytes) : 0,
               Offsets = Math.Max(0, metrics.HighWatermark - metrics.Start),
           },
    ];

    /// <summary>The source of a copy. Only a leader reports its epoch, which makes the client prefer it: its log has every committed
    /// record.</summary>
    public TrashPartitionData Describe(TopicImage topic, PartitionImage partition)
    {
        var copy = new TrashPartitionData { StartOffset = -1, EndOffset = -1 };
        copy.Replicas = [.. partition.Replicas.Select(node => node.Value)];
        if (RouteOf(topic, partition) is { IsOffline: false, Metrics: { } metrics } route && !partition.MayHaveLostRecords)
        {
            (copy.StartOffset, copy.EndOffset) = (metrics.Start, metrics.End);
            copy.LeaderEpoch = route.Role == PartitionRole.Leader ? route.Epoch.Value : -1;
            copy.Problem = topic.Deletion!.HadUncleanElection
                ? "the loss of replicas was accepted after the deletion"
                : FindDamage(topic, partition);
        }
        else
        {
            copy.Problem = "its replica is offline, or has lost its log";
        }

        return copy;
    }

    /// <summary>A replica that was never activated has none.</summary>
    private bool HasFolder(TopicImage topic, PartitionImage partition)
    {
        try
        {
            return storage.Files.FolderExists(storage.FolderOf(new(topic.StoredName, partition.Number)));
        }
        catch (LogIOException)
        {
            return false;    // nothing is purged for space that may not exist
        }
    }

    private string? FindDamage(TopicImage topic, PartitionImage partition) => storage.Damage.Open
        .FirstOrDefault(each => each.IsUnrepairable && (each.TopicId, each.Partition.Partition) == (topic.Id, partition.Number))
            is { Range: var range } ? $"it is damaged from offset {range.From} on, and no replica can repair that" : null;

    private PartitionRoute? RouteOf(TopicImage topic, PartitionImage partition) =>
        directory.FindAny(new TopicPartition(topic.Name, partition.Number));
}
