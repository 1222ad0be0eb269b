using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>Finds partitions whose leader in the metadata is this node, while its replica is not open or knows no leader.
/// <see cref="LeadershipReconciler"/> retracts the report if the replica leads after all.</summary>
/// <remarks>Owner: <see cref="LeadershipChecks"/>. An ordinary election is shorter than the interval between two scans, so it is not
/// reported.</remarks>
internal sealed class LostLeaderships(NodeId node, PartitionDirectory directory)
{
    private HashSet<(TopicPartition, LeaderEpoch)> _lostInLastScan = [];

    /// <summary>The lost leaderships that the previous scan found too.</summary>
    public IReadOnlyList<FollowersLag> Scan(ClusterImage image)
    {
        HashSet<(TopicPartition, LeaderEpoch)> found = [];
        List<FollowersLag> persistent = [];
        foreach (var topic in image.Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Name, partition.Number);
                if (partition.Leader == node && partition.Replicas.Length > 1 && !partition.IsLeaderless && IsLost(directory.FindAny(name)))
                {
                    found.Add((name, partition.Epoch));
                    if (_lostInLastScan.Contains((name, partition.Epoch)))
                    {
                        persistent.Add(new FollowersLag(name, topic.Id, partition.Epoch, partition.Replicas));
                    }
                }
            }
        }

        _lostInLastScan = found;
        return persistent;
    }

    /// <summary>Whether the replica is not open, or knows no leader.</summary>
    public static bool IsLost(PartitionRoute? route) =>
        route is null || (route.Role == PartitionRole.Follower && route.Followed == NodeId.None);
}
