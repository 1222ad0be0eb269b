using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Rights;
using ActorBroker.Sessions.Transport;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Who may call the <see cref="DataRoutes"/>, and how much. Their rights are checked here, and nowhere later.</summary>
internal static class DataCallers
{
    private const string ClientId = "http";

    /// <exception cref="HttpRefusal">The login is wrong, or missing.</exception>
    public static HttpCaller LogIn(BrokerNode node, HttpContext context)
    {
        var address = HealthEndpoint.AddressOf(context);
        var (user, password) = BasicLogin.Read(context.Request.Headers.Authorization);
        var isOpen = IsOpenTo(node, address);
        var caller = HttpCaller.LogIn(node, ClientId, isOpen && !node.Clients.Access.IsOn ? null : user, password, address, "Basic")
            ?? throw HttpRefusal.WrongLogin();
        return user is not null || (isOpen && caller.SeesSomeTopic)
            ? caller
            : throw TurnAway(node, context, StatusCodes.Status401Unauthorized, $"This node serves no unauthenticated clients from {address} (broker.kafka, broker.security). Send user and password.");
    }

    /// <summary>Who asks for the node's state: there the rules alone say what a stranger may.</summary>
    /// <returns>Null: user or password are wrong.</returns>
    public static HttpCaller? Observer(BrokerNode node, HttpContext context)
    {
        var (user, password) = BasicLogin.Read(context.Request.Headers.Authorization);
        return HttpCaller.LogIn(node, ClientId, user, password, HealthEndpoint.AddressOf(context), "Basic");
    }

    /// <inheritdoc cref="HttpCaller.TurnAway" path="/summary"/>
    /// <param name="node">Null: it starts, or ends.</param>
    public static HttpRefusal TurnAway(BrokerNode? node, HttpContext context, int status, string why) =>
        new(status, HttpCaller.TurnAway(node, ClientId, HealthEndpoint.AddressOf(context), context.Request.Method, context.Request.Path, why));

    /// <param name="topic">Null: the cluster.</param>
    public static bool Allows(this HttpCaller caller, AccessOperation operation, string? topic) =>
        caller.Has(topic is null ? Need.OnCluster(operation) : new Need(operation, ResourceKind.Topic, topic));

    /// <exception cref="HttpRefusal">The caller lacks it.</exception>
    public static void Demand(this HttpCaller caller, string action, Need need)
    {
        if (!caller.Has(need)) throw caller.Forbid(action, need);
    }

    /// <summary>Writes the denial to the audit log, and builds its response.</summary>
    public static HttpRefusal Forbid(this HttpCaller caller, string action, Need need) =>
        new(StatusCodes.Status403Forbidden, caller.Refuse(need, action, need.ToString()));

    /// <summary>Counts records against the quota of the caller's user, which it shares with its Kafka clients at this node.</summary>
    /// <exception cref="HttpRefusal">It has had more than that.</exception>
    public static void Produce(this HttpCaller caller, BrokerNode node, int bytes)
    {
        if (caller.User == ClientRights.Anonymous) return;    // the node's own client is counted for them
        var quotas = new SessionQuotas(node.Services, caller.Address, wake: _ => { });
        quotas.Meet(ClientId, caller.User);
        if (quotas.DebtOf(QuotaKey.ProducerByteRate) is { Ticks: > 0 } debt)
        {
            var seconds = (int)Math.Ceiling(debt.TotalSeconds);
            throw new HttpRefusal(StatusCodes.Status429TooManyRequests, $"{caller.User} has sent more than its {QuotaKey.ProducerByteRate}. Send it again in {seconds} s.") { RetrySeconds = seconds };
        }

        quotas.Spend(QuotaKey.ProducerByteRate, bytes);
    }

    /// <summary>Only who could come to the Kafka port without a login comes here without one: a port that was opened for metrics opens no topics.</summary>
    public static bool IsOpenTo(BrokerNode node, string address) =>
        node.Settings.Kafka.Listeners[0] is { Mechanisms.Count: 0, Certificates: not ClientCertificates.Required } listener && (!HostAddress.IsLocal(listener.Host) || HostAddress.IsLocal(address));
}
