using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using ActorBroker.Security.Sasl;
using ActorBroker.Security.Tls;
using ActorBroker.Tests.Support;
using Akka.Actor;

namespace ActorBroker.Tests.Security;

/// <summary>Certificates as a company issues them: from an intermediate CA below a private root.</summary>
public sealed class CertificateChainTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DateTimeOffset _now = DateTimeOffset.UtcNow;
    private readonly List<X509Certificate2> _issued = [];
    private readonly X509Certificate2 _root;
    private readonly string _authorities;

    public CertificateChainTests()
    {
        _root = Issue(null);
        _authorities = Write("root", _root);
    }

    [Fact]
    public void Node_is_recognized_through_its_own_or_the_sent_intermediates_and_only_below_the_root()
    {
        var (ours, other, foreignRoot) = (Issue(_root), Issue(_root), Issue(null));
        var (foreign, certificates) = (Issue(foreignRoot), Load("node", ours, _ => { }));

        Assert.True(certificates.IsOfNode(Issue(ours, isAuthority: false)));
        var peer = Issue(other, isAuthority: false);
        Assert.False(certificates.IsOfNode(peer));
        Assert.True(certificates.IsOfNode(peer, [other]));
        Assert.True(certificates.IsOfNode(peer));    // as in a resumed TLS session
        Assert.False(certificates.IsOfNode(Issue(foreign, isAuthority: false), [foreign, foreignRoot]));
    }

    [Theory]
    [InlineData("CN=node-1", true, "node-*")]
    [InlineData("CN=shop", false, "node-*", "localhost")]
    [InlineData("O=Example", true, "localhost")]
    [InlineData("CN=node-1", false)]
    public void Only_a_named_certificate_is_of_a_node(string subject, bool isOfNode, params string[] nodes)
    {
        var file = Write("node", Issue(_root, isAuthority: false));
        var certificates = new NodeCertificates(new TlsSettings(file, file, _authorities, nodes), TimeProvider.System, _ => { });

        Assert.Equal(isOfNode, certificates.IsOfNode(Issue(_root, isAuthority: false, subject: subject)));
    }

    [Fact]
    public async Task Client_of_another_intermediate_is_accepted_again_when_it_tries_to_resume_its_session()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var (server, client) = (Load("node", Issue(_root), _ => { }), Load("client", Issue(_root), _ => { }));
        for (var connection = 0; connection < 3; connection++)
        {
            var serving = ServeKeysAsync(listener, server, ClientCertificates.Required);
            using var handler = new SocketsHttpHandler { SslOptions = client.ForNode("localhost"), UseProxy = false };
            using var request = new HttpRequestMessage(HttpMethod.Get, $"https://{listener.LocalEndpoint}/");
            request.Headers.Host = "localhost";    // sessions are cached by name
            using var http = new HttpClient(handler);
            var sending = http.SendAsync(request);
            await serving;
            using var response = await sending;
            Assert.Equal(HttpStatusCode.OK, response.StatusCode);
        }
    }

    [Fact]
    public void Intermediate_that_expires_before_the_certificate_is_reported()
    {
        var intermediate = Issue(_root, days: 5);
        List<string> warnings = [];

        Load("node", intermediate, warnings.Add).WarnAtStart();

        Assert.Contains($"intermediate CA {intermediate.Subject} expires at", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public void Root_that_expires_before_the_certificate_is_reported_unless_it_is_of_another_chain()
    {
        var root = Issue(null, days: 5);
        var authorities = Write("roots", root, _root);

        Assert.StartsWith($"root CA {root.Subject} expires at", ExpiryBelow(root).Text, StringComparison.Ordinal);
        Assert.False(ExpiryBelow(_root).IsNear);

        CertificateExpiry ExpiryBelow(X509Certificate2 issuer)
        {
            var file = Write("node", Issue(issuer, isAuthority: false));
            return new NodeCertificates(new TlsSettings(file, file, authorities, []), TimeProvider.System, _ => { }).ReadExpiry();
        }
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Kafka_and_Akka_ports_send_the_chain_also_after_a_renewal_from_another_intermediate()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "Only Linux shows which intermediates a server has sent.");
        var (first, second) = (Issue(_root), Issue(_root));
        var file = Write("node", Issue(first, isAuthority: false), first);
        var peer = Load("peer", Issue(_root), _ => { });
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = $$"""
                akka.remote.dot-netty.tcp.enable-ssl = on
                broker.kafka { protocol = ssl, client-certificates = required }
                broker.security { certificate = "{{file}}", certificate-key = "{{file}}", authorities = "{{_authorities}}" }
                broker.security.nodes = "node-*"
                """,
        });
        int[] ports = [node.KafkaPort, Address.Parse(node.AkkaAddress).Port!.Value];
        foreach (var port in ports)
        {
            Assert.Contains(first.Subject, await IntermediatesAtAsync(port, peer));
        }

        Assert.Contains(first.Subject, await IntermediatesOfOutboundAsync(node, peer));

        File.Move(Write("renewed", Issue(second, isAuthority: false), second), file, overwrite: true);

        foreach (var port in ports)
        {
            await Eventually.GetAsync(() => IntermediatesAtAsync(port, peer), sent => sent.Contains(second.Subject));
        }

        Assert.Contains(second.Subject, await IntermediatesOfOutboundAsync(node, peer));
    }

    [Fact]
    public async Task Token_keys_are_downloaded_from_a_server_of_a_private_CA_only_if_that_CA_is_configured()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var server = Load("issuer", Issue(_root), _ => { });
        TokenSettings Settings(string authorities) => BrokerSettings.Read(NodeConfig.Build(new()
        {
            Config = $$"""
                broker.security.oauth {
                  keys = "https://{{listener.LocalEndpoint}}/keys", issuer = i, audience = a, authorities = "{{authorities}}"
                }
                """,
        })).Security.Authentication.Tokens!;

        foreach (var untrusted in new[] { "", Write("other", Issue(null)) })
        {
            var serving = ServeKeysAsync(listener, server);
            var refusal = await Assert.ThrowsAsync<IOException>(() => TokenKeySource.ReadAsync(Settings(untrusted)));
            Assert.Contains("broker.security.oauth.authorities", refusal.Message, StringComparison.Ordinal);
            await Task.WhenAny(serving);    // whether the server's task also fails depends on the TLS version
        }

        var served = ServeKeysAsync(listener, server);
        Assert.Equal("{}", await TokenKeySource.ReadAsync(Settings(_authorities)));
        await served;
    }

    [Fact]
    public async Task Missing_CA_file_for_the_token_keys_fails_the_start()
    {
        const string Config = """
            broker.security.oauth { keys = "https://127.0.0.1/keys", issuer = i, audience = a, authorities = "missing-ca.pem" }
            """;

        var failure = await Assert.ThrowsAsync<NodeStartException>(() => BrokerNode.StartAsync(new BrokerNodeOptions { Config = Config }));

        Assert.Contains("missing-ca.pem cannot be used", failure.Message, StringComparison.Ordinal);
    }

    public void Dispose()
    {
        if (!OperatingSystem.IsMacOS())
        {
            using var store = new X509Store(StoreName.CertificateAuthority, StoreLocation.CurrentUser, OpenFlags.ReadWrite);
            store.RemoveRange([.. _issued]);
        }

        _issued.ForEach(certificate => certificate.Dispose());
        _folder.Dispose();
    }

    private static async Task<string[]> IntermediatesAtAsync(int port, NodeCertificates peer)
    {
        using var tcp = new TcpClient();
        await tcp.ConnectAsync(IPAddress.Loopback, port);
        await using var stream = new SslStream(tcp.GetStream());
        string[] sent = [];
        var options = peer.ForNode("127.0.0.1");
        options.AllowTlsResume = false;
        options.RemoteCertificateValidationCallback = (_, _, chain, errors) =>
        {
            sent = [.. chain!.ChainPolicy.ExtraStore.Select(each => each.Subject)];
            return errors == SslPolicyErrors.None;
        };
        await stream.AuthenticateAsClientAsync(options);
        return sent;
    }

    private static async Task<string[]> IntermediatesOfOutboundAsync(BrokerNode node, NodeCertificates peer)
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        node.System.ActorSelection($"akka.ssl.tcp://peer@{listener.LocalEndpoint}/user").Tell(new Identify(0));
        using var tcp = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(tcp.GetStream());
        string[] sent = [];
        var options = peer.ForClients(ClientCertificates.Required);
        options.RemoteCertificateValidationCallback = (_, _, chain, errors) =>
        {
            sent = [.. chain!.ChainPolicy.ExtraStore.Select(each => each.Subject)];
            return errors == SslPolicyErrors.None;
        };
        await stream.AuthenticateAsServerAsync(options);
        return sent;
    }

    private static async Task ServeKeysAsync(
        TcpListener listener, NodeCertificates certificates, ClientCertificates wanted = ClientCertificates.None)
    {
        using var tcp = await listener.AcceptTcpClientAsync();
        await using var stream = new SslStream(tcp.GetStream());
        await certificates.AcceptAsync(stream, wanted, CancellationToken.None);
        using var reader = new StreamReader(stream);
        while (await reader.ReadLineAsync() is { Length: > 0 })
        {
            // The request ends with an empty line.
        }

        await stream.WriteAsync(Encoding.ASCII.GetBytes("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}"));
    }

    private NodeCertificates Load(string name, X509Certificate2 intermediate, Action<string> warn)
    {
        var file = Write(name, Issue(intermediate, isAuthority: false), intermediate);
        return new NodeCertificates(new TlsSettings(file, file, _authorities, ["node-*"]), TimeProvider.System, warn);
    }

    /// <summary>Writes the certificates, and the key of the first.</summary>
    private string Write(string name, params X509Certificate2[] chain)
    {
        using var key = chain[0].GetECDsaPrivateKey()!;
        var file = Path.Combine(_folder.Path, $"{name}.pem").Replace('\\', '/');
        File.WriteAllLines(file, [.. chain.Select(each => each.ExportCertificatePem()), key.ExportPkcs8PrivateKeyPem()]);
        return file;
    }

    /// <param name="issuer">Null for a root.</param>
    private X509Certificate2 Issue(X509Certificate2? issuer, bool isAuthority = true, int days = 100, string? subject = null)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest(subject ?? $"CN=node-{Guid.NewGuid():N}", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(isAuthority, false, 0, critical: true));
        if (!isAuthority)
        {
            var names = new SubjectAlternativeNameBuilder();
            names.AddDnsName("localhost");
            names.AddIpAddress(IPAddress.Loopback);
            request.CertificateExtensions.Add(names.Build());
            request.CertificateExtensions.Add(
                new X509EnhancedKeyUsageExtension([new Oid("1.3.6.1.5.5.7.3.1"), new Oid("1.3.6.1.5.5.7.3.2")], critical: false));
        }

        using var issuerKey = issuer?.GetECDsaPrivateKey();
        using var certificate = request.Create(
            issuer?.SubjectName ?? request.SubjectName, X509SignatureGenerator.CreateForECDsa(issuerKey ?? key), _now.AddDays(-1),
            _now.AddDays(days), [1, (byte)_issued.Count]);
        _issued.Add(certificate.CopyWithPrivateKey(key));
        return _issued[^1];
    }
}
