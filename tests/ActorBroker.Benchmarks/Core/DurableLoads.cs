using ActorBroker.Benchmarks.Cluster;

namespace ActorBroker.Benchmarks.Core;

/// <summary>What flushing costs, and its goals. The first build runs with its defaults. The others are releases that do not flush by
/// default: they get topics with <c>before-ack</c> where the first one flushes, and their defaults where it does not.</summary>
internal sealed class DurableLoads(ProcessSet set)
{
    private const string Clients = "replicated-clients", SlowDisk = ", 2 ms added to each flush";
    private const string SingleSize = "--duration 2 --scale 0.4", ReplicatedSize = "--duration 3";

    private static readonly Goal OverFlushingRelease = Goal.AtLeast(3), OverFloor = Goal.AtLeast(0.65), OverDisk = Goal.AtLeast(0.8);
    private static readonly Goal NoLowerRate = Goal.AtLeast(1), NoHigherLatency = Goal.AtMost(1);
    private static readonly Goal TailMs = Goal.AtMost(10) with { Text = "under 10, or the next row" };
    private static readonly Goal TailOverFloor = Goal.AtMost(1.5) with { Text = "at most 1.5, or the row above" };

    public async Task MeasureAsync()
    {
        await MeasureThreeNodesAsync();
        set.Stop();
        await MeasureOneNodeAsync();
    }

    /// <summary>The runs have the suite's full length, because each has a new topic, whose replicas first flush their new files.</summary>
    public async Task MeasureFlushedClientsAsync()
    {
        using var slow = await SlowFlushes.PreloadAsync(delayMs: 2);
        var builds = await set.StartBuildsAsync(nodes: 3);
        var floor = await set.StartFloorAsync(nodes: 3);
        List<Server> flushing = [.. Flushing(builds), floor];

        // The JIT compiler needs about 15 s of load, and a node creates its shared log only after some flushes.
        await set.Tool.SuiteAsync(Flushing(builds), $"--loads {Clients} --runs 1 --duration 20");
        await set.Tool.SuiteAsync([floor], $"--loads {Clients} --runs 1 --duration 2");
        await WarnWithoutSharedLogAsync(builds[0]);

        set.Record(await set.Tool.SuiteAsync(flushing, $"--loads {Clients} --runs 1"), "", ProcessSet.Rate, ProcessSet.Cpu, "p50Ms");
        Compare($"{Clients}: {ProcessSet.Rate}", Flushing(builds), OverFlushingRelease);
        Compare($"{Clients}: {ProcessSet.Rate}", [builds[0], floor], OverFloor);

        slow.Begin();
        set.Record(await set.Tool.SuiteAsync(flushing, $"--loads {Clients} --runs 1"), SlowDisk, ProcessSet.Rate, "p50Ms");
        Compare($"{Clients}{SlowDisk}: {ProcessSet.Rate}", Flushing(builds), OverFlushingRelease);
        slow.End();
    }

    private static List<Server> Flushing(List<Server> builds) => [builds[0], .. builds.Skip(1).Select(each => each.With("before-ack"))];

    private async Task MeasureThreeNodesAsync()
    {
        var builds = await set.StartBuildsAsync(nodes: 3);
        var floor = await set.StartFloorAsync(nodes: 3);
        List<Server> unflushed = [builds[0].With("os"), .. builds.Skip(1)];
        await set.Tool.SuiteAsync(builds, $"--loads {Clients} --runs 2");
        await set.Tool.SuiteAsync([floor], $"--loads {Clients} --runs 1 --duration 2");

        Compare(await RecordAsync(unflushed, Clients, ", os", ReplicatedSize, ProcessSet.Rate, ProcessSet.Cpu), builds, NoLowerRate);
        Compare(await RecordAsync(builds, "replicated-acks-1", "", ReplicatedSize, ProcessSet.Rate, ProcessSet.Cpu), builds, NoLowerRate);
        await MeasureTailAsync(builds[0], floor);
        await new FullSpeedLoad(set, builds[0]).MeasureAsync(OverDisk);
    }

    private async Task MeasureTailAsync(Server build, Server floor)
    {
        const string Row = $"{ReplicatedLoads.UsedTopic}: p99Ms";
        await set.Tool.SuiteAsync([build], "--loads replicated-end-to-end --runs 1 --duration 4");
        await new ReplicatedLoads(set).MeasureUsedTopicAsync([build, floor]);
        set.Metrics.Judge(Row, set.Metrics[Row, build.Name], TailMs);
        Compare(Row, [build, floor], TailOverFloor);
    }

    private async Task MeasureOneNodeAsync()
    {
        const string AcksAll = "many-clients-acks-all";
        var builds = await set.StartBuildsAsync(nodes: 1);
        List<Server> flushing = [.. Flushing(builds), await set.StartFloorAsync(nodes: 1)];
        await set.Tool.SuiteAsync(builds, $"--loads requests,large-batches,many-clients --runs 1 {SingleSize}");
        await set.Tool.SuiteAsync(flushing, $"--loads {AcksAll} --runs 1 {SingleSize}");
        await WarnWithoutSharedLogAsync(builds[0]);

        var row = await RecordAsync(flushing, AcksAll, ", flushed", SingleSize, ProcessSet.Rate, ProcessSet.Cpu, "p50Ms");
        Compare(row, Flushing(builds), OverFlushingRelease);
        Compare(await RecordAsync(builds, "many-clients", "", SingleSize, ProcessSet.Rate, ProcessSet.Cpu), builds, NoLowerRate);
        Compare(await RecordAsync(builds, "requests", "", SingleSize, ProcessSet.Rate, ProcessSet.Cpu), builds, NoLowerRate);
        Compare(await RecordAsync(builds, "large-batches", "", SingleSize, "megabytesPerSecond"), builds, NoLowerRate);
        Compare(await RecordAsync(builds, "end-to-end", "", "--duration 2", "p50Ms", "p99Ms"), builds, NoHigherLatency);
        await new FullSpeedLoad(set, builds[0]).MeasureAsync(OverDisk);
    }

    /// <returns>The row of the first field.</returns>
    private async Task<string> RecordAsync(List<Server> servers, string load, string variant, string size, params string[] fields)
    {
        set.Record(await set.Tool.SuiteAsync(servers, $"--loads {load} --runs 2 {size}"), variant, fields);
        return $"{load}{variant}: {fields[0]}";
    }

    /// <summary>Judges the ratio of the first server's result to that of each other one.</summary>
    private void Compare(string row, List<Server> servers, Goal goal)
    {
        foreach (var other in servers.Skip(1))
        {
            var name = other.FlushPolicy is { } policy ? $"{other.Name} with {policy}" : other.Name;
            set.Metrics.Judge($"{row}, over {name}", set.Metrics[row, servers[0].Name] / set.Metrics[row, other.Name], goal);
        }
    }

    private static async Task WarnWithoutSharedLogAsync(Server build)
    {
        foreach (var id in build.Nodes!.Ids.Where(id => !File.Exists(Path.Combine(build.Nodes.DataOf(id), "shared.log"))))
        {
            await Console.Error.WriteLineAsync($"warning: {build.Name}: node {id} has no shared log after the warm-up");
        }
    }
}
