using System.Diagnostics;
using ActorBroker.Client;
using ActorBroker.MultiNode.Support;
using Xunit.Abstractions;

namespace ActorBroker.Node.Tests;

/// <summary>Restarts of all nodes. They need real processes, because the simulation replaces Akka.Cluster.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ColdStartTests(ITestOutputHelper output) : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorbroker-cold-");
    private readonly int[] _ports = [FreePorts.Take(), FreePorts.Take(), FreePorts.Take()];
    private readonly Dictionary<int, NodeProcess> _nodes = [];

    public void Dispose()
    {
        foreach (var (id, node) in _nodes)
        {
            output.WriteLine($"=== node {id}\n{string.Join('\n', node.Lines.TakeLast(40))}");
            node.Dispose();
        }

        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Nodes_become_ready_after_one_has_formed_a_cluster_while_its_join_was_in_flight()
    {
        await FoundAsync();
        await StopAsync("TERM", [1, 2, 3]);
        var one = Start(1);
        await one.AwaitLineAsync("Waiting for a node");
        await Task.Delay(TimeSpan.FromSeconds(5));    // it forms an Akka cluster
        one.Signal("STOP");
        var three = Start(3);
        await three.AwaitLineAsync("Waiting for a node");

        // The handshake advances by one message a turn, so node 1 receives the join only after node 3 has given it up.
        foreach (var seconds in (double[])[1.5, 7.5])
        {
            await RunAloneAsync(one, three, 1.5);
            await RunAloneAsync(three, one, seconds);
        }

        await RunAloneAsync(one, three, 1.5);
        three.Signal("CONT");
        await one.ReadyAsync();
        Start(2);
        await ReadyAsync();

        static Task RunAloneAsync(NodeProcess running, NodeProcess paused, double seconds)
        {
            paused.Signal("STOP");
            running.Signal("CONT");
            return Task.Delay(TimeSpan.FromSeconds(seconds));
        }
    }

    [Fact]
    public async Task Nodes_become_ready_with_any_order_gaps_and_pauses()
    {
        await FoundAsync();
        foreach (var seed in Enumerable.Range(Setting("COLD_START_SEED", 1), Setting("COLD_STARTS", 3)))
        {
            var (random, time, order) = (new Random(seed), Stopwatch.StartNew(), (int[])[1, 2, 3]);
            random.Shuffle(order);
            await StopAsync(random.Next(2) == 0 ? "TERM" : "KILL", order);

            // Every fifth start is slow enough for several nodes to form an Akka cluster.
            var delayMax = TimeSpan.FromSeconds(seed % 5 == 1 ? 8 : 2);
            random.Shuffle(order);
            var plans = Array.ConvertAll(order, id => (Id: id, Gap: Delay(), Running: 2 * Delay(), Paused: Delay()));
            output.WriteLine($"seed {seed}: {string.Join(", ", plans)}");
            List<Task> pauses = [];
            foreach (var (id, gap, running, paused) in plans)
            {
                await Task.Delay(pauses.Count == 0 ? TimeSpan.Zero : gap);
                pauses.Add(PauseAsync(Start(id), running, paused));
            }

            await Task.WhenAll(pauses);
            await ReadyAsync();
            output.WriteLine($"seed {seed}: stopped, started and ready in {time.Elapsed.TotalSeconds:0.0} s");

            TimeSpan Delay() => delayMax * random.NextDouble();
        }
    }

    private static int Setting(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), out var value) ? value : otherwise;

    private static async Task PauseAsync(NodeProcess node, TimeSpan after, TimeSpan duration)
    {
        await Task.Delay(after);
        node.Signal("STOP");
        await Task.Delay(duration);
        node.Signal("CONT");
    }

    private async Task FoundAsync()
    {
        Array.ForEach([1, 2, 3], id => Start(id));
        await _nodes[1].AwaitLineAsync("membership is now 1,2,3");
        using var admin = new BrokerAdmin((await ReadyAsync())[0]["kafka"]);
        await admin.CreateTopicAsync(new("orders", 3, 3));
    }

    private Task<Dictionary<string, string>[]> ReadyAsync() => Task.WhenAll(_nodes.Values.Select(node => node.ReadyAsync()));

    private async Task StopAsync(string signal, int[] order)
    {
        foreach (var id in order)
        {
            _nodes[id].Signal(signal);
            await _nodes[id].EndAsync();
        }
    }

    private NodeProcess Start(int id)
    {
        _nodes.GetValueOrDefault(id)?.Dispose();
        return _nodes[id] = NodeProcess.Start(
        [
            "--data", Path.Combine(_folder.FullName, $"node-{id}"), "--node-id", $"{id}", "--kafka-port", "0", "--http-port", "-1",
            "--akka-port", $"{_ports[id - 1]}",
            .. _ports.SelectMany(port => (string[])["--seed", $"akka.tcp://ActorBroker@127.0.0.1:{port}"]),
        ]);
    }
}
