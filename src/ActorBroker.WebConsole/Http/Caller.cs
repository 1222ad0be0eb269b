using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions.Rights;

namespace ActorBroker.WebConsole.Http;

/// <summary>Who has sent a request. The console acts with the node's own client, which may do everything: only these rights stand in between.</summary>
/// <remarks>Owner: one request; one thread at a time.</remarks>
internal sealed class Caller(ClientRights rights, string address)
{
    public string User => rights.User;

    public string Address => address;

    /// <summary>Who gets only a share of what all have together; null: they may do everything.</summary>
    public string? BoundUser => rights.IsBound ? rights.User : null;

    public bool SeesCluster => Has(Need.OnCluster(AccessOperation.Describe));

    public bool Has(Need need) => need.IsMet(rights);

    public bool SeesTopic(string topic) => rights.Allows(AccessOperation.Describe, ResourceKind.Topic, topic);

    public bool SeesGroup(string group) => rights.Allows(AccessOperation.Describe, ResourceKind.Group, group);

    public bool MayRead(string topic) => rights.Allows(AccessOperation.Read, ResourceKind.Topic, topic);

    public bool MayWrite(string topic) => rights.Allows(AccessOperation.Write, ResourceKind.Topic, topic);

    /// <summary>Some, at least.</summary>
    public bool MayCreateTopics => rights.AllowsSome(AccessOperation.Create, ResourceKind.Topic) || Has(Need.OnCluster(AccessOperation.Create));

    /// <summary>All that they may do with something, for pages that offer no more.</summary>
    public AccessOperation[] OperationsOn(ResourceKind resource, string name) =>
        [.. AccessRule.OperationsOn(resource).Where(operation => rights.Allows(operation, resource, name))];
}
