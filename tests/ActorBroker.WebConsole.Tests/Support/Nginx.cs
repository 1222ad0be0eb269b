using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;

namespace ActorBroker.WebConsole.Tests.Support;

/// <summary>Debian's nginx with the manual's configuration. Only its addresses and the paths of its files are replaced.</summary>
internal sealed class Nginx : IAsyncDisposable
{
    public const string Host = "broker.example.com";

    private static readonly string Executable = Path.Combine(ClientPrograms.Folder, "nginx/usr/sbin/nginx");

    private readonly TemporaryFolder _folder = new();
    private readonly ChildProcess _process;

    private Nginx(int port, string site, string[] nodes)
    {
        Port = port;
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var (request, names) = (new CertificateRequest($"CN={Host}", key, HashAlgorithmName.SHA256), new SubjectAlternativeNameBuilder());
        names.AddDnsName(Host);
        names.AddIpAddress(IPAddress.Loopback);
        request.CertificateExtensions.Add(names.Build());
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(PathOf("broker.crt"), certificate.ExportCertificatePem());
        File.WriteAllText(PathOf("broker.key"), key.ExportPkcs8PrivateKeyPem());

        var upstreams = new Queue<string>(nodes);
        site = Regex.Replace(site, @"(?<=server )[\d.]+:\d+", _ => upstreams.Dequeue())
            .Replace("listen 443", $"listen 127.0.0.1:{port}", StringComparison.Ordinal)
            .Replace("/etc/nginx", _folder.Path, StringComparison.Ordinal);
        string[] temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
        File.WriteAllText(PathOf("nginx.conf"), $$"""
            daemon off; master_process off; pid nginx.pid; events {}
            http {
              log_format nodes '$upstream_addr $status $request_method $uri';
              access_log access.log nodes;
              {{string.Concat(temporary.Select(name => $"{name}_temp_path {name};"))}}
              {{site}}
            }
            """);
        _process = ChildProcess.Start(Executable, ["-p", _folder.Path, "-c", "nginx.conf", "-e", "stderr"]);
    }

    public static ClientProgram Program { get; } = new("nginx", ".ci/install", () => Task.FromResult(File.Exists(Executable)));

    public int Port { get; }

    public string CertificateFile => PathOf("broker.crt");

    /// <summary>The node, status, method and path of each request so far.</summary>
    public string[][] Requests => [.. File.ReadAllLines(PathOf("access.log")).Select(line => line.Split(' '))];

    /// <param name="nodes">They replace the addresses of the site's upstream servers, in order.</param>
    public static async Task<Nginx> StartAsync(int port, string site, string[] nodes)
    {
        var nginx = new Nginx(port, site, nodes);
        await Eventually.TrueAsync(() => nginx._process.HasExited || File.Exists(nginx.PathOf("nginx.pid")));
        Assert.False(nginx._process.HasExited, nginx._process.Output);
        return nginx;
    }

    public async ValueTask DisposeAsync()
    {
        await _process.DisposeAsync();
        _folder.Dispose();
    }

    private string PathOf(string name) => Path.Combine(_folder.Path, name);
}
