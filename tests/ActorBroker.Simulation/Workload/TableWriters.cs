using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Wire;
using ActorBroker.Connect;
using ActorBroker.Messages;
using ActorBroker.Objects;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using ActorBroker.Tables;
using Akka.Configuration;

namespace ActorBroker.Simulation.Workload;

/// <summary>An append table and a current-state table are written, and keys are erased, while nodes, workers and the object store
/// fail.</summary>
/// <remarks>Their topics have the shortest retention. Each transaction also writes to a ledger topic, which shows the checker which records
/// were committed.</remarks>
internal sealed class TableWriters(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, Settings)
{
    private const string Settings = """
        broker.storage.retention-check-interval = 1s
        broker.groups.offsets-partitions = 1
        """;

    private const string Events = "events", State = "state", Ledger = "ledger";
    private const int PartitionCount = 2, KeyCount = 60;
    private readonly bool _tiersTables = seed % 2 == 0;
    private readonly List<long> _acknowledged = [];
    private TableContext _reader = null!;
    private int _numbers;
    private int _machines;
    private int _committed;
    private int _versions;

    protected override string Summary => $"{(_tiersTables ? "tiered" : "local")}, {_committed} records, {_versions} table versions";

    protected override async Task RunAsync()
    {
        var catalog = new ConnectorCatalog(Client);
        var store = new MemoryObjectStore(Machine.Start(World, "store", "store", Config.Empty, "local", _ => []).Clock);
        _reader = new TableContext(store);
        await Client.Admin.EnsureTopicAsync(new NewTopic(Ledger, 1));
        TopicDescription[] topics = [await CreateAsync(Events, "delete"), await CreateAsync(State, "compact")];
        await TableConnector.EnsureAsync(catalog, topics.Select(topic => (topic.Name, topic.Id)), default);
        foreach (var name in (await catalog.Descriptions.ReadAsync(waitsForTransactions: true, default)).Keys)
        {
            // Create each connector's offsets topic (PositionsOf; Lineage is the ID of its offsets) without compaction, so that the checker
            // sees every commit.
            var local = new Dictionary<string, string> { ["remote.storage.enable"] = "false", ["segment.ms"] = "3600000" };
            var commits = catalog.PositionsOf(new(name, "table", local) { Lineage = "first" });
            await Client.Admin.EnsureTopicAsync(new NewTopic(commits.Name, 1, Configs: local));
        }

        Host[] hosts = [Network.Add("worker-1"), Network.Add("worker-2")];
        Array.ForEach(hosts, StartWorker);

        store.Faults = MemoryObjectStore.RandomFaults(World.Random, TimeSpan.FromMilliseconds(200), 0.01, 0.01);
        var faults = new Faults(World, Network, Nodes, true, mayLoseFolder: false, () => Task.FromResult(0), _ => Task.CompletedTask);
        var disturbances = Task.WhenAll(faults.InjectAsync(TimeSpan.FromSeconds(40)), DisturbAsync(hosts));
        var eraser = new TableEraser(World, Client.Admin.Keys(Events), store, Report);
        await ProduceAsync(Task.WhenAll(disturbances, eraser.RunAsync(_acknowledged, disturbances)));

        // With the store down, the tables fall behind. Retention and compaction must not remove the records that they still need.
        store.Faults = (_, _) => new(TimeSpan.Zero, ObjectOutcome.Fails);
        await ProduceAsync(World.Pause(TimeSpan.FromSeconds(8)));
        await World.Pause(TimeSpan.FromSeconds(5));
        store.Faults = null;

        var ledger = (await ReadAsync(Ledger)).ConvertAll(record => long.Parse(record.Value, CultureInfo.InvariantCulture));
        _committed = ledger.Count;
        var latest = ledger.GroupBy(number => number % KeyCount, (_, versions) => versions.Last());
        var events = await CheckAsync(catalog, topics[0], ledger.Where(number => !IsUnreadable(number)).Except(eraser.Erased));
        await CheckAsync(catalog, topics[1], latest.Where(number => !IsDelete(number)));
        var letters = await ReadAsync($"{events.Name}-dead-letters");
        Compare(
            "dead letters", ledger.Where(IsUnreadable), letters.Select(each => long.TryParse(each.Key, out var number) ? number : -1));
        if ((await TableTail.OffsetsAsync(Client.Admin, topics[0], OffsetSpec.Earliest, default)).Contains(0))
        {
            Report("retention has deleted nothing of what the table has");
        }
    }

    /// <summary>Whether the record is a change event that was cut off, which must become a dead letter.</summary>
    private static bool IsUnreadable(long number) => number % 11 == 0;

    private static bool IsDelete(long number) => number % 7 < 2;

    private Task<TopicDescription> CreateAsync(string name, string policy) => Client.Admin.EnsureTopicAsync(
        new NewTopic(name, PartitionCount, Configs: new Dictionary<string, string>
        {
            ["cleanup.policy"] = policy,
            ["remote.storage.enable"] = _tiersTables ? "true" : "false",
            ["retention.ms"] = "1",
            ["segment.ms"] = "1000",
            ["delete.retention.ms"] = "0",
            ["min.cleanable.dirty.ratio"] = "0",
            ["table.enable"] = "true",
            ["table.commit.interval.ms"] = "1000",
            ["table.snapshot.retention.ms"] = "0",
            ["table.cleanup.delay.ms"] = "500",
        }));

