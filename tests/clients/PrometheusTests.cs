using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Prometheus looks at a node, and knows the alerts that come with the repository.</summary>
public sealed class PrometheusTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private static string Rules => Path.Combine(AppContext.BaseDirectory, "prometheus");

    [SkippableFact]
    public async Task Alerts_fire_when_they_should_and_only_then()
    {
        await ClientPrograms.Prometheus.RequireAsync();

        var config = await ChildProcess.RunAsync("promtool", ["check", "config", Path.Combine(Rules, "prometheus.yml")], Patience);
        Assert.True(config.ExitCode == 0, config.Output);
        var alerts = await ChildProcess.RunAsync("promtool", ["test", "rules", Path.Combine(Rules, "alerts.test.yml")], Patience);
        Assert.True(alerts.ExitCode == 0, alerts.Output);
    }

    [SkippableFact]
    public async Task A_node_tells_every_metric_that_an_alert_looks_at()
    {
        await ClientPrograms.Prometheus.RequireAsync();
        await using var node = await NodeProcess.StartAsync();
        await node.CreateTopicAsync("orders", 2);
        await ProduceAndCommitAsync(node.Broker);
        using var folder = new TemporaryFolder();
        var port = FreePorts.Take();
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "prometheus.yml"), $$"""
            global: { scrape_interval: 1s }
            scrape_configs: [{ job_name: actorbroker, static_configs: [{ targets: ["127.0.0.1:{{node.HttpPort}}"] }] }]
            """);
        await using var prometheus = ChildProcess.Start("prometheus", ["--config.file=prometheus.yml", "--storage.tsdb.path=data", $"--web.listen-address=127.0.0.1:{port}"], workingFolder: folder.Path);
        using var http = new HttpClient();

        var conditions = (await File.ReadAllLinesAsync(Path.Combine(Rules, "alerts.yml"))).Where(line => !line.Contains("description:", StringComparison.Ordinal));
        var wanted = conditions.SelectMany(line => Regex.Matches(line, @"\bactorbroker_\w+")).Select(name => name.Value).Distinct()
            .Where(name => !name.StartsWith("actorbroker_connector_", StringComparison.Ordinal)).ToArray();    // HostedWorkerTests has a connector
        Assert.NotEmpty(wanted);
        await Eventually.GetAsync(async () => wanted.Except(await KnownAsync(http, port)).ToArray(), missing => missing.Length == 0, Patience);
    }

    private static async Task ProduceAndCommitAsync(string broker)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker }).Build();
        var written = await producer.ProduceAsync("orders", new Message<Null, string> { Value = "three apples" });
        using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig { BootstrapServers = broker, GroupId = "billing" }).Build();
        consumer.Commit([written.TopicPartitionOffset]);
    }

    /// <summary>The names of all metrics that Prometheus has seen.</summary>
    private static async Task<IEnumerable<string>> KnownAsync(HttpClient http, int port)
    {
        try
        {
            var answer = await http.GetFromJsonAsync<JsonElement>(new Uri($"http://127.0.0.1:{port}/api/v1/label/__name__/values"));
            return answer.GetProperty("data").EnumerateArray().Select(name => name.GetString()!).ToArray();
        }
        catch (HttpRequestException)
        {
            return [];    // it is starting
        }
    }
}
