using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions.Hosting;

/// <summary>The host's view of one partition, active or passivated, from its assignment until its data is deleted.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
/// <param name="route">The reference that other actors send to.</param>
internal sealed class HostedPartition(
    TopicPartition name, Guid topicId, TopicSettings settings, ReplicaAssignment assigned, PartitionRef route)
{
    private bool _isRedated;

    public TopicPartition Name => name;

    public Guid TopicId => topicId;

    public PartitionRef Route => route;

    public TopicSettings Settings { get; set; } = settings;

    public ReplicaAssignment Assigned { get; set; } = assigned;

    /// <summary>Null: it is passivated, or its folder is being deleted.</summary>
    public IActorRef? Actor { get; private set; }

    /// <summary>It exchanges Raft messages. After a reassignment has removed the last peer, this stays so until passivation.</summary>
    public bool IsGroup { get; set; }

    /// <summary>Its group is quiesced, and its actor needs no ticks.</summary>
    public bool IsQuiesced { get; set; }

    /// <summary>A single replica that waits for the metadata after a loss. It gets ticks, to repeat its report.</summary>
    public bool HasLostRecords { get; set; }

    /// <summary>The summary of the closed log. If an actor exists too, it is about to stop.</summary>
    public PassivatedLog? Closed { get; set; }

    /// <summary>Set together with <see cref="Closed"/> if the replica has peers, once its actor has stopped.</summary>
    public PassivatedReplica? Replica { get; private set; }

    /// <summary>The last message of a replica with peers whose actor is about to stop.</summary>
    public ReplicaPassivated? Passivation { get; set; }

    /// <summary>Its replica is the leader.</summary>
    public bool IsLeading { get; set; }

    /// <summary>Its route is closed, and its actor has been asked to passivate.</summary>
    public bool IsPassivating { get; set; }

    /// <summary>Its data is deleted, or is about to be.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The topic that takes over this partition's name once it is deleted, if any.</summary>
    public TopicImage? Next { get; set; }

    public bool IsPassivated => Actor is null && !IsLeaving;

    /// <summary>It leads, and its actor is not about to stop.</summary>
    public bool IsServing => IsLeading && !IsLeaving && !IsPassivating && Closed is null;

    public bool MayPassivate => !TopicNames.IsInternal(name.Topic) && (IsGroup
        ? IsQuiesced && Route.IsOpen && Assigned is { Move: null, IsLeftAlone: false }
        : IsServing && !Assigned.IsGroup);

    /// <summary>Only an actor can change the group's membership, or compact the log.</summary>
    public bool NeedsActor => Assigned.Move is not null
        || (Replica is not null && ReplicaSummary.Decode(Replica.Summary) is var summary
            && (!summary.IsSettled(Assigned) || summary.MissedCompaction(Settings)));

    /// <summary>Whether the replica is already assigned under this reassignment.</summary>
    public bool HasReassignment(PartitionMove move) => Assigned.Move == move;

    /// <summary>An actor has started, and takes over the passivated log.</summary>
    public void Begin(IActorRef actor)
    {
        Assigned = Assigned with { Passivated = Replica is null ? Closed : null, Suspended = Replica?.Role };
        (Actor, Closed, IsLeading, IsGroup) = (actor, null, false, Assigned.IsGroup);
        IsQuiesced = false;
        DropReplica();
    }

    /// <summary>The host runs the replica's Raft from now on.</summary>
    public PassivatedReplica Passivate(ReplicaSummary summary, byte[] encoded, SuspendedRole role)
    {
        (Closed, Passivation, IsGroup, Route.HostRunsRaft) = (summary.Log with { HasPeers = true }, null, true, true);
        Route.Metrics.RemoteBytes = summary.Log.Remote?.Summary.Bytes ?? 0;
        return Replica = new PassivatedReplica(this, encoded, role)
        {
            LastLeader = (role.Leader ?? summary.Hard.Vote) is { } leader ? new NodeId(leader.Node) : NodeId.None,
        };
    }

    public void DropReplica() => (Replica, Route.HostRunsRaft) = (null, false);

    public void SendAssignment() => Actor.Tell(Assigned with { IsGroup = IsGroup });

    /// <summary>Activates it only if there may be something to delete.</summary>
    public void Apply(ApplyRetention command, Log.UpkeepTime time, IActorRef host)
    {
        var nowMs = time.DeletionMs;
        if (Actor is { } actor)
        {
            actor.Tell(command);
        }
        else if (!IsLeaving && Closed is { } log
            && (log.IsRetentionDue(Settings, nowMs) || log.IsTieringDue(Settings, nowMs) || log.IsCompactionDue(Settings, nowMs)))
        {
            Route.Tell(command, host);
        }
        else if (!IsLeaving && !_isRedated && Closed is { } closed && time.IsFuture(closed.OldestMs))
        {
            // An earlier version has summarized a future timestamp. The open log knows when that record was written.
            _isRedated = true;
            Route.Tell(command, host);
        }
    }

    /// <summary>Its actor has stopped.</summary>
    public void End() => (Actor, IsLeading) = (null, false);
}
