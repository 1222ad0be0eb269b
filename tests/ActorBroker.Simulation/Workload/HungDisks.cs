using ActorBroker.Client;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>First all disks stall together, which must move no leadership. Then one disk hangs, and every client must be served within
/// 10 s. Four consecutive seeds combine hung flushes and hung calls of any kind with quiesced and passivated partitions.</summary>
internal sealed class HungDisks(int seed, int nodeCount, Trace trace)
    : ClusterScenario(seed, nodeCount, trace, $"broker.partition.idle-timeout = {(seed % 4 < 2 ? 2 : 600)}s")
{
    private const string Busy = "busy", Idle = "idle", New = "new";
    private const int Groups = 16;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);
    private readonly SortedDictionary<string, TimeSpan> _waits = new(StringComparer.Ordinal);

    protected override string Summary => string.Join(", ", _waits.Select(each => $"{each.Key} {each.Value.TotalSeconds:0.0} s"));

    private int Epochs => Nodes.Max(node => node.Metadata.Current.Topic(Idle)!.Partitions.Sum(partition => partition.Epoch.Value));

    protected override async Task RunAsync()
    {
        await CreateAndWriteAsync(Idle);
        await CommitAsync();
        await StallAllAsync();
        await Client.Admin.CreateTopicAsync(new NewTopic(Busy, Nodes.Length, 3));
        var load = new SteadyLoad(World, Client, Busy, Nodes.Length);
        load.Start();
        await World.Pause(TimeSpan.FromSeconds(2) + World.UpTo(TimeSpan.FromSeconds(1)));

        var hung = AnyNode.Machine!;
        hung.HangDisk(onlyFlushes: World.Seed % 2 == 0);
        await Task.WhenAll(
            MeasureAsync("idle partitions", WriteAsync(Idle)), MeasureAsync("offset commits", CommitAsync()),
            MeasureAsync("a new topic", CreateAndWriteAsync(New)), World.Pause(Limit));
        await MeasureAsync("a later topic", CreateAndWriteAsync("later"));
        (await load.StopAndCheckAsync()).ToList().ForEach(Report);
        _waits["busy partitions"] = load.LongestWait;
        if (_waits.Values.Max() > Limit)
        {
            Report($"a client waited for more than {Limit.TotalSeconds} s");
        }

        hung.Block(null);
        await WithinAsync(2 * Limit, () => !LeaderInvariant.Violations(Nodes).Any());
        LeaderInvariant.Violations(Nodes).ToList().ForEach(Report);
    }

    private async Task StallAllAsync()
    {
        await World.Pause(TimeSpan.FromSeconds(35));    // until the preferred replicas lead
        var before = Epochs;
        Array.ForEach(Nodes, node => node.Machine!.HangDisk(onlyFlushes: false));
        await World.Pause(2 * Limit);
        foreach (var node in Nodes)
        {
            node.Machine!.Block(null);
            await World.Pause(TimeSpan.FromSeconds(1));
        }

        await World.Pause(Limit / 2);
        if (Epochs != before)
        {
            Report("leaders changed while all disks stalled together");
        }
    }

    private async Task MeasureAsync(string what, Task work)
    {
        var startedAt = World.Now;
        await work;
        _waits[what] = World.Now - startedAt;
    }

    private async Task CreateAndWriteAsync(string topic)
    {
        try
        {
            await Client.Admin.CreateTopicAsync(new NewTopic(topic, Nodes.Length, 3));
        }
        catch (BrokerException exists) when (exists.Error == SessionError.TopicExists)
        {
            // The first attempt's response was lost with its connection.
        }

        await WriteAsync(topic);
    }

    private async Task WriteAsync(string topic)
    {
        await using var producer = Client.CreateProducer<string, string>();
        await Task.WhenAll(Enumerable.Range(0, Nodes.Length).Select(
            partition => producer.SendAsync(new ProducerRecord<string, string>(topic, null, "value") { Partition = partition })));
    }

    private Task CommitAsync() => Task.WhenAll(Enumerable.Range(0, Groups).Select(group =>
        Client.Admin.AlterGroupOffsetsAsync($"group-{group}", new Dictionary<TopicPartition, Offset> { [new(Idle, 0)] = Offset.Zero })));
}