    private async Task ProduceAsync(Task until)
    {
        for (var isOpen = true; isOpen; await World.Pause(TimeSpan.FromSeconds(1)))
        {
            await using var producer = Client.CreateProducer<string, string>(new() { TransactionalId = Ledger });
            try
            {
                for (; isOpen; isOpen = !until.IsCompleted)
                {
                    await using var transaction = await producer.BeginTransactionAsync();
                    var records = Enumerable.Range(0, 6).SelectMany(_ => RecordsOf(++_numbers));
                    await Task.WhenAll(records.Select(each => producer.SendAsync(each)));
                    await World.Pause(World.UpTo(TimeSpan.FromSeconds(1)));
                    var commits = World.Random.Next(4) != 0;
                    await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
                    if (commits && !IsUnreadable(_numbers)) _acknowledged.Add(_numbers);
                }
            }
            catch (BrokerException outage)
            {
                World.AddTrace(Ledger, outage.Message);
            }
        }

        await until;

        static ProducerRecord<string, string>[] RecordsOf(int number) =>
        [
            new(Ledger, null, $"{number}"),
            IsUnreadable(number) ? new(Events, $"{number}", "{") { Headers = [new(ChangeColumns.Header, [])] }
                : new(Events, $"{number}", $$"""{"n":{{number}}}"""),
            new(State, $"{number % KeyCount}", IsDelete(number) ? null : $$"""{"n":{{number}}}"""),
        ];
    }

    /// <summary>Kills a worker, and freezes one for longer than its session, so that it resumes beside its successor.</summary>
    private async Task DisturbAsync(Host[] hosts)
    {
        await World.Pause(TimeSpan.FromSeconds(10) + World.UpTo(TimeSpan.FromSeconds(10)));
        var killed = hosts[World.Random.Next(hosts.Length)];
        killed.Machine!.Stop();
        Network.Killed(killed);
        StartWorker(killed);
        await World.Pause(TimeSpan.FromSeconds(10) + World.UpTo(TimeSpan.FromSeconds(10)));
        var frozen = hosts[World.Random.Next(hosts.Length)].Machine!;
        frozen.Pause();
        await World.Pause(TimeSpan.FromSeconds(60));
        frozen.Resume();
        await World.Pause(TimeSpan.FromSeconds(10));
    }

    private async Task<ConnectorDescription> CheckAsync(ConnectorCatalog catalog, TopicDescription topic, IEnumerable<long> expected)
    {
        var connector = (await catalog.ListAsync()).Values.Single(each => each.Settings["topic"] == topic.Name);
        var end = World.Now + TimeSpan.FromMinutes(3);
        for (var isCaughtUp = false; !isCaughtUp && World.Now < end; await World.Pause(TimeSpan.FromSeconds(8)))
        {
            var ends = await TableTail.OffsetsAsync(Client.Admin, topic, OffsetSpec.ConfirmedLatest, default);
            isCaughtUp = (await catalog.ReadPositionsAsync(connector)).GetValueOrDefault("offsets") == string.Join(',', ends);
        }

        // A writer that was not fenced would commit a version number again.
        string[] urls = [.. (await ReadAsync(catalog.PositionsOf(connector).Name)).Where(e => e.Key == "metadata").Select(e => e.Value)];
        Compare($"versions of {topic.Name}", urls.Select((_, number) => (long)number), urls.Select(TableFolder.VersionOf));
        _versions += urls.Length;

        List<long> found = [];
        using var table = await TableWriter.OpenAsync(_reader, urls[^1], TimeProvider.System, default);
        await table.ScanAsync(table.Files.Where(file => file.ReferencedDataFile is null), (buffer, rows) =>
        {
            found.AddRange(rows.Select(row => buffer.Root.Children[^1][row]));
            return Task.CompletedTask;
        }, default);
        Compare($"rows of {topic.Name}", expected, found);
        var stored = await table.Folder.ListAsync(default).CountAsync(url => url.EndsWith(".parquet", StringComparison.Ordinal));
        if (stored != table.Files.Count()) Report($"{topic.Name} has {table.Files.Count()} files, and the store keeps {stored}");
        return connector;
    }

    private void Compare(string what, IEnumerable<long> expected, IEnumerable<long> found)
    {
        if (expected.Order().SequenceEqual(found.Order())) return;
        Report($"{found.Count()} {what} instead of {expected.Count()}: missing [{string.Join(' ', expected.Except(found).Take(10))}], "
            + $"unexpected [{string.Join(' ', found.Except(expected).Take(10))}]");
    }

    private async Task<List<ConsumeResult<string, string>>> ReadAsync(string topic)
    {
        var partition = new TopicPartition(topic, 0);
        var end = (await Client.Admin.OffsetsAsync([partition], OffsetSpec.ConfirmedLatest))[partition].Offset;
        await using var consumer = Client.CreateConsumer<string, string>(new() { IsolationLevel = IsolationLevel.ReadCommitted });
        consumer.Assign(new TopicPartitionStart(partition, Start.Earliest) { End = end });
        return await consumer.ToListAsync();
    }

    private void StartWorker(Host host)
    {
        var contacts = string.Join(", ", Nodes.Select(node => $"\"{node.Host}:{Node.Port}\""));
        var config = ConfigurationFactory.ParseString($"actorbroker.client {{ contact-points = [{contacts}], request-timeout = 8s }}")
            .WithFallback(BrokerClient.DefaultConfig());
        var (number, ids) = (++_machines, 0);
        var machine = Machine.Start(World, host.Name, host.Name, config, "local", started =>
            [new ClientSetup(new HostNetwork(Network, host), started.Clock) { NewId = NewId }]);
        Network.ProcessStarted(host, machine);
        var options = new ConnectOptions { Worker = host.Name, Clock = machine.Clock, BackoffMax = TimeSpan.FromSeconds(2) };
        _ = ConnectWorker.Start(machine.System, TableConnector.AddTo(options, new TableContext(_reader.Store) { NewId = NewId }));

        Guid NewId() => new(++ids, (short)number, 0, new byte[8]);
    }
}
