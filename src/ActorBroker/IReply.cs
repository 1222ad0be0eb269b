using ActorBroker.Messages;

namespace ActorBroker;

/// <summary>A reply that is correlated with its request by ID.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IReply
{
    RequestId Id { get; }
}
