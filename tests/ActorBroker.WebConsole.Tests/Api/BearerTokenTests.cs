using System.Collections.Concurrent;
using System.Net;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.WebConsole.Tests.Api;

/// <summary>A token gets the same verdict, ACLs and audit entries on the Kafka port and on each API of the HTTP port.</summary>
public sealed class BearerTokenTests : IAsyncLifetime, IDisposable
{
    private static readonly string[] Routes = ["session", "/subjects", "/metrics", "/iceberg/v1/config"];

    private readonly TokenIssuer _issuer = new();
    private readonly TemporaryFolder _keys = new();
    private TestCluster _cluster = null!;

    public async Task InitializeAsync() => _cluster = await TestCluster.StartAsync(isSecured: true, settings: $"""
        akka.loglevel = WARNING
        broker.kafka.mechanisms = "SCRAM-SHA-256, OAUTHBEARER"
        {_issuer.ConfigIn(_keys.Path)}
        """);

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    public void Dispose()
    {
        _issuer.Dispose();
        _keys.Dispose();
    }

    [Fact]
    public async Task A_bad_token_gets_the_same_refusal_on_both_ports_and_is_never_logged()
    {
        using var other = new TokenIssuer();
        var (now, log, system) = (DateTimeOffset.UtcNow.ToUnixTimeSeconds(), new ConcurrentQueue<string>(), _cluster.Nodes[0].System);
        system.EventStream.Subscribe(system.ActorOf(Props.Create(() => new LogReader(log))), typeof(LogEvent));
        (string Token, string Cause)[] cases =
        [
            (_issuer.Issue($"'exp': {now - 1}"), "has expired"),
            (_issuer.Issue($"'nbf': {now + 3600}"), "not yet valid"),
            (_issuer.Issue("'exp': null"), "no expiry"),
            (_issuer.Issue(isSigned: false), "no correct RSA or ECDSA signature"),
            (_issuer.Issue("'iss': 'https://other.example'"), "another issuer"),
            (_issuer.Issue("'aud': 'others'"), "another audience"),
            (other.Issue(), "a key that the issuer does not have"),
            (_issuer.Issue("'sub': null"), "no claim sub"),
            (_issuer.Issue("'sub': 'admin'"), "by password alone"),
            (_issuer.Issue("'_claim_names': {'groups': 'src1'}"), "use application roles"),
            (_issuer.Issue("'hasgroups': true"), "use application roles"),
            (_issuer.Issue("'groups': ['a', {'name': 'b'}]"), "neither a name nor a list"),
            ("an-opaque-token", "only a signed JWT"),
        ];

        await Task.WhenAll(cases.Select(each => ExpectRefusalAsync(each.Token, each.Cause)));

        await Eventually.TrueAsync(async () => (await AuditAsync()).Count(entry => !(bool)entry["allowed"]!
            && $"{entry["action"]} {entry["what"]}" == "Login OAUTHBEARER") == cases.Length * (Routes.Length + 1));
        await Eventually.TrueAsync(() => log.Any(line => line.Contains("HTTP client 127.0.0.1: its token", StringComparison.Ordinal))
            && log.Any(line => line.Contains("it has 'https://other.example'", StringComparison.Ordinal)));
        var written = string.Join('\n', [.. log, .. await _cluster.ValuesAsync("__audit")]);
        Assert.All(
            cases.SelectMany(each => each.Token.Split('.', StringSplitOptions.RemoveEmptyEntries)),
            part => Assert.DoesNotContain(part, written, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Each_token_of_a_user_has_the_permissions_of_its_own_groups()
    {
        await _cluster.CreateAsync("orders");
        var allow = new AccessRule(ResourceKind.Topic, "orders", false, "Group:staff", "*", AccessOperation.All, IsAllowed: true);
        await _cluster.Admin.CreateAclsAsync([allow, allow with { Principal = "Group:interns", IsAllowed = false }]);
        await using var kafka = await KafkaClient.ConnectAsync(_cluster.Nodes[0]);
        (string Claims, bool IsAllowed)[] cases =
        [
            (TokenIssuer.GroupsClaim("staff", 200), true), ("'groups': ['staff', 'interns']", false),
            ("'groups': 'staff'", true), ("", false),
        ];

        foreach (var (claims, isAllowed) in cases)
        {
            var token = _issuer.Issue(claims);
            using var http = ClientWith(token);
            Assert.Null(await AuthenticateAsync(kafka, token));
            var metadata = await kafka.AskAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "orders" }] }, 9);

            Assert.Equal(isAllowed ? ErrorCode.None : ErrorCode.TopicAuthorizationFailed, (ErrorCode)metadata.Topics[0].ErrorCode);
            Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, (await http.TryAsync("GET", "topics/orders")).Status);
            Assert.Equal("alice", $"{(await http.GetAsync("session"))["user"]}");
        }

        await Eventually.TrueAsync(async () => (await AuditAsync())
            .Count(entry => $"{entry["user"]} {entry["action"]} {entry["what"]}" == "alice Login OAUTHBEARER") > cases.Length);
    }

    [Fact]
    public async Task The_catalog_takes_both_kinds_of_token_and_its_own_work_nowhere_else()
    {
        using var form = new FormUrlEncodedContent(
            [new("grant_type", "client_credentials"), new("client_id", "admin"), new("client_secret", TestCluster.Password)]);
        using var issued = await _cluster.Api.Http.PostAsync("/iceberg/v1/oauth/tokens", form);
        using var own = ClientWith($"{JsonNode.Parse(await issued.Content.ReadAsStringAsync())!["access_token"]}");
        using var external = ClientWith(_issuer.Issue());

        await own.GetAsync(Routes[^1]);
        await external.GetAsync(Routes[^1]);
        foreach (var route in Routes[..^1]) Assert.Equal(HttpStatusCode.Unauthorized, (await own.TryAsync("GET", route)).Status);
    }

    /// <returns>The refusal, or null.</returns>
    private static async Task<string?> AuthenticateAsync(KafkaClient kafka, string token)
    {
        await kafka.AskAsync<SaslHandshakeResponse>(new SaslHandshakeRequest { Mechanism = "OAUTHBEARER" }, 1);
        var request = new SaslAuthenticateRequest { AuthBytes = TokenIssuer.SaslMessage(token) };
        return (await kafka.AskAsync<SaslAuthenticateResponse>(request, 1)).ErrorMessage;
    }

    private async Task ExpectRefusalAsync(string token, string cause)
    {
        using var http = ClientWith(token);
        await using var kafka = await KafkaClient.ConnectAsync(_cluster.Nodes[0]);
        var refusal = await AuthenticateAsync(kafka, token);
        Assert.Contains(cause, refusal, StringComparison.Ordinal);
        foreach (var route in Routes)
        {
            using var response = await http.Http.GetAsync(route);
            Assert.Equal((HttpStatusCode.Unauthorized, "Bearer"), (response.StatusCode, response.Headers.WwwAuthenticate.Single().Scheme));
            Assert.Contains($"\"{refusal}\"", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
    }

    private ConsoleClient ClientWith(string token) =>
        new(_cluster.Address) { Http = { DefaultRequestHeaders = { Authorization = new("Bearer", token) } } };

    private async Task<IEnumerable<JsonNode>> AuditAsync() =>
        _cluster.Nodes[0].Topics.ContainsKey("__audit")
            ? (await _cluster.ValuesAsync("__audit")).Select(line => JsonNode.Parse(line)!)
            : [];

    private sealed class LogReader(ConcurrentQueue<string> lines) : UntypedActor
    {
        protected override void OnReceive(object message) => lines.Enqueue($"{message}");
    }
}
