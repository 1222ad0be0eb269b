using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Transactions;

/// <summary>The partitions that still lack the marker of a decided transaction.</summary>
/// <remarks>Owner: <see cref="TransactionCoordinatorActor"/>.</remarks>
internal sealed class PendingMarkers(IEnumerable<TopicPartition> partitions)
{
    /// <summary>Allows for different clocks, and for a partition that has learned of the deletion late.</summary>
    private const long MarginMs = 60_000;

    private HashSet<TopicPartition>? _hidden;

    public HashSet<TopicPartition> Partitions { get; } = [.. partitions];

    /// <summary>Adds the partitions of topics that were deleted during the transaction, so that an undelete returns them with its outcome.
    /// They are given up after the transaction's timeout, because deleting a topic that is offline must unblock its producers.</summary>
    public void FollowDeletions(TransactionState state, ClusterImage image, long nowMs)
    {
        var isOverdue = nowMs - state.UpdatedAt > state.Timeout.TotalMilliseconds;
        foreach (var partition in image.Hidden is null ? [] : state.Partitions)
        {
            var namesakes = image.HiddenTopicsNamed(partition.Topic).TakeWhile(topic => topic.Deletion!.AtMs >= state.StartedAt - MarginMs);
            foreach (var topic in namesakes.Where(topic => topic.Partition(partition.Partition) is not null))
            {
                var name = partition with { Topic = topic.Name };
                if ((_hidden ??= []).Add(name)) Partitions.Add(name);
                if (isOverdue && image.LeaderOf(topic.Partitions[name.Partition]) == NodeId.None) Partitions.Remove(name);
            }
        }
    }
}
