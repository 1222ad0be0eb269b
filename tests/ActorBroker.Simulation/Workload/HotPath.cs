using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Simulation.World;
using ActorBroker.Storage.Disposal;
using ActorBroker.Testing;

namespace ActorBroker.Simulation.Workload;

/// <summary>Pins what a replicated produce and a fetch cost on three nodes together. A feature that adds a few percent is invisible in a
/// benchmark, but changes these counts.</summary>
/// <remarks>Timers and split packets add to some requests, so the most frequent cost of many counts.</remarks>
internal sealed class HotPath(int seed, Trace trace)
    : ClusterScenario(seed, nodeCount: 3, trace, "broker.storage.shared-log-size = 1m")
{
    private const int Requests = 300, PartitionsPerNode = 6;

    /// <summary>Each simulated disk copies the page that its shared log writes.</summary>
    private const int SharedPages = 3 * SharedLogSector.PerPage * SharedLogSector.Bytes;
    private const string Broker = "/user/broker";

    /// <summary>Long enough for the slower follower to flush and respond.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromMilliseconds(10);

    private readonly List<string> _allocations = [];
    private KafkaConnection _connection = null!;
    private Cost _cost;
    private long _allocated;

    protected override string Summary => $"bytes allocated: {string.Join(", ", _allocations)}";

    protected override async Task RunAsync()
    {
        _connection = (await Calls.TryConnectAsync(1))!;
        var (plain, durable) = (await CreateAsync("os"), await CreateAsync("before-ack"));
        BeginCounting();

        var produce = new Cost(Writes: 3, Notes: 3, Sends: 5, Receives: 5, Messages: 7);
        await ExpectAsync("produce", produce, bytesMax: 8300, _ => ProduceAsync("os", plain[0], records: 1));
        await ExpectAsync("produce of 100 records", produce, bytesMax: 8300, _ => ProduceAsync("os", plain[1], records: 100));
        await ExpectAsync(
            "durable produce", produce with { Flushes = 3, Messages = 13 },
            bytesMax: 10_300 + SharedPages, _ => ProduceAsync("before-ack", durable[0], records: 1));

        var fetch = new Cost(Reads: 1, Sends: 1, Receives: 1, Messages: 3);
        await ExpectAsync("fetch", fetch, bytesMax: 3700, batch => FetchAsync(plain[0], batch, idle: []));
        await ExpectAsync("fetch of 100 records", fetch, bytesMax: 3700, batch => FetchAsync(plain[1], 100 * batch, idle: []));
        await ExpectAsync(
            "fetch beside idle partitions", fetch with { Messages = 5 }, bytesMax: 6500,
            batch => FetchAsync(plain[0], batch, idle: plain[2..]));
    }

    /// <returns>The partitions that node 1 leads.</returns>
    private async Task<int[]> CreateAsync(string flushPolicy)
    {
        var settings = new Dictionary<string, string> { ["flush.policy"] = flushPolicy };
        await Client.Admin.CreateTopicAsync(new NewTopic(flushPolicy, 3 * PartitionsPerNode, 3, settings));
        await World.Pause(TimeSpan.FromSeconds(1));
        return [.. Enumerable.Range(0, 3 * PartitionsPerNode).Where(each => Nodes[0].Directory.FindLeader(new(flushPolicy, each)) != null)];
    }

    private void BeginCounting()
    {
        World.Observe = (path, _) => _cost.Messages += path.StartsWith(Broker, StringComparison.Ordinal) ? 1 : 0;
        World.ObserveAllocation = (path, bytes) => _allocated += path.StartsWith(Broker, StringComparison.Ordinal) ? bytes : 0;
        Array.ForEach(Nodes, node => node.Disk.Fails = (operation, path) =>
        {
            _ = operation switch
            {
                DiskOperation.Write when path.Contains(WrittenEnds.FolderName, StringComparison.Ordinal) => _cost.Notes++,
                DiskOperation.Write => _cost.Writes++,
                DiskOperation.Read => _cost.Reads++,
                DiskOperation.Flush => _cost.Flushes++,
                _ => _cost.OtherFileCalls++,
            };
            return false;
        });
    }

    /// <param name="bytesMax">It includes what the simulated network and disks allocate.</param>
    private async Task ExpectAsync(string what, Cost expected, int bytesMax, Func<int, Task> request)
    {
        List<(Cost Cost, long Bytes)> samples = [];
        for (var i = 0; i < Requests; i++)
        {
            (_cost, _allocated) = (default, 0);
            Array.ForEach(Nodes, node => (node.Host.MessagesSent, node.Host.Reads) = (0, 0));
            await request(i);
            await World.Pause(Settling);
            (_cost.Sends, _cost.Receives) = (Nodes.Sum(node => node.Host.MessagesSent), Nodes.Sum(node => node.Host.Reads));
            samples.Add((_cost, _allocated));
        }

        var usual = samples.GroupBy(sample => sample.Cost, sample => sample.Bytes).MaxBy(same => same.Count())!;
        _allocations.Add($"{what} {usual.Min()}");
        if (usual.Key != expected) Report($"a {what} has {usual.Key} instead of {expected}");
        if (usual.Min() > bytesMax) Report($"a {what} allocates {usual.Min()} bytes; the limit is {bytesMax}");
    }

    /// <summary>Every batch has about the same size, so that only an allocation per record makes one of them costlier.</summary>
    private async Task ProduceAsync(string topic, int partition, int records)
    {
        var batch = new BatchWriter();
        for (var i = 0; i < records; i++)
        {
            batch.Add(VirtualWorld.Epoch.ToUnixTimeMilliseconds(), NullableBytes.Null, new byte[(1000 / records) - 8]);
        }

        var response = await _connection.RequestAsync<ProduceResponse>(new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = 10_000,
            TopicData = [new() { Name = topic, PartitionData = [new() { Index = partition, Records = batch.ToArray() }] }],
        });
        if (response.Responses[0].PartitionResponses[0].ErrorCode is not 0 and var error) Report($"a produce failed with error {error}");
    }

    /// <summary>Reads one batch without a fetch session, as librdkafka does.</summary>
    private async Task FetchAsync(int partition, long offset, int[] idle)
    {
        var topic = new FetchRequest.FetchTopic { Topic = "os", TopicId = Nodes[0].Metadata.Current.Topic("os")!.Id };
        foreach (var each in idle.Prepend(partition))
        {
            topic.Partitions.Add(new() { Partition = each, FetchOffset = each == partition ? offset : 0, PartitionMaxBytes = 1500 });
        }

        var response = await _connection.RequestAsync<FetchResponse>(new FetchRequest { MaxWaitMs = 500, MinBytes = 1, Topics = [topic] });
        if (response.Responses[0].Partitions[0].Records is not { Length: > 0 }) Report($"a fetch at offset {offset} has no records");
    }

    /// <param name="Notes">Updates of a log's written end. On a real disk they need no system call, which a test of the log pins.</param>
    private record struct Cost(
        int Writes = 0, int Notes = 0, int Reads = 0, int Flushes = 0, int OtherFileCalls = 0, long Sends = 0, long Receives = 0,
        int Messages = 0);
}
