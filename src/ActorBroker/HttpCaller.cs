using System.Net;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Sasl;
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

    public UserIdentity Identity => permissions.Identity;

    public string Address => address;

    /// <summary>The user that per-user limits apply to, or null if the caller is unrestricted.</summary>
    public string? RateLimitedUser => permissions.IsSubjectToAcls ? permissions.User : null;

    /// <summary>An unauthenticated client without this permission is not served at all.</summary>
    public bool CanDescribeAnyTopic => permissions.AllowsSome(AccessOperation.Describe, ResourceKind.Topic);

    public bool CanDescribeCluster => HasPermission(RequiredPermission.OnCluster(AccessOperation.Describe));

    /// <summary>A caller that is anonymous, or has authenticated before.</summary>
    public static HttpCaller Of(BrokerNode node, string clientId, UserIdentity user, string address) => new(
        node.Services, clientId,
        new ClientPermissions(node.Clients.Access, () => node.Metadata.Current.Access, address) { Identity = user }, address);

    /// <summary>Verifies a password and audits the result.</summary>
    /// <param name="how">The authentication method, for the audit log.</param>
    /// <exception cref="HttpRefusal">The user or password is wrong.</exception>
    public static HttpCaller LogIn(BrokerNode node, string clientId, string user, string password, string address, string how)
    {
        if (node.Clients.Sasl!.Users.Verify(user, password) is not null) return Admit(node, clientId, new UserIdentity(user), address, how);

        ReportFailure(node, clientId, user, address, how, "wrong user or password");
        throw HttpRefusal.WrongAuthentication();
    }

    /// <summary>Applies and audits the verdict on a token.</summary>
    /// <exception cref="HttpRefusal">The token was refused. The message is that of the Kafka port.</exception>
    public static HttpCaller LogIn(BrokerNode node, string clientId, TokenVerdict verdict, string address, string how)
    {
        if (verdict.User is { } user) return Admit(node, clientId, user, address, how);

        ReportFailure(node, clientId, verdict.Claimed ?? ClientPermissions.Anonymous, address, how, verdict.Refusal!);
        throw new HttpRefusal((int)HttpStatusCode.Unauthorized, $"authentication failed: {verdict.Refusal}");
    }

    /// <summary>Audits a caller whose credentials are verified.</summary>
    public static HttpCaller Admit(BrokerNode node, string clientId, UserIdentity user, string address, string how)
    {
        node.Clients.Audit?.AddRepeatedAuthentication(user.Name, address, clientId, how);
        return Of(node, clientId, user, address);
    }

    /// <summary>Audits the rejection of an unidentified caller.</summary>
    /// <returns><paramref name="why"/>, for the response.</returns>
    public static string Reject(BrokerNode? node, string clientId, string address, string method, string path, string why)
    {
        node?.Clients.Audit?.Add(ClientPermissions.Anonymous, address, clientId, AuditTrail.Connect, $"{method} {path}", why);
        return why;
    }

    /// <inheritdoc cref="AclSubject.IsBehindLocalProxy"/>
    public void PlaceBehindLocalProxy() => permissions.PlaceBehindLocalProxy();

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

    private static void ReportFailure(BrokerNode node, string clientId, string claimedUser, string address, string how, string why)
    {
        node.Clients.WarnOfHttpRefusal(address, why);
        node.Clients.Audit?.Add(claimedUser, address, clientId, AuditTrail.Authentication, how, why);
    }
}
