using System.Net;
using System.Net.Http.Headers;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Drivers;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.Messages;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Unmodified clients against a secured node: with TLS, each with a different mechanism, and with a correct and a wrong
/// password.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SecurityTests(SecuredNode secured) : IClassFixture<SecuredNode>
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    [SkippableTheory]
    [Trait(Tier.Name, Tier.Gate)]
    [InlineData("kafka-python", "PLAIN")]
    [InlineData("kafka-python", "SCRAM-SHA-256")]
    [InlineData("kafkajs", "SCRAM-SHA-512")]
    [InlineData("confluent-kafka", "PLAIN")]
    [InlineData("kafka-java", "SCRAM-SHA-512")]
    public async Task An_authenticated_client_can_do_what_its_ACLs_allow(string name, string mechanism)
    {
        var client = (ScriptDriver)await ClientDrivers.RequireAsync(name);
        var topic = $"app-{name}-{mechanism}";

        await client.AdministerAsync(
            secured.Node.Broker, "action=create", $"topic={topic}", "partitions=1", Authentication(SecuredNode.Password));

        var topics = await client.AdministerAsync(secured.Node.Broker, "action=list", Authentication(SecuredNode.Password));
        Assert.Contains($"topic {topic}", topics);
        Assert.All(topics, line => Assert.StartsWith("topic app-", line, StringComparison.Ordinal));

        string Authentication(string password) => $"login={mechanism},{SecuredNode.User},{password},{secured.Authority}";
    }

    [SkippableTheory]
    [InlineData("kcat")]
    [InlineData("confluent-net")]
    [InlineData("kafkajs")]
    [InlineData("@platformatic/kafka")]
    public async Task Each_mechanism_accepts_only_the_correct_credentials(string client)
    {
        var attempts = new AuthenticationAttempts(secured, await CreateTopicAsync());
        (Authentication Attempt, string Outcome)[] all =
        [
            .. new[] { "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512" }.SelectMany(mechanism => new[]
            {
                (new Authentication(secured.Node.Broker, mechanism, SecuredNode.Password), "^ok$"),
                (new Authentication(secured.Node.Broker, mechanism, "guess"), "wrong user or password"),
            }),
            (new(secured.Node.Broker, "OAUTHBEARER", secured.Token()), "^ok$"),
            (new(secured.Node.Broker, "OAUTHBEARER", secured.Token(audience: "others")), "authentication failed: "),
            (new(secured.MutualBroker, "SSL", secured.Certificate("App@services", hours: 1)), "^ok$"),
            (new(secured.MutualBroker, "SSL", secured.Certificate("App@services", hours: -1)), "^(?!ok$)"),
            (new(secured.MutualBroker, "SSL", secured.Certificate("app", hours: 1)), "^(?!ok$)"),    // no rule fits
        ];
        // kcat has no option to pass an OAUTHBEARER token.
        var tried = all.Where(each => (client, each.Attempt.Mechanism) != ("kcat", "OAUTHBEARER")).ToArray();

        var outcomes = await attempts.RunAsync(client, [.. tried.Select(each => each.Attempt)]);

        Assert.All(tried, (each, i) => Assert.Matches(each.Outcome, outcomes[i]));
        Assert.All(tried, each => Assert.DoesNotContain(each.Attempt.Secret, secured.Node.Output, StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task Clients_refuse_an_expired_node_certificate_until_it_is_renewed()
    {
        string[] clients = ["kcat", "confluent-net", "kafkajs", "@platformatic/kafka"];
        var file = secured.Certificate("node", hours: -1, "127.0.0.1");
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = $$"""broker { kafka.listeners.tls { host = "127.0.0.1", protocol = ssl }, security { certificate = "{{file}}", """
                + $$"""certificate-key = "{{file}}" } }""",
        });
        using var admin = new BrokerAdmin(node.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("t", 1));
        var (attempts, authentication) = (new AuthenticationAttempts(secured, "t"),
            new Authentication($"127.0.0.1:{node.Advertised[1].Port}", "SSL", secured.Certificate("app", hours: 1)));

        Assert.All(await AttemptAsync(), outcome => Assert.Matches("certificate has expired|certificate verify failed", outcome[0]));
        File.Move(secured.Certificate("node", hours: 1, "127.0.0.1"), file, overwrite: true);
        await Eventually.TrueAsync(async () => await attempts.RunAsync("confluent-net", authentication) is [AuthenticationAttempts.Ok]);
        Assert.All(await AttemptAsync(), outcome => Assert.Equal([AuthenticationAttempts.Ok], outcome));

        Task<string[][]> AttemptAsync() => Task.WhenAll(clients.Select(client => attempts.RunAsync(client, authentication)));
    }

    [Fact]
    public async Task Revoked_permissions_stop_a_running_producer_and_consumer()
    {
        var topic = await CreateTopicAsync();
        var settings = new AuthenticationAttempts(secured, topic)
            .SettingsOf(new Authentication(secured.Node.Broker, "PLAIN", SecuredNode.Password));
        using var admin = secured.Administrator();
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        using var consumer = new ConsumerBuilder<Null, string>(
            settings.Append(new("group.id", "app")).Append(new("enable.auto.commit", "false"))).Build();
        consumer.Assign(new Confluent.Kafka.TopicPartitionOffset(topic, 0, 0));
        await producer.ProduceAsync(topic, new() { Value = "before" });
        Assert.Equal("before", consumer.Consume(TimeLimit).Message.Value);

        await admin.CreateAclsAsync(
            [.. new[] { AccessOperation.Read, AccessOperation.Write }.Select(
                what => new AccessRule(ResourceKind.Topic, topic, false, $"User:{SecuredNode.User}", "*", what, false))]);

        Assert.Equal(
            ErrorCode.TopicAuthorizationFailed,
            (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(topic, new() { Value = "after" }))).Error.Code);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Assert.ThrowsAny<KafkaException>(() => consumer.Consume(TimeLimit)).Error.Code);
    }

    [Fact]
    public async Task The_command_line_tool_authenticates_with_a_token_and_with_a_certificate()
    {
        var topic = await CreateTopicAsync();
        var attempts = new AuthenticationAttempts(secured, topic);
        string[] files =
        [
            attempts.FileOf(
                new Authentication(secured.Node.Broker, "OAUTHBEARER", ""),
                $"sasl.oauthbearer.token.endpoint.url=file://{secured.Write(secured.Token() + "\n")}"),
            attempts.FileOf(new Authentication(secured.MutualBroker, "SSL", secured.Certificate("app@services", hours: 1))),
        ];

        await Task.WhenAll(files.Select(file => SecuredNode.RunAsync("topics", "describe", topic, "-F", file)));
    }

    [SkippableFact]
    public async Task Kcat_gets_a_descriptive_error()
    {
        await ClientDrivers.RequireAsync("kcat");
        string[] authentication =
        [
            "-b", secured.Node.Broker, "-X", "security.protocol=SASL_SSL", "-X", $"ssl.ca.location={secured.Authority}", "-X",
            "sasl.mechanism=SCRAM-SHA-256", "-X", $"sasl.username={SecuredNode.User}",
        ];

        Assert.Contains(
            "1 brokers", await RunAsync([.. authentication, "-X", $"sasl.password={SecuredNode.Password}", "-L"]),
            StringComparison.Ordinal);
        Assert.Contains(
            "wrong user or password", await RunAsync([.. authentication, "-X", "sasl.password=guess", "-L"]), StringComparison.Ordinal);
        Assert.Contains(
            "Topic authorization failed", await RunAsync(
                [.. authentication, "-X", $"sasl.password={SecuredNode.Password}", "-L", "-t", "secret"]), StringComparison.Ordinal);

        static async Task<string> RunAsync(string[] arguments) => (await ChildProcess.RunAsync("kcat", arguments, TimeLimit)).Output;
    }

    /// <summary>Metrics require permission to describe the cluster, and are not served to pages of other sites.</summary>
    [Fact]
    public async Task Metrics_require_authorization()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{secured.Node.HttpPort}") };

        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health/ready")).StatusCode);
        Assert.Equal("""{"status":"ok"}""", await http.GetStringAsync("/health"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("/metrics")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue(
            "Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{SecuredNode.User}:{SecuredNode.Password}")));
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/metrics")).StatusCode);
        using (var admin = secured.Administrator())
        {
            await admin.CreateAclsAsync(
                [new(
                    ResourceKind.Cluster, AccessRule.ClusterName, false, $"User:{SecuredNode.User}", "127.0.0.1", AccessOperation.Describe,
                    true)]);
        }

        Assert.Contains("actorbroker_", await http.GetStringAsync("/metrics"), StringComparison.Ordinal);
        Assert.Contains("clusterId", await http.GetStringAsync("/health"), StringComparison.Ordinal);
        http.DefaultRequestHeaders.Add("Sec-Fetch-Site", "cross-site");
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/metrics")).StatusCode);
        http.DefaultRequestHeaders.Remove("Sec-Fetch-Site");
        http.DefaultRequestHeaders.Host = "xn--bchev-k";
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/health")).StatusCode);
        http.DefaultRequestHeaders.Host = "evil.example.com";
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/health")).StatusCode);
    }

    private async Task<string> CreateTopicAsync()
    {
        var topic = $"app-{Guid.NewGuid():N}";
        using var admin = secured.Administrator();
        await admin.CreateTopicAsync(new NewTopic(topic, 1));
        return topic;
    }
}
