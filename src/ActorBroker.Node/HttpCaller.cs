using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Audit;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Rights;
using ActorBroker.Sessions.Transport;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Who has sent a request. The node acts for them with a login of its own: their rights are checked here, and nowhere later.</summary>
internal sealed class HttpCaller(ClientRights rights, string address, AuditTrail? audit)
{
    private const string ClientId = "http";

    /// <summary>Who gets only a share of what all have together; null: they may do everything.</summary>
    public string? BoundUser => rights.IsBound ? rights.User : null;

    /// <exception cref="HttpRefusal">The login is wrong, or missing.</exception>
    public static HttpCaller LogIn(BrokerNode node, HttpContext context)
    {
        var (address, audit) = (HealthEndpoint.AddressOf(context), node.Clients.Audit);
        var (user, password) = BasicLogin.Read(context.Request.Headers.Authorization);
        var isOpen = IsOpenTo(node, address);
        if (node.LogIn(isOpen && !node.Clients.Access.IsOn ? null : user, password, address) is not { } rights)
        {
            audit?.Add(user!, address, ClientId, AuditTrail.Login, "Basic", "wrong user or password");
            throw new HttpRefusal(StatusCodes.Status401Unauthorized, "Wrong user or password.");
        }

        return user is not null || (isOpen && rights.AllowsSome(AccessOperation.Describe, ResourceKind.Topic))
            ? new HttpCaller(rights, address, audit)
            : throw new HttpRefusal(StatusCodes.Status401Unauthorized, $"This node serves no strangers from {address} (broker.kafka, broker.security). Send user and password.");
    }

    /// <param name="topic">Null: the cluster.</param>
    public bool Allows(AccessOperation operation, string? topic) => (topic is null ? Need.OnCluster(operation) : new Need(operation, ResourceKind.Topic, topic)).IsMet(rights);

    /// <exception cref="HttpRefusal">The caller lacks it.</exception>
    public void Demand(string action, Need need)
    {
        if (need.IsMet(rights)) return;
        var why = $"{rights.User} is not allowed to: {need}";
        Audit(action, need.ToString(), why);
        throw new HttpRefusal(StatusCodes.Status403Forbidden, $"{why}. An administrator allows it: actorbroker access allow.");
    }

    /// <summary>Counts records against the quota of the caller's user, which it shares with its Kafka clients at this node.</summary>
    /// <exception cref="HttpRefusal">It has had more than that.</exception>
    public void Produce(BrokerNode node, int bytes)
    {
        if (rights.User == ClientRights.Anonymous) return;    // the node's own client is counted for them
        var quotas = new SessionQuotas(node.Services, address, wake: _ => { });
        quotas.Meet(ClientId, rights.User);
        if (quotas.DebtOf(QuotaKey.ProducerByteRate) is { Ticks: > 0 } debt)
        {
            var seconds = (int)Math.Ceiling(debt.TotalSeconds);
            throw new HttpRefusal(StatusCodes.Status429TooManyRequests, $"{rights.User} has sent more than its {QuotaKey.ProducerByteRate}. Send it again in {seconds} s.") { RetrySeconds = seconds };
        }

        quotas.Spend(QuotaKey.ProducerByteRate, bytes);
    }

    public void Audit(string action, string what, string? refusal) => audit?.Add(rights.User, address, ClientId, action, what, refusal);

    /// <summary>Only who could come to the Kafka port without a login comes here without one: a port that was opened for metrics opens no topics.</summary>
    public static bool IsOpenTo(BrokerNode node, string address) =>
        node.Settings.Kafka.Listeners[0] is { Mechanisms.Count: 0, Certificates: not ClientCertificates.Required } listener && (!HostAddress.IsLocal(listener.Host) || HostAddress.IsLocal(address));
}
