using System.Security.Cryptography;
using ActorBroker.Cli.Security;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;
using Microsoft.IdentityModel.JsonWebTokens;
using Microsoft.IdentityModel.Tokens;

namespace ActorBroker.Clients.Acceptance.Programs;

/// <summary>A node secured by <c>actorbroker security init</c>, with a user for the clients of a test class.</summary>
public sealed class SecuredNode : IAsyncLifetime, IDisposable
{
    public const string User = "app";
    public const string Password = "open sesame";

    private readonly TemporaryFolder _folder = new();
    private readonly RSA _issuer = RSA.Create(2048);
    private readonly int _mutualPort = FreePorts.Take();
    private NodeProcess? _node;

    internal NodeProcess Node => _node!;

    /// <summary>The CA certificate file.</summary>
    internal string Authority => Path.Combine(Folder, "authority.crt");

    /// <summary>The mTLS listener. A certificate for NAME@services authenticates the user NAME.</summary>
    internal string MutualBroker => $"127.0.0.1:{_mutualPort}";

    private string Folder => Path.Combine(_folder.Path, "closed");

    public async Task InitializeAsync()
    {
        await RunAsync("security", "init", Folder);
        _node = await NodeProcess.StartAsync(
            $"--config={Path.Combine(Folder, "node-1", "node.hocon")}",
            "broker.kafka.mechanisms=PLAIN, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER",
            "broker.kafka.client-certificates=wanted",
            $$"""broker.kafka.listeners.mutual={ host = "127.0.0.1", port = {{_mutualPort}}, protocol = ssl, client-certificates = """
                + $$"""required }""",
            "broker.security.certificate-user-rules=RULE:(.+)@services/$1/L",
            $$"""broker.security.oauth={ keys = "{{PublishKey()}}", issuer = issuer, audience = brokers }""");
        using var admin = Administrator();
        await admin.SetPasswordAsync(User, Password);
        await admin.CreateAclsAsync(
        [
            new AccessRule(ResourceKind.Topic, "app-", true, AccessRule.UserPrefix + User, "*", AccessOperation.All, true),
            new AccessRule(ResourceKind.Group, "app", false, AccessRule.UserPrefix + User, "*", AccessOperation.All, true),
        ]);
    }

    internal BrokerAdmin Administrator()
    {
        var settings = File.ReadLines(Path.Combine(Folder, "client.properties")).Where(line => line.Contains('=', StringComparison.Ordinal))
            .ToDictionary(line => line.Split('=', 2)[0], line => line.Split('=', 2)[1]);
        return new BrokerAdmin(new AdminOptions(Node.Broker) { Security = ClientSecurity.Of(settings) });
    }

    /// <summary>A token for <see cref="User"/> from the issuer that the node trusts.</summary>
    internal string Token(string audience = "brokers") => new JsonWebTokenHandler().CreateToken(new SecurityTokenDescriptor
    {
        Issuer = "issuer",
        Audience = audience,
        Claims = new Dictionary<string, object> { ["sub"] = User },
        SigningCredentials = new SigningCredentials(new RsaSecurityKey(_issuer) { KeyId = "1" }, SecurityAlgorithms.RsaSha256),
    });

    /// <returns>A file with a certificate of the node's authority, and its key.</returns>
    internal string Certificate(string name, int hours, params string[] hosts)
    {
        using var authority = PrivateCertificateAuthority.Read(
            File.ReadAllText(Authority), File.ReadAllText(Path.Combine(Folder, "authority.key")), DateTimeOffset.UtcNow);
        var (certificate, key) = authority.Issue(name, TimeSpan.FromHours(hours), hosts);
        return Write($"{certificate}\n{key}\n");
    }

    /// <returns>A new file with this text.</returns>
    internal string Write(string text)
    {
        var file = Path.Combine(Folder, Path.GetRandomFileName());
        File.WriteAllText(file, text);
        return file;
    }

    public async Task DisposeAsync()
    {
        if (_node is not null) await _node.DisposeAsync();
    }

    public void Dispose()
    {
        _issuer.Dispose();
        _folder.Dispose();
    }

    private string PublishKey()
    {
        var key = _issuer.ExportParameters(includePrivateParameters: false);
        var (modulus, exponent) = (Base64UrlEncoder.Encode(key.Modulus), Base64UrlEncoder.Encode(key.Exponent));
        return Write($$"""{"keys":[{"kty":"RSA","kid":"1","n":"{{modulus}}","e":"{{exponent}}"}]}""");
    }

    /// <summary>Runs the command line tool and asserts that it succeeds.</summary>
    internal static async Task RunAsync(params string[] arguments)
    {
        var (exitCode, output) = await ChildProcess.RunAsync(
            "dotnet", [Path.Combine(AppContext.BaseDirectory, "ActorBroker.Cli.dll"), .. arguments], TimeSpan.FromSeconds(60));
        Assert.True(exitCode == 0, output);
    }
}
