using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions.Transport;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Node;

/// <summary>Identifies the caller of every request to the HTTP port: by Basic credentials, by the API's token, or as anonymous.</summary>
internal static class HttpAuthentication
{
    /// <exception cref="HttpRefusal">The credentials are wrong, or required and missing.</exception>
    public static HttpCaller Authenticate(BrokerNode node, HttpApi api, HttpContext context)
    {
        var address = AddressOf(context);
        if (api.Anonymous == AnonymousAccess.Public) return CallerOf(node, api, ClientPermissions.Anonymous, address);

        // Clients that are configured with credentials also work against an unsecured node, which has no users.
        if (api.Anonymous == AnonymousAccess.AsKafka && IsUnsecured(node, address))
        {
            return CallerOf(node, api, ClientPermissions.Anonymous, address);
        }

        var caller = Identify(node, api, context) ?? throw HttpRefusal.WrongAuthentication();
        return caller.User == ClientPermissions.Anonymous && WhyNotAnonymous(node, api, caller) is { } why
            ? throw Reject(node, api, context, StatusCodes.Status401Unauthorized, why)
            : caller;
    }

    /// <summary>Verifies the credentials, if there are any, and leaves anonymous callers to the ACLs.</summary>
    /// <returns>Null: the user or password is wrong.</returns>
    public static HttpCaller? Identify(BrokerNode node, HttpApi api, HttpContext context) =>
        BasicAuth.Read(context.Request.Headers.Authorization) is ({ } user, var password)
            ? HttpCaller.LogIn(node, api.Name, user, password, AddressOf(context), "Basic")
            : CallerOf(node, api, api.TokenUser(context) ?? ClientPermissions.Anonymous, AddressOf(context));

    /// <summary>Writes the rejection of an unidentified caller to the audit log, and builds its response.</summary>
    /// <param name="node">Null: it is starting or stopping.</param>
    public static HttpRefusal Reject(BrokerNode? node, HttpApi api, HttpContext context, int status, string why) =>
        new(status, HttpCaller.Reject(node, api.Name, AddressOf(context), context.Request.Method, WithoutKey(context.Request.Path), why));

    /// <summary>The audit log must not keep a key that is about to be erased.</summary>
    private static string WithoutKey(string path) =>
        path.Split('/') is ["", "topics", var topic, "keys", _, "erase", ..] ? $"/topics/{topic}/keys/KEY/erase" : path;

    /// <summary>Whether this address may do everything at the Kafka port without credentials.</summary>
    public static bool IsUnsecured(BrokerNode node, string address) => IsAccessibleFrom(node, address) && !node.Clients.Access.IsOn;

    private static string AddressOf(HttpContext context) => AccessRule.Normalized(context.Connection.RemoteIpAddress?.ToString() ?? "");

    private static HttpCaller CallerOf(BrokerNode node, HttpApi api, string user, string address) =>
        new(node.Services, api.Name,
            new ClientPermissions(node.Clients.Access, () => node.Metadata.Current.Access, address) { User = user },
            address);

    private static string? WhyNotAnonymous(BrokerNode node, HttpApi api, HttpCaller caller)
    {
        var isConsole = api.Anonymous == AnonymousAccess.Console;

        // HttpConsoleServesStrangers: the console also serves remote clients that have not authenticated.
        var isAllowedAddress = !isConsole || HostAddress.IsLocal(caller.Address) || node.Settings.HttpConsoleServesStrangers;
        if (isAllowedAddress && IsAccessibleFrom(node, caller.Address) && caller.CanDescribeAnyTopic) return null;

        return !isConsole
            ? $"This node serves no unauthenticated clients from {caller.Address} (broker.kafka, broker.security). Send user and password."
            : isAllowedAddress || node.Clients.Access.IsOn ? "Log in as a user of the cluster."
            : $"Without a login the console serves its own machine only, and you come from {caller.Address}. "
                + "Log in, or set broker.http.console-allow-remote = on.";
    }

    private static bool IsAccessibleFrom(BrokerNode node, string address) =>
        node.Settings.Kafka.Listeners[0] is { Mechanisms.Count: 0, Certificates: not ClientCertificates.Required } listener
        && (!HostAddress.IsLocal(listener.Host) || HostAddress.IsLocal(address));
}
