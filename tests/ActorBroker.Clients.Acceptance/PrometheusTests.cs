using System.Text.Json;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.Clients.Acceptance.Programs;
using ActorBroker.MultiNode.Support;
using ActorBroker.Tests.Support;
using Confluent.Kafka;

namespace ActorBroker.Clients.Acceptance;

/// <summary>Prometheus scrapes a node, and evaluates the repository's alerts and dashboard.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class PrometheusTests
{
    private static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    private static string Rules => Path.Combine(AppContext.BaseDirectory, "prometheus");

    [SkippableFact]
    public async Task Alerts_fire_when_they_should_and_only_then()
    {
        await ClientPrograms.Prometheus.RequireAsync();

        var config = await ChildProcess.RunAsync("promtool", ["check", "config", Path.Combine(Rules, "prometheus.yml")], TimeLimit);
        Assert.True(config.ExitCode == 0, config.Output);
        var alerts = await ChildProcess.RunAsync("promtool", ["test", "rules", .. Directory.GetFiles(Rules, "*.test.yml")], TimeLimit);
        Assert.True(alerts.ExitCode == 0, alerts.Output);
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Gate)]
    public async Task A_node_exports_every_metric_that_an_alert_uses_and_every_dashboard_query_has_results()
    {
        await ClientPrograms.Prometheus.RequireAsync();
        await using var node = await NodeProcess.StartAsync();

        // Only a validated topic has the metrics of schema validation.
        await node.CreateTopicAsync("orders", 2, "schema.validation.value=id", "schema.validation.action=warn");
        await ProduceAndCommitAsync(node.Broker);
        await using var second = await NodeProcess.JoinAsync(node, 2);
        using var admin = new BrokerAdmin(node.Broker);
        await admin.CreateTopicAsync(new NewTopic("replicated", 1, ReplicationFactor: 2));
        using var folder = new TemporaryFolder();
        var port = FreePorts.Take();
        await using var prometheus = await ScrapeAsync(folder, port, node, second);
        using var http = new HttpClient();

        var conditions = (await File.ReadAllLinesAsync(Path.Combine(Rules, "alerts.yml")))
            .Where(line => !line.Contains("description:", StringComparison.Ordinal));
        var wanted = conditions.SelectMany(line => Regex.Matches(line, @"\bactorbroker_\w+")).Select(name => name.Value).Distinct()
            // These nodes have no certificate. NodeCertificateTests checks its metric.
            .Where(name => name != "actorbroker_certificate_remaining_seconds")
            // These nodes run no connector, so they export no connector metrics. HostedWorkerTests checks those.
            .Where(name => !name.StartsWith("actorbroker_connector_", StringComparison.Ordinal)).ToArray();
        Assert.NotEmpty(wanted);
        await Eventually.GetAsync(
            async () => wanted.Except(await KnownAsync(http, port)).ToArray(), missing => missing.Length == 0, TimeLimit);

        var (queries, variables) = await DashboardAsync();
        Assert.True(queries.Length > 20);
        foreach (var query in queries)
        {
            await Eventually.GetAsync(() => ResultsAsync(http, port, query), results => results.Length > 0, TimeLimit, query);
        }

        foreach (var (series, label) in variables)
        {
            Assert.True(
                (await ResultsAsync(http, port, series))[0].GetProperty("metric").TryGetProperty(label, out _),
                $"{series} has no label {label}");
        }
    }

    [SkippableFact]
    public async Task The_manuals_equivalents_of_JMX_alerts_have_results_and_fire_as_nodes_fail()
    {
        await ClientPrograms.Prometheus.RequireAsync();
        var page = await File.ReadAllTextAsync(Path.GetFullPath("../../docs/reference/metrics.md", ClientPrograms.Folder));
        var section = page.Split("\n## ").Single(text => text.StartsWith("From Kafka's JMX", StringComparison.Ordinal));
        var rows = Regex.Matches(section, @"(?m)^\| `(?<mbean>.+?)`[^|]*\| `(?<query>(?<value>.+?)(?<condition> [>=]+ 0)?)`");
        var rules = await File.ReadAllTextAsync(Path.Combine(Rules, "alerts.yml"));
        Assert.True(rows.Count > 20);
        Assert.All(
            Regex.Matches(section, @"(?<=`)Broker\w+"), alert => Assert.Contains($"alert: {alert}\n", rules, StringComparison.Ordinal));

        await using var cluster = await ThreeNodes.StartAsync();
        await cluster[0].CreateTopicAsync("orders", 3, "min.insync.replicas=3");
        using var admin = new BrokerAdmin(cluster.Brokers);
        await admin.CreateTopicAsync(new NewTopic("unreplicated", 6, ReplicationFactor: 1));
        await ProduceAndCommitAsync(cluster.Brokers);
        using var folder = new TemporaryFolder();
        var port = FreePorts.Take();
        await using var prometheus = await ScrapeAsync(folder, port, cluster.Nodes);
        using var http = new HttpClient();
        await Eventually.GetAsync(() => KnownAsync(http, port), names => names.Any(), TimeLimit);
        foreach (var value in rows.Select(row => row.Groups["value"].Value))
        {
            await Eventually.GetAsync(() => ResultsAsync(http, port, value), results => results.Length > 0, TimeLimit, value);
        }

        await ExpectFiringAsync();
        await cluster[2].KillAsync();
        await ExpectFiringAsync("UnderReplicatedPartitions", "UnderMinIsrPartitionCount", "OfflinePartitionsCount", "FencedBrokerCount");
        await cluster[1].KillAsync();
        await ExpectFiringAsync("ActiveControllerCount");

        Task ExpectFiringAsync(params string[] mbeans) =>
            Eventually.GetAsync(FiringAsync, firing => firing.SetEquals(mbeans), TimeLimit, wanted: $"[{string.Join(", ", mbeans)}]");

        async Task<HashSet<string>> FiringAsync()
        {
            HashSet<string> firing = [];
            foreach (var row in rows.Where(row => row.Groups["condition"].Success))
            {
                if ((await ResultsAsync(http, port, row.Groups["query"].Value)).Length > 0) firing.Add(row.Groups["mbean"].Value);
            }

            return firing;
        }
    }

    private static async Task<ChildProcess> ScrapeAsync(TemporaryFolder folder, int port, params IEnumerable<NodeProcess> nodes)
    {
        var targets = JsonSerializer.Serialize(nodes.Select(node => $"127.0.0.1:{node.HttpPort}"));
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "prometheus.yml"), $$"""
            global: { scrape_interval: 1s }
            scrape_configs: [{ job_name: actorbroker, static_configs: [{ targets: {{targets}} }] }]
            """);
        return ChildProcess.Start(
            "prometheus", ["--config.file=prometheus.yml", "--storage.tsdb.path=data", $"--web.listen-address=127.0.0.1:{port}"],
            workingFolder: folder.Path);
    }

    /// <summary>The queries of the dashboard's panels, and the series and labels of its variables, expanded as Grafana does for
    /// "All".</summary>
    private static async Task<(string[] Queries, (string Series, string Label)[] Variables)> DashboardAsync()
    {
        var text = await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "grafana", "actorbroker.json"));
        text = Regex.Replace(
            text, @"\$(job|__rate_interval|instance|topic|group)\b",
            name => name.Value switch { "$job" => "actorbroker", "$__rate_interval" => "1m", _ => ".*" });
        using var dashboard = JsonDocument.Parse(text);
        var targets = dashboard.RootElement.GetProperty("panels").EnumerateArray()
            .Where(panel => panel.GetProperty("type").GetString() != "row")
            .SelectMany(panel => panel.GetProperty("targets").EnumerateArray());
        var variables = dashboard.RootElement.GetProperty("templating").GetProperty("list").EnumerateArray()
            .Where(variable => variable.GetProperty("type").GetString() == "query")
            .Select(variable => Regex.Match(variable.GetProperty("query").GetString()!, @"^label_values\((.+), (\w+)\)$"));
        return ([.. targets.Select(target => target.GetProperty("expr").GetString()!)],
            [.. variables.Select(parts => (parts.Groups[1].Value, parts.Groups[2].Value))]);
    }

    /// <exception cref="HttpRequestException">The query is invalid.</exception>
    private static async Task<JsonElement[]> ResultsAsync(HttpClient http, int port, string query)
    {
        var response = await http.GetFromJsonAsync<JsonElement>(
            new Uri($"http://127.0.0.1:{port}/api/v1/query?query={Uri.EscapeDataString(query)}"));
        return [.. response.GetProperty("data").GetProperty("result").EnumerateArray()];
    }

    private static async Task ProduceAndCommitAsync(string broker)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = broker }).Build();
        var written = await producer.ProduceAsync("orders", new Message<Null, string> { Value = "three apples" });
        using var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig { BootstrapServers = broker, GroupId = "billing" })
            .Build();
        consumer.Commit([written.TopicPartitionOffset]);
    }

    /// <summary>The names of all metrics that Prometheus has seen.</summary>
    private static async Task<IEnumerable<string>> KnownAsync(HttpClient http, int port)
    {
        try
        {
            var response = await http.GetFromJsonAsync<JsonElement>(new Uri($"http://127.0.0.1:{port}/api/v1/label/__name__/values"));
            return response.GetProperty("data").EnumerateArray().Select(name => name.GetString()!).ToArray();
        }
        catch (HttpRequestException)
        {
            return [];    // it is starting
        }
    }
}
