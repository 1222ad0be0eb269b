using System.Globalization;
using System.Net;
using ActorBroker.Messages;
using ActorBroker.Security.Access;
using ActorBroker.Security.Tls;
using ActorBroker.Sessions.Rights;
using ActorBroker.Sessions.Transport;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Node;

/// <summary>Tells people and their tools how the node is, from before its start until after its end.</summary>
/// <remarks>GET of
/// <list type="bullet">
/// <item><c>/health</c>: its state as JSON: 200 when all is well, 503 when a partition is fenced;</item>
/// <item><c>/health/live</c>: 200 while the process works, also when the node looks through its data for long: starting it again would not help;</item>
/// <item><c>/health/ready</c>: 200 while clients are served, 503 otherwise;</item>
/// <item><c>/metrics</c>: all metrics for Prometheus.</item>
/// </list>
/// Where rights are kept, whoever may not describe the cluster hears of <c>/health</c> no more than how it is. What a page of another site asks is refused,
/// also by the <see cref="DataRoutes"/> and the <see cref="ConsoleRoutes"/>, which share the port.</remarks>
internal sealed class HealthEndpoint : IAsyncDisposable
{
    private static readonly TimeSpan RefusalDelay = TimeSpan.FromMilliseconds(100);
    private readonly WebApplication _web;
    private readonly bool _isLocal;
    private readonly bool _keepsRights;
    private readonly bool _hasConsole;
    private readonly MetricsPage _metrics = new(BrokerNode.MeterName, Connect.ConnectWorker.MeterName, "System.Runtime");
    private BrokerNode? _node;
    private DataRoutes? _data;
    private ConsoleRoutes? _console;

    private HealthEndpoint(BrokerSettings settings)
    {
        _keepsRights = settings.Security.Access.IsOn;
        _hasConsole = settings.HttpHasConsole;
        _isLocal = HostAddress.IsLocal(settings.HttpHost);
        // Only what is needed: a node starts sooner without routes, settings and logs of ASP.NET's own.
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        var certificates = settings.HttpUsesTls ? new NodeCertificates(settings.Security.Tls!, TimeProvider.System, _ => { }) : null;    // the node warns
        var connections = new HttpConnections(settings.HttpConnectionsMax);
        builder.WebHost.UseKestrelCore().UseUrls(string.Create(CultureInfo.InvariantCulture, $"http://{settings.HttpHost}:{settings.HttpPort}")).ConfigureKestrel(server =>
        {
            server.ConfigureEndpointDefaults(endpoint =>
            {
                endpoint.Use(serve => connection => connections.ServeAsync(connection, serve));    // first: who is silent in a handshake gives way, too
                if (certificates is not null)
                {
                    UseTls(endpoint, certificates);
                }
            });
            server.Limits.MaxRequestBodySize = 0;
        });
        _web = builder.Build();
        _web.Run(context => connections.AnswerAsync(context, AnswerAsync));
    }

    /// <summary>host:port that is listened on.</summary>
    public string Address
    {
        get
        {
            var bound = new Uri(_web.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());
            return string.Create(CultureInfo.InvariantCulture, $"{bound.Host}:{bound.Port}");
        }
    }

    /// <summary>The node that serves clients; null: it starts, or ends.</summary>
    public BrokerNode? Node
    {
        get => Volatile.Read(ref _node);
        set => Volatile.Write(ref _node, value);
    }

    /// <summary>Records and schemas; null: the node starts, or ends.</summary>
    public DataRoutes? Data
    {
        get => Volatile.Read(ref _data);
        set => Volatile.Write(ref _data, value);
    }

    /// <summary>The web console; null: the node starts, or ends.</summary>
    public ConsoleRoutes? Console
    {
        get => Volatile.Read(ref _console);
        set => Volatile.Write(ref _console, value);
    }

