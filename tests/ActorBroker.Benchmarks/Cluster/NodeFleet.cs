using System.Diagnostics;
using System.Globalization;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.Cluster;

/// <summary>A temporary cluster of node processes with empty data folders. Disposing it deletes everything.</summary>
internal sealed class NodeFleet : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-bench-");
    private readonly Dictionary<int, NodeSlot> _slots;
    private readonly int[] _seedPorts;
    private readonly string[] _settings;
    private readonly string? _logs;

    /// <param name="count">The number of nodes, with IDs from 1. They must be started separately.</param>
    /// <param name="settings">Additional settings for all nodes, as path=value.</param>
    /// <param name="logs">The folder for the nodes' output; null deletes it with their data.</param>
    public NodeFleet(int count, string[] settings, string? logs)
    {
        (_settings, _logs) = (settings, logs);
        _slots = Enumerable.Range(1, count).ToDictionary(id => id, _ => new NodeSlot());
        _seedPorts = [.. _slots.Values.Select(place => place.AkkaPort)];
    }

    /// <summary>The folder of another build, or null.</summary>
    public string? Program { get; init; }

    /// <summary>The node IDs, in ascending order.</summary>
    public int[] Ids => [.. _slots.Keys.Order()];

    /// <param name="id">Starts at 1.</param>
    public NodeProcess this[int id] => _slots[id].Process ?? throw new InvalidOperationException($"node {id} does not run");

    public int KafkaPort(int id) => _slots[id].KafkaPort;

    public string DataOf(int id) => Path.Combine(_folder.FullName, Text(id));

    /// <summary>The lowest node ID that is not in <c>ids</c>.</summary>
    public int Other(params int[] ids) => _slots.Keys.Order().First(id => !ids.Contains(id));

    /// <summary>Starts all nodes and waits until they are ready.</summary>
    public async Task StartAsync(CancellationToken end)
    {
        foreach (var id in Ids)
        {
            Start(id);
        }

        await Task.WhenAll(Ids.Select(id => this[id].Ready)).WaitAsync(end);
    }

    /// <summary>Starts or restarts a node.</summary>
    public void Start(int id)
    {
        var place = _slots[id];
        string[] arguments =
        [
            "--node-id", Text(id), "--data", DataOf(id), "--http-port", "-1", "--akka-port", Text(place.AkkaPort), "--kafka-port",
            Text(place.KafkaPort),
            .. _seedPorts.SelectMany(port => new[] { "--seed", $"akka.tcp://ActorBroker@127.0.0.1:{Text(port)}" }),
            .. _settings.SelectMany(setting => new[] { "--set", setting }),
        ];
        place.Process?.Dispose();
        place.Process = new NodeProcess(arguments, Path.Combine(_logs ?? _folder.FullName, $"node-{Text(id)}.log"), Program);
    }

    /// <summary>Kills a node (kill -9) and deletes its data.</summary>
    public async Task LoseAsync(int id, CancellationToken end)
    {
        await this[id].KillAsync(end);
        this[id].Dispose();
        _slots.Remove(id);
        Directory.Delete(DataOf(id), recursive: true);
    }

    /// <summary>Adds and starts a node with an unused ID.</summary>
    public void StartNew(int id)
    {
        _slots.Add(id, new NodeSlot());
        Start(id);
    }

    /// <summary>Measures each node's CPU use over a period, in cores, in the order of <see cref="Ids"/>.</summary>
    public async Task<double[]> CpuAsync(TimeSpan time, CancellationToken end)
    {
        var nodes = Ids.Select(id => (Process: this[id], Before: this[id].Cpu)).ToArray();
        var started = Stopwatch.GetTimestamp();
        await Pause.ForAsync(time, end);
        var took = Stopwatch.GetElapsedTime(started);
        return [.. nodes.Select(node => (node.Process.Cpu - node.Before) / took)];
    }

    /// <summary>A node's metadata for one topic, or for all.</summary>
    public Task<MetadataResponse> MetadataAsync(int id, string? topic, CancellationToken end) =>
        KafkaClient.AskOnceAsync<MetadataResponse>(KafkaPort(id), AboutTopic(topic), end);

    public static MetadataRequest AboutTopic(string? topic) =>
        new() { Topics = topic is null ? null : [new() { Name = topic }], AllowAutoTopicCreation = false };

    /// <summary>Creates a topic through a node, and retries until it exists.</summary>
    /// <param name="on">The node for its only partition; null lets the cluster choose.</param>
    public async Task CreateTopicAsync(int id, string name, int partitions, CancellationToken end, int? on = null, short replicas = 1)
    {
        var topic = on is { } node
            ? new CreateTopicsRequest.CreatableTopic
            {
                Name = name,
                NumPartitions = -1,
                ReplicationFactor = -1,
                Assignments = [new() { PartitionIndex = 0, BrokerIds = [node] }],
            }
            : new() { Name = name, NumPartitions = partitions, ReplicationFactor = replicas };
        var request = new CreateTopicsRequest { Topics = [topic], TimeoutMs = 30_000 };
        while (true)
        {
            var response = await KafkaClient.AskOnceAsync<CreateTopicsResponse>(KafkaPort(id), request, end);
            if ((ErrorCode)response.Topics[0].ErrorCode is ErrorCode.None or ErrorCode.TopicAlreadyExists)
            {
                return;
            }

            await Pause.ForAsync(TimeSpan.FromMilliseconds(20), end);
        }
    }

    /// <summary>Waits until a node's metadata shows a leader for every partition of a topic.</summary>
    public async Task OnlineAsync(int id, string topic, int partitions, CancellationToken end)
    {
        while (await OfflineAsync(id, topic, partitions, end) > 0)
        {
            await Pause.ForAsync(TimeSpan.FromMilliseconds(50), end);
        }
    }

    public async Task<int> OfflineAsync(int id, string topic, int partitions, CancellationToken end)
    {
        var known = (await MetadataAsync(id, topic, end)).Topics[0].Partitions;
        return partitions - known.Count(partition => partition.LeaderId >= 0);
    }

    public void Dispose()
    {
        foreach (var place in _slots.Values)
        {
            place.Process?.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private sealed class NodeSlot
    {
        public int AkkaPort { get; } = FreePorts.Take();

        public int KafkaPort { get; } = FreePorts.Take();

        public NodeProcess? Process { get; set; }
    }
}
