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

/// <summary>Unmodified clients against a secured node: with TLS, each with a different mechanism, and with a correct and a wrong password.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class SecurityTests(ClosedNode closed) : IClassFixture<ClosedNode>
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [SkippableTheory]
    [InlineData("kafka-python", "PLAIN")]
    [InlineData("kafka-python", "SCRAM-SHA-256")]
    [InlineData("kafkajs", "SCRAM-SHA-512")]
    [InlineData("confluent-kafka", "PLAIN")]
    [InlineData("kafka-java", "SCRAM-SHA-512")]
    public async Task Who_logs_in_does_what_it_may(string name, string mechanism)
    {
        var client = (ScriptDriver)await ClientDrivers.RequireAsync(name);
        var topic = $"app-{name}-{mechanism}";

        await client.AdministerAsync(closed.Node.Broker, "action=create", $"topic={topic}", "partitions=1", Login(ClosedNode.Password));

        var topics = await client.AdministerAsync(closed.Node.Broker, "action=list", Login(ClosedNode.Password));
        Assert.Contains($"topic {topic}", topics);
        Assert.All(topics, line => Assert.StartsWith("topic app-", line, StringComparison.Ordinal));

        string Login(string password) => $"login={mechanism},{ClosedNode.User},{password},{closed.Authority}";
    }

    [SkippableTheory]
    [InlineData("kcat")]
    [InlineData("confluent-net")]
    [InlineData("kafkajs")]
    [InlineData("@platformatic/kafka")]
    public async Task Each_mechanism_lets_in_who_has_the_right_secret_and_nobody_else(string client)
    {
        var attempts = new LoginAttempts(closed, await CreateTopicAsync());
        (Login Login, string Outcome)[] all =
        [
            .. new[] { "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512" }.SelectMany(mechanism => new[]
            {
                (new Login(closed.Node.Broker, mechanism, ClosedNode.Password), "^ok$"),
                (new Login(closed.Node.Broker, mechanism, "guess"), "wrong user or password"),
            }),
            (new(closed.Node.Broker, "OAUTHBEARER", closed.Token()), "^ok$"),
            (new(closed.Node.Broker, "OAUTHBEARER", closed.Token(audience: "others")), "authentication failed: "),
            (new(closed.MutualBroker, "SSL", closed.Certificate("App@services", hours: 1)), "^ok$"),
            (new(closed.MutualBroker, "SSL", closed.Certificate("App@services", hours: -1)), "^(?!ok$)"),
            (new(closed.MutualBroker, "SSL", closed.Certificate("app", hours: 1)), "^(?!ok$)"),    // no rule fits
        ];
        var tried = all.Where(each => (client, each.Login.Mechanism) != ("kcat", "OAUTHBEARER")).ToArray();    // it cannot be handed a token

        var outcomes = await attempts.RunAsync(client, [.. tried.Select(each => each.Login)]);

        Assert.All(tried, (each, i) => Assert.Matches(each.Outcome, outcomes[i]));
        Assert.All(tried, each => Assert.DoesNotContain(each.Login.Secret, closed.Node.Output, StringComparison.Ordinal));
    }

    [SkippableFact]
    public async Task Clients_refuse_a_node_whose_certificate_has_ended_until_it_is_renewed()
    {
        string[] clients = ["kcat", "confluent-net", "kafkajs", "@platformatic/kafka"];
        var file = closed.Certificate("node", hours: -1, "127.0.0.1");
        await using var node = await BrokerNode.StartAsync(new BrokerNodeOptions
        {
            Config = $$"""broker { kafka.listeners.tls { host = "127.0.0.1", protocol = ssl }, security { certificate = "{{file}}", certificate-key = "{{file}}" } }""",
        });
        using var admin = new BrokerAdmin(node.Bootstrap);
        await admin.CreateTopicAsync(new NewTopic("t", 1));
        var (attempts, login) = (new LoginAttempts(closed, "t"), new Login($"127.0.0.1:{node.Advertised[1].Port}", "SSL", closed.Certificate("app", hours: 1)));

        Assert.All(await AttemptAsync(), outcome => Assert.Matches("certificate has expired|certificate verify failed", outcome[0]));
        File.Move(closed.Certificate("node", hours: 1, "127.0.0.1"), file, overwrite: true);
        await Eventually.TrueAsync(async () => await attempts.RunAsync("confluent-net", login) is [LoginAttempts.Ok]);
        Assert.All(await AttemptAsync(), outcome => Assert.Equal([LoginAttempts.Ok], outcome));

        Task<string[][]> AttemptAsync() => Task.WhenAll(clients.Select(client => attempts.RunAsync(client, login)));
    }

    [Fact]
    public async Task Rights_that_are_taken_back_stop_a_producer_and_a_consumer_at_work()
    {
        var topic = await CreateTopicAsync();
        var settings = new LoginAttempts(closed, topic).SettingsOf(new Login(closed.Node.Broker, "PLAIN", ClosedNode.Password));
        using var admin = closed.Administrator();
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        using var consumer = new ConsumerBuilder<Null, string>(settings.Append(new("group.id", "app")).Append(new("enable.auto.commit", "false"))).Build();
        consumer.Assign(new Confluent.Kafka.TopicPartitionOffset(topic, 0, 0));
        await producer.ProduceAsync(topic, new() { Value = "before" });
        Assert.Equal("before", consumer.Consume(Patience).Message.Value);

        await admin.AddAccessAsync([.. new[] { AccessOperation.Read, AccessOperation.Write }.Select(what => new AccessRule(ResourceKind.Topic, topic, false, $"User:{ClosedNode.User}", "*", what, false))]);

        Assert.Equal(ErrorCode.TopicAuthorizationFailed, (await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync(topic, new() { Value = "after" }))).Error.Code);
        Assert.Equal(ErrorCode.TopicAuthorizationFailed, Assert.ThrowsAny<KafkaException>(() => consumer.Consume(Patience)).Error.Code);
    }

    [Fact]
    public async Task The_command_line_tool_comes_in_with_a_token_and_with_a_certificate()
    {
        var topic = await CreateTopicAsync();
        var attempts = new LoginAttempts(closed, topic);
        string[] files =
        [
            attempts.FileOf(new Login(closed.Node.Broker, "OAUTHBEARER", ""), $"sasl.oauthbearer.token.endpoint.url=file://{closed.Write(closed.Token() + "\n")}"),
            attempts.FileOf(new Login(closed.MutualBroker, "SSL", closed.Certificate("app@services", hours: 1))),
        ];

        await Task.WhenAll(files.Select(file => ClosedNode.RunAsync("topics", "describe", topic, "-F", file)));
    }

    [SkippableFact]
    public async Task Kcat_is_told_what_is_wrong()
    {
        await ClientDrivers.RequireAsync("kcat");
        string[] login = ["-b", closed.Node.Broker, "-X", "security.protocol=SASL_SSL", "-X", $"ssl.ca.location={closed.Authority}", "-X", "sasl.mechanism=SCRAM-SHA-256", "-X", $"sasl.username={ClosedNode.User}"];

        Assert.Contains("1 brokers", await RunAsync([.. login, "-X", $"sasl.password={ClosedNode.Password}", "-L"]), StringComparison.Ordinal);
        Assert.Contains("wrong user or password", await RunAsync([.. login, "-X", "sasl.password=guess", "-L"]), StringComparison.Ordinal);
        Assert.Contains("Topic authorization failed", await RunAsync([.. login, "-X", $"sasl.password={ClosedNode.Password}", "-L", "-t", "secret"]), StringComparison.Ordinal);

        static async Task<string> RunAsync(string[] arguments) => (await ChildProcess.RunAsync("kcat", arguments, Patience)).Output;
    }

    /// <summary>Metrics require permission to describe the cluster, and are not served to pages of other sites.</summary>
    [Fact]
    public async Task Metrics_are_for_whom_may_see_them()
    {
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{closed.Node.HttpPort}") };

        Assert.Equal(HttpStatusCode.OK, (await http.GetAsync("/health/ready")).StatusCode);
        Assert.Equal("""{"status":"ok"}""", await http.GetStringAsync("/health"));
        Assert.Equal(HttpStatusCode.Unauthorized, (await http.GetAsync("/metrics")).StatusCode);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{ClosedNode.User}:{ClosedNode.Password}")));
        Assert.Equal(HttpStatusCode.Forbidden, (await http.GetAsync("/metrics")).StatusCode);
        using (var admin = closed.Administrator())
        {
            await admin.AddAccessAsync([new(ResourceKind.Cluster, AccessRule.ClusterName, false, $"User:{ClosedNode.User}", "127.0.0.1", AccessOperation.Describe, true)]);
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
        using var admin = closed.Administrator();
        await admin.CreateTopicAsync(new NewTopic(topic, 1));
        return topic;
    }
}
