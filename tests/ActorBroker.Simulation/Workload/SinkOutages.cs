using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Connect;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>A sink is paused, fails and falls behind while nodes fail. It must still get every record and tombstone of topics with the
/// shortest retention, and those must go once it has them.</summary>
internal sealed class SinkOutages(int seed, int nodeCount, Trace trace) : ClusterScenario(seed, nodeCount, trace, Settings)
{
    private const string Settings = """
        broker.storage.retention-check-interval = 2s
        broker.groups.offsets-partitions = 1
        """;

    /// <summary>The kind of a built-in sink, whose hold begins before its first run.</summary>
    private const string Kind = "http";
    private const string Events = "shop.events", Rows = "shop.rows", Later = "shop.later";
    private const int PartitionCount = 2, KeyCount = 8;

    private readonly bool _tiersTopics = seed % 2 == 0;
    private readonly HashSet<(TopicPartition Partition, long Offset)> _acknowledged = [], _copied = [];
    private readonly List<string> _topics = [];
    private int _numbers;
    private bool _isTargetDown;

    protected override string Summary => $"{(_tiersTopics ? "tiered" : "local")}, {_copied.Count} records";

    protected override async Task RunAsync()
    {
        var catalog = new ConnectorCatalog(Client);
        var sink = new ConnectorDescription("copy", Kind, new Dictionary<string, string> { ["topics"] = "shop.*" });
        sink = await catalog.PutAsync(sink);
        await World.Pause(TimeSpan.FromSeconds(3));
        await CreateAsync(Events, "delete");
        await CreateAsync(Rows, "compact");
        await ProduceAsync(World.Pause(TimeSpan.FromSeconds(8)));

        StartWorker();
        await ProduceAsync(World.Pause(TimeSpan.FromSeconds(15)));

        _isTargetDown = World.Random.Next(2) == 0;
        if (!_isTargetDown) await catalog.PutAsync(sink with { Goal = ConnectorGoal.Pause });
        await CreateAsync(Later, "delete");
        var faults = new Faults(World, Network, Nodes, true, mayLoseFolder: false, () => Task.FromResult(0), _ => Task.CompletedTask);
        await ProduceAsync(faults.InjectAsync(TimeSpan.FromSeconds(30)));
        await World.Pause(TimeSpan.FromSeconds(20));

        _isTargetDown = false;
        await catalog.PutAsync(sink);
        if (!await WithinAsync(TimeSpan.FromMinutes(3), () => _acknowledged.IsSubsetOf(_copied)))
        {
            Report($"the sink has missed {string.Join(' ', _acknowledged.Except(_copied).Take(10))}");
        }

        await CheckReleaseAsync();
    }

    private async Task CreateAsync(string name, string policy)
    {
        await Client.Admin.EnsureTopicAsync(new NewTopic(name, PartitionCount, Configs: new Dictionary<string, string>
        {
            ["cleanup.policy"] = policy,
            ["remote.storage.enable"] = _tiersTopics ? "true" : "false",
            ["remote.log.upload.interval.ms"] = "1000",
            ["local.retention.ms"] = "1",
            ["retention.ms"] = "1",
            ["segment.ms"] = "1000",
            ["delete.retention.ms"] = "0",
            ["max.compaction.lag.ms"] = "1000",
            ["min.cleanable.dirty.ratio"] = "0",
        }));
        _topics.Add(name);
    }

    private async Task ProduceAsync(Task until)
    {
        await using var producer = Client.CreateProducer<string, string>();
        for (; !until.IsCompleted; await World.Pause(World.UpTo(TimeSpan.FromSeconds(1))))
        {
            var number = ++_numbers;
            var (key, value) = ($"{number % KeyCount}", number % 3 == 0 ? null : $"{number}");
            await Task.WhenAll(_topics.Select(topic => SendAsync(new(topic, key, value))));
        }

        await until;

        async Task SendAsync(ProducerRecord<string, string> record)
        {
            try
            {
                var sent = await producer.SendAsync(record);
                _acknowledged.Add((sent.TopicPartition, sent.Offset.Value));
            }
            catch (BrokerException outage)
            {
                World.AddTrace(record.Topic, outage.Message);
            }
        }
    }

    private async Task CheckReleaseAsync()
    {
        var left = 0;
        for (var end = World.Now + TimeSpan.FromMinutes(2); World.Now < end; await World.Pause(TimeSpan.FromSeconds(5)))
        {
            TopicPartition[] partitions = [.. _acknowledged.Select(each => each.Partition).Distinct()];
            var ends = await Client.Admin.OffsetsAsync(partitions, OffsetSpec.ConfirmedLatest);
            await using var consumer = Client.CreateConsumer<string, string>(new() { OffsetReset = OffsetReset.Earliest });
            consumer.Assign(partitions.Select(each => new TopicPartitionStart(each, Start.Earliest) { End = ends[each].Offset }));
            var records = await consumer.ToListAsync();
            left = records.Count - records.Where(each => each.Topic == Rows && each.Value is not null).DistinctBy(each => each.Key).Count();
            if (left == 0) return;
        }

        Report($"{left} expired or superseded records stay, although the sink has copied them");
    }

    private void StartWorker()
    {
        var options = new ConnectOptions { Worker = "worker", Clock = ClientMachine.Clock, BackoffMax = TimeSpan.FromSeconds(2) };
        _ = ConnectWorker.Start(ClientMachine.System, options.WithKind(Kind, _ => new CopyingSink(this)));
    }

    private sealed class CopyingSink(SinkOutages scenario) : SinkConnector
    {
        public override Task WriteAsync(SinkBatch batch, CancellationToken ct)
        {
            if (scenario._isTargetDown) throw new ConnectorException("the target is down");
            scenario._copied.UnionWith(batch.Records.Select(record => (record.TopicPartition, record.Offset.Value)));
            return Task.CompletedTask;
        }
    }
}
