using ActorBroker.Client;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation.Workload;

/// <summary>How long start-up and failover take with the default settings. On virtual time the limits measure the protocols' timeouts
/// and round trips, and not the machine that runs the test.</summary>
internal sealed class TimeLimits(int seed, int nodeCount, Trace trace) : IScenario
{
    private const string Topic = "orders";
    private static readonly TimeSpan StartUpMax = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan FailoverMax = TimeSpan.FromSeconds(1);

    /// <summary>A power cut closes no connection: the other nodes wait 2 s for heartbeats before they elect.</summary>
    private static readonly TimeSpan SilentFailoverMax = TimeSpan.FromSeconds(5);

    /// <summary>Less than the election timeout, so only a leadership transfer meets it.</summary>
    private static readonly TimeSpan ShutdownPauseMax = TimeSpan.FromMilliseconds(700);

    /// <summary>The client's longest backoff, and a few round trips.</summary>
    private static readonly TimeSpan RetryMax = TimeSpan.FromSeconds(1.1);
    private static readonly TimeSpan GiveUpAfter = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);

    /// <summary>Long enough for every node to become a voter and lead its share of the partitions, and for the partitions to go
    /// idle.</summary>
    private static readonly TimeSpan StabilizationTime = TimeSpan.FromSeconds(45);

    private readonly VirtualWorld _world = new(seed, trace);
    private readonly Dictionary<Node, IClusterMetadata> _running = [];
    private readonly List<string> _problems = [];
    private readonly List<string> _times = [];

    public IReadOnlyList<string> Problems => _problems;

    public void Run(TimeSpan timeout) => _world.Run(MeasureAsync, _problems, timeout);

    public override string ToString() => $"seed {seed}: {string.Join(", ", _times)}, {_problems.Count} problems";

    private async Task MeasureAsync()
    {
        var network = new VirtualNetwork(_world);
        var gossip = new Gossip(_world, network);
        Node[] nodes =
            [.. Enumerable.Range(1, nodeCount).Select(id => new Node(_world, network, gossip, new NodeId(id), "", InjectedBug.None))];
        var (_, client) = ClientHost.Start(_world, network, nodes);
        await WithinAsync(StartUpMax, "start-up to the first topic", async () =>
        {
            var starting = nodes.Select(StartAsync).ToArray();
            gossip.Begin(nodes);
            await Task.WhenAll(starting);
            await UntilAsync(metadata => nodes.All(node => metadata.Current.IsOnline(node.Id)));
            await client.Admin.CreateTopicAsync(new NewTopic(Topic, 2 * nodeCount, 3));
        });

        await using var producer = client.CreateProducer<string, string>();
        await FailOverAsync("kill -9", node => node.Kill(), FailoverMax);
        await FailOverAsync("a power cut", node => node.CutPower(Testing.CrashKind.LoseUnflushed), SilentFailoverMax);
        await ShutDownAsync(producer, isMetadataLeader: true);
        await ShutDownAsync(producer, isMetadataLeader: false);
        await RestartSoleReplicaAsync(client, producer);

        async Task FailOverAsync(string fault, Action<Node> end, TimeSpan limit)
        {
            await WriteToAllAsync(producer);
            await _world.Pause(StabilizationTime);
            var leader = nodes[_running[nodes[0]].Leader.Value - 1];
            if (!_running[leader].Current.Topic(Topic)!.Partitions.Any(partition => partition.Leader == leader.Id))
            {
                _problems.Add($"node {leader.Id} leads no partition, so there is no failover to measure");
            }

            end(leader);
            _running.Remove(leader);
            await Task.WhenAll(
                WithinAsync(limit, $"metadata failover after {fault}", () => UntilAsync(metadata => IsRunning(metadata.Leader))),
                WithinAsync(limit, $"partition failover after {fault}", () => UntilAsync(metadata =>
                    metadata.Current.Topic(Topic)!.Partitions.All(partition => IsRunning(metadata.Current.LeaderOf(partition))))));
            await WriteToAllAsync(producer);
            await WithinAsync(StartUpMax, $"restart after {fault}", () => StartAsync(leader));
        }
    }

    private async Task ShutDownAsync(Producer<string, string> producer, bool isMetadataLeader)
    {
        await _world.Pause(StabilizationTime);
        await WriteToAllAsync(producer);
        var leaving = _running.Where(node => node.Value.Leader == node.Key.Id == isMetadataLeader).MinBy(node => node.Key.Id.Value).Key;
        var stopping = leaving.StopAsync();
        var longest = TimeSpan.Zero;
        await WithinAsync(GiveUpAfter, "shutdown", async () =>
        {
            for (var wasStopped = false; !wasStopped; await _world.Pause(Poll))
            {
                wasStopped = stopping.IsCompleted;
                var startedAt = _world.Now;
                await WriteToAllAsync(producer);
                longest = _world.Now - startedAt > longest ? _world.Now - startedAt : longest;
            }

            await stopping;
        });
        Record(ShutdownPauseMax, "slowest write during it", longest);
        await WithinAsync(StartUpMax, "restart after a shutdown", () => StartAsync(leaving));
    }

    /// <summary>A partition has no leader until the producer's backoff is at its maximum, and then the same leader as before.</summary>
    private async Task RestartSoleReplicaAsync(BrokerClient client, Producer<string, string> producer)
    {
        var record = new ProducerRecord<string, string>("single", null, "order");
        await client.Admin.CreateTopicAsync(new NewTopic(record.Topic, 1, 1));
        await producer.SendAsync(record);
        var partition = (await client.Admin.DescribeTopicsAsync([record.Topic]))[0].Partitions[0];
        var leader = _running.Keys.Single(node => node.Id == partition.Leader);

        await leader.StopAsync();
        var sending = producer.SendAsync(record);
        await _world.Pause(TimeSpan.FromSeconds(10));
        await StartAsync(leader);

        await UntilAsync(metadata => metadata.Current.LeaderOf(metadata.Current.Topic(record.Topic)!.Partitions[0]) == leader.Id);
        await WithinAsync(RetryMax, "a waiting write after its leader's return", async () => await sending);
    }

    private bool IsRunning(NodeId id) => _running.Keys.Any(node => node.Id == id);

    private async Task StartAsync(Node node)
    {
        node.Start();
        _running[node] = (await node.ReadyAsync()).Metadata;
    }

    private async Task WriteToAllAsync(Producer<string, string> producer) => await Task.WhenAll(Enumerable.Range(0, 2 * nodeCount).Select(
        async partition => await producer.SendAsync(new ProducerRecord<string, string>(Topic, null, "order") { Partition = partition })));

    /// <summary>Waits until the condition holds on every running node.</summary>
    private async Task UntilAsync(Func<IClusterMetadata, bool> condition)
    {
        while (!_running.Values.All(condition))
        {
            await _world.Pause(Poll);
        }
    }

    private async Task WithinAsync(TimeSpan limit, string what, Func<Task> work)
    {
        var startedAt = _world.Now;
        var working = work();
        if (await Task.WhenAny(working, _world.Pause(GiveUpAfter)) != working)
        {
            throw new TimeoutException($"{what} has not ended after {GiveUpAfter}");
        }

        await working;
        Record(limit, what, _world.Now - startedAt);
    }

    private void Record(TimeSpan limit, string what, TimeSpan took)
    {
        _times.Add($"{what} {took.TotalSeconds:0.0} s");
        if (took > limit)
        {
            _problems.Add($"{what} took {took.TotalSeconds:0.00} s; the limit is {limit.TotalSeconds} s");
        }
    }
}
