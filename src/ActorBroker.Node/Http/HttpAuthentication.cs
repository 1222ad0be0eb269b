using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Sasl;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Identifies the caller of every request to the HTTP port: by a password, a token or a session, or as anonymous.</summary>
internal static class HttpAuthentication
{
    private const string Bearer = "Bearer ";

    /// <exception cref="HttpRefusal">The credentials are wrong, or required and missing.</exception>
    public static async ValueTask<HttpCaller> AuthenticateAsync(BrokerNode node, HttpApi api, HttpContext context)
    {
        // Clients that are configured with credentials also work against an unsecured node, which has no users.
        var address = AddressOf(context);
        if (api.Anonymous == AnonymousAccess.Public || (api.Anonymous == AnonymousAccess.AsKafka && IsUnsecured(node, context)))
        {
            return HttpCaller.Of(node, api.Name, UserIdentity.Anonymous, address);
        }

        var caller = await IdentifyAsync(node, api, context);
        return caller.User == ClientPermissions.Anonymous && WhyNotAnonymous(node, api, context, caller) is { } why
            ? throw Reject(node, api, context, StatusCodes.Status401Unauthorized, why + TokenAdvice(node, api, context))
            : caller;
    }

    /// <summary>Verifies the credentials, if there are any, and leaves anonymous callers to the ACLs.</summary>
    /// <exception cref="HttpRefusal">The credentials are wrong.</exception>
    public static async ValueTask<HttpCaller> IdentifyAsync(BrokerNode node, HttpApi api, HttpContext context)
    {
        var address = AddressOf(context);
        if (BasicAuth.Read(context.Request.Headers.Authorization) is ({ } user, var password))
        {
            return Locate(node, context, HttpCaller.LogIn(node, api.Name, user, password, address, "Basic"));
        }

        var known = api.SessionUser(context);
        var caller = known is null && node.Clients.Sasl!.Tokens is { } tokens && BearerToken(context.Request) is { } token
            ? HttpCaller.LogIn(node, api.Name, await tokens.ValidateAsync(token), address, SaslMechanisms.Token)
            : HttpCaller.Of(node, api.Name, known ?? UserIdentity.Anonymous, address);
        return Locate(node, context, caller);
    }

    /// <summary>Keeps an ACL for this machine from admitting every client of a proxy on it.</summary>
    public static HttpCaller Locate(BrokerNode node, HttpContext context, HttpCaller caller)
    {
        if (TransportSecurity.IsLoopback(caller.Address) && !IsLocal(node, context) && !ForwardedClients.IsNamedByProxy(context))
        {
            caller.PlaceBehindLocalProxy();
        }

        return caller;
    }

    public static string? BearerToken(HttpRequest request) =>
        request.Headers.Authorization is [{ } header] && header.StartsWith(Bearer, StringComparison.OrdinalIgnoreCase)
            ? header[Bearer.Length..].Trim()
            : null;

    /// <summary>A sentence to append to the rejection of an anonymous caller, or nothing.</summary>
    public static string TokenAdvice(BrokerNode node, HttpApi api, HttpContext context) =>
        (node.Clients.Sasl!.Tokens, BearerToken(context.Request)) switch
        {
            (null, not null) => " The bearer token was ignored, because this node trusts no issuer (broker.security.oauth).",
            (not null, null) when api.Anonymous != AnonymousAccess.Console => " A bearer token works too.",
            _ => "",
        };

    /// <summary>Writes the rejection of an unidentified caller to the audit log, and builds its response.</summary>
    /// <param name="node">Null: it is starting or stopping.</param>
    public static HttpRefusal Reject(BrokerNode? node, HttpApi api, HttpContext context, int status, string why) =>
        new(status, HttpCaller.Reject(node, api.Name, AddressOf(context), context.Request.Method, WithoutKey(context.Request.Path), why));

    /// <summary>The audit log must not keep a key that is about to be erased.</summary>
    private static string WithoutKey(string path) =>
        path.Split('/') is ["", "topics", var topic, "keys", _, "erase", ..] ? $"/topics/{topic}/keys/KEY/erase" : path;

    /// <summary>Whether this client may do everything at the Kafka port without credentials.</summary>
    public static bool IsUnsecured(BrokerNode node, HttpContext context) =>
        KafkaAdmitsAnonymous(node, IsLocal(node, context)) && !node.Clients.Access.IsOn;

    public static string AddressOf(HttpContext context) => AccessRule.Normalized(context.Connection.RemoteIpAddress?.ToString() ?? "");

    /// <summary>A request for the public URL has come through the proxy, even if that has added no header.</summary>
    public static bool IsLocal(BrokerNode node, HttpContext context) =>
        HttpServer.IsLocal(context)
        && node.Settings.Proxy.Origin?.EndsWith($"//{context.Request.Headers.Host}", StringComparison.OrdinalIgnoreCase) != true;

    private static string? WhyNotAnonymous(BrokerNode node, HttpApi api, HttpContext context, HttpCaller caller)
    {
        var (isConsole, isLocal) = (api.Anonymous == AnonymousAccess.Console, IsLocal(node, context));
        var hasLocalAddress = TransportSecurity.IsLoopback(caller.Address);

        // With this setting, the console also serves remote clients that have not authenticated, and those of a proxy on this machine.
        var allowsRemote = isConsole && node.Settings.HttpConsoleAllowsRemote;
        var isAllowedPlace = !isConsole || isLocal || allowsRemote;
        if (isAllowedPlace && KafkaAdmitsAnonymous(node, allowsRemote ? hasLocalAddress : isLocal) && caller.CanDescribeAnyTopic)
        {
            return null;
        }

        var place = hasLocalAddress && !isLocal ? $"{caller.Address} through a proxy" : caller.Address;
        return !isConsole
            ? $"This node serves no unauthenticated clients from {place} (broker.kafka, broker.security). Send user and password."
                + (node.Clients.Access.IsOn ? "" : " `actorbroker users set NAME` creates a user.")
            : isAllowedPlace || node.Clients.Access.IsOn ? "Log in as a user of the cluster."
            : $"Without a login the console serves its own machine only, and you come from {place}. "
                + "Log in, or set broker.http.console-allow-remote = on.";
    }

    private static bool KafkaAdmitsAnonymous(BrokerNode node, bool isLocal) =>
        node.Settings.Kafka.Listeners[0] is { AdmitsAnonymous: true } listener && (isLocal || !TransportSecurity.IsLoopback(listener.Host));
}
