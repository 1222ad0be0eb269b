using ActorBroker.Benchmarks.Cluster;
using ActorBroker.Benchmarks.Floor;

namespace ActorBroker.Benchmarks.Core;

/// <summary>Three nodes that flush before they acknowledge, on this machine's disk and on one as slow as a cloud's.</summary>
internal static class DurableLoads
{
    private const string Durable = "--loads replicated-durable --runs 2 --duration 4";

    public static async Task MeasureAsync(ProcessSet set)
    {
        using var slow = await SlowFlushes.PreloadAsync(delayMs: 2);
        var builds = await set.StartBuildsAsync(nodes: 3);
        List<Server> all =
        [
            .. builds, await set.StartFloorAsync("floor", FloorFlusher.PerPartition),
            await set.StartFloorAsync("floor with a shared log", FloorFlusher.SharedLog),
        ];
        await set.Tool.SuiteAsync(builds, "--loads replicated-clients --runs 3 --duration 5");
        await set.Tool.SuiteAsync(all, "--loads replicated-durable --runs 1 --duration 3");
        set.Record(await set.Tool.SuiteAsync(builds, "--loads replicated-clients --runs 2 --duration 4"), "", ProcessSet.Rate);
        set.Record(await set.Tool.SuiteAsync(all, Durable), "", ProcessSet.Rate, ProcessSet.Cpu, "p50Ms");
        foreach (var name in builds.Select(build => build.Name))
        {
            var durable = set.Metrics[$"replicated-durable: {ProcessSet.Rate}", name];
            set.Metrics.Add("before-ack over os", name, durable / set.Metrics[$"replicated-clients: {ProcessSet.Rate}", name]);
        }

        slow.Begin();
        set.Record(await set.Tool.SuiteAsync(all, Durable), ", 2 ms added to each fsync", ProcessSet.Rate, "p50Ms");
    }
}
