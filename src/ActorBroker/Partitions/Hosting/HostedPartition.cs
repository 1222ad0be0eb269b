using ActorBroker.Cluster;
using ActorBroker.Cluster.Trash;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>A shard's view of one partition, active or passivated, from its assignment until its data is deleted.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>.</remarks>
/// <param name="route">The reference that other actors send to.</param>
internal sealed class HostedPartition(
    TopicPartition name, Guid topicId, TopicSettings settings, ReplicaAssignment assigned, PartitionRef route)
{
    private bool _isRedated;

    /// <summary>As clients know it, even while its topic is hidden.</summary>
    public TopicPartition Name => name;

    /// <summary>See <see cref="TopicImage.StoredName"/>. Unlike <see cref="Name"/>, it is unique on the node.</summary>
    public TopicPartition StoredName => Route.Name;

    /// <summary>Its name in the metadata and in the <see cref="PartitionDirectory"/>.</summary>
    public TopicPartition RouteName => Settings.IsHidden ? name.AsHidden(topicId) : name;

    public Guid TopicId => topicId;

    /// <summary>Replaced when a failed partition is retried, because its old reference rejects all requests for good.</summary>
    public PartitionRef Route { get; set; } = route;

    public HostedState State { get; private set; }

    public TopicSettings Settings { get; set; } = settings;

    public ReplicaAssignment Assigned { get; set; } = assigned;

    /// <summary>Null while it is passivated, and once the actor of a failed or deleted partition has stopped.</summary>
    public IActorRef? Actor { get; private set; }

    /// <summary>Whether the replica runs as a member of a Raft group. After a reassignment has removed the last peer, it stays true until
    /// passivation.</summary>
    public bool HasPeers { get; set; }

    /// <summary>Its group is quiesced, and its actor needs no ticks.</summary>
    public bool IsQuiesced { get; set; }

    public ReportedRole Role { get; set; }

    /// <summary>The summary of the closed log. If an actor exists too, it is about to stop.</summary>
    public PassivatedLog? Closed { get; set; }

    /// <summary><see cref="Closed"/> predates the shard, and <see cref="PassivatedSizeCheck"/> has not confirmed it.</summary>
    public bool IsSizeUnchecked { get; set; }

    /// <summary>Set together with <see cref="Closed"/> if the replica has peers, once its actor has stopped.</summary>
    public PassivatedReplica? Replica { get; private set; }

    /// <summary>The last message of a replica with peers whose actor is about to stop.</summary>
    public ReplicaPassivated? Passivation { get; set; }

    /// <summary>Null until its actor first stops unexpectedly.</summary>
    public ReopenBackoff? Retry { get; set; }

    /// <summary>The topic that takes over this partition's folder once it is deleted, if any.</summary>
    public TopicImage? Next { get; set; }

    public bool IsDeleting => State == HostedState.Deleting;

    public bool MayActivate => Actor is null && !IsDeleting;

    /// <summary>It leads, and its actor is not about to stop.</summary>
    public bool IsServing => State == HostedState.Active && Role == ReportedRole.Leader && Closed is null;

    public bool MayPassivate => State == HostedState.Active && !TopicNames.IsInternal(name.Topic) && (HasPeers
        ? IsQuiesced && Route.IsOpen && Assigned is { Move: null, IsSoleSurvivor: false }
        : IsServing && !Assigned.HasPeers);

    /// <summary>Only an actor can change the group's membership, compact the log, check its keys, deliver its delayed records, or
    /// raise its epoch.</summary>
    public bool NeedsActor => Assigned.Move is not null || Settings.Keys.IsChecking || Assigned.IsBelowEpochMinOf(Settings)
        || Closed?.AwaitsDelivery(Settings) == true
        || (Replica is not null && ReplicaSummary.Decode(Replica.Summary) is var summary
            && (!summary.IsStable(Assigned) || summary.MissedCompaction(Settings)));

    /// <summary>Whether the replica is already assigned under this reassignment.</summary>
    public bool HasReassignment(PartitionMove move) => Assigned.Move == move;

    public void Enter(HostedState next)
    {
        Check.That(next switch
        {
            HostedState.Passivated => Actor is null && !IsDeleting,
            HostedState.Activating or HostedState.Active => Actor is not null && !IsDeleting,
            HostedState.Passivating => State == HostedState.Active,
            _ => !IsDeleting,
        });
        State = next;
    }

    /// <summary>An actor has started, and takes over the passivated log.</summary>
    public void Begin(IActorRef actor)
    {
        var passivated = State == HostedState.Failed ? Assigned.Passivated : Replica is null ? Closed : null;
        Assigned = Assigned with { Passivated = passivated, Suspended = Replica?.Role };
        (Actor, Closed, Role, HasPeers) = (actor, null, ReportedRole.NotLeader, Assigned.HasPeers);
        Enter(HostedState.Activating);
        (IsQuiesced, IsSizeUnchecked) = (false, false);
        DropReplica();
    }

    /// <summary>The shard runs the replica's Raft from now on.</summary>
    public PassivatedReplica Passivate(ReplicaSummary summary, byte[] encoded, SuspendedRole role)
    {
        (Closed, Passivation, HasPeers, Route.HostRunsRaft) = (summary.Log with { HasPeers = true }, null, true, true);
        Route.Metrics.RemoteBytes = summary.Log.Remote?.Summary.Bytes ?? 0;
        return Replica = new PassivatedReplica(this, encoded, role)
        {
            LastLeader = (role.Leader ?? summary.Hard.Vote) is { } leader ? new NodeId(leader.Node) : NodeId.None,
        };
    }

    public void DropReplica() => (Replica, Route.HostRunsRaft) = (null, false);

    public void SendAssignment() => Actor.Tell(Assigned with { HasPeers = HasPeers });

    /// <summary>Passes a retention command to the partition's actor. A passivated partition is activated only if its log may need deletion,
    /// tiering or compaction.</summary>
    public void Apply(ApplyRetention command, Log.RetentionTime time, SinkHolds holds, IActorRef host)
    {
        var nowMs = time.DeletionMs;
        if (Actor is { } actor)
        {
            actor.Tell(command);
        }
        else if (State == HostedState.Passivated && Closed is { } log
            && (log.IsRetentionDue(Settings, nowMs) || log.IsCompactionDue(Settings, nowMs)
                || log.IsTieringDue(
                    Settings, Offset.Min(holds.FirstUnread(name, topicId), Settings.Table.FirstNeededVersion(topicId, name.Partition)),
                    nowMs)))
        {
            Route.Tell(command, host);
        }
        else if (State == HostedState.Passivated && !_isRedated && Closed is { } closed && time.IsFuture(closed.OldestMs))
        {
            // The summary, written by an earlier version, has a timestamp in the future. Opening the log replaces it with the time
            // of the write.
            _isRedated = true;
            Route.Tell(command, host);
        }
    }

    /// <summary>Its actor has stopped.</summary>
    public void End() => (Actor, Role) = (null, ReportedRole.NotLeader);
}
