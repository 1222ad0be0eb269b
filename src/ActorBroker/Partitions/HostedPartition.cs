using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Partitions;

/// <summary>One partition of this node, from when the node is to have it until its data is gone: all that is known of it, awake or asleep.</summary>
/// <remarks>Owner: <see cref="PartitionHostActor"/>.</remarks>
/// <param name="route">Where others reach it.</param>
internal sealed class HostedPartition(TopicPartition name, Guid topicId, TopicSettings settings, Assign assigned, PartitionRef route)
{
    public TopicPartition Name => name;

    public Guid TopicId => topicId;

    public PartitionRef Route => route;

    public TopicSettings Settings { get; set; } = settings;

    public Assign Assigned { get; set; } = assigned;

    /// <summary>Null: it sleeps, or its folder is being deleted.</summary>
    public IActorRef? Actor { get; private set; }

    /// <summary>Its actor exchanges Raft messages and gets ticks. This stays so after a reassignment has removed the last peer.</summary>
    public bool IsGroup { get; set; }

    /// <summary>Its group is quiet, and its actor needs no ticks.</summary>
    public bool IsResting { get; set; }

    /// <summary>The log as it was closed. With an actor: that is about to end.</summary>
    public SleepingLog? Closed { get; set; }

    /// <summary>It takes messages.</summary>
    public bool IsLeading { get; set; }

    /// <summary>Its next message will wake it, if one does not wait already: the actor closes the log.</summary>
    public bool IsFallingAsleep { get; set; }

    /// <summary>Its data is deleted, or is about to be.</summary>
    public bool IsLeaving { get; set; }

    /// <summary>The topic that has a partition of this name when this one is gone; null: none.</summary>
    public TopicImage? Next { get; set; }

    public bool IsPassivated => Actor is null && !IsLeaving;

    /// <summary>It leads, and its actor is not about to stop.</summary>
    public bool IsServing => IsLeading && !IsLeaving && !IsFallingAsleep && Closed is null;

    public bool MaySleep => IsServing && !IsGroup && !Assigned.IsGroup && !TopicNames.IsInternal(name.Topic);

    /// <summary>It is here because of this move.</summary>
    public bool Comes(PartitionMove move) => Assigned.Move == move;

    /// <summary>An actor takes over what was left asleep.</summary>
    public void Begin(IActorRef actor)
    {
        (Actor, Assigned, Closed) = (actor, Assigned with { Asleep = Closed }, null);
        (IsLeading, IsGroup) = (false, Assigned.IsGroup);
    }

    public void SendAssignment() => Actor.Tell(Assigned with { IsGroup = IsGroup });

    /// <summary>Wakes it only if there may be something to delete.</summary>
    public void Apply(ApplyRetention command, long nowMs, IActorRef host)
    {
        if (Actor is { } actor)
        {
            actor.Tell(command);
        }
        else if (!IsLeaving && Closed is { } log && log.IsRetentionDue(Settings, nowMs))
        {
            Route.Tell(command, host);
        }
    }

    /// <summary>Its actor has ended.</summary>
    public void End() => (Actor, IsLeading) = (null, false);
}
