using System.Diagnostics;
using System.Globalization;
using System.Text;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Client;
using ActorBroker.Log;

namespace ActorBroker.Benchmarks.Keys;

/// <summary>The key index of one node process: its cost to producers, reads by key, memory, and the restart after a kill.</summary>
internal sealed class KeysBenchmark(NodeFleet fleet, int keys, CancellationToken end)
{
    private const int Partitions = 2, SmallBytes = 100, SmallBatchRecords = 128, LargeBytes = 1024, LargeBatchRecords = 256;
    private const int Rounds = 3, Readers = 64, EntityEvents = 100, Entities = 300;

    private static readonly TimeSpan ReadTime = TimeSpan.FromSeconds(4);

    private readonly ResultTable _table = new();

    /// <summary><c>keys [--millions N] [--only produce|erase] [--set path=value]</c></summary>
    public static async Task<int> RunAsync(string[] args)
    {
        var options = args.Chunk(2).ToLookup(pair => pair[0], pair => pair[^1]);
        var millions = double.Parse(options["--millions"].FirstOrDefault("10"), CultureInfo.InvariantCulture);
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(20), TimeProvider.System);
        using var fleet = new NodeFleet(1, [.. options["--set"]], logs: null);
        await fleet.StartAsync(limit.Token);
        var benchmark = new KeysBenchmark(fleet, (int)(millions * 1_000_000), limit.Token);
        var only = options["--only"].FirstOrDefault();
        await (only is null ? benchmark.FillAndReadAsync() : Task.CompletedTask);
        await (only == "erase" ? benchmark.EraseAsync() : benchmark.CompareProduceAsync());
        benchmark._table.Print();
        return 0;
    }

    private static byte[] KeyOf(long number) => Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"key-{number:D10}"));

    private static string Text(FormattableString text) => FormattableString.Invariant(text);

    private static async Task CreateAsync(BrokerAdmin admin, string topic, bool isIndexed) => await admin.CreateTopicAsync(
        new NewTopic(topic, Partitions, 1, new Dictionary<string, string> { ["key.index"] = isIndexed ? "true" : "false" }));

    private BrokerAdmin Connect() => new(Text($"127.0.0.1:{fleet.KafkaPort(1)}"));

    private async Task FillAndReadAsync()
    {
        using (var admin = Connect())
        {
            await CreateAsync(admin, "plain", isIndexed: false);
            await WriteAsync(admin, "plain", Enumerable.Range(0, keys).Select(number => (long)number), SmallBytes, SmallBatchRecords);
        }

        var plainRestart = await RestartAsync(admin => admin.OffsetsAsync([new("plain", 0), new("plain", 1)], OffsetSpec.Latest, ct: end));
        using (var admin = Connect())
        {
            await admin.DeleteTopicAsync("plain");
            await FillAsync(admin);
        }

        var restart = await RestartAsync(
            admin => Task.WhenAll(Enumerable.Range(1, 16).Select(i => admin.Keys("keys").GetAsync(KeyOf(keys - i), end))));
        _table.Add(
            Text($"restart after kill -9 with {keys:N0} keys, until the first read"), "5 s more than without the index",
            Text($"{restart.TotalSeconds:0.0} s, and {plainRestart.TotalSeconds:0.0} s without"));
        using (var admin = Connect())
        {
            await ReadAsync(admin.Keys("keys"));
        }
    }

    /// <summary>Each key has one record, so one key is in one segment, and 1,000 are in all of them.</summary>
    private async Task EraseAsync()
    {
        using var admin = Connect();
        await CreateAsync(admin, "keys", isIndexed: true);
        await admin.AlterConfigsAsync("keys", new Dictionary<string, string> { ["segment.bytes"] = Text($"{64 << 20}") });
        await WriteAsync(admin, "keys", Enumerable.Range(0, keys).Select(number => (long)number), SmallBytes, SmallBatchRecords);
        var store = admin.Keys("keys");
        await MeasureAsync("one key, in a partition's first pass", "one segment", [1]);
        await (await store.EraseManyAsync([.. Enumerable.Range(2, 16).Select(number => KeyOf(number))], end)).WaitAsync(ct: end);
        await MeasureAsync("one key", "one segment", [keys / 2]);
        await MeasureAsync(
            "1,000 keys, in separate calls", "each segment once", Enumerable.Range(1, 1000).Select(i => (i * (keys / 1000)) - 1));

        async Task MeasureAsync(string what, string goal, IEnumerable<int> numbers)
        {
            var (folder, rewrites, watch) = (Path.Combine(fleet.DataOf(1), "partitions"), 0, Stopwatch.StartNew());
            var segments = new DirectoryInfo(folder).GetFiles("*.log", SearchOption.AllDirectories).Where(it => it.Length > 1 << 20)
                .Select(file => file.FullName).ToHashSet();
            using var watcher = new FileSystemWatcher(folder, "*.log") { IncludeSubdirectories = true };
            watcher.Renamed += Count;
            watcher.Created += Count;
            watcher.EnableRaisingEvents = true;
            var erasures = await Task.WhenAll(numbers.Select(number => store.EraseAsync(KeyOf(number), ct: end)));
            var hidden = watch.Elapsed;
            foreach (var erasure in erasures) await erasure.WaitAsync(ct: end);
            _table.Add(Text($"erasing {what}, of {keys:N0} records"), goal, Text(
                $"{rewrites} rewrites of {segments.Count} segments; hidden in {hidden.TotalSeconds:0.00} s, ")
                + Text($"gone in {watch.Elapsed.TotalSeconds:0.0} s"));

            void Count(object sender, FileSystemEventArgs change) => rewrites += segments.Contains(change.FullPath) ? 1 : 0;
        }
    }

    /// <summary>Every entity's events are spread over the whole log, so that each is in another batch.</summary>
    private async Task FillAsync(BrokerAdmin admin)
    {
        await CreateAsync(admin, "keys", isIndexed: true);
        var (resident, every) = (new List<long>(), keys / (Entities * EntityEvents));
        for (var tenth = 0; tenth < 10; tenth++)
        {
            var numbers = Enumerable.Range(tenth * (keys / 10), keys / 10);
            await WriteAsync(admin, "keys", WithEvents(numbers), SmallBytes, SmallBatchRecords);
            resident.Add(fleet[1].ResidentBytes >> 20);
        }

        _table.Add(Text($"resident memory after each {keys / 10:N0} keys"), "flat", $"{string.Join(", ", resident)} MiB");

        IEnumerable<long> WithEvents(IEnumerable<int> numbers)
        {
            foreach (var number in numbers)
            {
                yield return number;
                if (number % every == 0 && number / every < Entities * EntityEvents)
                {
                    yield return (long)keys + (number / every % Entities);
                }
            }
        }
    }

    private async Task<TimeSpan> RestartAsync(Func<BrokerAdmin, Task> use)
    {
        await fleet[1].KillAsync(end);
        var started = Stopwatch.GetTimestamp();
        await fleet.StartAsync(end);
        using var admin = Connect();
        await use(admin);
        return Stopwatch.GetElapsedTime(started);
    }

    private async Task ReadAsync(KeyStore store)
    {
        await ReadLatestAsync(store, Readers);    // warms up the compiler
        foreach (var readers in (int[])[1, 16, Readers])
        {
            var times = await ReadLatestAsync(store, readers);
            _table.Add(
                Text($"latest value among {keys:N0} keys, {readers} at once"), "p99 2 ms; 20,000 reads/s",
                Text($"{times.Count / ReadTime.TotalSeconds:N0} reads/s, p99 {times.Percentile(0.99) / 1000:0.00} ms"));
        }

        var histories = new Latencies(Entities);
        for (var entity = 0; entity < Entities; entity++)
        {
            var started = Stopwatch.GetTimestamp();
            var count = 0;
            await foreach (var _ in store.HistoryAsync(KeyOf((long)keys + entity), ct: end)) count++;
            histories.Add(
                count == EntityEvents ? Stopwatch.GetElapsedTime(started) : throw new InvalidOperationException($"{count} events"));
        }

        _table.Add(
            $"history of {EntityEvents} records", "p99 20 ms",
            Text($"p50 {histories.Percentile(0.5) / 1000:0.0} ms, p99 {histories.Percentile(0.99) / 1000:0.0} ms"));
    }

    private async Task<Latencies> ReadLatestAsync(KeyStore store, int readers)
    {
        var begun = Stopwatch.GetTimestamp();
        var all = new Latencies(1_000_000);
        foreach (var times in await Task.WhenAll(Enumerable.Range(0, readers).Select(ReadAsync)))
        {
            times.ForEach(all.Add);
        }

        return all;

        async Task<List<TimeSpan>> ReadAsync(int reader)
        {
            var (random, times) = (new Random(reader + (int)begun), new List<TimeSpan>());
            while (Stopwatch.GetElapsedTime(begun) < ReadTime)
            {
                var (number, started) = (random.Next(keys), Stopwatch.GetTimestamp());
                _ = await store.GetAsync(KeyOf(number), end) ?? throw new InvalidOperationException($"key {number} is not found");
                times.Add(Stopwatch.GetElapsedTime(started));
            }

            return times;
        }
    }

    /// <summary>Alternates between the two kinds of topic. Each key is new, and then written again.</summary>
    private async Task CompareProduceAsync()
    {
        using var admin = Connect();
        var records = Math.Min(keys / 2, 1_000_000);
        List<(double Rate, double CpuMicroseconds)>[] results = [[], []];
        for (var round = 0; round < 2 * (Rounds + 1); round++)
        {
            await CreateAsync(admin, $"produce-{round}", isIndexed: round % 2 == 1);
            var (started, cpu) = (Stopwatch.GetTimestamp(), fleet[1].Cpu);
            var numbers = Enumerable.Range(0, records).Select(number => (long)number % (records / 2));
            await WriteAsync(admin, $"produce-{round}", numbers, LargeBytes, LargeBatchRecords);
            results[round % 2].Add(
                (records / Stopwatch.GetElapsedTime(started).TotalSeconds, (fleet[1].Cpu - cpu).TotalMicroseconds / records));
            await admin.DeleteTopicAsync($"produce-{round}");
        }

        var (plain, indexed) = (results[0].Skip(1).Order().ElementAt(Rounds / 2), results[1].Skip(1).Order().ElementAt(Rounds / 2));
        _table.Add(
            "produce to an indexed topic, 1 KB records", "0.6 of a plain one",
            Text($"{indexed.Rate / plain.Rate:0.00}: {indexed.Rate:N0} and {plain.Rate:N0} records/s, ")
                + Text($"with {indexed.CpuMicroseconds:0.0} and {plain.CpuMicroseconds:0.0} µs of the node's CPU each"));
    }

    /// <summary>Sends the next batches of a partition while its previous ones are in flight.</summary>
    private async Task WriteAsync(BrokerAdmin admin, string topic, IEnumerable<long> numbers, int valueBytes, int batchRecords)
    {
        var (producer, value) = (await admin.NewProducerAsync(ct: end), new byte[valueBytes]);
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var partitions = Enumerable.Range(0, Partitions)
            .Select(number => new PartitionWriter(new(admin, new(topic, number)), producer)).ToArray();
        foreach (var number in numbers)
        {
            var key = KeyOf(number);
            var partition = partitions[Murmur2.PartitionOf(key, Partitions)];
            partition.Open.Add(nowMs, key, value);
            if (partition.Open.Count == batchRecords)
            {
                await partition.SealAsync(isLast: false);
            }
        }

        await Task.WhenAll(partitions.Select(partition => partition.SealAsync(isLast: true)));
    }

    private sealed class PartitionWriter(PartitionBatches batches, ProducerIdentity producer)
    {
        private List<BatchLease> _sealed = [];
        private Task _sending = Task.CompletedTask;

        public BatchWriter Open { get; } = new() { ProducerId = producer.Id, ProducerEpoch = producer.Epoch, BaseSequence = 0 };

        public async Task SealAsync(bool isLast)
        {
            if (Open.Count > 0)
            {
                _sealed.Add(Open.ToLease());
                Open.BaseSequence += Open.Count;
                Open.Clear();
            }

            if (isLast || _sealed.Count == PartitionBatches.BatchesMax)
            {
                await _sending;
                (_sending, _sealed) = (SendAsync(_sealed), []);
            }

            await (isLast ? _sending : Task.CompletedTask);
        }

        private async Task SendAsync(List<BatchLease> leases)
        {
            await batches.AppendAsync([.. leases.Select(lease => (ReadOnlyMemory<byte>)lease.Bytes)]);
            leases.ForEach(lease => lease.Dispose());
        }
    }
}
