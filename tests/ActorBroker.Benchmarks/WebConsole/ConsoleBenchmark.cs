using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.WebConsole;

/// <summary>The latency of the web console's requests and searches, on one node process with very many topics and groups and one large
/// topic.</summary>
internal sealed class ConsoleBenchmark : IDisposable
{
    private const string Large = "large";
    private const int Partitions = 4;
    private const int BatchRecords = 150;
    private const int Rounds = 21;
    private const int Million = 1_000_000;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
    private readonly int _kafkaPort = FreePorts.Take();
    private readonly NodeProcess _node;
    private readonly BrokerAdmin _admin;
    private readonly HttpClient _http;
    private readonly CancellationToken _end;

    private ConsoleBenchmark(CancellationToken end)
    {
        var httpPort = FreePorts.Take();
        string[] arguments =
        [
            "--data", Path.Combine(_folder.FullName, "data"), "--akka-port", "0", "--kafka-port", $"{_kafkaPort}", "--http-port",
            $"{httpPort}",
        ];
        _node = new NodeProcess(arguments, Path.Combine(_folder.FullName, "node.log"));
        _admin = new BrokerAdmin($"127.0.0.1:{_kafkaPort}");
        _http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{httpPort}/api/v1/") };
        _end = end;
    }

    public static async Task<int> RunAsync(string[] args)
    {
        var options = args.Chunk(2).Where(pair => pair.Length == 2).ToLookup(pair => pair[0], pair => pair[1]);
        using var end = new CancellationTokenSource(TimeSpan.FromMinutes(30));
        using var benchmark = new ConsoleBenchmark(end.Token);
        await benchmark.MeasureAsync(Option("--topics", 10_000), Option("--groups", 1000), Option("--millions", 100));
        return 0;

        int Option(string name, int otherwise) =>
            options[name].Select(text => int.Parse(text, CultureInfo.InvariantCulture)).LastOrDefault(otherwise);
    }

    public void Dispose()
    {
        _http.Dispose();
        _admin.Dispose();
        _node.Dispose();
        _folder.Delete(recursive: true);
    }

    private async Task MeasureAsync(int topics, int groups, int millions)
    {
        await _node.Ready.WaitAsync(_end);
        var ready = _node.ResidentBytes;
        await _http.GetStringAsync("/console/", _end);
        await _http.GetStringAsync("overview", _end);
        Console.WriteLine(
            $"Resident when ready: {MessageFormat.Size(ready)}; after the first page: {MessageFormat.Size(_node.ResidentBytes)}.\n");

        await CreateTopicsAsync(topics);
        await CreateGroupsAsync(groups, topics);
        await FillAsync(millions);
        Console.WriteLine(
            $"| {topics:N0} topics, {groups:N0} groups, {millions} million records | first | median | slowest | the node's processor, "
                + "each |");
        Console.WriteLine("| --- | --- | --- | --- | --- |");
        string[] pages =
        [
            "overview", "topics", "topics?filter=99&sort=size", $"topics/{Large}", $"topics/{Large}/partitions", $"topics/{Large}/settings",
            "groups", "groups/group-0", "nodes", "placement", "dead-letters", "streams", "connectors", "events",
        ];
        foreach (var page in pages) await RowAsync(page, Rounds, () => _http.GetStringAsync(page, _end));

        await RowAsync("the newest 50 records", Rounds, () => FindAsync(new { }, wanted: 50));
        await RowAsync("a key, a million records back", 5, () => FindAsync(new { key = "needle", limit = 1 }, wanted: 1));
        await RowAsync("a text, a million records back", 5, () => FindAsync(new { text = "HAYSTACK", limit = 1 }, wanted: 1));

        var startedAt = Stopwatch.GetTimestamp();
        var lines = await FindAsync(new { text = "nowhere" }, wanted: 0);
        var end = lines[^1]["end"]!;
        Console.WriteLine(
            $"\nA search that finds nothing scans {(long)end["progress"]!["records"]!:N0} records in "
                + $"{Stopwatch.GetElapsedTime(startedAt).TotalSeconds:0.0} s, "
            + $"reports its progress {lines.Length - 1} times, and stops for: {end["stop"]}.");
    }

