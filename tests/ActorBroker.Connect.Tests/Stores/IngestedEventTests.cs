using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Sql;
using ActorBroker.MultiNode.Support;
using ActorBroker.Node.Tests;

namespace ActorBroker.Connect.Tests.Stores;

/// <summary>The ingest port keys events by visitor, spans by trace and points by series. No sink has an option here.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class IngestedEventTests(
    MySqlServers servers, PostgresServer postgres, SharedHarness shared, StoreServers stores, SinkServers search)
    : SqlTargetTests(servers, postgres, shared), IClassFixture<StoreServers>, IClassFixture<SinkServers>
{
    private const int PerRound = 30;
    private static readonly (string Topic, string Field)[] Signals =
        [("clicks", "event"), ("otel.spans", "name"), ("otel.metrics", "value")];

    [SkippableFact]
    public async Task Every_sink_has_each_sent_event_once_after_a_crash_and_a_reset()
    {
        var (port, ingest) = (FreePorts.Take(), FreePorts.Take());
        await using var harness = new ConnectHarness($"127.0.0.1:{port}");
        await File.WriteAllTextAsync(
            $"{harness.Folder}/broker.hocon",
            $"broker.ingest {{ port = {ingest}, write-keys {{ web.topic = clicks, otlp.otlp-prefix = otel }} }}");
        var sinks = await SinksAsync(harness.Folder);
        var node = Start();
        try
        {
            await node.ReadyAsync();
            foreach (var (topic, _) in Signals) await harness.Client.Admin.EnsureTopicAsync(new NewTopic(topic, 2));
            await SendAsync(ingest, round: 0);
            foreach (var sink in sinks) await harness.CreateAsync(sink.Name, sink.Kind, "topics=clicks,otel.*", sink.To);
            await ExpectAsync(rounds: 1);

            await SendAsync(ingest, round: 1);
            node.Dispose();
            await (node = Start()).ReadyAsync();
            await ExpectAsync(rounds: 2);

            foreach (var old in (await harness.Catalog.ListAsync()).Values) await harness.Catalog.PutAsync(old with { Lineage = "" });
            await SendAsync(ingest, round: 2);
            await ExpectAsync(rounds: 3);
            foreach (var sink in sinks) Assert.Equal(9 * PerRound, (await new RemedyDriver(harness, sink.Name).CountEqualAsync()).Sum());
        }
        finally
        {
            node.Dispose();
        }

        NodeProcess Start() => NodeProcess.Start(
            "--config", $"{harness.Folder}/broker.hocon", "--data", $"{harness.Folder}/data", "--kafka-port", $"{port}", "--akka-port", "0",
            "--http-port", "0", "--set", $"actorbroker.connect.folders=[\"{harness.Folder}\"]");

        async Task ExpectAsync(int rounds)
        {
            var sent = string.Join(' ', Enumerable.Range(0, rounds * PerRound).Select(n => $"{n}.5").Order());
            foreach (var sink in sinks)
            {
                await harness.StatusAsync(
                    (await harness.Catalog.ListAsync())[sink.Name], status => status is { State: ConnectorState.Running, Lag.Amount: 0 });
                foreach (var (topic, field) in Signals)
                {
                    await Eventually.GetAsync(
                        async () => string.Join(' ', (await sink.ReadAsync(topic, field)).Order()), found => found == sent,
                        ConnectHarness.TimeLimit, $"{topic} in {sink.Name}");
                }
            }
        }
    }

    private static async Task SendAsync(int port, int round)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await PostAsync("batch?writeKey=web", "{'batch':[$]}", n =>
            $"{{'type':'track','event':'{n}.5','messageId':'m{n}','anonymousId':'visitor{n % 4}','properties':{{'n':{n}}}}}");
        await PostAsync("traces?writeKey=otlp", "{'resourceSpans':[{'scopeSpans':[{'spans':[$]}]}]}", n =>
            $"{{'traceId':'{1 + (n % 3):x32}','spanId':'{n + 1:x16}','name':'{n}.5','startTimeUnixNano':'1790000000000000000'}}");
        await PostAsync(
            "metrics?writeKey=otlp", "{'resourceMetrics':[{'scopeMetrics':[{'metrics':[{'name':'m','gauge':{'dataPoints':[$]}}]}]}]}",
            n => $"{{'timeUnixNano':'17900000{n:d2}000000000','asDouble':{n}.5}}");

        async Task PostAsync(string path, string outer, Func<int, string> item)
        {
            var items = string.Join(',', Enumerable.Range(round * PerRound, PerRound).Select(item));
            var json = outer.Replace("$", items, StringComparison.Ordinal).Replace('\'', '"');
            using var body = new StringContent(json, Encoding.UTF8, "application/json");
            using var response = await http.PostAsync($"http://127.0.0.1:{port}/v1/{path}", body);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        }
    }

    private async Task<List<Sink>> SinksAsync(string folder)
    {
        List<Sink> sinks = [];
        foreach (var kind in (string[])["sqlite", "postgres", MySqlServers.MariaDb])
        {
            var copy = await CreateAsync(kind, folder);
            sinks.Add(new(kind, "sql", copy.To, async (topic, field) =>
                (await copy.RunAsync($"SELECT {field} FROM {topic.Replace('.', '_')}")).Split('\n')));
        }

        var database = await stores.Mongo.CreateAsync();
        sinks.Add(new("mongo", "mongodb-sink", $"to={stores.Mongo.UrlOf($"{database.DatabaseNamespace}")}", async (topic, field) =>
            (await database.AllAsync(topic)).Select(document => $"{document[field]}")));
        sinks.Add(new("search", "opensearch", $"to={await search.SearchAsync()}", async (topic, field) =>
            (await search.FindAsync(topic)).Values.Select(document => $"{document[field]}")));
        await stores.Redis.StartAsync();
        sinks.Add(new("redis", "redis", $"to={stores.Redis.Url}", async (topic, field) =>
            (await stores.Redis.RunAsync(["MGET", .. (await stores.Redis.RunAsync("KEYS", $"{topic}:*")).Split('|')]))
                .Split('|', StringSplitOptions.RemoveEmptyEntries).Select(row => $"{JsonNode.Parse(row)![field]}")));
        return sinks;
    }

    /// <param name="ReadAsync">Gives one field of all rows of a topic.</param>
    private sealed record Sink(string Name, string Kind, string To, Func<string, string, Task<IEnumerable<string>>> ReadAsync);
}
