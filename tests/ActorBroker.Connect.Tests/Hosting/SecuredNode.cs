using System.Text;
using ActorBroker.Cli.Security;
using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using ActorBroker.Node.Tests;
using Akka.Actor;
using Akka.Actor.Setup;

namespace ActorBroker.Connect.Tests.Hosting;

/// <summary>A node process, secured as by <c>security init</c>. User <c>shop</c> may write to topics whose names start with "shop". User
/// <c>wide</c> has wildcard ACLs on topics, groups and transactional IDs, but may not alter the cluster.</summary>
public sealed class SecuredNode : IAsyncLifetime
{
    private static readonly HttpClient Http = new(new SocketsHttpHandler { Expect100ContinueTimeout = ConnectHarness.TimeLimit });
    private readonly List<ActorSystem> _systems = [];
    private SecureClusterFiles _files = null!;
    private Dictionary<string, string> _ready = [];

    /// <summary>The password of every user.</summary>
    public string Password => _files.Password;

    public string Url => $"http://{_ready["http"]}";

    public string Bootstrap => _ready["kafka"];

    public string ConfigFile => _files.NodeFile(1);

    public BrokerClient Administrator { get; private set; } = null!;

    internal NodeProcess Process { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var folder = Directory.CreateTempSubdirectory("actorbroker-closed-").FullName;
        _files = new SecureClusterFiles(folder, ["127.0.0.1"], "admin", DateTimeOffset.UtcNow);
        _files.Write();
        Process = NodeProcess.StartIn(folder, "--config", ConfigFile, "--kafka-port", "0", "--akka-port", "0", "--http-port", "0");
        _ready = await Process.ReadyAsync();
        Administrator = ClientOf("admin");
        await Administrator.Admin.SetPasswordAsync("shop", Password);
        await Administrator.Admin.SetPasswordAsync("wide", Password);
        await Administrator.Admin.CreateAclsAsync(
        [
            new(ResourceKind.Topic, "shop", true, "User:shop", "*", AccessOperation.Write, true),
            new(ResourceKind.Topic, "for-all-users", false, "User:*", "*", AccessOperation.All, true),
            new(ResourceKind.Cluster, AccessRule.ClusterName, false, "User:wide", "*", AccessOperation.Create, true),
            .. new[] { ResourceKind.Topic, ResourceKind.Group, ResourceKind.TransactionalId }.Select(
                kind => new AccessRule(kind, "*", false, "User:wide", "*", AccessOperation.All, true)),
        ]);
    }

    /// <param name="user">Null for an unauthenticated client.</param>
    public BrokerClient ClientOf(string? user, string mechanism = "SCRAM-SHA-256")
    {
        var security = new ClientSecurity { UsesTls = true, Authorities = _files.AuthorityFile };
        if (user is not null) security = security with { Mechanism = mechanism, User = user, Password = Password };
        var config = $$"""akka.loglevel = ERROR, actorbroker.client { contact-points = ["{{Bootstrap}}"], first-contact-timeout = 60s }""";
        _systems.Add(
            ActorSystem.Create(
                user ?? "anonymous",
                ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), new ClientSetup { Security = security })));
        return BrokerClient.Get(_systems[^1]);
    }

    /// <param name="line">Method and path.</param>
    public async Task<(int Status, string Body)> RequestAsync(string? user, string line, string body = "", string? origin = null)
    {
        using var request = new HttpRequestMessage(
            new HttpMethod(line.Split(' ')[0]), Url + line.Split(' ')[1])
        { Content = new StringContent(body) };
        request.Headers.ExpectContinue = true;
        if (user is not null)
        {
            request.Headers.Authorization = new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{Password}")));
        }

        if (origin is not null) request.Headers.Add("Origin", origin);
        using var response = await Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    public Task AuditedAsync(string user, string what) => Eventually.TrueAsync(
        () => Directory.EnumerateFiles(Path.Combine(_ready["data"], "audit")).SelectMany(File.ReadLines)
            .Any(line => line.Contains($"\"user\":\"{user}\"", StringComparison.Ordinal) && line.Contains(what, StringComparison.Ordinal)),
        ConnectHarness.TimeLimit);

    public async Task DisposeAsync()
    {
        using var process = Process;
        await Task.WhenAll(_systems.Select(system => system.Terminate()));
        process.Signal("TERM");
        Assert.Equal((0, ""), await process.EndAsync());
    }
}

[CollectionDefinition(nameof(SecuredNode))]
public sealed class SecuredNodeCollection : ICollectionFixture<SecuredNode>;