    private async Task RowAsync(string what, int rounds, Func<Task> send)
    {
        var (times, cpu) = (new List<double>(), _node.Cpu);
        for (var round = 0; round <= rounds; round++)
        {
            var startedAt = Stopwatch.GetTimestamp();
            await send();
            times.Add(Stopwatch.GetElapsedTime(startedAt).TotalMilliseconds);
        }

        double[] later = [.. times.Skip(1).Order()];
        Console.WriteLine(
            $"| {what} | {times[0]:0} ms | {later[rounds / 2]:0} ms | {later[^1]:0} ms | "
                + $"{(_node.Cpu - cpu).TotalMilliseconds / times.Count:0} ms |");
    }

    private async Task<JsonNode[]> FindAsync(object query, int wanted)
    {
        using var response = await _http.PostAsJsonAsync($"topics/{Large}/search", query, _end);
        var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(_end);
        JsonNode[] lines = [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => JsonNode.Parse(line)!)];
        return lines.Count(line => line["record"] is not null) == wanted
            ? lines
            : throw new InvalidOperationException($"{query} has not found {wanted}: {lines[^1]}");
    }

    private async Task CreateTopicsAsync(int count)
    {
        using var client = await KafkaClient.ConnectAsync(_kafkaPort, _end);
        foreach (var numbers in Enumerable.Range(0, count).Chunk(500))
        {
            var request = new CreateTopicsRequest
            {
                TimeoutMs = 60_000,
                Topics =
                    [.. numbers.Select(
                        number =>
                            new CreateTopicsRequest.CreatableTopic { Name = $"topic-{number}", NumPartitions = 1, ReplicationFactor = 1 })],
            };
            var response = await client.AskAsync<CreateTopicsResponse>(request, _end);
            if (response.Topics.Find(topic => topic.ErrorCode != 0) is { } refused)
            {
                throw new InvalidOperationException(refused.ErrorMessage);
            }
        }

        await _admin.CreateTopicAsync(new NewTopic(Large, Partitions), ct: _end);
    }

    /// <summary>Each group has committed offsets in the large topic and in six small ones.</summary>
    private async Task CreateGroupsAsync(int count, int topics)
    {
        for (var group = 0; group < count; group++)
        {
            var partitions = Enumerable.Range(0, Partitions).Select(number => new TopicPartition(Large, number))
                .Union(Enumerable.Range(6 * group, 6).Select(number => new TopicPartition($"topic-{number % topics}", 0)));
            await _admin.AlterGroupOffsetsAsync($"group-{group}", partitions.ToDictionary(each => each, _ => Offset.Zero), ct: _end);
        }
    }

    /// <summary>Writes records of 100 bytes in batches of 16 KB, the producer default. The record to search for is a million before the
    /// end.</summary>
    private async Task FillAsync(int millions)
    {
        var partitions = Enumerable.Range(0, Partitions).Select(number => new PartitionBatches(_admin, new TopicPartition(Large, number)))
            .ToArray();
        var (batch, timeMs) = (new BatchWriter(), DateTimeOffset.UtcNow.AddDays(-1).ToUnixTimeMilliseconds());
        var records = Enumerable.Range(0, BatchRecords).Select(i => (
            Key: Encoding.UTF8.GetBytes($"key-{100_000 + i}"),
            Value: Encoding.UTF8.GetBytes(
                $$"""{"id":{{Million + (7919 * i)}},"customer":"customer-{{1000 + i}}","item":"green """
                    + $$"""tea","quantity":{{i % 9}},"state":"shipped"}"""))).ToArray();
        await WriteAsync((long)(millions - 1) * Million);
        await partitions[0].AppendAsync([BatchOf([("needle"u8.ToArray(), "in a haystack"u8.ToArray())])], ct: _end);
        await WriteAsync(Million);

        async Task WriteAsync(long count)
        {
            for (; count > 0; count -= Partitions * PartitionBatches.BatchesMax * BatchRecords)
            {
                ReadOnlyMemory<byte>[] batches = [.. Enumerable.Repeat(BatchOf(records), PartitionBatches.BatchesMax)];
                await Task.WhenAll(partitions.Select(each => each.AppendAsync(batches, ct: _end)));
            }
        }

        ReadOnlyMemory<byte> BatchOf((byte[] Key, byte[] Value)[] content)
        {
            batch.Clear();
            timeMs++;
            foreach (var (key, value) in content) batch.Add(timeMs, key, value);
            return batch.ToArray();
        }
    }
}
