using ActorBroker.Security.Tls;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace ActorBroker.Node;

/// <summary>The ingest ports: one for HTTP/1.1 and one for gRPC, because without TLS a port serves only one version of HTTP. They share
/// their limits.</summary>
internal sealed class IngestServer : IAsyncDisposable
{
    /// <summary>What a connection buffers before its request takes the bytes. The defaults of 1 MiB are too much for 10,000.</summary>
    private const int BufferBytes = 32 * ByteSizes.KiB, WindowBytes = 128 * ByteSizes.KiB, StreamsMax = 16;

    private readonly BrokerSettings _settings;
    private readonly HttpConnections _connections;
    private readonly IngestPipeline _pipeline;
    private readonly List<WebApplication> _ports = [];

    private IngestServer(BrokerSettings settings)
    {
        _settings = settings;
        _connections = new(settings.Ingest.ConnectionsMax);
        _pipeline = new(settings, _connections, TimeProvider.System);
    }

    /// <summary>host:port; null if that port is off.</summary>
    public string? HttpAddress { get; private set; }

    /// <inheritdoc cref="HttpAddress"/>
    public string? GrpcAddress { get; private set; }

    public int Connections => _connections.Count;

    /// <summary>The fields of the node's ready line.</summary>
    public string Addresses =>
        (HttpAddress is null ? "" : $" ingest={HttpAddress}") + (GrpcAddress is null ? "" : $" ingest-grpc={GrpcAddress}");

    /// <exception cref="NodeStartException">A port cannot be used.</exception>
    public static async Task<IngestServer> StartAsync(BrokerSettings settings)
    {
        var server = new IngestServer(settings);
        try
        {
            if (settings.Ingest.Port >= 0) server.HttpAddress = await server.ListenForHttpAsync();
            if (settings.Ingest.GrpcPort >= 0) server.GrpcAddress = await server.ListenForGrpcAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Until then, and after <see cref="CloseAsync"/>, requests get 503.</summary>
    public void Open(BrokerNode node, InternalClient client, DataRoutes data) => _pipeline.Open(node, client, data);

    /// <inheritdoc cref="IngestPipeline.CloseAsync"/>
    public Task CloseAsync() => _pipeline.CloseAsync();

    public async ValueTask DisposeAsync()
    {
        // Every request has its response by now, so a client that stalls need not be waited for.
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(1));
        foreach (var port in _ports)
        {
            await port.StopAsync(patience.Token);
            await port.DisposeAsync();
        }

        _pipeline.Dispose();
    }

    private Task<string> ListenForHttpAsync()
    {
        var web = Create(HttpProtocols.Http1, _ => { });
        web.Run(new IngestRoutes(_pipeline).ServeAsync);
        return ListenAsync(web, "port", _settings.Ingest.Port);
    }

    /// <summary>A separate method, so that a node without this port does not load the assemblies of gRPC.</summary>
    private Task<string> ListenForGrpcAsync()
    {
        var web = Create(HttpProtocols.Http2, services => OtlpGrpcService.AddTo(services, _pipeline));
        web.UseRouting();
        web.MapGrpcService<OtlpGrpcService>();
        return ListenAsync(web, "grpc-port", _settings.Ingest.GrpcPort);
    }

    private WebApplication Create(HttpProtocols protocol, Action<IServiceCollection> addServices)
    {
        // The broker logs the warnings about these certificates.
        var certificates = _settings.Ingest.UsesTls ? new NodeCertificates(_settings.Security.Tls!, TimeProvider.System, _ => { }) : null;
        var web = HttpServer.Create(ConfigureServer, services =>
        {
            services.Configure<SocketTransportOptions>(sockets => (sockets.MaxReadBufferSize, sockets.Backlog) = (BufferBytes, 4096));
            addServices(services);
        });
        _ports.Add(web);
        if (_settings.Proxy.Trusted is [_, ..] proxies) web.Use(serve => ForwardedClients.Before(serve, proxies));
        return web;

        void ConfigureServer(KestrelServerOptions server)
        {
            // The requests limit their bodies. At Kestrel's limit, the connection would close before the client has read the reason.
            (server.AddServerHeader, server.Limits.MaxRequestBodySize) = (false, null);

            // HAProxy and Envoy terminate TLS, but pass on the scheme https. Nothing on these ports trusts the scheme.
            server.AllowAlternateSchemes = true;
            var http2 = server.Limits.Http2;
            (http2.InitialConnectionWindowSize, http2.InitialStreamWindowSize) = (WindowBytes, WindowBytes);
            http2.MaxStreamsPerConnection = StreamsMax;
            server.ConfigureEndpointDefaults(endpoint =>
            {
                // Any connection may be evicted: its events are still written, and its SDK sends them again.
                endpoint.Protocols = protocol;
                endpoint.Use(serve => connection => _connections.ServeAsync(connection, serve));
                if (certificates is not null) NodeHttpServer.UseTls(endpoint, certificates);
                if (protocol == HttpProtocols.Http1) endpoint.Use(LingeringInput.Before);
            });
        }
    }

    private async Task<string> ListenAsync(WebApplication web, string setting, int port)
    {
        var address = new HostString(_settings.Ingest.Host, 1).Host + $":{port}";
        try
        {
            web.Urls.Add($"http://{address}");
            await web.StartAsync();
            var bound = new Uri(web.Urls.First());
            return $"{bound.Host}:{bound.Port}";
        }
        catch (Exception cause) when (cause is IOException or System.Net.Sockets.SocketException or InvalidOperationException)
        {
            throw new NodeStartException(
                $"cannot listen for ingest on {address}: {cause.Message} Change broker.ingest.host or broker.ingest.{setting}.", cause);
        }
    }
}
