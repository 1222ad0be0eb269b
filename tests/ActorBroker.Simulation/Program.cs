using ActorBroker.Simulation.Generators;
using ActorBroker.Simulation.Scripts;
using ActorBroker.Simulation.Workload;
using ActorBroker.Simulation.World;

namespace ActorBroker.Simulation;

/// <summary>Runs deterministic simulations of a cluster, one per seed.</summary>
internal static class Program
{
    private const int ExitFound = 1;
    private const int ExitUsage = 2;

    private static string Usage => $"""
        usage: ActorBroker.Simulation [OPTION VALUE]... [--then [OPTION VALUE]...]...
          --scenario  a generator: settings, files, upgrade, undo, erase, power, applications, defaults or swarm.
                      All workloads under random faults: faults (the default) or tiered.
                      On 3 nodes or more also {string.Join(", ", Scenarios.Keys)}
          --script    runs the scripts in this file instead
          --seed      of the first run (1, or a script's own); each further run has the next
          --runs      the number of seeds (1); settings and files make many scripts of each
          --part      I/N: only every Nth run, beginning with number I
          --seconds   of real time, after which no further run begins
          --shrink    off prints a failed script as it is
          --expected  off treats a generator's expected failures as new ones
          --nodes     of the cluster, 1 to 7 (3); for the scenario growth, 6 to 50. Generators and scripts choose their own
          --minutes   of virtual time with faults, for faults and tiered (1)
          --trace     writes all that happens to this file; of several runs, the last
          --logs      writes the faults and the log lines of each run that has problems to SEED-HASH.log in this folder
          --lie       injects a bug into faults or tiered, and stops when a checker has found it:
                      {string.Join(", ", Enum.GetNames<InjectedBug>().Skip(1))}
          --then      begins another set of options, which runs in the same process
        """;

    /// <summary>The scenarios that are not scripts.</summary>
    private static readonly Dictionary<string, Func<int, int, Trace, IScenario>> Scenarios = new()
    {
        ["time-limits"] = (seed, nodes, trace) => new TimeLimits(seed, nodes, trace),
        ["growth"] = (seed, nodes, trace) => new ClusterGrowth(seed, nodes, trace),
        ["hot-partitions"] = (seed, nodes, trace) => new HotPartitions(seed, Math.Max(nodes, 12), trace, TimeSpan.FromMinutes(2)),
        ["hot-partitions-short"] = (seed, nodes, trace) => new HotPartitions(seed, Math.Max(nodes, 12), trace, TimeSpan.FromSeconds(24)),
        ["uneven-disks"] = (seed, nodes, trace) => new UnevenDisks(seed, Math.Max(nodes, 6), trace),
        ["small-disks"] = (seed, _, trace) => new SmallDisks(seed, trace),
        ["slow-disks"] = (seed, nodes, trace) => new SlowDisks(seed, nodes, trace),
        ["hung-disks"] = (seed, nodes, trace) => new HungDisks(seed, nodes, trace),
        ["mixed-ranks"] = (seed, nodes, trace) => new MixedRanks(seed, nodes, trace),
        ["slow-leaders"] = (seed, nodes, trace) => new SlowLeaders(seed, nodes, trace),
        ["full-disks"] = (seed, nodes, trace) => new FullDisks(seed, nodes, trace),
        ["idle-replicas"] = (seed, nodes, trace) => new IdleReplicas(seed, nodes, trace),
        ["missed-changes"] = (seed, nodes, trace) => new MissedChanges(seed, nodes, trace),
        ["impatient-operator"] = (seed, nodes, trace) => new ImpatientOperator(seed, nodes, trace),
        ["lost-records"] = (seed, nodes, trace) => new LostRecords(seed, Math.Max(nodes, 5), trace),
        ["hot-path"] = (seed, _, trace) => new HotPath(seed, trace),
        ["slow-opens"] = (seed, nodes, trace) => new SlowOpens(seed, nodes, trace),
        ["validated-topics"] = (seed, nodes, trace) => new ValidatedTopics(seed, nodes, trace),
        ["delete-records"] = (seed, nodes, trace) => new RecordDeletions(seed, nodes, trace),
        ["tables"] = (seed, nodes, trace) => new TableWriters(seed, nodes, trace) { IsTiered = true },
        ["sink-tasks"] = (seed, nodes, trace) => new SinkTasks(seed, nodes, trace),
        ["sink-outages"] = (seed, nodes, trace) => new SinkOutages(seed, nodes, trace) { IsTiered = true },
        ["share-groups"] = (seed, nodes, trace) => new ShareGroups(seed, nodes, trace),
        ["linked-clusters"] = (seed, nodes, trace) => new LinkedClusters(seed, nodes, trace),
        ["restore"] = (seed, nodes, trace) => new ClusterRestores(seed, nodes, trace) { IsTiered = true },
        ["tiered-links"] = (seed, nodes, trace) => new LinkedClusters(seed, nodes, trace) { IsTiered = true },
        ["tiered-shares"] = (seed, nodes, trace) => new ShareGroups(seed, nodes, trace) { IsTiered = true },
        ["tiered-deletions"] = (seed, nodes, trace) => new RecordDeletions(seed, nodes, trace) { IsTiered = true },
        ["clock-jumps"] = (seed, nodes, trace) => new ClockJumps(seed, nodes, trace),
        ["tiered-clock-jumps"] = (seed, nodes, trace) => new ClockJumps(seed, nodes, trace) { IsTiered = true },
        ["keys"] = (seed, nodes, trace) => new KeyVersions(seed, nodes, trace),
        ["tiered-keys"] = (seed, nodes, trace) => new KeyVersions(seed, nodes, trace) { IsTiered = true },
        ["stale-markers"] = (seed, nodes, trace) => new StaleMarkers(seed, nodes, trace),
        ["damaged-metadata"] = (seed, nodes, trace) => new DamagedMetadataLogs(seed, nodes, trace),
        ["controller-failure"] = (seed, nodes, trace) => new ControllerFailure(seed, nodes, trace),
        ["shard-failures"] = (seed, nodes, trace) => new ShardFailures(seed, nodes, trace),
        ["actor-failures"] = (seed, nodes, trace) => new ActorFailures(seed, nodes, trace),
        ["reused-addresses"] = (seed, nodes, trace) => new ReusedAddresses(seed, nodes, trace),
        ["stale-names"] = (seed, nodes, trace) => new StaleNames(seed, nodes, trace),
        ["fast-failover"] = (seed, nodes, trace) => new FastFailover(seed, Math.Max(nodes, 3), trace),
        ["broken-links"] = (seed, nodes, trace) => new BrokenLinks(seed, Math.Max(nodes, 5), trace),
        ["chained-nodes"] = (seed, _, trace) => new ChainedNodes(seed, trace),
        ["long-timeouts"] = (seed, nodes, trace) => new LongTimeouts(seed, nodes, trace),
        ["admin-failover"] = (seed, nodes, trace) => new AdminFailover(seed, nodes, trace),
    };

