using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Links;
using ActorBroker.MultiNode.Roles;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode;

/// <summary>The nodes of a spec, numbered from 1. Each is a separate local process and must be started explicitly.</summary>
internal sealed class Cluster : IAsyncDisposable
{
    /// <summary>The timeout for operations that take a moment on an idle machine.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(60);

    /// <summary>A setting for specs in which no node may be downed. On a busy machine, the default of 15 s can pass before the spec
    /// continues.</summary>
    public const string NoDowning = "akka.cluster.split-brain-resolver.stable-after = 60s";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly GuardedFolder _folder = new();
    private readonly List<ClusterNode> _extraNodes = [];

    private Cluster(int nodes, string config, bool hasSteppedClocks)
    {
        (Config, HasSteppedClocks) = (config, hasSteppedClocks);
        Nodes = [.. Enumerable.Range(1, nodes)
            .Select(id => new ClusterNode(this, id, FormattableString.Invariant($"node-{id}"), _folder.Path))];
    }

    public Conductor Conductor { get; } = Conductor.Start();

    /// <summary>The proxy between the nodes. Clients bypass it.</summary>
    public LinkProxy Links { get; } = new();

    public IReadOnlyList<ClusterNode> Nodes { get; }

    /// <summary>HOCON of all nodes.</summary>
    public string Config { get; }

    /// <summary>Whether nodes record the history of cluster events in an internal topic, as they do in production. If not, the cluster has
    /// only the partitions that the spec creates.</summary>
    public bool KeepsEvents { get; set; }

    /// <summary>Whether each node's wall clock can be set.</summary>
    public bool HasSteppedClocks { get; }

    /// <param name="id">Starts at 1.</param>
    public ClusterNode this[int id] => Nodes[id - 1];

    /// <summary>Runs a spec on a new cluster. On failure, writes the last lines of each node's output to the test output.</summary>
    public static async Task RunAsync(
        int nodes, ITestOutputHelper output, Func<Cluster, Task> spec, string config = "", bool hasSteppedClocks = false)
    {
        await using var cluster = new Cluster(nodes, config, hasSteppedClocks);
        try
        {
            await spec(cluster);
        }
        catch
        {
            foreach (var node in cluster.Nodes.Concat(cluster._extraNodes))
            {
                output.WriteLine($"=== {node.Role}, Kafka port {node.KafkaPort}, Akka port {node.AkkaPort}\n{node.Process.Tail()}");
            }

            throw;
        }
    }

    /// <summary>Creates an unstarted process outside <see cref="Nodes"/>, with separate ports and a separate folder.</summary>
    /// <param name="nodeId">May be an ID that is in use.</param>
    public ClusterNode AddExtraNode(int nodeId, params string[] seeds)
    {
        var extraNode = new ClusterNode(this, nodeId, FormattableString.Invariant($"extra-{nodeId}"), _folder.Path) { Seeds = seeds };
        _extraNodes.Add(extraNode);
        return extraNode;
    }

    /// <summary>Starts the given nodes, or all of them, concurrently, and waits until they serve clients.</summary>
    public async Task StartAsync(params int[] ids)
    {
        var starting = (ids.Length == 0 ? Nodes : ids.Select(id => this[id])).ToList();
        await Task.WhenAll(starting.Select(node => Conductor.DisconnectedAsync(node.Role)));
        starting.ForEach(node => node.Launch());
        await Task.WhenAll(starting.Select(node => node.ReadyAsync(TimeLimit)));
    }

    public Task Kill9Async(int id) => this[id].Process.KillAsync();

    /// <summary>SIGTERM, as a service manager stops it.</summary>
    public async Task StopAsync(int id) => Assert.Equal(0, await this[id].Process.StopAsync(TimeLimit));

    /// <summary>SIGSTOP.</summary>
    public void Pause(int id) => this[id].Process.Pause();

    /// <summary>SIGCONT.</summary>
    public void Resume(int id) => this[id].Process.Resume();

    /// <summary>Stops the node if it is running, and starts it on the same data and ports.</summary>
    public async Task RestartAsync(int id)
    {
        if (this[id].Process.IsRunning)
        {
            await StopAsync(id);
        }

        await StartAsync(id);
    }

    /// <summary>Sets the fault of the link between two nodes, or of one direction (<see cref="FaultDirection.Send"/>).</summary>
    public void SetFault(int id, int other, LinkFault fault, FaultDirection direction = FaultDirection.Both) =>
        Links.Set(this[id].Role, this[other].Role, direction, fault);

    /// <summary>Enables link faults for nodes that use TLS between each other. Linux only.</summary>
    public void ExpectEncryptedLinks() => Links.OpenerOf = (dialled, socket) =>
    {
        var roles = Nodes.Where(node => node.Process.IsRunning).ToDictionary(node => node.Process.ProcessId, node => node.Role);

        // Peers dial a dead node dozens of times a second, and a lookup for each attempt would occupy a core.
        return roles.ContainsValue(dialled) && SocketOwner.Among(roles.Keys, socket) is { } id ? roles[id] : null;
    };

    /// <summary>Partitions these nodes from all others.</summary>
    public void CutOff(params int[] ids) => SetAcross(ids, LinkFault.Blackhole);

