using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Keeps the routes of a <see cref="PartitionShardActor"/> in the <see cref="PartitionDirectory"/>.</summary>
internal sealed class RoutePublisher(PartitionDirectory directory)
{
    public bool IsLeader(HostedPartition partition, LeaderEpoch epoch) =>
        directory.FindAny(partition.RouteName) is { Role: PartitionRole.Leader } route && route.Epoch == epoch
        && ReferenceEquals(route.Actor, partition.Route);

    public void SetLeader(HostedPartition partition, LeaderEpoch epoch)
    {
        Set(partition, PartitionRole.Leader, epoch, NodeId.None);

        if (partition.HasPeers && epoch > partition.Assigned.EpochMin)
        {
            directory.CountElection();    // the first leader of a new partition is appointed
        }
    }

    public void SetFollower(HostedPartition partition, LeaderEpoch epoch, NodeId leader) =>
        Set(partition, PartitionRole.Follower, epoch, leader);

    /// <summary>A failed partition keeps its route, so that clients get a storage error instead of an unknown partition.</summary>
    public void SetFailed(HostedPartition partition, PartitionFenced fenced) => directory.Set(partition.RouteName, new PartitionRoute(
        partition.Route, PartitionRole.Leader, LeaderEpoch.None, partition.TopicId, partition.Settings, fenced.Reason, fenced.IsReadable));

    /// <summary>The replica is still failed, but clients are redirected to the new leader.</summary>
    public void SetRedirected(HostedPartition partition, ClientsRedirected by)
    {
        if (directory.FindAny(partition.RouteName) is { } route)
        {
            directory.Set(partition.RouteName, route with { Role = PartitionRole.Follower, Epoch = by.Epoch, Followed = by.Leader });
        }
    }

    /// <summary>Gives the partition new settings. If they hide or undelete its topic, its route moves to the other name.</summary>
    public void SetSettings(HostedPartition partition, TopicSettings settings)
    {
        var (before, isRenamed) = (partition.RouteName, partition.Settings.IsHidden != settings.IsHidden);
        partition.Settings = settings;
        if (directory.FindAny(before) is not { } route || route.TopicId != partition.TopicId)
        {
            return;
        }

        directory.Set(partition.RouteName, route with { Settings = settings });
        if (isRenamed)
        {
            directory.Remove(before);
            partition.Route.RefuseParkedFetches();
        }
    }

    /// <summary>Leaves the route of a namesake alone.</summary>
    public void Remove(TopicPartition name, Guid topicId)
    {
        if (directory.FindAny(name)?.TopicId == topicId)
        {
            directory.Remove(name);
        }
    }

    private void Set(HostedPartition partition, PartitionRole role, LeaderEpoch epoch, NodeId followed) =>
        directory.Set(
            partition.RouteName,
            new PartitionRoute(partition.Route, role, epoch, partition.TopicId, partition.Settings, null)
            {
                Followed = followed,
                FormerLeader = role == PartitionRole.Follower && followed == NodeId.None ? LastLeaderOf(partition) : null,
            });

    private KnownLeader? LastLeaderOf(HostedPartition partition) =>
        directory.FindAny(partition.RouteName) is not { } route || route.TopicId != partition.TopicId ? null
        : route.Role == PartitionRole.Leader || route.Followed != NodeId.None ? new KnownLeader(route.Followed, route.Epoch)
        : route.FormerLeader;
}
