using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using Akka.Actor;

namespace ActorBroker.Partitions.Passivation;

/// <summary>Publishes the roles and ISRs of passivated replicas, as their actors would.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
internal sealed class PassivatedRoles(NodeId self, RoutePublisher routes, IActorRef broker)
{
    /// <param name="isTransfer">The previous leader asked for the election.</param>
    public void Publish(PassivatedReplica replica, bool isTransfer = false)
    {
        var (partition, role) = (replica.Partition, replica.Role);
        var (epoch, leader) = (new LeaderEpoch(role.Epoch), role.Leader is { } known ? new NodeId(known.Node) : NodeId.None);
        partition.Closed = partition.Closed! with { Epoch = leader == self ? epoch : LeaderEpoch.None };
        partition.Route.TryPassivate(partition.Closed);    // if a request waits, its activation is already requested
        if (leader == self)
        {
            partition.Route.Metrics.ReplicaLag = 0;
            routes.SetLeader(partition, epoch);
            broker.Tell(new LeaderElected(partition.Name, partition.TopicId, self, epoch)
            {
                ElectionContext = new ElectionContext(replica.LastLeader, isTransfer, role.Peers),
            });
        }
        else
        {
            routes.SetFollower(partition, epoch, leader);
        }

        replica.Deferrals = 0;
        replica.LastLeader = leader == NodeId.None ? replica.LastLeader : leader;
        (replica.DueAt, replica.TransferTo) = (PassivatedReplica.Never, NodeId.None);
        replica.Transfers.OnNewTerm();
    }

    public void StepDown(PassivatedReplica replica)
    {
        if (replica.Role.Leader is not null)
        {
            replica.Role = replica.Role.WithoutIsr() with { Leader = null, IsQuiesced = false };
            Publish(replica);
        }
    }

    /// <summary>The leader's group has quiesced, so every reachable follower has the whole log.</summary>
    public void OnQuiesced(PassivatedReplica replica)
    {
        var role = replica.Role;
        SetIsr(replica, peer => !role.Peers.CanReach(peer.Value) && role.OutOfSync.Contains(peer), replica.Partition.Assigned.Replicas);
    }

    /// <param name="confirmed">The followers that have acknowledged the whole log during the current sessions with their nodes; null keeps
    /// the previous list.</param>
    public void SetIsr(PassivatedReplica replica, Func<NodeId, bool> isOutOfSync, ImmutableArray<NodeId>? confirmed = null)
    {
        var (partition, before) = (replica.Partition, replica.Role);
        var lagging = partition.Assigned.Replicas.Where(node => node != self && isOutOfSync(node)).ToImmutableArray();
        var role = confirmed is { } nodes ? before with { Confirmed = nodes, ConfirmedIn = before.Peers } : before;
        if (!lagging.SequenceEqual(before.OutOfSync) || !role.Confirmed.SequenceEqual(before.Confirmed)
            || !ReferenceEquals(role.ConfirmedIn, before.ConfirmedIn))
        {
            replica.Role = role with { OutOfSync = lagging };
            broker.Tell(new FollowersLag(partition.Name, partition.TopicId, new LeaderEpoch(role.Epoch), lagging)
            {
                Confirmed = role.Confirmed,
                Peers = role.ConfirmedIn,
            });
        }

        if (lagging.IsEmpty)
        {
            partition.Route.Metrics.ReplicaLag = 0;
        }
    }
}