    /// <summary>Heals the partition of <see cref="CutOff"/>.</summary>
    public void Rejoin(params int[] ids) => SetAcross(ids, LinkFault.None);

    /// <summary>Polls each running node until the condition holds on all. A node that does not respond fails the condition.</summary>
    /// <param name="what">Describes the condition in the failure message.</param>
    public async Task AwaitAllAsync(Func<ClusterNode, Task<bool>> condition, string what, TimeSpan? timeout = null)
    {
        using var timeLimit = new CancellationTokenSource(timeout ?? TimeLimit);
        using var timer = new PeriodicTimer(PollInterval);
        while (true)
        {
            var failing = new List<string>();
            foreach (var node in Nodes.Where(node => node.IsUp))
            {
                try
                {
                    if (!await condition(node))
                    {
                        failing.Add(node.Role);
                    }
                }
                catch (Exception cause)
                    when (cause is MultiNodeException or BrokerException or IOException or System.Net.Sockets.SocketException)
                {
                    failing.Add($"{node.Role} ({cause.Message})");
                }
            }

            if (failing.Count == 0)
            {
                return;
            }

            try
            {
                await timer.WaitForNextTickAsync(timeLimit.Token);
            }
            catch (OperationCanceledException)
            {
                throw new MultiNodeException(
                    $"{what}: not so on {string.Join(", ", failing)} after {(timeout ?? TimeLimit).TotalSeconds} s");
            }
        }
    }

    /// <summary>Waits until the metadata of all running nodes meets the condition. The failure message shows their last metadata.</summary>
    public async Task AwaitImagesAsync(Func<ImageSummary, bool> condition, string what, TimeSpan? timeout = null)
    {
        var seen = new SortedDictionary<int, ImageSummary>();
        try
        {
            await AwaitAllAsync(async node => condition(seen[node.Id] = await node.ImageAsync()), what, timeout);
        }
        catch (MultiNodeException cause)
        {
            throw new MultiNodeException(
                $"{cause.Message}\n"
                    + $"{string.Join('\n', seen.Select(pair => $"node {pair.Key} sees {JsonSerializer.Serialize(pair.Value)}"))}", cause);
        }
    }

    /// <summary>Waits until all nodes that are up name the same metadata leader.</summary>
    public async Task<int> MetadataLeaderAsync()
    {
        var leader = 0;
        await AwaitAllAsync(async _ =>
        {
            var images = await Task.WhenAll(Nodes.Where(node => node.IsUp).Select(node => node.ImageAsync()));
            leader = images[0].MetadataLeader;
            return leader > 0 && images.All(image => image.MetadataLeader == leader);
        }, "all name the same metadata leader");
        return leader;
    }

    /// <summary>Waits until all nodes that are up see the same cluster.</summary>
    public Task AwaitSameImagesAsync()
    {
        var first = Nodes.First(node => node.IsUp);
        return AwaitAllAsync(
            async node => JsonSerializer.Serialize(await node.ImageAsync()) == JsonSerializer.Serialize(await first.ImageAsync()),
            "all see the same");
    }

    /// <summary>Waits until these nodes are metadata voters, so that a minority of them may fail. Nodes become members before they become
    /// voters.</summary>
    public Task AwaitVotersAsync(params int[] ids)
    {
        IEnumerable<int> voters = [.. ids.Order()];
        return AwaitAllAsync(async node => voters.SequenceEqual(await node.VotersAsync()), $"the votes are with {string.Join(", ", ids)}");
    }

    /// <summary>Asserts that an action causes no metadata election. A busy machine has occasional unrelated elections, so the action is
    /// retried after one; an action that really causes an election does so on every attempt.</summary>
    /// <param name="act">Receives the number of earlier attempts.</param>
    public async Task AssertNoElectionAsync(Func<int, Task> act)
    {
        const int Rounds = 4;
        var epochs = new List<int> { await this[1].MetadataEpochAsync() };
        do
        {
            Assert.True(epochs.Count <= Rounds, $"each time there was an election, the epochs are {string.Join(", ", epochs)}");
            await act(epochs.Count - 1);
            epochs.Add(await this[1].MetadataEpochAsync());
        }
        while (epochs[^1] != epochs[^2]);
    }

    /// <summary>Waits until Akka.Cluster on every running node has these members, all reachable.</summary>
    public Task AwaitMembersAsync(params int[] ids)
    {
        IEnumerable<string> members = [.. ids.Select(id => this[id].AkkaAddress).Order(StringComparer.Ordinal)];
        return AwaitAllAsync(
            async node => members.SequenceEqual(await node.MembersAsync()), $"the members are {string.Join(", ", ids)} alone");
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes.Concat(_extraNodes))
        {
            await node.Process.DisposeAsync();
        }

        Conductor.Dispose();
        Links.Dispose();
        _folder.Dispose();
    }

    private void SetAcross(int[] ids, LinkFault fault)
    {
        foreach (var id in ids)
        {
            foreach (var other in Nodes.Select(node => node.Id).Except(ids))
            {
                SetFault(id, other, fault);
            }
        }
    }
}
