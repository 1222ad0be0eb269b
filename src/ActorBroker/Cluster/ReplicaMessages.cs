using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Cluster;

/// <summary>Event from a replica to its node, which reports it to the metadata leader: the replica's records are gone. Repeated until the
/// metadata shows it.</summary>
internal sealed record ReplicaLost(TopicPartition Partition, Guid TopicId)
{
    /// <summary>The replica has no Raft state with which it could rejoin its group, so a reassignment must replace it.</summary>
    internal bool NeedsRebuild { get; init; } = true;

    /// <summary>It still has a log, which it cannot open or has lost the hard state for. A rebuild deletes that log.</summary>
    internal bool HasUnusableLog { get; init; }

    /// <summary>Whether the replica may be rebuilt now. An unusable log may be the last copy of committed records, so it is replaced only
    /// if a majority is in sync without it.</summary>
    internal bool MayRebuild(ClusterImage image, PartitionImage partition, NodeId node) => NeedsRebuild
        && (!HasUnusableLog || partition.Replicas.Count(other => other != node && image.IsInSync(partition, other)) * 2
            > partition.Replicas.Length);
}

/// <summary>Event from a partition's leader to its node, which reports it to the metadata leader: what the leader knows of its followers.
/// A follower that is neither out of sync nor confirmed keeps the status that the metadata has.</summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="OutOfSync">Followers that lag. All replicas, the leader included, if the partition has no leader.</param>
internal sealed record FollowersLag(TopicPartition Partition, Guid TopicId, LeaderEpoch Epoch, ImmutableArray<NodeId> OutOfSync)
{
    /// <summary>Followers that have shown that they hold every committed record. Each confirmation is valid only for the node-to-node
    /// session that <see cref="Peers"/> records for that follower.</summary>
    internal ImmutableArray<NodeId> Confirmed { get; init; } = [];

    internal PeerLiveness Peers { get; init; } = PeerLiveness.Empty;

    /// <summary>The replicas that the metadata must show outside the ISR; null if it does so already.</summary>
    /// <param name="partition">The partition's metadata, which must have the same epoch as this report.</param>
    /// <param name="sessions">The leader's current sessions. A confirmation ends with its session.</param>
    internal ImmutableArray<NodeId>? Correction(ClusterImage image, PartitionImage partition, PeerLiveness sessions)
    {
        if (partition.ReplicasWithLostLog.Contains(partition.Leader))
        {
            return null;    // this report is from before the leader found its records gone
        }

        ImmutableArray<NodeId> outOfSync = [];
        foreach (var replica in partition.Replicas)
        {
            if (OutOfSync.Contains(replica) || (replica != partition.Leader && !IsInSync(replica, image, partition, sessions)))
            {
                outOfSync = outOfSync.Add(replica);
            }
        }

        return partition.HasOutOfSync(outOfSync, image) ? null : outOfSync;
    }

    private bool IsInSync(NodeId follower, ClusterImage image, PartitionImage partition, PeerLiveness sessions)
    {
        var session = Peers.SessionWith(follower.Value);
        if (session == PeerSession.None || session != sessions.SessionWith(follower.Value) || !Confirmed.Contains(follower))
        {
            return image.IsInSync(partition, follower);
        }

        // A node can register again before the session with its previous process has timed out.
        var registered = image.Nodes.GetValueOrDefault(follower)?.Process ?? 0;
        return registered == 0 || registered == ProcessId.Of(session.Remote);
    }
}
