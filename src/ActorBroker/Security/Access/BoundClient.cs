using ActorBroker.Messages;

namespace ActorBroker.Security.Access;

/// <summary>A client for which rules are kept, as they name it: for what is decided when its request is long answered.</summary>
internal sealed record BoundClient(string Principal, string Host)
{
    public bool MayRead(string topic, AccessBook book) =>
        book.Allows(Principal, Host, AccessOperation.Read, ResourceKind.Topic, topic) && book.Allows(Principal, Host, AccessOperation.Describe, ResourceKind.Topic, topic);
}
