using ActorBroker.Benchmarks.Native;

namespace ActorBroker.Benchmarks.Core;

/// <summary>Three nodes with three replicas, acks=all and their defaults: throughput, latency, light load, and the warm-up after a
/// restart.</summary>
internal sealed class ReplicatedLoads(ProcessSet set)
{
    public const string UsedTopic = "replicated-end-to-end, used topic";

    private const string Clients = "bench produce --topic used-63 --acks all --batch-size 1 --connections 21 --in-flight 1";
    private const string Latency = "bench latency --topic used-16 --acks all --in-flight 100 --rate 10000";
    private const int LightRecords = 8000;

    public async Task MeasureAsync()
    {
        var builds = await set.StartBuildsAsync(nodes: 3);
        List<Server> all = [.. builds, await set.StartFloorAsync(nodes: 3)];
        await set.Tool.SuiteAsync(builds, "--loads replicated-clients --runs 3 --duration 4");
        await set.Tool.SuiteAsync(all, "--loads replicated-clients,replicated-end-to-end --runs 1 --duration 5");
        var clients = await set.Tool.SuiteAsync(all, "--loads replicated-clients --runs 4 --duration 4");
        set.Record(clients, "", ProcessSet.Rate, ProcessSet.Cpu, "p50Ms", ProcessSet.Memory);
        await MeasureUsedTopicAsync(all);
        var fresh = await set.Tool.SuiteAsync(all, "--loads replicated-end-to-end --runs 2 --duration 5");
        set.Record(fresh, ", new topic", "p50Ms", "p99Ms", ProcessSet.Cpu);
        set.Record(await set.Tool.SuiteAsync(all, "--loads replicated-light --runs 1 --duration 5"), "", "p50Ms", ProcessSet.Cpu);
        await MeasureLightLoadAsync(builds);
        foreach (var build in builds)
        {
            await MeasureRestartAsync(build);
        }
    }

    /// <summary>The latency of 10,000 records/s in a topic whose replicas are active.</summary>
    public async Task MeasureUsedTopicAsync(List<Server> servers)
    {
        foreach (var server in servers)
        {
            await set.Tool.RunAsync($"topics create used-16 --partitions 16 --replication-factor 3 -b {server.Address}");
        }

        foreach (var server in Server.ThereAndBack(servers))
        {
            // The first run warms up the tool.
            foreach (var run in (await set.Tool.RunAsync($"{Latency} --runs 3 --duration 2 -b {server.Address}")).Skip(1))
            {
                set.Metrics.Add($"{UsedTopic}: p50Ms", server.Name, (double)run["p50Ms"]!);
                set.Metrics.Add($"{UsedTopic}: p99Ms", server.Name, (double)run["p99Ms"]!);
            }
        }
    }

    private static double CpuMicroseconds(Server server) => server.Nodes!.Ids.Sum(id => server.Nodes[id].Cpu.TotalMicroseconds);

    private async Task MeasureLightLoadAsync(List<Server> builds)
    {
        if (await Rdkafka.CompileAsync() is not { } client) return;
        await Task.WhenAll(builds.Select(build => client.LightAsync(build.Address, "used-16", partitions: 16, LightRecords)));
        foreach (var build in Server.ThereAndBack(builds))
        {
            var before = CpuMicroseconds(build);
            var latencies = await client.LightAsync(build.Address, "used-16", partitions: 16, LightRecords);
            set.Metrics.Add("librdkafka at 1,000/s: CPU µs per record", build.Name, (CpuMicroseconds(build) - before) / LightRecords);
            set.Metrics.Add("librdkafka at 1,000/s: p50Ms", build.Name, latencies[0]);
            set.Metrics.Add("librdkafka at 1,000/s: p99Ms", build.Name, latencies[1]);
        }
    }

    /// <summary>Leaves the cluster stopped, so that its warm-up does not disturb the next one.</summary>
    private async Task MeasureRestartAsync(Server build)
    {
        var nodes = build.Nodes!;
        await nodes.CreateTopicAsync(1, "used-63", 63, set.End, replicas: 3);
        await nodes.OnlineAsync(1, "used-63", 63, set.End);
        await set.Tool.RunAsync($"{Clients} --duration 1 -b {build.Address}");
        var steady = await RateAsync();
        await Task.WhenAll(nodes.Ids.Select(id => nodes[id].TerminateAsync(set.End)));
        await nodes.StartAsync(set.End);
        await nodes.OnlineAsync(1, "used-63", 63, set.End);
        set.Metrics.Add("the first 4 s after a restart, over the rate before it", build.Name, await RateAsync() / steady);
        await Task.WhenAll(nodes.Ids.Select(id => nodes[id].KillAsync(set.End)));

        async Task<double> RateAsync() => await set.Tool.RunAsync($"{Clients} --duration 4 -b {build.Address}") is [var run]
            ? (double)run[ProcessSet.Rate]!
            : double.NaN;
    }
}
