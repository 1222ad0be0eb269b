using System.Collections.Immutable;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Tests.Http;

namespace ActorBroker.Connect.Tests.Aging;

/// <summary>The same events as lines of a file, as items of a polled list, and as each signal of the ingest port. Many of them share a
/// visitor, a trace or a series, and so a key.</summary>
internal sealed class EventFeeds(AgingNode node, Random random) : IAsyncDisposable
{
    private const string Time = "1790000000000000000";
    private static readonly (string Topic, string Field)[] Signals =
        [("clicks", "event"), ("otel.logs", "body"), ("otel.spans", "name"), ("otel.metrics", "value")];

    private ImmutableList<int> _sent = [];
    private WebServer? _list;

    public IEnumerable<Feed> Feeds =>
        from each in Signals.Append((Topic: "files", Field: "name")).Append((Topic: "poll", Field: "name"))
        select new Feed(each.Topic, each.Field, HasRows: false, () => Task.FromResult(_sent.Select(ValueOf)));

    public IEnumerable<ConnectorDescription> Sources =>
    [
        new("files", "files", ConnectHarness.Settings("from=events.csv", "topic=files")),
        new("poll", "http-poll", ConnectHarness.Settings($"from={_list!.Address}", "topic=poll")),
    ];

    private string FilePath => $"{node.Folder}/events.csv";

    public async Task CreateAsync()
    {
        _list = await WebServer.StartAsync(_ => new(200, JsonSerializer.Serialize(_sent.Select(n => new { id = n, name = ValueOf(n) }))));
        await File.WriteAllLinesAsync(FilePath, ["id,name"]);
        foreach (var (topic, _) in Signals) await node.Harness.Client.Admin.EnsureTopicAsync(new NewTopic(topic));
        await WriteAsync();
    }

    public async Task WriteAsync()
    {
        int[] numbers = [.. Enumerable.Range(_sent.Count + 1, random.Next(5, 10))];
        _sent = _sent.AddRange(numbers);
        await File.AppendAllLinesAsync(FilePath, numbers.Select(n => $"{n},{ValueOf(n)}"));
        await PostAsync("batch?writeKey=web", "{'batch':[$]}", n =>
            $"{{'type':'track','event':'{ValueOf(n)}','anonymousId':'visitor{random.Next(3)}'}}");
        await PostAsync("logs?writeKey=otlp", "{'resourceLogs':[{'scopeLogs':[{'logRecords':[$]}]}]}", n =>
            $"{{'timeUnixNano':'{Time}','body':{{'stringValue':'{ValueOf(n)}'}}}}");
        await PostAsync("traces?writeKey=otlp", "{'resourceSpans':[{'scopeSpans':[{'spans':[$]}]}]}", n =>
            $"{{'traceId':'{random.Next(1, 4):x32}','spanId':'{n:x16}','name':'{ValueOf(n)}','startTimeUnixNano':'{Time}'}}");
        await PostAsync(
            "metrics?writeKey=otlp", "{'resourceMetrics':[{'scopeMetrics':[{'metrics':[{'name':'m','gauge':{'dataPoints':[$]}}]}]}]}",
            n => $"{{'timeUnixNano':'{Time}','asDouble':{ValueOf(n)}}}");

        Task PostAsync(string route, string outer, Func<int, string> item) =>
            node.PostAsync(route, outer.Replace("$", string.Join(',', numbers.Select(item)), StringComparison.Ordinal));
    }

    public ValueTask DisposeAsync() => _list?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Every target prints it alike, whether as text or as a number.</summary>
    private static string ValueOf(int number) => $"{number}.5";
}
