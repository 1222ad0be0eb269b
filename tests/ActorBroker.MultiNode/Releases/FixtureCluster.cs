using System.Globalization;
using System.Text.RegularExpressions;
using ActorBroker.Client;
using ActorBroker.MultiNode.Conducting;
using ActorBroker.MultiNode.Support;
using Akka.Actor;
using Xunit.Abstractions;

namespace ActorBroker.MultiNode.Releases;

/// <summary>Three node programs that keep all their files in one folder, which can be moved.</summary>
/// <remarks>Linux only.</remarks>
internal sealed class FixtureCluster : IAsyncDisposable
{
    public static readonly int[] Ids = [1, 2, 3];

    /// <summary>A table holds absolute paths, and this one leads to the folder wherever it is unpacked.</summary>
    private const string PortableRoot = "/proc/self/cwd";

    private readonly GuardedFolder _scratch = new();
    private readonly Dictionary<int, Node> _nodes = [];
    private readonly ActorSystem _system;

    private FixtureCluster()
    {
        Folder = Directory.CreateDirectory(Path.Combine(_scratch.Path, "cluster")).FullName;
        foreach (var id in Ids)
        {
            _nodes[id] = new Node(FreePorts.Take(), FreePorts.Take(), FreePorts.Take(), NewProcess($"node-{id}"));
        }

        var contactPoints = string.Join(", ", _nodes.Values.Select(node => $"\"127.0.0.1:{node.KafkaPort}\""));
        _system = ActorSystem.Create("application", $"akka.loglevel = ERROR, actorbroker.client.contact-points = [{contactPoints}]");
        Admin = new BrokerAdmin(Bootstrap);
    }

    /// <summary>The working directory of all programs.</summary>
    public string Folder { get; }

    public BrokerClient Client => BrokerClient.Get(_system);

    public BrokerAdmin Admin { get; }

    /// <summary>The address of node 1's HTTP port.</summary>
    public string Http => $"http://127.0.0.1:{_nodes[1].HttpPort}";

    private string Bootstrap => $"127.0.0.1:{_nodes[1].KafkaPort}";

    public MultiNodeProcess this[int id] => _nodes[id].Process;

    /// <summary>On failure, writes the last lines of each node's output to the test output.</summary>
    public static async Task RunAsync(ITestOutputHelper output, Func<FixtureCluster, Task> spec)
    {
        await using var cluster = new FixtureCluster();
        try
        {
            await spec(cluster);
        }
        catch
        {
            Array.ForEach(Ids, id => output.WriteLine($"=== node {id}\n{cluster[id].Tail()}"));
            throw;
        }
    }

    public static async Task AwaitAsync(Func<Task<bool>> condition, string what)
    {
        using var timeLimit = new CancellationTokenSource(Cluster.TimeLimit);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(200));
        while (!await condition())
        {
            Assert.False(timeLimit.IsCancellationRequested, $"{what}: not so after {Cluster.TimeLimit.TotalSeconds} s");
            await timer.WaitForNextTickAsync();
        }
    }

    public string DataFolderOf(int id) => Path.Combine(Folder, $"node-{id}");

    public int FormatOf(int id) =>
        Regex.Match(File.ReadAllText(Path.Combine(DataFolderOf(id), "node.properties")), @"format=(\d+)") is { Success: true } found
            ? int.Parse(found.Groups[1].ValueSpan, CultureInfo.InvariantCulture)
            : 0;

    /// <summary>The nodes' former ports may belong to another test now, so the files that list them get the present ones.</summary>
    public void Unpack(string fixture)
    {
        Fixtures.Unpack(fixture, Folder);
        foreach (var id in Ids)
        {
            File.WriteAllLines(
                Path.Combine(DataFolderOf(id), "cluster.peers"), Ids.Except([id]).Select(peer => $"{peer} {AkkaAddressOf(peer)}"));
        }
    }

    public void Launch(int id, string program)
    {
        var (node, config) = (_nodes[id], Path.Combine(_scratch.Path, $"node-{id}.hocon"));
        File.WriteAllText(config, $$"""
            broker {
              node-id = {{id}}, data-dir = node-{{id}}, kafka.port = {{node.KafkaPort}}, http.port = {{node.HttpPort}}
              groups { offsets-retention = 3650d, offsets-partitions = 2 }
              transactions.state-partitions = 2, cluster.trash-retention = 3650d
              object-store.url = "{{PortableRoot}}/bucket", storage.retention-check-interval = 500ms
            }
            akka.remote.dot-netty.tcp.port = {{node.AkkaPort}}
            akka.cluster.seed-nodes = [{{string.Join(", ", Ids.Select(seed => $"\"{AkkaAddressOf(seed)}\""))}}]
            """);
        Directory.CreateDirectory(Path.Combine(Folder, "bucket"));
        node.Process.ProgramOverride = [program, "--config", config];
        node.Process.Start();
    }

    /// <summary>Starts these nodes, and waits until they serve clients.</summary>
    public async Task StartAsync(string program, params int[] ids)
    {
        Array.ForEach(ids, id => Launch(id, program));
        foreach (var id in ids)
        {
            await AwaitAsync(() => Task.FromResult(IsReady(id)), $"node {id} serves clients");
        }
    }

    public async Task StopAsync(params int[] ids)
    {
        foreach (var id in ids)
        {
            Assert.Equal(0, await this[id].StopAsync());
        }
    }

    public Task AwaitVotersAsync() => AwaitAsync(
        async () => (await Admin.DescribeQuorumAsync()).Members.Count(member => member.IsVoter) == Ids.Length, "all nodes vote");

    /// <summary>Runs this version's tool, and asserts that it succeeds.</summary>
    public Task<string> RunToolAsync(params string[] words) => RunAsync(Tool.Command, words);

    /// <param name="program">A tool's .dll, after any options of <c>dotnet exec</c>.</param>
    public async Task<string> RunAsync(string[] program, params string[] words)
    {
        await using var tool = NewProcess("tool");
        tool.ProgramOverride = [.. program, .. words, "--bootstrap", Bootstrap];
        tool.Start();
        var exitCode = await tool.EndAsync(Cluster.TimeLimit);
        Assert.True(exitCode == 0, $"`{string.Join(' ', words)}` exited with {exitCode}:\n{tool.Tail()}");
        return tool.Tail();
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _nodes.Values)
        {
            await node.Process.DisposeAsync();
        }

        Admin.Dispose();
        await _system.Terminate();
        _system.Dispose();
        _scratch.Dispose();
    }

    private bool IsReady(int id)
    {
        Assert.True(this[id].IsRunning, $"node {id} has ended");
        return this[id].Tail(int.MaxValue).Split("--- process")[^1].Contains("ready node=", StringComparison.Ordinal);
    }

    private string AkkaAddressOf(int id) => $"akka.tcp://ActorBroker@127.0.0.1:{_nodes[id].AkkaPort}";

    private MultiNodeProcess NewProcess(string role) =>
        new(role, assembly: "", [], Path.Combine(_scratch.Path, $"{role}.log")) { WorkingDirectory = Folder };

    private sealed record Node(int KafkaPort, int AkkaPort, int HttpPort, MultiNodeProcess Process);
}
