using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.Schemas;

/// <summary>A node process, and producers that send it prepared requests, so that the client takes little of the machine.</summary>
internal sealed class SchemaNode : IDisposable
{
    private const int RecordsPerBatch = 64, InFlight = 5;
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-schemas-");
    private readonly int _kafkaPort = FreePorts.Take(), _httpPort = FreePorts.Take();
    private readonly NodeProcess _process;
    private int _topics;

    /// <param name="program">The folder of another build of the node; null for this one.</param>
    public SchemaNode(string? program) => _process = new(
        ["--data", "data", "--kafka-port", $"{_kafkaPort}", "--http-port", $"{_httpPort}", "--akka-port", "0"],
        Path.Combine(_folder.FullName, "node.log"),
        program);

    public void Dispose()
    {
        _process.Dispose();
        _folder.Delete(recursive: true);
    }

    /// <summary>Writes to a new topic with one partition, and deletes it afterwards.</summary>
    /// <param name="megabytesPerSecond">Null for as fast as possible.</param>
    /// <returns>Megabytes of values per second, and per second of the node's CPU time.</returns>
    public async Task<(double Rate, double RatePerCore)> ProduceAsync(SchemaLoad load, TimeSpan time, double? megabytesPerSecond = null)
    {
        await _process.Ready;
        using var client = await KafkaClient.ConnectAsync(_kafkaPort, default);
        var topic = await CreateTopicAsync(client, load.Mode);
        var value = load.ValueWith(load.Mode == "off" ? 1 : await RegisterAsync(topic, load));
        var (frame, megabytes) = (Frame(topic, value, RecordsPerBatch), RecordsPerBatch * value.Length / 1e6);
        await AwaitLeaderAsync(client, Frame(topic, null, 1));
        using var interval = new PeriodicTimer(TimeSpan.FromMilliseconds(1));
        var (watch, cpu, sent, done) = (Stopwatch.StartNew(), _process.Cpu, 0, 0);
        while (watch.Elapsed < time || done < sent)
        {
            if (watch.Elapsed < time && sent - done < InFlight && !(sent * megabytes > megabytesPerSecond * watch.Elapsed.TotalSeconds))
            {
                await client.SendAsync(frame, default);
                sent++;
            }
            else if (done < sent)
            {
                Require(await client.ReceiveAsync(default), load.IsRejected ? ErrorCode.InvalidRecord : ErrorCode.None);
                done++;
            }
            else
            {
                await interval.WaitForNextTickAsync();
            }
        }

        var result = (done * megabytes / watch.Elapsed.TotalSeconds, done * megabytes / (_process.Cpu - cpu).TotalSeconds);
        await client.AskAsync<DeleteTopicsResponse>(new DeleteTopicsRequest { TopicNames = [topic], TimeoutMs = 30_000 }, 5);
        return result;
    }

    /// <summary>Sends a small record to an unvalidated topic every 2 ms, while the load runs.</summary>
    /// <returns>The 99th percentile of the response time, in microseconds.</returns>
    public async Task<double> ProbeAsync(TimeSpan time, Func<Task> load)
    {
        using var client = await KafkaClient.ConnectAsync(_kafkaPort, default);
        var frame = Frame(await CreateTopicAsync(client, "off"), new byte[100], 1);
        await AwaitLeaderAsync(client, frame);
        using var interval = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        var (latencies, loading, watch) = (new Latencies(10_000), load(), Stopwatch.StartNew());
        while (watch.Elapsed < time && await interval.WaitForNextTickAsync())
        {
            var start = watch.Elapsed;
            Require(await client.ExchangeAsync(frame, default), ErrorCode.None);
            latencies.Add(watch.Elapsed - start);
        }

        await loading;
        return latencies.Percentile(0.99);
    }

    private static byte[] Frame(string topic, byte[]? value, int records)
    {
        var batch = new BatchWriter();
        for (var i = 0; i < records; i++) batch.Add(DateTimeOffset.UtcNow.ToUnixTimeMilliseconds(), NullableBytes.Null, value);
        return KafkaClient.Frame(new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 30_000,
            TopicData = [new() { Name = topic, PartitionData = [new() { Index = 0, Records = batch.ToArray() }] }],
        });
    }

    private static ProduceResponse.PartitionProduceResponse Outcome(byte[] response) =>
        KafkaClient.Decode<ProduceResponse>(ApiKey.Produce, response).Responses[0].PartitionResponses[0];

    private static void Require(byte[] response, ErrorCode expected)
    {
        if (Outcome(response) is var outcome && (ErrorCode)outcome.ErrorCode != expected)
        {
            throw new InvalidOperationException($"{(ErrorCode)outcome.ErrorCode}: {outcome.ErrorMessage}");
        }
    }

    private static async Task AwaitLeaderAsync(KafkaClient client, byte[] frame)
    {
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (Outcome(await client.ExchangeAsync(frame, end.Token)).ErrorCode != 0)
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(20), end.Token);
        }
    }

    private async Task<string> CreateTopicAsync(KafkaClient client, string mode)
    {
        var request = new CreateTopicsRequest { TimeoutMs = 30_000 };
        request.Topics.Add(new() { Name = $"t{Interlocked.Increment(ref _topics)}", NumPartitions = 1, ReplicationFactor = 1 });
        if (mode != "off") request.Topics[0].Configs.Add(new() { Name = "schema.validation.value", Value = mode });
        var created = (await client.AskAsync<CreateTopicsResponse>(request, 5)).Topics[0];
        return created.ErrorCode == 0 ? created.Name : throw new InvalidOperationException(created.ErrorMessage);
    }

    private async Task<int> RegisterAsync(string topic, SchemaLoad load)
    {
        using var http = new HttpClient();
        using var response = await http.PostAsJsonAsync(
            $"http://127.0.0.1:{_httpPort}/subjects/{topic}-value/versions", new { schemaType = load.Type, schema = load.Schema });
        return (int)(await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JsonObject>())!["id"]!;
    }
}
