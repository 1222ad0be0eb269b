using System.Globalization;
using System.Security.Cryptography;
using ActorBroker.Kafka.Sasl;
using ActorBroker.Log.Files;

namespace ActorBroker.Cli.Security;

/// <summary>Writes the files for a cluster that is secured from its first start: a CA, a folder for each node, and the first
/// administrator's client config.</summary>
internal sealed class SecureClusterFiles(string folder, IReadOnlyList<string> hosts, string administrator, DateTimeOffset now)
{
    private const int PasswordBytes = 18, KafkaPort = 9092, AkkaPort = 2551, HttpPort = 9644;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The user with which nodes connect to their cluster as clients.</summary>
    private const string NodesUser = "actorbroker-node";
    private readonly string _nodesPassword = NewPassword();

    public string ClientFile => Path.Combine(folder, "client.properties");

    public string AuthorityFile => Path.Combine(folder, "authority.crt");

    public string Password { get; } = NewPassword();

    /// <summary>The bootstrap servers.</summary>
    public string Bootstrap => string.Join(',', hosts.Select((host, i) => Address(host, KafkaPort + PortOffset(i))));

    public string NodeFile(int node) => Path.Combine(folder, string.Create(CultureInfo.InvariantCulture, $"node-{node}"), "node.hocon");

    /// <exception cref="CliException">The folder is not empty, or the administrator's name is reserved.</exception>
    public void Write()
    {
        if (Directory.Exists(folder) && Directory.EnumerateFileSystemEntries(folder).Any())
        {
            throw new CliException($"{folder} is not empty: overwriting a CA invalidates all its certificates. Name a new folder");
        }

        if (administrator == NodesUser)
        {
            throw new CliException($"{administrator} is the user of the nodes themselves. Give the administrator another name");
        }

        using var authority = PrivateCertificateAuthority.Create("ActorBroker authority", now);
        Directory.CreateDirectory(folder);
        WriteFile(AuthorityFile, authority.CertificatePem);
        WriteSecret(Path.Combine(folder, "authority.key"), authority.KeyPem);
        var (hash, nodesHash) = (Hash(Password), Hash(_nodesPassword));
        for (var i = 0; i < hosts.Count; i++)
        {
            var directory = Path.GetDirectoryName(NodeFile(i + 1))!;
            Directory.CreateDirectory(directory);
            var (certificate, key) = authority.Issue(
                string.Create(CultureInfo.InvariantCulture, $"node-{i + 1}"), PrivateCertificateAuthority.Validity, hosts[i], "localhost",
                "127.0.0.1", "::1");
            WriteFile(Path.Combine(directory, "node.crt"), certificate);
            WriteSecret(Path.Combine(directory, "node.key"), key);
            WriteFile(Path.Combine(directory, "authority.crt"), authority.CertificatePem);
            WriteSecret(NodeFile(i + 1), Settings(i, directory, hash, nodesHash));
        }

        WriteSecret(ClientFile, $"""
            bootstrap.servers={Bootstrap}
            security.protocol=SASL_SSL
            ssl.ca.location={AuthorityFile}
            sasl.mechanism=SCRAM-SHA-256
            sasl.username={administrator}
            sasl.password={Password}

            """);
    }

    private string Settings(int index, string directory, string hash, string nodesHash)
    {
        var host = hosts[index];
        var (isLocal, offset) = (TransportSecurity.IsLoopback(host), PortOffset(index));
        var listens = isLocal ? $"host = {Quote(host)}" : $"host = \"0.0.0.0\", advertised-host = {Quote(host)}";
        var seeds = string.Join(
            ", ", hosts.Select((seed, i) => $"\"akka.ssl.tcp://ActorBroker@{Address(seed, AkkaPort + PortOffset(i))}\""));

        // The path of a local node is absolute, because a node that is started from another directory would otherwise join with no data.
        var data = isLocal ? Path.GetFullPath($"data/node-{index + 1}") : $"data/node-{index + 1}";
        return string.Create(CultureInfo.InvariantCulture, $$"""
            broker {
              node-id = {{index + 1}}
              {{(hosts.Count(other => other == host) > 1 ? $"data-dir = {Quote(data)}" : "# data-dir = \"/var/lib/actorbroker/data\"")}}
              kafka { {{listens}}, port = {{KafkaPort + offset}}, protocol = sasl_ssl }
              http.port = {{HttpPort + offset}}
              security {
                certificate = {{Quote(Path.Combine(directory, "node.crt"))}}
                certificate-key = {{Quote(Path.Combine(directory, "node.key"))}}
                authorities = {{Quote(Path.Combine(directory, "authority.crt"))}}
                nodes = "node-*"
                authorization = on
                audit = on
                administrators {
                  {{Quote(administrator)}} = {{Quote(hash)}}
                  {{Quote(NodesUser)}} = {{Quote(nodesHash)}}
                }
              }
            }
            # The node as a client of its cluster: for connectors, the schema registry and HTTP ingestion.
            actorbroker.client.security {
              protocol = sasl_ssl
              authorities = ${broker.security.authorities}
              user = {{Quote(NodesUser)}}
              password = {{Quote(_nodesPassword)}}
            }
            akka {
              remote.dot-netty.tcp { enable-ssl = on, port = {{AkkaPort + offset}}, {{(isLocal ? $"hostname = {Quote(host)}" : $"hostname = \"0.0.0.0\", public-hostname = {Quote(host)}")}} }
              cluster.seed-nodes = [{{(hosts.Count > 1 ? seeds : "")}}]
            }

            """);
    }

    /// <summary>The number of earlier nodes on the same host, which is added to the ports.</summary>
    private int PortOffset(int index) => hosts.Take(index).Count(host => host == hosts[index]);

    private static string NewPassword() =>
        Convert.ToBase64String(RandomNumberGenerator.GetBytes(PasswordBytes)).Replace('+', '-').Replace('/', '_');

    // Scram.Keep hashes the password into the text form of a stored credential.
    private static string Hash(string password) =>
        Scram.Keep(ScramMechanism.Sha256, password, RandomNumberGenerator.GetBytes(Scram.SaltBytes));

    private static string Address(string host, int port) =>
        string.Create(CultureInfo.InvariantCulture, $"{(host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)}:{port}");

    private static string Quote(string text) =>
        $"\"{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";

    /// <summary>Creates the file with owner-only permissions.</summary>
    private static void WriteSecret(string path, string text) => WriteFile(path, text, isSecret: true);

    private static void WriteFile(string path, string text, bool isSecret = false)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (isSecret && !OperatingSystem.IsWindows()) options.UnixCreateMode = OwnerOnly;
        using var file = new FileStream(path, options);
        file.Write(System.Text.Encoding.UTF8.GetBytes(text));
        DiskFlush.File(file);
    }
}
