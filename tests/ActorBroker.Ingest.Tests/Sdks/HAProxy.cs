using System.Net.NetworkInformation;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Ingest.Tests.Sdks;

/// <summary>Debian's HAProxy, which terminates TLS for both ingest ports of a node. Its certificate is the terminal's <c>proxy.crt</c>.
/// </summary>
internal sealed class HAProxy(ChildProcess process, int port) : IAsyncDisposable
{
    private static readonly string Root = Path.Combine(ClientPrograms.Folder, "haproxy/usr");

    public static ClientProgram Program { get; } = new("HAProxy", ".ci/install", () => Task.FromResult(Directory.Exists(Root)));

    public string Url => $"https://localhost:{port}";

    public static async Task<HAProxy> StartAsync(Terminal terminal, IngestNode node)
    {
        var port = FreePorts.Take();
        terminal.Write("haproxy.cfg", $$"""
            global
                maxconn 100
            defaults
                mode http
                option forwardfor
                timeout connect 10s
                timeout client 60s
                timeout server 60s
            frontend events
                bind 127.0.0.1:{{port}} ssl crt proxy.crt alpn h2,http/1.1
                use_backend grpc if { path_beg /opentelemetry.proto.collector. }
                default_backend http
            backend http
                server node {{node.Ports.Ingest!.HttpAddress}}
            backend grpc
                server node {{node.Ports.Ingest.GrpcAddress}} proto h2

            """);
        await terminal.RunAsync("""
            openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 1 -subj /CN=localhost \
              -addext subjectAltName=DNS:localhost -keyout proxy.crt.key -out proxy.crt
            """);
        var libraries = string.Join(':', Directory.GetDirectories(Path.Combine(Root, "lib"), "*-linux-gnu"));
        var process = terminal.Start($"LD_LIBRARY_PATH='{libraries}' exec '{Root}/sbin/haproxy' -db -f haproxy.cfg");
        await Eventually.TrueAsync(() => process.HasExited || IsListening(port));
        Assert.False(process.HasExited, process.Output);
        return new(process, port);
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();

    private static bool IsListening(int port) =>
        IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(listener => listener.Port == port);
}