    public static int Main(string[] args)
    {
        List<List<string>> parts = [[]];
        foreach (var argument in args)
        {
            if (argument == "--then") parts.Add([]);
            else parts[^1].Add(argument);
        }

        if (args.Contains("--help"))
        {
            Console.WriteLine(Usage);
            return 0;
        }

        // Determinism depends on a thread pool with one thread: see VirtualWorld.
        if (!ThreadPool.SetMinThreads(1, 1) || !ThreadPool.SetMaxThreads(1, 1))
        {
            throw new InvalidOperationException("The thread pool cannot be told to have one thread.");
        }

        RuntimeState.FixHashes();
        try
        {
            return parts.ConvertAll(part => new Options(part)).Sum(Run) == 0 ? 0 : ExitFound;
        }
        catch (Exception invalid) when (invalid is ScriptException or IOException or UnauthorizedAccessException)
        {
            Console.Error.WriteLine($"error: {invalid.Message}");
            return ExitUsage;
        }
    }

    /// <returns>The number of failures.</returns>
    private static int Run(Options options)
    {
        var runner = new Runner(options);
        return options.Text("--script") is { } path ? runner.RunStored(path) : options.Scenario switch
        {
            "settings" => runner.RunGenerated(SettingsGenerator.Generate),
            "files" => runner.RunGenerated(FileGenerator.Generate),
            "upgrade" => runner.RunGenerated(UpgradeGenerator.Generate),
            "erase" => runner.RunGenerated(seed => [ErasureGenerator.Generate(seed)]),
            "power" => runner.RunGenerated(seed => [PowerGenerator.Generate(seed)], statesOf: PowerGenerator.StatesOf),
            "undo" => runner.RunGenerated(seed => [UndoGenerator.Generate(seed)]),
            "applications" => runner.RunGenerated(seed => [ApplicationGenerator.Generate(seed)]),
            "defaults" => runner.RunGenerated(seed => [ApplicationGenerator.WithDefaults(seed)]),
            "swarm" => runner.RunGenerated(seed => [SwarmGenerator.Generate(seed)], new PairCoverage()),
            "faults" or "tiered" => runner.RunFullLoad(isTiered: options.Scenario == "tiered"),
            var name => runner.RunScenario(Scenarios.GetValueOrDefault(name) ?? throw options.Invalid("--scenario", "listed by --help")),
        };
    }
}
