using System.Globalization;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using Akka.Event;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace ActorBroker.Node;

/// <summary>A node's HTTP port and its routing table. It listens from before the node's start until after its stop.</summary>
internal sealed class NodeHttpServer : IAsyncDisposable
{
    private readonly WebApplication _web;
    private readonly BrokerSettings _settings;
    private readonly HealthRoutes _health;
    private NodeApis? _apis;

    private NodeHttpServer(BrokerSettings settings)
    {
        _settings = settings;
        _health = new HealthRoutes(() => Apis?.Node, settings.Security.Access.IsOn);

        // The broker logs the warnings about these certificates.
        var certificates = settings.HttpUsesTls ? new NodeCertificates(settings.Security.Tls!, TimeProvider.System, _ => { }) : null;
        var connections = new HttpConnections(settings.HttpConnectionsMax);
        _web = HttpServer.Create(server => server.ConfigureEndpointDefaults(endpoint =>
        {
            // Before TLS, so that the limit covers stalled handshakes.
            endpoint.Use(serve => connection => connections.ServeAsync(connection, serve));
            if (certificates is not null) UseTls(endpoint, certificates);
        }));
        _web.Urls.Add(string.Create(CultureInfo.InvariantCulture, $"http://{settings.HttpHost}:{settings.HttpPort}"));
        var router = HttpServer.Router(Map);
        if (settings.Proxy.Trusted.Count > 0) router = ForwardedClients.Before(router, settings.Proxy.Trusted);
        if (settings.Proxy.Origin is { } url)
        {
            router = ForwardedClients.WithWarnings(router, settings.Proxy.Trusted, new Uri(url).IdnHost, TryWarn);
        }

        _web.Run(context => connections.RespondAsync(context, router));
    }

    /// <summary>host:port that is listened on.</summary>
    public string Address
    {
        get
        {
            var bound = new Uri(_web.Urls.First());
            return string.Create(CultureInfo.InvariantCulture, $"{bound.Host}:{bound.Port}");
        }
    }

    /// <summary>Null while the node is starting or stopping.</summary>
    public NodeApis? Apis
    {
        get => Volatile.Read(ref _apis);
        set => Volatile.Write(ref _apis, value);
    }

