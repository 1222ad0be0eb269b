using ActorBroker.Cli.Security;
using ActorBroker.Client;
using ActorBroker.Client.Schemas;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Hosting;
using ActorBroker.Tests.Support;
using Confluent.Kafka;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorBroker.Clients.Acceptance;

/// <summary>A real identity provider, and a node without any password: even its own client uses client credentials.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ClientCredentialsTests : IDisposable
{
    private const string Topic = "orders", OAuth = "sasl.oauthbearer";
    private static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(2);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task Confluents_client_a_hosted_client_and_the_tool_exchange_Avro_records()
    {
        await using var provider = await StartProviderAsync(new());
        await using var node = await StartNodeAsync(provider);
        using var host = HostOf(provider, node);
        var client = host.Services.GetRequiredService<BrokerClient>();
        var schemas = host.Services.GetRequiredService<SchemaRegistryClient>();
        await client.Admin.CreateTopicAsync(new NewTopic(Topic, 1));
        using var registry = new CachedSchemaRegistryClient(new Dictionary<string, string>
        {
            ["schema.registry.url"] = RegistryOf(node),
            ["schema.registry.bearer.auth.credentials.source"] = "OAUTHBEARER",
            ["schema.registry.bearer.auth.token.endpoint.url"] = provider.TokenUrl,
            ["schema.registry.bearer.auth.client.id"] = "app",
            ["schema.registry.bearer.auth.client.secret"] = OidcProvider.Secret,
            ["schema.registry.bearer.auth.scope"] = "kafka",
            ["schema.registry.bearer.auth.logical.cluster"] = "unused",
            ["schema.registry.bearer.auth.identity.pool.id"] = "unused",
        });
        using var confluent = new ProducerBuilder<string, long>(new ProducerConfig(SettingsOf(provider)) { BootstrapServers = node.Broker })
            .SetValueSerializer(new AvroSerializer<long>(registry)).Build();
        await using var native = client.CreateProducer<string, long>(new() { ValueSerializer = schemas.Avro<long>() });

        await confluent.ProduceAsync(Topic, new() { Value = 41 }).WaitAsync(TimeLimit);
        await native.SendAsync(new(Topic, "k", 42));

        var file = FileOf(SettingsOf(provider));
        var output = await RunAsync(0, node, "consume", Topic, "-F", file, "--decode", "--schema-registry", RegistryOf(node));
        Assert.Equal("41\n42", output);
    }

    [SkippableFact]
    public async Task Link_and_mirror_copy_through_several_token_lifetimes_without_an_expired_session()
    {
        const int Lifetimes = 3, LifetimeSeconds = 10;
        await using var provider = await StartProviderAsync(new() { LifetimeSeconds = LifetimeSeconds });
        await using var source = await StartNodeAsync(provider);
        using var secrets = new TemporaryFolder();
        await File.WriteAllTextAsync(Path.Combine(secrets.Path, "oauth"), OidcProvider.Secret);
        await using var target = await NodeProcess.StartAsync($"actorbroker.connect.secrets-folder={secrets.Path}");
        using var host = HostOf(provider, source);
        var client = host.Services.GetRequiredService<BrokerClient>();
        var schemas = host.Services.GetRequiredService<SchemaRegistryClient>();
        await client.Admin.CreateTopicAsync(new NewTopic(Topic, 1));
        await using var producer = client.CreateProducer<string, long>(new() { ValueSerializer = schemas.Avro<long>() });
        await producer.SendAsync(new(Topic, "k", 0));
        string[] from = ["--from", source.Broker, "--source-config", FileOf(SettingsOf(provider))];
        string[] secret = ["--set", $"{OAuth}.client.secret={{file:oauth}}"];

        await RunAsync(0, target, ["migrate", "plan", .. from]);
        await RunAsync(0, target, ["migrate", "start", .. from, "--set", "interval=1s", .. secret]);
        await RunAsync(0, target, ["connect", "mirror", "--from", source.Broker, "--set", "route=copy.{topic}",
            .. SettingsOf(provider).SelectMany(each => new[] { "--set", $"{each.Key}={each.Value}" }), .. secret]);
        var (sent, tokens, began) = (1, provider.TokensIssued, DateTime.UtcNow);
        await Eventually.TrueAsync(async () =>
        {
            await producer.SendAsync(new(Topic, "k", sent++));
            return (DateTime.UtcNow - began).TotalSeconds > Lifetimes * LifetimeSeconds;
        }, TimeLimit);

        // Three processes renew, each at most twice in a lifetime.
        Assert.InRange(provider.TokensIssued - tokens, Lifetimes, 3 * (2 * (DateTime.UtcNow - began).TotalSeconds / LifetimeSeconds + 1));
        await client.Admin.CreateTopicAsync(new NewTopic("late", 1));
        await using var late = client.CreateProducer<string, int>(new() { ValueSerializer = schemas.Avro<int>() });
        await late.SendAsync(new("late", "k", 7));
        await Eventually.GetAsync(
            () => RunAsync(null, target, "consume", "late", "--decode"), text => text == "7", TimeLimit);
        await RunAsync(0, target, ["migrate", "promote", .. from, "--quiet-period", "0"]);
        foreach (var topic in new[] { Topic, $"copy.{Topic}" })
        {
            var copied = await RunAsync(0, target, "consume", topic, "--decode", "--follow", "--count", $"{sent}", "--format", "%v ");
            Assert.Equal(string.Join(' ', Enumerable.Range(0, sent)), copied.Trim());
        }

        Assert.DoesNotContain("has expired", source.Output, StringComparison.Ordinal);
        Assert.DoesNotContain(OidcProvider.Secret, source.Output + target.Output, StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Token_outlasts_an_outage_of_the_provider_and_is_replaced_when_its_key_is_withdrawn()
    {
        await using var provider = await StartProviderAsync(new());
        await using var node = await StartNodeAsync(provider);
        var during = ClientSecurity.Of(SettingsOf(provider));

        // The node remembers the tokens that it has accepted, so it sees this one only after the rotation.
        var after = ClientSecurity.Of(new Dictionary<string, string>(SettingsOf(provider)) { [$"{OAuth}.scope"] = "" });
        var (withdrawn, issuedAt) = (await after.Token!(default), DateTime.UtcNow);
        await ConnectAsync(during);

        await provider.StopAsync();
        await ConnectAsync(during);
        var failure = await RunAsync(1, node, "topics", "list", "-F", FileOf(SettingsOf(provider)));
        Assert.Contains($"no token for client app at {provider.TokenUrl}: Connection refused", failure, StringComparison.Ordinal);

        // The node reads the keys again when it sees a token with the new one.
        await provider.RestartAsync(rotateKey: true);
        await Eventually.GetAsync(
            () => RunAsync(null, node, "topics", "list", "-F", FileOf(SettingsOf(provider))),
            text => !text.Contains("failed", StringComparison.Ordinal));
        await Eventually.TrueAsync(() => (DateTime.UtcNow - issuedAt).TotalSeconds > 5);    // the refusal of a new token is final
        await ConnectAsync(after);
        Assert.NotEqual(withdrawn, await after.Token(default));

        async Task ConnectAsync(ClientSecurity security)
        {
            using var admin = new BrokerAdmin(new AdminOptions(node.Broker) { Security = security });
            await admin.ListTopicsAsync();
        }
    }

    [SkippableFact]
    public async Task Tool_reads_a_Java_clients_file_and_names_the_wrong_setting_of_a_provider_with_a_private_CA()
    {
        using var authority = PrivateCertificateAuthority.Create("company", DateTimeOffset.UtcNow);
        var (certificate, key) = authority.Issue("provider", TimeSpan.FromDays(1), "127.0.0.1");
        var ca = _folder.NextFile("crt");
        await File.WriteAllTextAsync(ca, authority.CertificatePem);
        await using var provider = await StartProviderAsync(new() { Certificate = certificate, CertificateKey = key });
        await using var node = await StartNodeAsync(provider, ca);
        Dictionary<string, string> java = new()
        {
            ["security.protocol"] = "SASL_PLAINTEXT",
            ["sasl.mechanism"] = "OAUTHBEARER",
            [$"{OAuth}.token.endpoint.url"] = provider.TokenUrl,
            ["sasl.jaas.config"] = $"OAuthBearerLoginModule required clientId='app' clientSecret='{OidcProvider.Secret}' extension_a='b';",
            ["https.ca.location"] = Path.GetFileName(ca),
        };
        (string Name, string Value, string Error)[] mistakes =
        [
            ("https.ca.location", "", "a private CA belongs in https.ca.location"),
            ("https.ca.location", "none.crt", "none.crt is not a readable PEM file"),
            ($"{OAuth}.client.secret", $"{OidcProvider.Secret}x", "HTTP 401, invalid_client"),
            ($"{OAuth}.client.secret", $"'{OidcProvider.Secret}'", "Quotes are part of a value"),
            ($"{OAuth}.token.endpoint.url", $"'{provider.TokenUrl}'", "Quotes are part of a value"),
            ("sasl.mechanism", "", "needs sasl.mechanism=OAUTHBEARER"),
            ($"{OAuth}.token.endpoint.url", $"{provider.Issuer}/other", $"check {OAuth}.token.endpoint.url"),
        ];

        await RunAsync(0, node, "topics", "create", Topic, "-F", FileOf(java));
        foreach (var (name, value, error) in mistakes)
        {
            var output = await RunAsync(1, node, "topics", "list", "-F", FileOf(new(java) { [name] = value }));
            Assert.True(output.Contains(error, StringComparison.Ordinal), output);
        }
    }

    [SkippableFact]
    public async Task Token_from_a_file_reaches_the_registry_only_on_request()
    {
        await using var provider = await StartProviderAsync(new());
        await using var node = await StartNodeAsync(provider);
        var (token, settings) = (_folder.NextFile("jwt"), SettingsOf(provider));
        await File.WriteAllTextAsync(token, await provider.TokenAsync("app"));
        (settings[$"{OAuth}.token.endpoint.url"], settings["schema.registry.url"]) = ($"file://{token}", RegistryOf(node));
        var schema = _folder.NextFile("avsc");
        await File.WriteAllTextAsync(schema, "\"long\"");
        string[] produce = ["produce", Topic, "--value-schema", schema, "-F"];
        await RunAsync(0, node, "topics", "create", Topic, "-F", FileOf(settings));

        Assert.Contains("SASL_OAUTHBEARER_INHERIT", await RunAsync(1, node, [.. produce, FileOf(settings)]), StringComparison.Ordinal);
        settings["bearer.auth.credentials.source"] = "SASL_OAUTHBEARER_INHERIT";
        await RunAsync(0, node, [.. produce, FileOf(settings)]);
    }

    private static Task<OidcProvider> StartProviderAsync(OidcProvider.Options options)
    {
        (options.Clients["app"], options.Clients["node"]) = ([], []);
        return OidcProvider.StartAsync(options);
    }

    private static Task<NodeProcess> StartNodeAsync(OidcProvider provider, string ca = "") => NodeProcess.StartAsync(
        "broker.kafka.protocol=sasl_plaintext", "broker.kafka.mechanisms=OAUTHBEARER",
        """broker.security={ authorization = on, super-users = "User:app;User:node" }""",
        $$"""broker.security.oauth={ keys = "{{provider.KeysUrl}}", issuer = "{{provider.Issuer}}" }""",
        $$"""broker.security.oauth={ audience = {{provider.Audience}}, authorities = "{{ca}}" }""",
        $$"""actorbroker.client.security={ protocol = sasl_plaintext, mechanism = OAUTHBEARER, oauth.authorities = "{{ca}}" }""",
        $$"""actorbroker.client.security.oauth={ token-endpoint-url = "{{provider.TokenUrl}}", client-id = node }""",
        $"actorbroker.client.security.oauth.client-secret={OidcProvider.Secret}");

    private static string RegistryOf(NodeProcess node) => $"http://127.0.0.1:{node.HttpPort}";

    private static Dictionary<string, string> SettingsOf(OidcProvider provider) => new()
    {
        ["security.protocol"] = "SASL_PLAINTEXT",
        ["sasl.mechanism"] = "OAUTHBEARER",
        [$"{OAuth}.method"] = "oidc",
        [$"{OAuth}.token.endpoint.url"] = provider.TokenUrl,
        [$"{OAuth}.client.id"] = "app",
        [$"{OAuth}.client.secret"] = OidcProvider.Secret,
        [$"{OAuth}.scope"] = "kafka",
        [$"{OAuth}.extensions"] = "logicalCluster=one",
    };

    private static IHost HostOf(OidcProvider provider, NodeProcess node)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ConnectionStrings:kafka"] = node.Broker,
            ["ConnectionStrings:schema-registry"] = RegistryOf(node),
            ["ActorBroker:SchemaRegistry:RequestTimeout"] = "00:01:00",
            ["ActorBroker:Client:FirstContactTimeout"] = "00:01:00",
            ["ActorBroker:Client:Security:Protocol"] = "sasl_plaintext",
            ["ActorBroker:Client:Security:Mechanism"] = "OAUTHBEARER",
            ["ActorBroker:Client:Security:OAuth:TokenEndpointUrl"] = provider.TokenUrl,
            ["ActorBroker:Client:Security:OAuth:ClientId"] = "app",
            ["ActorBroker:Client:Security:OAuth:ClientSecret"] = OidcProvider.Secret,
        });
        builder.AddActorBrokerClient().AddSchemaRegistry();
        return builder.Build();
    }

    /// <summary>Runs the tool, whose output must never have the secret or a token.</summary>
    /// <param name="expectedExitCode">Null for any.</param>
    private static async Task<string> RunAsync(int? expectedExitCode, NodeProcess node, params string[] arguments)
    {
        var (exitCode, output) = await Tool.RunAsync([.. arguments, "-b", node.Broker, "--timeout", "90"], TimeLimit);
        Assert.True(exitCode == (expectedExitCode ?? exitCode), $"{output}\n{node.Output}");
        Assert.DoesNotMatch($"{OidcProvider.Secret}|eyJhbGci", output);
        return output;
    }

    private string FileOf(Dictionary<string, string> settings)
    {
        var file = _folder.NextFile("properties");
        File.WriteAllLines(file, settings.Select(each => $"{each.Key}={each.Value}"));
        return file;
    }
}
