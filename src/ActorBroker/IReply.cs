using ActorBroker.Messages;

namespace ActorBroker;

/// <summary>A reply that is correlated with its request by ID.</summary>
internal interface IReply
{
    RequestId Id { get; }
}