    /// <summary>What the console shows until the node is ready.</summary>
    public Membership.AbsentPeers? AbsentPeers
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <returns>Null if the HTTP port is disabled.</returns>
    /// <exception cref="NodeStartException">The port cannot be used.</exception>
    public static async Task<NodeHttpServer?> StartAsync(BrokerSettings settings)
    {
        if (settings.HttpPort < 0)
        {
            return null;
        }

        var endpoint = new NodeHttpServer(settings);
        try
        {
            await endpoint._web.StartAsync().ConfigureAwait(false);
            return endpoint;
        }
        catch (IOException cause)
        {
            await endpoint.DisposeAsync().ConfigureAwait(false);
            throw new NodeStartException(
                $"cannot listen for HTTP (web console, /health, /metrics) on {settings.HttpHost}:{settings.HttpPort}: {cause.Message} "
                + "Choose another port (--http-port, broker.http.port).", cause);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _web.StopAsync().ConfigureAwait(false);
        await _web.DisposeAsync().ConfigureAwait(false);
        _health.Dispose();
    }

    /// <summary>A separate method, so that a node without TLS does not load the TLS assemblies.</summary>
    public static void UseTls(ListenOptions endpoint, NodeCertificates certificates) =>
        endpoint.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(certificates.ForClients(ClientCertificates.None)) });

    private void Map(IEndpointRouteBuilder all)
    {
        var routes = all.MapGroup("");
        ((IEndpointConventionBuilder)routes).Add(endpoint => endpoint.RequestDelegate = SameSiteOnly(endpoint.RequestDelegate!));
        routes.MapGet("/health", _health.HealthAsync);
        routes.MapGet("/health/live", HealthRoutes.LiveAsync);
        routes.MapGet("/health/ready", _health.ReadyAsync);
        routes.MapGet("/health/ok-to-stop", _health.OkToStopAsync);
        routes.MapGet("/health/pre-stop", _health.PreStopAsync);
        routes.MapGet("/metrics", _health.MetricsAsync);

#pragma warning disable ASP0022 // not ambiguous: a parameter takes precedence over a catch-all
        routes.MapPost("/topics/{topic}", Data(data => data.ProduceAsync));
        routes.MapGet("/topics/{topic}/keys/{key}", Data(data => data.Keys.ReadLatestAsync));
        routes.MapGet("/topics/{topic}/keys/{key}/history", Data(data => data.Keys.ReadHistoryAsync));
        routes.MapMethods("/topics/{topic}/keys/{key}", [HttpMethods.Put, HttpMethods.Delete], Data(data => data.WriteKeyAsync));
        routes.MapPost("/topics/{topic}/keys/{key}/erase", Data(data => data.Erasures.EraseAsync));
        routes.MapGet("/topics/{topic}/erasures/{id}", Data(data => data.Erasures.CheckAsync));
        routes.Map("/topics/{**rest}", Data(_ => DataRoutes.RefuseOtherTopicRouteAsync));
#pragma warning restore ASP0022
        foreach (var root in DataRoutes.RegistryRoots)
        {
            routes.Map($"/{root}/{{**rest}}", Data(data => data.ServeRegistryAsync));
        }

        routes.Map(
            $"/{CatalogRoutes.Name}/{{**rest}}",
            WhenReady(CatalogRoutes.Api, (apis, context) => apis.Catalog.ServeAsync(context)));
        if (_settings.HttpHasConsole)
        {
            routes.Map("/api/{**rest}", ServeConsoleAsync);

            // Other sites may link to pages, which hold no data and cannot be framed.
            all.MapGet("/", ShowPageAsync);
            all.MapGet("/console/{**rest}", ShowPageAsync);
            if (_settings.Security.SingleSignOn is not null)
            {
                // The browser comes back from the provider's site.
                all.MapGet(SingleSignOnSettings.StartPath, SignOnAsync);
                all.MapGet(SingleSignOnSettings.CallbackPath, SignOnAsync);
            }
        }

        routes.Map("/{**rest}", context => HttpApi.Data.RefuseAsync(context, HttpRefusal.NotFound("There is no such route.")));
    }

    private Task ServeConsoleAsync(HttpContext context) =>
        Apis?.Console.ServeAsync(context) ?? ConsoleRoutes.RefuseWhileStartingAsync(context, AbsentPeers);

    private Task ShowPageAsync(HttpContext context) =>
        Apis?.Console.ShowPageAsync(context) ?? ConsoleRoutes.ShowPageWhileStartingAsync(context);

    private Task SignOnAsync(HttpContext context) => Apis?.Console.SignOnAsync(context) ?? ConsoleRoutes.ShowNotReadyAsync(context);

    private RequestDelegate Data(Func<DataRoutes, ApiHandler> handler) =>
        WhenReady(HttpApi.Data, (apis, context) => apis.Pipeline.ServeAsync(context, HttpApi.Data, handler(apis.Data)));

    private RequestDelegate WhenReady(HttpApi api, Func<NodeApis, HttpContext, Task> serve) =>
        context => Apis is { } apis ? serve(apis, context) : api.RefuseAsync(context, HttpRefusal.NotReady());

    private RequestDelegate SameSiteOnly(RequestDelegate serve)
    {
        var isLocal = TransportSecurity.IsLoopback(_settings.HttpHost);
        string?[] origins = [_settings.Proxy.Origin, _settings.Security.SingleSignOn?.Origin];
        Uri[] publicUrls = [.. origins.OfType<string>().Select(origin => new Uri(origin))];
        return context => !HttpServer.IsCrossSite(context.Request, isLocal, publicUrls) ? serve(context) : HttpApi.Data.RefuseAsync(
            context,
            HttpAuthentication.Reject(Apis?.Node, HttpApi.Data, context, StatusCodes.Status403Forbidden, WhyCrossSite(context.Request)));
    }

    private string WhyCrossSite(HttpRequest request)
    {
        var received = $"It has Host {Shown(request.Headers.Host)} and Origin {Shown(request.Headers.Origin)}.";
        var remedy = _settings.Proxy.Origin is { } url
            ? $"Use {url} (broker.http.public-url), and have the proxy pass the Host header on."
            : "Behind a proxy, set broker.http.public-url and broker.http.proxies.";
        return $"{HttpServer.CrossSiteMessage} {received} {remedy}";

        static string Shown(string? header) =>
            header is [_, ..] ? string.Concat(header.Take(100).Select(each => char.IsControl(each) ? '?' : each)) : "(none)";
    }

    private bool TryWarn(string warning)
    {
        var log = Apis?.Node.System.Log;
        log?.Warning("{0}", warning);
        return log is not null;
    }
}
