using ActorBroker.Cli.Security;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Native;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Support;
using NodeCluster = ActorBroker.MultiNode.Cluster;

namespace ActorBroker.Chaos;

/// <summary>Configures TLS between the nodes, ACLs, an audit log, and an authenticated TLS listener for the workloads. The first listener
/// stays unsecured, for the harness and for external client programs.</summary>
internal sealed class SecuredCluster : IDisposable
{
    /// <summary>A user whose ACLs allow all operations on topics, groups and transactions, and none on the cluster.</summary>
    public const string Application = "application";

    /// <summary>A user with all permissions, which connector workers need.</summary>
    public const string Administrator = "administrator";

    private const string Password = "pencil";

    private readonly GuardedFolder _folder = new();
    private readonly NodeCluster _cluster;
    private readonly string _brokers;

    /// <param name="cluster">A cluster whose nodes have not started yet.</param>
    public SecuredCluster(NodeCluster cluster)
    {
        using var authority = PrivateCertificateAuthority.Create("authority", TimeProvider.System.GetUtcNow());
        var (certificate, key) = authority.Issue("node", PrivateCertificateAuthority.Validity, "127.0.0.1");
        var own = Path.Combine(_folder.Path, "node.pem");
        File.WriteAllText(Authority, authority.CertificatePem);
        File.WriteAllText(own, $"{certificate}\n{key}");
        (_cluster, _brokers) = (cluster, string.Join(',', cluster.Nodes.Select(node => $"127.0.0.1:{node.SparePort}")));
        cluster.ExpectEncryptedLinks();
        foreach (var node in cluster.Nodes)
        {
            node.Config += $$"""

                broker.security {
                  certificate = "{{own}}", certificate-key = "{{own}}", authorities = "{{Authority}}", nodes = node
                  authorization = on, super-users = "ANONYMOUS, {{Administrator}}", audit = on, audit-topic = ""
                }
                broker.kafka.listeners {
                  peers.protocol = sasl_ssl
                  closed { host = "127.0.0.1", port = {{node.SparePort}}, protocol = sasl_ssl }
                }
                akka.remote.dot-netty.tcp.enable-ssl = on
                actorbroker.client.contact-points = ["127.0.0.1:{{node.SparePort}}"]
                {{AuthenticationOf(Administrator)}}
                """;
        }
    }

    /// <summary>Returns a new copy of the librdkafka settings for <see cref="Application"/>.</summary>
    public Dictionary<string, string> KafkaSettings() => new()
    {
        ["bootstrap.servers"] = _brokers,
        ["security.protocol"] = "SASL_SSL",
        ["ssl.ca.location"] = Authority,
        ["sasl.mechanism"] = "SCRAM-SHA-512",
        ["sasl.username"] = Application,
        ["sasl.password"] = Password,
    };

    private string Authority => Path.Combine(_folder.Path, "authority.crt");

    /// <summary>Creates the users and ACLs. The nodes must be running.</summary>
    public async Task CreateUsersAsync(CancellationToken end)
    {
        ResourceKind[] kinds = [ResourceKind.Topic, ResourceKind.Group, ResourceKind.TransactionalId];
        using var admin = _cluster[1].Admin();
        await admin.SetPasswordAsync(Application, Password, ct: end);
        await admin.SetPasswordAsync(Administrator, Password, ct: end);
        await admin.CreateAclsAsync(
            [.. kinds.Select(kind => new AccessRule(kind, "*", false, $"User:{Application}", "*", AccessOperation.All, true))], ct: end);
        await _cluster.AwaitAllAsync(KnowsRulesAsync, "the rules are there");

        async Task<bool> KnowsRulesAsync(ClusterNode node)
        {
            using var asking = node.Admin();
            return (await asking.ListAclsAsync(ct: end)).Count == kinds.Length;
        }
    }

    public NativeSystem LogIn(string user) => new(_brokers, AuthenticationOf(user));

    public void Dispose() => _folder.Dispose();

    private string AuthenticationOf(string user) =>
        $$"""actorbroker.client.security { protocol = sasl_ssl, authorities = "{{Authority}}", user = {{user}}, password = """
            + $$"""{{Password}} }""";
}
