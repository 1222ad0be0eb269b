using ActorBroker.Client;

namespace ActorBroker.Cli.Bench;

/// <summary>Runs the suite's loads against one broker, each with a fresh topic if it needs one.</summary>
/// <param name="topicSettings">For all its topics. A load's own settings override them.</param>
/// <param name="scale">The factor for the loads' sizes.</param>
/// <param name="durationMax">The time limit of a run.</param>
internal sealed class SuiteRunner(
    BrokerAdmin admin, IReadOnlyDictionary<string, string> topicSettings, BrokerMeter meter, double scale, TimeSpan durationMax,
    TextWriter warnings, CancellationToken cancellationToken)
{
    public const short AllAcks = -1;

    private const long BytesToRead = 1_000_000_000;
    private const int Rate = 1000;
    private const int ReplicasMax = 3;
    private const int RecordBytes = ByteSizes.KiB;
    private const int LargeBatchBytes = 1_000_000;    // brokers accept a little over 1 MiB by default
    private static readonly TimeSpan Hold = TimeSpan.FromSeconds(1);

    /// <summary>Sends batches with acks=1, up to the scaled record count or the time limit.</summary>
    public async Task<RunResult> ProduceAsync(int recordBytes, int batchBytes, int inFlight, long records)
    {
        await using var topic = await NewTopicAsync();
        return meter.Stop(
            await new ProduceRun(admin, topic.Name, new ProduceSettings(Acks: 1, recordBytes, batchBytes, Connections: 1, inFlight))
            .RunAsync(meter.Start(() => Load(Scaled(records), durationMax)), cancellationToken));
    }

    /// <summary>Sends from as many connections as there are partitions, spread evenly over the leaders.</summary>
    /// <param name="replicas">A smaller cluster gets one per broker.</param>
    /// <param name="configs">The topic's settings.</param>
    public async Task<RunResult> ProduceFromManyAsync(
        int connections, int batchBytes, int inFlight, short acks, int replicas, long records, Dictionary<string, string>? configs = null)
    {
        var brokers = await CountBrokersAsync();
        await using var topic = await NewTopicAsync(connections, Math.Min(brokers, replicas), configs);
        var perLeader = Math.Max(1, connections / brokers);
        var settings = new ProduceSettings(acks, RecordBytes, batchBytes, perLeader, inFlight);
        return meter.Stop(await new ProduceRun(admin, topic.Name, settings)
            .RunAsync(meter.Start(() => Load(Scaled(records), durationMax)), cancellationToken));
    }

    /// <summary>Sends single records to replicas that flush before they acknowledge. Kafka knows the setting too.</summary>
    public Task<RunResult> ProduceDurablyAsync(int connections, long records) =>
        ProduceFromManyAsync(connections, batchBytes: 1, inFlight: 1, AllAcks, ReplicasMax, records, new() { ["flush.messages"] = "1" });

    /// <summary>Reads a log that was just written, from its beginning to its end.</summary>
    public async Task<RunResult> FetchAsync()
    {
        await using var topic = await NewTopicAsync();
        var filling = new ProduceSettings(Acks: 1, RecordBytes, LargeBatchBytes, Connections: 1, InFlight: 5);
        await new ProduceRun(admin, topic.Name, filling)
            .RunAsync(() => Load(Scaled(BytesToRead / RecordBytes), duration: null), cancellationToken);
        return meter.Stop(
            await new ConsumeRun(admin, topic.Name, new ConsumeSettings(Connections: 1, InFlight: 1, ByteSizes.MiB, MustCheck: false))
            .RunAsync(meter.Start(() => Load(records: null, durationMax)), recordsMax: null, cancellationToken));
    }

    /// <summary>Measures the end-to-end latency of single records at a fixed rate.</summary>
    public async Task<RunResult> EndToEndAsync()
    {
        await using var topic = await NewTopicAsync();
        return await EndToEndAsync(topic, new LatencySettings(Acks: 1, RecordBytes, InFlight: 5), Rate);
    }

    /// <summary>Measures the end-to-end latency with three replicas, or one per broker, and acks=all.</summary>
    /// <param name="rate">Records per second.</param>
    public async Task<RunResult> ReplicatedEndToEndAsync(int partitions, int rate)
    {
        await using var topic = await NewTopicAsync(partitions, Math.Min(await CountBrokersAsync(), ReplicasMax));
        return await EndToEndAsync(topic, new LatencySettings(AllAcks, RecordBytes, InFlight: 100), rate);
    }

    /// <summary>Opens connections that send ApiVersions and then stay idle.</summary>
    /// <exception cref="CliException">This process may not open so many files.</exception>
    public async Task<RunResult> IdleAsync(int connections)
    {
        const int OtherFiles = 300;
        var count = (int)Scaled(connections);
        if (OpenFiles.Limit is { } limit && count + OtherFiles > limit)
        {
            throw new CliException(
                $"{count} connections need more than the {limit} open files that this process may have: see `ulimit -n`");
        }

        return meter.Stop(
            await new ConnectionsRun(admin, count, opening: 16, Hold)
                .RunAsync(meter.Start(() => Load(count, duration: null)), cancellationToken));
    }

    private async Task<RunResult> EndToEndAsync(BenchTopic topic, LatencySettings settings, int rate)
    {
        var records = Scaled((long)(rate * durationMax.TotalSeconds));
        return meter.Stop(await new LatencyRun(admin, topic.Name, settings)
            .RunAsync(meter.Start(() => new Workload(admin.Options.Clock, records, duration: null, rate)), cancellationToken));
    }

    private async Task<int> CountBrokersAsync() => Math.Max(1, (await admin.Brokers.MetadataAsync([], cancellationToken)).Brokers.Count);

    private Task<BenchTopic> NewTopicAsync(int partitions = 1, int? replicas = null, Dictionary<string, string>? configs = null)
    {
        var settings = (configs ?? []).UnionBy(topicSettings, setting => setting.Key).ToDictionary();
        return BenchTopic.CreateAsync(admin, partitions, mustKeep: false, warnings, cancellationToken, replicas, settings);
    }

    private Workload Load(long? records, TimeSpan? duration) => new(admin.Options.Clock, records, duration, rate: 0);

    private long Scaled(long count) => Math.Max((long)(count * scale), 1);
}
