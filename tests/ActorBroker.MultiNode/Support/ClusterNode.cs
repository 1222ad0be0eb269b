using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Controller;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Links;
using ActorBroker.MultiNode.Roles;
using ActorBroker.Tests.Support;

namespace ActorBroker.MultiNode.Support;

/// <summary>One node of a <see cref="Cluster"/>: a process, a data folder and ports that stay the same from start to start.</summary>
internal sealed class ClusterNode
{
    private readonly Cluster _cluster;
    private readonly string _configFile;
    private int _listeningPort = FreePorts.Take();
    private int _peersPort = FreePorts.Take();
    private int _advertisedPeersPort;

    /// <param name="role">The node's name in the test, which is also the name of its folder.</param>
    public ClusterNode(Cluster cluster, int id, string role, string folder)
    {
        _cluster = cluster;
        Id = id;
        Role = role;
        Folder = Directory.CreateDirectory(Path.Combine(folder, Role)).FullName;
        DataFolder = Path.Combine(Folder, "data");
        _configFile = Path.Combine(Folder, "node.hocon");
        AkkaPort = cluster.Links.Open(role, _listeningPort, AkkaOrigin.Reader(cluster.Links.NodeAt));
        _advertisedPeersPort = cluster.Links.Open(role, _peersPort, PeerOrigin.TryRead);
        Process = RoleProcess.Create(
            Role, "broker", cluster.Conductor, Folder,
            ["--config", _configFile, .. cluster.HasSteppedClocks ? (string[])["--clock", "stepped"] : []]);
    }

    /// <summary>Starts at 1.</summary>
    public int Id { get; }

    /// <summary>The options of its last start.</summary>
    public BrokerNodeOptions Options => new() { IsEmbedded = false, ConfigFile = _configFile };

    /// <summary>The name under which its process connects to the conductor.</summary>
    public string Role { get; }

    public int KafkaPort { get; private set; } = FreePorts.Take();

    /// <summary>A port for an additional listener in <see cref="Config"/>.</summary>
    public int SparePort { get; } = FreePorts.Take();

    /// <summary>The Akka port that the node advertises. <see cref="Cluster.Links"/> listens on it and forwards to the node.</summary>
    public int AkkaPort { get; private set; }

    public string AkkaAddress => FormattableString.Invariant($"akka.tcp://ActorBroker@127.0.0.1:{AkkaPort}");

    /// <summary>Holds its settings, its output and <see cref="DataFolder"/>.</summary>
    public string Folder { get; }

    /// <summary>A change takes effect at the next start.</summary>
    public string DataFolder { get; set; }

    /// <summary>HOCON that overrides the cluster's from the next start on.</summary>
    public string Config { get; set; } = "";

    /// <summary>The path of a node program (.dll) of any version to run from the next start on, or null for <see cref="BrokerRole"/>. A
    /// node program serves clients but runs no commands.</summary>
    public string? NodeProgram
    {
        get => Process.ProgramOverride?[0];
        set => Process.ProgramOverride = value is null ? null : [value, "--config", _configFile];
    }

    /// <summary>The Akka addresses of its seed nodes, or null for all nodes of the cluster.</summary>
    public IReadOnlyList<string>? Seeds { get; set; }

    public MultiNodeProcess Process { get; }

    /// <summary>Whether the process is running and not paused.</summary>
    public bool IsUp => Process.IsRunning && !Process.IsPaused;

    /// <summary>Exchanges all ports with another node; neither may be running. Link faults stay with the ports.</summary>
    public void SwapAddressWith(ClusterNode other)
    {
        (KafkaPort, other.KafkaPort) = (other.KafkaPort, KafkaPort);
        (AkkaPort, other.AkkaPort) = (other.AkkaPort, AkkaPort);
        (_listeningPort, other._listeningPort) = (other._listeningPort, _listeningPort);
        (_peersPort, other._peersPort) = (other._peersPort, _peersPort);
        (_advertisedPeersPort, other._advertisedPeersPort) = (other._advertisedPeersPort, _advertisedPeersPort);
    }

    /// <summary>From the next start on, runs this version's node program on that machine. It runs no commands.</summary>
    public void RunOn(Machine machine) => Process.ProgramOverride =
    [
        RoleProcess.Program, .. RoleProcess.Arguments(Role, "machine", _cluster.Conductor),
        "--config", _configFile, "--boot", machine.Boot, "--clock-step", machine.ClockStep.ToString(),
    ];

    public void Launch()
    {
        File.WriteAllText(_configFile, $$"""
            broker {
              node-id = {{Id}}
              data-dir = "{{DataFolder}}"
              kafka {
                host = "127.0.0.1"
                port = {{KafkaPort}}
                listeners.peers { host = "127.0.0.1", port = {{_peersPort}}, advertised-host = "127.0.0.1", advertised-port = {{_advertisedPeersPort}} }
              }
              http.port = -1
              {{(_cluster.KeepsEvents ? "" : "events.enabled = off")}}
            }
            akka {
              loglevel = INFO
              remote.dot-netty.tcp {
                hostname = "127.0.0.1"
                port = {{_listeningPort}}
                public-hostname = "127.0.0.1"
                public-port = {{AkkaPort}}
              }
              cluster.seed-nodes = [{{string.Join(", ", (Seeds ?? [.. _cluster.Nodes.Select(node => node.AkkaAddress)]).Select(address => '"' + address + '"'))}}]
            }
            {{_cluster.Config}}
            {{Config}}
            """);
        Process.Start();
    }

