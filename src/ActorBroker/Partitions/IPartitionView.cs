using ActorBroker.Partitions.States;
using ActorBroker.Replication;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>What a part of a partition may read of its actor. It can neither change the actor's state nor write to the journal.</summary>
internal interface IPartitionView
{
    PartitionContext PartitionContext { get; }

    IActorContext ActorContext { get; }

    ILoggingAdapter Logger { get; }

    /// <inheritdoc cref="PartitionActor.Topic"/>
    TopicSettings Topic { get; }

    /// <inheritdoc cref="PartitionActor.HasPeers"/>
    bool HasPeers { get; }
}

/// <summary>The view of the parts that work in any role: repair and the key index.</summary>
internal interface IReplicaView : IPartitionView
{
    /// <summary>Null unless the replica leads.</summary>
    LeaderState? Leader { get; }

    PeerLiveness Peers { get; }
}
