using System.Text;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Fuzz.Running;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Fuzz.Targets;

/// <summary>Single and pipelined requests on the HTTP port of a secured node. None may cause an internal error, and an unauthenticated
/// client may learn only the node's health.</summary>
internal sealed class HttpPortTarget : FuzzTarget
{
    private const long ResidentBytesMax = 512L * 1024 * 1024;
    private const string Host = "Host: 127.0.0.1\r\n";

    /// <summary>Terminates any incomplete request, so that the node responds.</summary>
    private static readonly byte[] Last = "\r\n\r\nGET /health/live HTTP/1.0\r\n\r\n"u8.ToArray();
    private DirectoryInfo? _folder;
    private NodeProcess? _node;
    private UnauthenticatedClients? _connections;

    public override string Name => "http-port";

    public override int Weight => 2;

    public override IReadOnlyList<FuzzSeed> Seeds { get; } =
    [
        .. new[]
        {
            $"GET /health HTTP/1.1\r\n{Host}Accept: application/json\r\n\r\n",
            $"GET /metrics?name=x HTTP/1.1\r\n{Host}Accept-Encoding: gzip\r\n\r\n",
            $"GET /metrics HTTP/1.1\r\n{Host}Authorization: Basic YWRtaW46Z3Vlc3M=\r\n\r\n",
            "GET /health HTTP/1.1\r\nHost: localhost:9644\r\nOrigin: http://localhost:9644\r\nSec-Fetch-Site: same-origin\r\n\r\n",
            "GET http://[::1]:9644/health/../metrics HTTP/1.1\r\nHost: [::1]:9644\r\n\r\n",
            "GET /health/live HTTP/1.1\r\nHost: xn--bcher-kva.example\r\n\r\n",
            $"GET /health/ready HTTP/1.1\r\n{Host}\r\nHEAD /metrics HTTP/1.1\r\n{Host}\r\nGET /health HTTP/1.1\r\n{Host}\r\n",
            $"POST /topics/orders?key=1&header=a:b HTTP/1.1\r\n{Host}Content-Length: 2\r\n\r\n{{}}",
            $"GET /subjects/orders-value/versions/1 HTTP/1.1\r\n{Host}\r\n",
            $"POST /health HTTP/1.1\r\n{Host}Transfer-Encoding: chunked\r\n\r\n2\r\n{{}}\r\n0\r\n\r\n",
        }.Select(request => new FuzzSeed(request.Split('\r')[0], Encoding.ASCII.GetBytes(request))),
    ];

    public override IReadOnlyList<byte[]> Words { get; } =
        [.. new[]
        {
            "\r\n",
            ":",
            "%00",
            "%2f",
            "/..",
            "/metrics",
            "xn--",
            "=",
            "Authorization: Basic Og==\r\n",
            "Origin: null\r\n",
            "Content-Length: 9\r\n",
            "Connection: upgrade\r\n",
        }.Select(Encoding.ASCII.GetBytes)];

    public override void Try(FuzzSeed seed, byte[] input) => (_connections ??= Start()).Send([.. input, .. Last]);

    public override void Inspect()
    {
        _connections!.ReadAll("HTTP/1.1 500", "actorbroker_", "clusterId");
        if (_node!.ResidentBytes > ResidentBytesMax)
        {
            throw new FuzzFailure($"memory: the node has {_node.ResidentBytes} bytes, at most {ResidentBytesMax}");
        }
    }

    public override void Dispose()
    {
        _connections?.Dispose();
        _node?.Dispose();
        _folder?.Delete(recursive: true);
        base.Dispose();
    }

    private UnauthenticatedClients Start()
    {
        var port = FreePorts.Take();
        string[] settings =
        [
            FuzzedNode.Administrator, "broker.security.authorization=on", "broker.kafka.protocol=sasl_plaintext",
            "broker.http.connections-max=1000",
        ];
        _folder = Directory.CreateTempSubdirectory("actorbroker-fuzz-");
        _node = new NodeProcess(
            ["--kafka-port", "0", "--akka-port", "0", "--http-port", $"{port}",
                .. settings.SelectMany(setting => new[] { "--set", setting })], Path.Combine(_folder.FullName, "node.log"));
        _node.Ready.GetAwaiter().GetResult();
        return new UnauthenticatedClients(port) { WaitsForResponse = true };
    }
}
