using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Authorization;

namespace ActorBroker;

/// <summary>The sender of an HTTP request. The node acts for it with an unrestricted internal client, so these permissions are the only
/// check.</summary>
/// <remarks>Owner: one request; one thread at a time.</remarks>
/// <param name="clientId">The API's name in the audit log.</param>
internal sealed class HttpCaller(NodeServices node, string clientId, ClientPermissions permissions, string address)
{
    public string User => permissions.User;

    public string Address => address;

    /// <summary>The user that per-user limits apply to, or null if the caller is unrestricted.</summary>
    public string? RateLimitedUser => permissions.IsSubjectToAcls ? permissions.User : null;

    /// <summary>An unauthenticated client without this permission is not served at all.</summary>
    public bool CanDescribeAnyTopic => permissions.AllowsSome(AccessOperation.Describe, ResourceKind.Topic);

    public bool CanDescribeCluster => HasPermission(RequiredPermission.OnCluster(AccessOperation.Describe));

    /// <summary>Verifies a password and audits the result.</summary>
    /// <param name="user">Null for an unauthenticated client.</param>
    /// <param name="how">The authentication method, for the audit log.</param>
    /// <returns>Null: user or password are wrong.</returns>
    public static HttpCaller? LogIn(BrokerNode node, string clientId, string? user, string password, string address, string how)
    {
        if (node.LogIn(user, password, address) is not { } permissions)
        {
            node.Clients.Audit?.Add(user!, address, clientId, AuditTrail.Authentication, how, "wrong user or password");
            return null;
        }

        if (user is not null) node.Clients.Audit?.AddRepeatedAuthentication(user, address, clientId, how);
        return new HttpCaller(node.Services, clientId, permissions, address);
    }

    /// <summary>Audits the rejection of an unidentified caller.</summary>
    /// <returns><paramref name="why"/>, for the response.</returns>
    public static string Reject(BrokerNode? node, string clientId, string address, string method, string path, string why)
    {
        node?.Clients.Audit?.Add(ClientPermissions.Anonymous, address, clientId, AuditTrail.Connect, $"{method} {path}", why);
        return why;
    }

    public bool HasPermission(RequiredPermission need) => need.IsSatisfied(permissions);

    /// <summary>Audits a denied permission.</summary>
    /// <param name="what">What the request is about.</param>
    /// <returns>The error message for the caller.</returns>
    public string Refuse(RequiredPermission need, string action, string what)
    {
        var why = $"{User} is not allowed to: {need}";
        Audit(action, what, why);
        return $"{why}. An administrator can grant it: actorbroker acls allow.";
    }

    /// <param name="refusal">Null: it is allowed.</param>
    public void Audit(string action, string what, string? refusal) =>
        node.Security.Audit?.Add(User, address, clientId, action, what, refusal);

    /// <summary>Enters the caller in the lineage map, where the partition's leader sees only the node's own client.</summary>
    public void CountProduced(string topic, int records, long bytes)
    {
        if (node.Metadata.Current.Topic(topic) is { } found)
        {
            node.Activity.Count(new(found.Id, ClientRole.Producer, ClientPath.Http, User, clientId), records, bytes);
        }
    }

    public TopicProducer ProducerOf(Guid topicId, string topic) =>
        new(topicId, topic, User, clientId) { Path = ClientPath.Http };

    public bool CanDescribeTopic(string topic) => permissions.Allows(AccessOperation.Describe, ResourceKind.Topic, topic);

    public bool CanDescribeGroup(string group) => permissions.Allows(AccessOperation.Describe, ResourceKind.Group, group);

    public bool MayRead(string topic) => permissions.Allows(AccessOperation.Read, ResourceKind.Topic, topic);

    public bool MayWrite(string topic) => permissions.Allows(AccessOperation.Write, ResourceKind.Topic, topic);

    /// <summary>Whether the caller may create at least one topic.</summary>
    public bool MayCreateTopics =>
        permissions.AllowsSome(AccessOperation.Create, ResourceKind.Topic)
            || HasPermission(RequiredPermission.OnCluster(AccessOperation.Create));

    /// <summary>The operations allowed on a resource, so that the console offers only those.</summary>
    public AccessOperation[] OperationsOn(ResourceKind resource, string name) =>
        [.. AccessRule.OperationsOn(resource).Where(operation => permissions.Allows(operation, resource, name))];
}
