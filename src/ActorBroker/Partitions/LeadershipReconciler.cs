using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>Compares the metadata with the Raft groups that this node leads, and reports every difference again. Replicas report a
/// change only once, and that report can be lost in a controller restart or overtaken by a stale one.</summary>
/// <remarks>Owner: <see cref="LeadershipChecks"/>. <see cref="LostLeaderships"/> covers the groups that this node no longer
/// leads.</remarks>
internal sealed class LeadershipReconciler(NodeId node, PartitionDirectory directory)
{
    private readonly Dictionary<(Guid TopicId, int Partition), FollowersLag> _lags = [];

    public void OnLag(FollowersLag lag) => _lags[(lag.TopicId, lag.Partition.Partition)] = lag;

    /// <returns>A <see cref="LeaderElected"/> or <see cref="FollowersLag"/> for each difference.</returns>
    public List<object> Corrections(ClusterImage image)
    {
        foreach (var (key, lag) in _lags)
        {
            var route = directory.Find(lag.Partition) is { } visible && visible.TopicId == lag.TopicId
                ? visible
                : directory.FindAny(lag.Partition.AsHidden(lag.TopicId));
            if (route?.Epoch != lag.Epoch)
            {
                _lags.Remove(key);
            }
        }

        List<object> corrections = [];
        foreach (var (name, route) in directory.AllRoutes)
        {
            if (route is { Role: PartitionRole.Leader, IsOffline: false }
                && image.Topic(route.TopicId)?.Partition(name.Partition) is { } partition && partition.Epoch <= route.Epoch
                && Correction(name, route.TopicId, route.Epoch, partition) is { } correction)
            {
                corrections.Add(correction);
            }
        }

        return corrections;

        object? Correction(TopicPartition name, Guid topicId, LeaderEpoch epoch, PartitionImage partition)
        {
            if ((partition.Leader, partition.Epoch) != (node, epoch))
            {
                return new LeaderElected(name, topicId, node, epoch);
            }

            var lag = _lags.GetValueOrDefault((topicId, name.Partition)) ?? new FollowersLag(name, topicId, epoch, []);
            return lag.Correction(image, partition, directory.Peers) is null ? null : lag;
        }
    }
}