    /// <returns>Null: none is wanted.</returns>
    /// <exception cref="NodeStartException">The port cannot be used.</exception>
    public static async Task<HealthEndpoint?> StartAsync(BrokerSettings settings)
    {
        if (settings.HttpPort < 0)
        {
            return null;
        }

        var endpoint = new HealthEndpoint(settings);
        try
        {
            await endpoint._web.StartAsync().ConfigureAwait(false);
            return endpoint;
        }
        catch (IOException cause)
        {
            await endpoint.DisposeAsync().ConfigureAwait(false);
            throw new NodeStartException(
                $"cannot listen for HTTP (web console, /health, /metrics) on {settings.HttpHost}:{settings.HttpPort}: {cause.Message} Choose another port (--http-port, broker.http.port).", cause);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _web.StopAsync().ConfigureAwait(false);
        await _web.DisposeAsync().ConfigureAwait(false);
        _metrics.Dispose();
    }

    /// <summary>Apart, so that a node without TLS does not load it.</summary>
    private static void UseTls(ListenOptions endpoint, NodeCertificates certificates) =>
        endpoint.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = _ => new(certificates.ForClients(ClientCertificates.None)) });

    /// <summary>A link on another site may lead to a page of the console: pages hold no data, and cannot be framed.</summary>
    private Task AnswerAsync(HttpContext context) => _hasConsole && ConsoleRoutes.IsPage(context.Request) ? AnswerForConsoleAsync(context)
        : IsForged(context.Request) ? DataCallers.TurnAway(Node, context, StatusCodes.Status403Forbidden, "The request came from another site, or its Host header does not name this node.").SendAsync(context)
        : _hasConsole && ConsoleRoutes.IsApi(context.Request.Path) ? AnswerForConsoleAsync(context)
        : DataRoutes.Has(context.Request.Path) ? Data?.AnswerAsync(context) ?? HttpRefusal.NotReady().SendAsync(context)
        : HttpMethods.IsGet(context.Request.Method) ? TellAsync(context) : RefuseAsync(context);

    private Task AnswerForConsoleAsync(HttpContext context) => Console?.AnswerAsync(context) ?? ConsoleRoutes.TellNotReadyAsync(context);

    private Task TellAsync(HttpContext context) => context.Request.Path.Value switch
    {
        "/health" => TellHealthAsync(context),
        "/health/live" => TellAsync(context, "live", isWell: true),
        "/health/ready" => Node is null ? TellAsync(context, "not ready", isWell: false) : TellAsync(context, "ready", isWell: true),
        "/metrics" => _keepsRights ? GuardMetricsAsync(context) : TellMetricsAsync(context),
        _ => RefuseAsync(context),
    };

    /// <summary>Whoever tries passwords waits.</summary>
    public static async Task RefuseAsync(HttpContext context, int status = StatusCodes.Status404NotFound)
    {
        context.Response.StatusCode = status;
        if (status == StatusCodes.Status401Unauthorized)
        {
            await Task.Delay(RefusalDelay, TimeProvider.System, context.RequestAborted).ConfigureAwait(false);
            context.Response.Headers.WWWAuthenticate = "Basic realm=\"ActorBroker\", charset=\"UTF-8\"";
        }
    }

    /// <summary>A browser asks for a page of another site, or under a name that somebody else has led here (DNS rebinding): the person at it has not asked.</summary>
    /// <remarks>By the header as it came: <c>request.Host</c> throws at a name that only begins like punycode.</remarks>
    private bool IsForged(HttpRequest request) =>
        (request.Headers["Sec-Fetch-Site"] is [{ Length: > 0 } site] && site is not ("same-origin" or "none"))
        || (request.Headers.Origin is [{ Length: > 0 } origin] && origin != $"{request.Scheme}://{request.Headers.Host}")
        || (_isLocal && new HostString(request.Headers.Host.ToString()).Host is { Length: > 0 } host && host != "localhost" && !IPAddress.TryParse(host, out _));

    /// <summary>Says whether it is the login or the right that lacks, also in the audit log. Before the node is there nobody knows who may.</summary>
    private Task GuardMetricsAsync(HttpContext context)
    {
        if (Node is not { } node) return RefuseAsync(context, StatusCodes.Status401Unauthorized);
        if (DataCallers.Observer(node, context) is not { } caller) return HttpRefusal.WrongLogin().SendAsync(context);
        if (caller.SeesCluster) return TellMetricsAsync(context);
        var refusal = caller.User == ClientRights.Anonymous
            ? DataCallers.TurnAway(node, context, StatusCodes.Status401Unauthorized, "Metrics require permission to describe the cluster. Send user and password.")
            : caller.Forbid("Metrics", Need.OnCluster(AccessOperation.Describe));
        return refusal.SendAsync(context);
    }

    /// <summary>As rules name it.</summary>
    public static string AddressOf(HttpContext context) => AccessRule.Normalized(context.Connection.RemoteIpAddress?.ToString() ?? "");

    private static Task TellAsync(HttpContext context, string status, bool isWell)
    {
        context.Response.StatusCode = isWell ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return context.Response.WriteAsJsonAsync(new { status }, context.RequestAborted);
    }

    private Task TellHealthAsync(HttpContext context)
    {
        if (Node is not { } node)
        {
            return TellAsync(context, "not ready", isWell: false);
        }

        var health = node.Health();
        context.Response.StatusCode = health.Status == "ok" ? StatusCodes.Status200OK : StatusCodes.Status503ServiceUnavailable;
        return !_keepsRights || DataCallers.Observer(node, context) is { SeesCluster: true }
            ? context.Response.WriteAsJsonAsync(health, context.RequestAborted)
            : context.Response.WriteAsJsonAsync(new { health.Status }, context.RequestAborted);
    }

    private async Task TellMetricsAsync(HttpContext context)
    {
        using var page = _metrics.Write();
        context.Response.ContentType = MetricsPage.ContentType;
        context.Response.ContentLength = page.Bytes.Length;
        await context.Response.Body.WriteAsync(page.Bytes, context.RequestAborted).ConfigureAwait(false);
    }
}
