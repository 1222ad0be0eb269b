using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Authorization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>ACL and quota checks for handlers. Handlers use the node's internal client, so the broker never sees the caller and cannot
/// apply the caller's ACLs and quotas itself.</summary>
internal static class HttpAuthorization
{
    /// <param name="topic">Null: the cluster.</param>
    public static bool Allows(this HttpCaller caller, AccessOperation operation, string? topic) =>
        caller.HasPermission(
            topic is null ? RequiredPermission.OnCluster(operation) : new RequiredPermission(operation, ResourceKind.Topic, topic));

    /// <exception cref="HttpRefusal">The caller lacks the permission.</exception>
    public static void Demand(this HttpCaller caller, string action, RequiredPermission need)
    {
        if (!caller.HasPermission(need)) throw caller.Forbid(action, need);
    }

    /// <summary>Writes the denial to the audit log, and builds its response.</summary>
    public static HttpRefusal Forbid(this HttpCaller caller, string action, RequiredPermission need) =>
        new(StatusCodes.Status403Forbidden, caller.Refuse(need, action, need.ToString()));

    /// <summary>Counts records against the quota of the caller's user, which it shares with its Kafka clients at this node.</summary>
    /// <exception cref="HttpRefusal">The user has exceeded the quota.</exception>
    public static void Produce(this HttpCaller caller, NodeServices node, int bytes)
    {
        if (caller.User == ClientPermissions.Anonymous) return;    // anonymous traffic is charged to the node's internal client
        var quotas = new SessionQuotas(node, caller.Address, wake: _ => { });
        quotas.Resolve(HttpApi.Data.Name, caller.User);
        if (quotas.DebtOf(QuotaKey.ProducerByteRate) is { Ticks: > 0 } debt)
        {
            var seconds = (int)Math.Ceiling(debt.TotalSeconds);
            var message = $"{caller.User} has sent more than its {QuotaKey.ProducerByteRate}. Send it again in {seconds} s.";
            throw new HttpRefusal(StatusCodes.Status429TooManyRequests, message) { RetrySeconds = seconds };
        }

        quotas.Spend(QuotaKey.ProducerByteRate, bytes);
    }
}
