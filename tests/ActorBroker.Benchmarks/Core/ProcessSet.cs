using System.Diagnostics;
using System.Text.Json.Nodes;
using ActorBroker.Benchmarks.Cluster;
using ActorBroker.MultiNode.Support;

namespace ActorBroker.Benchmarks.Core;

/// <summary>A cluster under measurement.</summary>
/// <param name="Nodes">Null for the floor.</param>
internal sealed record Server(string Name, int Port, int[] ProcessIds, NodeFleet? Nodes = null)
{
    public string Address => $"127.0.0.1:{Port}";

    /// <summary>Of the suite's topics; null for the server's default.</summary>
    public string? FlushPolicy { get; private init; }

    public static IEnumerable<Server> ThereAndBack(List<Server> servers) => servers.Concat(Enumerable.Reverse(servers));

    /// <summary>The same processes, in the same column.</summary>
    public Server With(string flushPolicy) => this with { FlushPolicy = flushPolicy };
}

/// <summary>One set of fresh processes, which end when it is disposed.</summary>
/// <param name="builds">The folders of the published nodes.</param>
internal sealed class ProcessSet(string[] builds, Tool tool, Metrics metrics, CancellationToken end) : IDisposable
{
    public const string Rate = "requestsPerSecond", Cpu = "brokerCpuSecondsPerMillionRequests", Memory = "brokerPeakResidentMegabytes";

    private readonly List<NodeFleet> _fleets = [];
    private readonly List<Process> _floors = [];

    public string Folder { get; } = Directory.CreateTempSubdirectory("actorbroker-bench-").FullName;

    public Tool Tool => tool;

    public Metrics Metrics => metrics;

    public CancellationToken End => end;

    /// <summary>Starts a cluster of each build.</summary>
    /// <param name="settings">Called for each of them.</param>
    public async Task<List<Server>> StartBuildsAsync(int nodes, Func<string[]>? settings = null)
    {
        List<Server> servers = [];
        foreach (var build in builds)
        {
            // Deleted topics must free their page cache. A release without a trash would refuse the setting.
            var hasTrash = (await File.ReadAllBytesAsync($"{build}/ActorBroker.dll", end)).AsSpan().IndexOf("trash-retention"u8) >= 0;
            string[] trash = hasTrash ? ["broker.cluster.trash-retention=0s"] : [];
            var fleet = new NodeFleet(nodes, [.. trash, .. settings?.Invoke() ?? []], logs: null) { Program = build };
            _fleets.Add(fleet);
            await fleet.StartAsync(end);
            servers.Add(new Server(Path.GetFileName(build), fleet.KafkaPort(1), [.. fleet.Ids.Select(id => fleet[id].Id)], fleet));
        }

        return servers;
    }

    /// <param name="nodes">1 or 3.</param>
    public async Task<Server> StartFloorAsync(int nodes)
    {
        var (port, first) = (TakeConsecutivePorts(Floor.FloorNode.Ports), _floors.Count);
        string[][] arguments = nodes == 1 ? [[]] : [["0"], ["1"], ["2"]];
        foreach (var node in arguments)
        {
            var start = new ProcessStartInfo("dotnet", [typeof(Peer).Assembly.Location, "floor", $"{port}", .. node]);
            (start.RedirectStandardOutput, start.Environment["TMPDIR"]) = (true, Folder);
            _floors.Add(TestProcess.Start(start));
            _ = await _floors[^1].StandardOutput.ReadLineAsync(end) ?? throw new InvalidOperationException("the floor has not started");
        }

        return new Server("floor", port, [.. _floors.Skip(first).Select(process => process.Id)]);
    }

    /// <summary>Adds fields of the suite's runs to the figures, in rows named by the load, the variant and the field.</summary>
    public void Record(JsonNode[] runs, string variant, params string[] fields)
    {
        foreach (var (run, field) in from run in runs from field in fields where run[field] is not null select (run, field))
        {
            metrics.Add($"{run["load"]}{variant}: {field}", $"{run["broker"]}", (double)run[field]!);
        }
    }

    /// <summary>Ends all processes and deletes the nodes' data.</summary>
    public void Stop()
    {
        _fleets.ForEach(fleet => fleet.Dispose());
        foreach (var floor in _floors)
        {
            floor.Kill();
            floor.WaitForExit();
            floor.Dispose();
        }

        _fleets.Clear();
        _floors.Clear();
    }

    public void Dispose()
    {
        Stop();
        Directory.Delete(Folder, recursive: true);
    }

    private static int TakeConsecutivePorts(int count)
    {
        int[] ports = [.. Enumerable.Range(0, count).Select(_ => FreePorts.Take())];
        return ports[^1] - ports[0] == count - 1 ? ports[0] : TakeConsecutivePorts(count);
    }
}
