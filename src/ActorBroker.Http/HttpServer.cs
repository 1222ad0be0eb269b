using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace ActorBroker;

/// <summary>Kestrel and endpoint routing, as the node's ports and the query port of a stream topology use them.</summary>
internal static class HttpServer
{
    public const string BasicChallenge = "Basic realm=\"ActorBroker\", charset=\"UTF-8\"";
    public const string CrossSiteMessage = "The request came from another site, or its Host header does not name this node.";

    /// <summary>The delay before a 401 response, which slows password guessing.</summary>
    public static readonly TimeSpan ChallengeDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>The names, or their beginnings, of the headers that proxies, tunnels and CDNs add.</summary>
    private static readonly string[] ProxyHeaders =
    [
        "Forwarded", "Via", "X-Forwarded-", "X-Original-", "X-Real-IP", "X-Client-IP", "X-Cluster-Client-IP", "True-Client-IP",
        "CF-Connecting-IP", "Fastly-Client-IP", "Fly-Client-IP", "X-Envoy-",
    ];

    /// <summary>Routing requires these. They register themselves process-wide, so all routers share them and need no disposal.</summary>
    private static readonly DiagnosticListener Diagnostics = new("ActorBroker.Http");
    private static readonly IMeterFactory Meters =
        new ServiceCollection().AddMetrics().BuildServiceProvider().GetRequiredService<IMeterFactory>();

    /// <summary>Creates a server that reads no configuration, writes no log and accepts no body unless a route allows one.</summary>
    public static WebApplication Create(Action<KestrelServerOptions> configure, Action<IServiceCollection>? addServices = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        addServices?.Invoke(builder.Services);
        builder.Services.AddSingleton<IHostLifetime>(new NoSignalLifetime());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(server => server.Limits.MaxRequestBodySize = 0).ConfigureKestrel(configure);
        return builder.Build();
    }

    /// <summary>Returns a router that is built by its first request, and so costs nothing at start-up. Routers can be nested.</summary>
    /// <remarks>It matches the path as sent. In Kestrel's decoded path, the names <c>a/b</c> and <c>a%2Fb</c> are the same.</remarks>
    public static RequestDelegate Router(Action<IEndpointRouteBuilder> map)
    {
        var router = new Lazy<RequestDelegate>(() => Build(map));
        return context =>
        {
            var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
            context.Request.Path = new PathString(target is ['/', ..] ? target.Split('?', 2)[0] : context.Request.Path.ToUriComponent());
            context.Request.RouteValues.Clear();
            context.SetEndpoint(null);
            return router.Value(context);
        };
    }

    /// <summary>The unescaped value of a route parameter.</summary>
    public static string Parameter(this HttpContext context, string name) => Uri.UnescapeDataString((string)context.GetRouteValue(name)!);

    /// <summary>Whether a browser sent the request for another site, or reached a loopback port by DNS rebinding.</summary>
    /// <remarks>Reads the raw header: <c>request.Host</c> throws for a name that only begins like punycode.</remarks>
    /// <param name="publicUrls">The configured addresses of proxies in front of this server.</param>
    public static bool IsCrossSite(HttpRequest request, bool listensOnLoopback, params Uri[] publicUrls) =>
        (request.Headers["Sec-Fetch-Site"] is [{ Length: > 0 } site] && site is not ("same-origin" or "none"))
        || (request.Headers.Origin is [{ Length: > 0 } origin] && origin != $"{request.Scheme}://{request.Headers.Host}"
            && !Array.Exists(publicUrls, url => origin == url.GetLeftPart(UriPartial.Authority)))
        || (listensOnLoopback && new HostString(request.Headers.Host.ToString()).Host is { Length: > 0 } host
            && host != "localhost" && !Array.Exists(publicUrls, url => host == url.IdnHost) && !IPAddress.TryParse(host, out _));

    /// <summary>Whether the request says that it has come through a proxy, whether or not that one is trusted.</summary>
    public static bool IsForwarded(HttpRequest request)
    {
        foreach (var (name, _) in request.Headers)
        {
            foreach (var known in ProxyHeaders)
            {
                if (name.StartsWith(known, StringComparison.OrdinalIgnoreCase)) return true;
            }
        }

        return false;
    }

    /// <summary>Whether the request comes from this machine, and not through a proxy on it.</summary>
    /// <remarks>An nginx that is not told otherwise adds no header, but speaks HTTP/1.0, which browsers and libraries do not.</remarks>
    public static bool IsLocal(HttpContext context) =>
        context.Connection.RemoteIpAddress is { } peer && IPAddress.IsLoopback(peer.IsIPv4MappedToIPv6 ? peer.MapToIPv4() : peer)
        && !IsForwarded(context.Request) && !HttpProtocol.IsHttp10(context.Request.Protocol);

    private static RequestDelegate Build(Action<IEndpointRouteBuilder> map)
    {
        var services = new ServiceCollection().AddLogging().AddRoutingCore()
            .AddSingleton<IHostEnvironment>(new HostingEnvironment()).AddSingleton(Diagnostics).AddSingleton(Meters);
        return new ApplicationBuilder(services.BuildServiceProvider()).UseRouting().UseEndpoints(map).Build();
    }

    /// <summary>The default lifetime would swallow SIGINT and SIGTERM, which belong to the program.</summary>
    private sealed class NoSignalLifetime : IHostLifetime
    {
        public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
