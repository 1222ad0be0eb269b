using ActorBroker.Kafka;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Sessions.Rights;

/// <summary>A right that a request, or a part of it, needs.</summary>
/// <param name="OrOnCluster">The same right on the cluster does as well.</param>
internal readonly record struct Need(AccessOperation Operation, ResourceKind Resource, string Name, bool OrOnCluster = false)
{
    public static Need OnCluster(AccessOperation operation) => new(operation, ResourceKind.Cluster, AccessRule.ClusterName);

    /// <summary>By which the client has asked, which may not know the name; empty: it has asked by that.</summary>
    public Guid TopicId { get; init; }

    /// <summary>What the client is told when it lacks.</summary>
    public string Refusal => $"not allowed: {(TopicId == Guid.Empty ? this : this with { Name = $"{TopicId}" })}";

    /// <summary>How the protocol says that it lacks.</summary>
    public ErrorCode Error => Resource switch
    {
        ResourceKind.Topic => ErrorCode.TopicAuthorizationFailed,
        ResourceKind.Group => ErrorCode.GroupAuthorizationFailed,
        ResourceKind.TransactionalId => ErrorCode.TransactionalIdAuthorizationFailed,
        _ => ErrorCode.ClusterAuthorizationFailed,
    };

    public bool IsMet(ClientRights rights) =>
        OrOnCluster ? rights.AllowsOrOnCluster(Operation, Resource, Name) : rights.Allows(Operation, Resource, Name);

    public override string ToString() => Resource == ResourceKind.Cluster ? $"{Operation} Cluster"
        : $"{Operation} {Resource} {Name}{(OrOnCluster ? " or Cluster" : "")}{(ReservedNames.Has(Resource, Name) ? ", and Alter Cluster" : IsOfHistory ? ", and Describe Cluster" : "")}";

    private bool IsOfHistory => this is { Operation: AccessOperation.Read, Resource: ResourceKind.Topic, Name: CausalEvent.Topic };
}
