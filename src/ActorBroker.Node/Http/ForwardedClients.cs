using System.Net;
using ActorBroker.Messages;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace ActorBroker.Node;

/// <summary>Gives a request from a trusted proxy the address and scheme of the proxy's client, before anything else reads them.</summary>
/// <remarks>X-Forwarded-Host is ignored: a page that reaches a loopback port by DNS rebinding can set it, from a proxy's address.</remarks>
internal static class ForwardedClients
{
    private static readonly object NamedKey = new();

    /// <summary>Whether the request's address is the one that a listed proxy has given for its client.</summary>
    public static bool IsNamedByProxy(HttpContext context) => context.Items.ContainsKey(NamedKey);

    /// <param name="proxies">Not empty, or the middleware would believe every peer.</param>
    public static RequestDelegate Before(RequestDelegate serve, IReadOnlyList<System.Net.IPNetwork> proxies)
    {
        Check.That(proxies.Count > 0);
        var options = new ForwardedHeadersOptions
        {
            ForwardedHeaders = ForwardedHeaders.XForwardedFor | ForwardedHeaders.XForwardedProto,
            ForwardLimit = null,    // a chain ends at the first address that is not a proxy's
        };
        options.KnownProxies.Clear();
        options.KnownIPNetworks.Clear();
        foreach (var network in proxies) options.KnownIPNetworks.Add(network);
        var middleware = new ForwardedHeadersMiddleware(serve, NullLoggerFactory.Instance, Options.Create(options));
        return context =>
        {
            var peer = context.Connection.RemoteIpAddress;
            middleware.ApplyForwarders(context);

            // Local clients need no login. One on the machine of a remote proxy is not local to this node.
            if (IsLocal(context.Connection.RemoteIpAddress) && !IsLocal(peer)) context.Connection.RemoteIpAddress = peer;
            if (!ReferenceEquals(context.Connection.RemoteIpAddress, peer)) context.Items[NamedKey] = null;
            return serve(context);
        };
    }

    /// <summary>Warns once of each mistake that would silently give all clients the proxy's address.</summary>
    /// <param name="host">That of the public URL. Requests for other hosts have not come through the proxy.</param>
    /// <param name="tryWarn">Returns false while the node has no log.</param>
    public static RequestDelegate WithWarnings(
        RequestDelegate serve, IReadOnlyList<System.Net.IPNetwork> proxies, string host, Func<string, bool> tryWarn)
    {
        var (hasWarnedOfAddress, hasWarnedOfHeader) = (false, false);
        return context =>
        {
            var isForPublicUrl = new HostString(context.Request.Headers.Host.ToString()).Host == host;
            if (!isForPublicUrl || context.Connection.RemoteIpAddress is not { } peer) return serve(context);

            peer = peer.IsIPv4MappedToIPv6 ? peer.MapToIPv4() : peer;
            var isListed = proxies.Any(network => network.Contains(peer));
            var namesClient = context.Request.Headers.ContainsKey(ForwardedHeadersDefaults.XForwardedForHeaderName);
            if (namesClient && !isListed && !hasWarnedOfAddress)
            {
                hasWarnedOfAddress = tryWarn(
                    $"X-Forwarded-For from {peer} is ignored, so its clients share its address. If that is your proxy, add it to "
                    + $"broker.http.proxies, which has {string.Join(", ", proxies)}.");
            }
            else if (isListed && !namesClient && !hasWarnedOfHeader)
            {
                hasWarnedOfHeader = tryWarn($"The proxy {peer} sends no X-Forwarded-For, so its clients share its address. Have it set.");
            }

            return serve(context);
        };
    }

    private static bool IsLocal(IPAddress? address) => TransportSecurity.IsLoopback(AccessRule.Normalized($"{address}"));
}
