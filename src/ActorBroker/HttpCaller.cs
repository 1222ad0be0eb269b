using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Sessions.Rights;

namespace ActorBroker;

/// <summary>Who has sent a request to a node's HTTP port. The node acts for them with its own client, which may do everything: only these rights stand in between.</summary>
/// <remarks>Owner: one request; one thread at a time.</remarks>
/// <param name="clientId">What the audit log calls the way that they came by.</param>
internal sealed class HttpCaller(BrokerNode node, string clientId, ClientRights rights, string address)
{
    public string User => rights.User;

    public string Address => address;

    /// <summary>Who gets only a share of what all have together; null: they may do everything.</summary>
    public string? BoundUser => rights.IsBound ? rights.User : null;

    /// <summary>Without this a stranger is not served at all.</summary>
    public bool SeesSomeTopic => rights.AllowsSome(AccessOperation.Describe, ResourceKind.Topic);

    public bool SeesCluster => Has(Need.OnCluster(AccessOperation.Describe));

    /// <summary>Checks a password, and takes down what came of it.</summary>
    /// <param name="user">Null: a stranger.</param>
    /// <param name="how">The way of logging in, for the audit log.</param>
    /// <returns>Null: user or password are wrong.</returns>
    public static HttpCaller? LogIn(BrokerNode node, string clientId, string? user, string password, string address, string how)
    {
        if (node.LogIn(user, password, address) is not { } rights)
        {
            node.Clients.Audit?.Add(user!, address, clientId, AuditTrail.Login, how, "wrong user or password");
            return null;
        }

        if (user is not null) node.Clients.Audit?.AddRepeatedLogin(user, address, clientId, how);
        return new HttpCaller(node, clientId, rights, address);
    }

    /// <summary>Takes down that somebody of whom nothing is known is not served.</summary>
    /// <returns><paramref name="why"/>, to tell them.</returns>
    public static string TurnAway(BrokerNode? node, string clientId, string address, string method, string path, string why)
    {
        node?.Clients.Audit?.Add(ClientRights.Anonymous, address, clientId, AuditTrail.Connect, $"{method} {path}", why);
        return why;
    }

    public bool Has(Need need) => need.IsMet(rights);

    /// <summary>Takes down that they lack a right.</summary>
    /// <param name="what">What the request is about.</param>
    /// <returns>What to tell them.</returns>
    public string Refuse(Need need, string action, string what)
    {
        var why = $"{User} is not allowed to: {need}";
        Audit(action, what, why);
        return $"{why}. An administrator can grant it: actorbroker acls allow.";
    }

    /// <param name="refusal">Null: it is allowed.</param>
    public void Audit(string action, string what, string? refusal) => node.Clients.Audit?.Add(User, address, clientId, action, what, refusal);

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