    /// <summary>Waits until the node serves clients.</summary>
    public async Task ReadyAsync(TimeSpan timeout)
    {
        using var over = new CancellationTokenSource();
        var connecting = NodeProgram is null ? _cluster.Conductor.ConnectedAsync(Role, timeout) : ServesClientsAsync(timeout);
        var ended = Process.EndAsync(timeout, over.Token);
        try
        {
            if (await Task.WhenAny(connecting, ended) == ended)
            {
                var what = ended.IsFaulted ? $"was not ready within {timeout.TotalSeconds} s" : "ended before it had begun";
                throw new MultiNodeException($"{Role} {what}. Its last lines:\n{Process.Tail()}");
            }

            await connecting;
            if (NodeProgram is null)
            {
                await RunAsync<string>(BrokerRole.Ready, null, timeout);
            }
        }
        finally
        {
            await over.CancelAsync();
        }
    }

    /// <summary>Has the node's process run a command, see <see cref="BrokerRole"/>.</summary>
    public async Task<T> RunAsync<T>(string command, object? args = null, TimeSpan? timeout = null) =>
        (await _cluster.Conductor.RunOnAsync(Role, command, args, timeout)).Deserialize<T>()!;

    /// <summary>What this node sees of the cluster now.</summary>
    public Task<ImageSummary> ImageAsync() => RunAsync<ImageSummary>(BrokerRole.Image);

    /// <summary>The reachable members in this node's Akka.Cluster.</summary>
    public Task<string[]> MembersAsync() => RunAsync<string[]>(BrokerRole.Members);

    /// <summary>The IDs of the metadata voters, according to the metadata leader.</summary>
    public Task<int[]> VotersAsync() => RunAsync<int[]>(BrokerRole.Voters);

    /// <summary>Increases with each metadata leader election.</summary>
    public async Task<int> MetadataEpochAsync()
    {
        using var admin = Admin();
        return (await admin.DescribeQuorumAsync()).Epoch.Value;
    }

    /// <summary>How often the node has started in this process: once, plus once for each time it was downed.</summary>
    public Task<int> StartCountAsync() => RunAsync<int>(BrokerRole.StartCount);

    /// <summary>Sets the node's wall clock offset. Requires a cluster with stepped clocks.</summary>
    public Task StepClockAsync(TimeSpan step) => RunAsync<TimeSpan>(BrokerRole.StepClock, step);

    /// <summary>Creates a topic through this node's controller; when the task ends its partitions have leaders.</summary>
    /// <returns>Null, or the reason why the topic is not ready.</returns>
    public async Task<string?> TryCreateTopicAsync(string name, int partitions = 1, int replicas = 1, TimeSpan? timeout = null)
    {
        var timeLimit = timeout ?? Cluster.TimeLimit;
        var topic = new Roles.NewTopic(name, partitions, replicas, (int)timeLimit.TotalMilliseconds);
        var outcome = await RunAsync<string>(BrokerRole.CreateTopic, topic, timeLimit + TimeSpan.FromSeconds(10));
        return outcome == BrokerRole.TopicIsReady ? null : outcome;
    }

    /// <summary>Like <see cref="TryCreateTopicAsync"/>, but fails if the topic is not ready. Retries if the metadata leader changes, as it
    /// may on a busy machine.</summary>
    public async Task CreateTopicAsync(string name, int partitions = 1, int replicas = 1, TimeSpan? timeout = null)
    {
        var refusal = await TryCreateTopicAsync(name, partitions, replicas, timeout);
        if (refusal?.StartsWith(nameof(ControllerError.NotAvailable), StringComparison.Ordinal) == true)
        {
            await _cluster.AwaitAllAsync(
                async node => node.Id != Id || await IsCreatedAsync(name, partitions, replicas, timeout), $"topic {name} is created");
        }
        else
        {
            Assert.Null(refusal);
        }
    }

    /// <summary>Creates a topic of single replicas that is spread over all nodes without a reassignment, so that its offsets start at 0.
    /// Placement avoids a node that has just missed heartbeats, as on a busy machine; the topic is then created again.</summary>
    public async Task CreateSpreadTopicAsync(string name, int partitions)
    {
        const int AttemptsMax = 5;
        using var admin = Admin();
        for (var attempt = 1; ; attempt++)
        {
            await CreateTopicAsync(name, partitions);
            await _cluster.AwaitImagesAsync(image => image.Topic(name)?.IsStable == true, $"all know topic {name}");
            if ((await ImageAsync()).Topic(name)!.IsSpreadOver(_cluster.Nodes.Count))
            {
                return;
            }

            Assert.True(attempt < AttemptsMax, $"topic {name} was placed unevenly {attempt} times");
            await admin.DeleteTopicAsync(name);
            await _cluster.AwaitImagesAsync(image => image.Topic(name) is null, $"topic {name} is deleted");
        }
    }

    /// <summary>An admin client in the test process that bootstraps from this node.</summary>
    public BrokerAdmin Admin() => new($"127.0.0.1:{KafkaPort}");

    /// <summary>A Kafka client of this node, in the test's process.</summary>
    public Task<KafkaClient> ConnectAsync() => KafkaClient.ConnectAsync("127.0.0.1", KafkaPort);

    private async Task ServesClientsAsync(TimeSpan timeout)
    {
        using var admin = new BrokerAdmin(new AdminOptions($"127.0.0.1:{KafkaPort}") { FirstContactTimeout = timeout });
        await admin.ListTopicsAsync(timeout: timeout);
    }

    private async Task<bool> IsCreatedAsync(string name, int partitions, int replicas, TimeSpan? timeout) =>
        (await ImageAsync()).Topic(name) is { } topic
            ? topic.IsStable
            : await TryCreateTopicAsync(name, partitions, replicas, timeout) is null;
}
