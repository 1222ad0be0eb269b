using Akka.Actor;

namespace ActorBroker.Partitions.States;

/// <summary>The log is released and the actor is about to terminate.</summary>
internal sealed class StoppedState : IPartitionState
{
    public static readonly StoppedState Instance = new();

    /// <summary>Stopping earlier would leave the requests in the mailbox without a response.</summary>
    public bool Handle(object message, IActorRef sender) => message is ClosePartition;

    public void Abandon(AppendError append, FetchError fetch)
    {
    }
}
