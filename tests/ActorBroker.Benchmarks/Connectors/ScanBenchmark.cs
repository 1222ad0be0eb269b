using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect.Scan;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Benchmarks.Connectors;

/// <summary>A scan source on a worker process of its own, without a limit on its rate: the first snapshot, scans of the unchanged table, a
/// start on another worker, and the time from an update to its record while full scans run beside the cursor.</summary>
internal sealed class ScanBenchmark(CdcDatabase database, BrokerClient client, int rows)
{
    private const string Name = "benchmark", Group = "scan", Table = CdcDatabase.Table;
    private const int Scans = 3;
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250), UpdateInterval = TimeSpan.FromMilliseconds(130);
    private readonly ConnectorCatalog _catalog = new(client, Group);
    private readonly TopicPartition _partition = new($"{Name}.{Table}", 0);

    private HashTopic Hashes => new(client, $"{_catalog.GroupId}.state.{Name}");

    public static async Task<int> RunAsync(string kind, string address, string[] args)
    {
        using var fleet = new NodeFleet(1, [], null);
        await fleet.StartAsync(CancellationToken.None);
        var bootstrap = $"127.0.0.1:{fleet.KafkaPort(fleet.Ids[0])}";
        using var system = ActorSystem.Create("bench", $"akka.loglevel = WARNING, actorbroker.client.contact-points = [\"{bootstrap}\"]");
        var database = kind == "postgres" ? CdcDatabase.Postgres(address) : CdcDatabase.MySql(address);
        var benchmark = new ScanBenchmark(database, BrokerClient.Get(system), Option("--rows", 1_000_000));
        Dictionary<string, string> settings = new()
        {
            ["from"] = kind == "postgres" ? address : $"mysql:{address}",
            ["tables"] = Table,
            ["interval"] = "1h",
            ["rows-per-second"] = "100000000",
        };
        await benchmark.ExecuteAsync(database.Create);
        try
        {
            await benchmark.MeasureAsync(new(Name, ScanSource.Kind, settings), StartWorker, Option("--seconds", 60));
        }
        finally
        {
            await benchmark.ExecuteAsync(database.Drop);
        }

        await system.Terminate();
        return 0;

        NodeProcess StartWorker() => new(
            ["connect", "--bootstrap", bootstrap, "--set", $"actorbroker.connect.group={Group}"], $"{fleet.DataOf(fleet.Ids[0])}.worker");

        int Option(string name, int byDefault) =>
            int.Parse(args.SkipWhile(word => word != name).ElementAtOrDefault(1) ?? $"{byDefault}", CultureInfo.InvariantCulture);
    }

    private async Task MeasureAsync(ConnectorDescription connector, Func<NodeProcess> startWorker, int seconds)
    {
        await ExecuteAsync(database.Insert(0, rows));
        await ExecuteAsync($"CREATE INDEX {Table}_at ON {Table} (at)");
        await ExecuteAsync(database.Analyze);
        await Hashes.EnsureAsync(default);
        using (var worker = startWorker())
        {
            await worker.Ready;
            var started = await Hashes.RequestScanAsync(Table, default);
            connector = await _catalog.PutAsync(connector);
            Report("first snapshot", (await TimeScansAsync(connector, started, 1))[0], worker);
            var end = await EndAsync();

            // The first of these begins up to a second after its request.
            var times = (await TimeScansAsync(connector, await Hashes.RequestScanAsync(Table, default), Scans + 1))[1..];
            Report($"unchanged, median of {Scans}", times.Order().ElementAt(Scans / 2), worker);
            Console.WriteLine($"records of the unchanged scans: {await EndAsync() - end}");
            await worker.TerminateAsync(default);
        }

        var request = await Hashes.RequestScanAsync(Table, default);
        using var successor = startWorker();
        await successor.Ready;
        Report("another worker: loading the hashes, and a scan", (await TimeScansAsync(connector, request, 1))[0], successor);
        var settings = connector.Settings.ToDictionary();
        (settings["cursor"], settings["interval"], settings["full-scan-interval"]) = ("at", "1s", "100ms");
        settings.Remove("rows-per-second");
        connector = await _catalog.PutAsync(connector with { Settings = settings });
        await TimeScansAsync(connector, await Hashes.RequestScanAsync(Table, default), 1);
        await MeasureCursorAsync(seconds);
        Console.WriteLine($"worker's peak: {successor.ResidentBytesMax / 1_000_000} MB");
    }

    /// <summary>Keeps a request waiting, so that each scan begins when the one before it ends.</summary>
    private async Task<List<TimeSpan>> TimeScansAsync(ConnectorDescription connector, long request, int count)
    {
        List<TimeSpan> times = [];
        var (watch, offsets) = (Stopwatch.StartNew(), _catalog.PositionsOf(connector));
        using var end = new CancellationTokenSource();
        var requests = count > 1 ? RequestAsync(end.Token) : Task.CompletedTask;
        await offsets.EnsureAsync(default);
        await using var consumer = client.CreateConsumer<string, string>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([new TopicPartitionStart(new(offsets.Name, 0), Start.Earliest)]);
        await foreach (var record in consumer)
        {
            var at = ScanPosition.All[Table].Format.Read(ScanPosition.All[Table].Declares(record.Key) ? record.Value : null);
            if (at.Request < request) continue;
            if (at.Rows != rows) throw new InvalidOperationException($"the scan has ended with {at.Rows} of {rows} rows");
            times.Add(watch.Elapsed);
            watch.Restart();
            request = at.Request + 1;
            if (times.Count == count) break;
        }

        await end.CancelAsync();
        await requests.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return times;

        async Task RequestAsync(CancellationToken ct)
        {
            using var timer = new PeriodicTimer(PollInterval);
            while (await timer.WaitForNextTickAsync(ct)) await Hashes.RequestScanAsync(Table, ct);
        }
    }

    private async Task MeasureCursorAsync(int seconds)
    {
        var (count, sent) = ((int)(TimeSpan.FromSeconds(seconds) / UpdateInterval), new ConcurrentDictionary<long, long>());
        var latencies = new Latencies(count);
        await using var consumer = client.CreateConsumer<string, string>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign([new TopicPartitionStart(_partition, Start.At(new Offset(await EndAsync())))]);
        var updates = UpdateAsync();
        await foreach (var record in consumer)
        {
            latencies.Add(Stopwatch.GetElapsedTime(sent[JsonElement.Parse(record.Key).GetProperty("id").GetInt64()]));
            if (latencies.Count == count) break;
        }

        await updates;
        Console.WriteLine($"cursor with interval=1s, {count} updates: p50 {latencies.Percentile(0.5) / 1e6:F2} s, "
            + $"longest {latencies.Percentile(1) / 1e6:F2} s");

        async Task UpdateAsync()
        {
            using var timer = new PeriodicTimer(UpdateInterval);
            for (var number = 0L; number < count && await timer.WaitForNextTickAsync(); number++)
            {
                var id = 1 + (number * (rows / count));
                sent[id] = Stopwatch.GetTimestamp();
                await ExecuteAsync($"UPDATE {Table} SET paid = true, at = CURRENT_TIMESTAMP(6) WHERE id = {id}");
            }
        }
    }

    private void Report(string what, TimeSpan time, NodeProcess worker) => Console.WriteLine(
        $"{what}: {time.TotalSeconds:F1} s, {rows / time.TotalSeconds:N0} rows/s; worker's peak {worker.ResidentBytesMax / 1_000_000} MB");

    private async Task<long> EndAsync() => (await client.Admin.OffsetsAsync([_partition], OffsetSpec.Latest))[_partition].Offset.Value;

    private async Task ExecuteAsync(string sql)
    {
        await using var command = database.Source.CreateCommand(sql);
        await command.ExecuteNonQueryAsync();
    }
}
