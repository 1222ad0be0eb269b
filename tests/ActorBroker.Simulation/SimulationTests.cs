using ActorBroker.Simulation.Workload;
using Xunit.Abstractions;
using static ActorBroker.Simulation.SimulationProcess;

namespace ActorBroker.Simulation;

/// <summary>Fixed seeds of all workloads under random faults.</summary>
public sealed class SimulationTests(ITestOutputHelper output)
{
    /// <summary>Afterwards, the topic's replicas use the shared log.</summary>
    private const string Enrolled = "; topic a; write a; write a; write a; write a; wait 1";

    /// <summary>Each injected bug, with the first seed that reveals it. After a code change, a later seed may be needed.</summary>
    private static readonly (InjectedBug Bug, int Nodes, int FirstSeed)[] InjectedBugs =
    [
        (InjectedBug.UnflushedRecords, 1, 1), (InjectedBug.UnflushedRecords, 3, 2), (InjectedBug.UnflushedVotes, 3, 2),
        (InjectedBug.ForgottenEpochs, 3, 4),
        (InjectedBug.CutLogs, 3, 1), (InjectedBug.EarlyAcknowledgements, 3, 1), (InjectedBug.StaleLeaders, 3, 2),
        (InjectedBug.EarlyTombstones, 3, 4),
        (InjectedBug.ForgottenCommits, 3, 1), (InjectedBug.DirtyReads, 3, 1), (InjectedBug.UnstableEnds, 3, 1),
        (InjectedBug.EarlyRevocations, 3, 1),
        (InjectedBug.ForgottenPositions, 3, 1), (InjectedBug.ForgottenDelays, 1, 1),
    ];

    /// <summary>The bugs that random faults do not reach, each with a script that reveals it, from the settings of its
    /// cluster on.</summary>
    private static readonly Dictionary<InjectedBug, string> ScriptedBugs = new()
    {
        [InjectedBug.EarlyPurges] = "; topic a; write a; mistake a; wait 2",
        [InjectedBug.UnfinishedErasures] = "; topic a key.index=true; write a shape=many; erase a; check; erase a key=k2",
        [InjectedBug.ForgottenAlarms] = "broker.log.flush-policy=os; topic a; write a; cut-power *",
        [InjectedBug.MisplacedAlarms] = "broker.log.flush-policy=os; topic a; write a; cut-power *",
        [InjectedBug.UnflushedSharedLog] = $"{Enrolled}; write a; cut-power *",
        [InjectedBug.UnflushedReclaiming] = $"{Enrolled}; write a; wait 65; cut-power *",
        [InjectedBug.UnflushedReplay] = $"{Enrolled}; write a; cut-power *; start *; cut-power *",
        [InjectedBug.UnwipedSharedLog] = $"{Enrolled}; write a shape=many; erase a by=key",
    };

    [Fact]
    public async Task Fixed_seeds_find_no_fault_and_keep_the_start_up_and_failover_limits()
    {
        string[] runs =
        [
            "--seed 4 --runs 2 --minutes 0.3", "--seed 1 --nodes 1 --minutes 0.3",
            "--scenario time-limits --runs 3", "--scenario time-limits --nodes 5",
        ];

        var (exitCode, lines) = await RunAsync(output, runs);

        Assert.Equal(0, exitCode);
        Assert.Equal(7, lines.Count(IsWithoutProblems));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_seed_gives_the_same_run_in_every_process()
    {
        const string Three = "--seed 1 --runs 3 --minutes 0.3";
        var (one, other) = (await RunAsync(output, Three), await RunAsync(output, Three));

        Assert.Equal((0, 0), (one.ExitCode, other.ExitCode));
        Assert.Equal(one.Lines, other.Lines);
        Assert.Equal(3, one.Lines.Select(line => line.Split("hash ")[1].Split(':')[0]).Distinct().Count());
        Assert.Equal(3, other.Lines.Count(IsWithoutProblems));
    }

    [Theory]
    [Trait(Tier.Name, Tier.Integration)]
    [InlineData("faults", 18)]
    [InlineData("tiered", 4)]
    public async Task More_seeds_find_no_fault(string scenario, int seeds)
    {
        var (exitCode, lines) = await RunAsync(output, $"--scenario {scenario} --seed 100 --runs {seeds} --minutes 0.5");

        Assert.Equal((0, seeds), (exitCode, lines.Count(IsWithoutProblems)));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Each_injected_fault_is_found()
    {
        var (exitCode, lines) = await RunAsync(
            output,
            [.. InjectedBugs.Select(each => $"--lie {each.Bug} --nodes {each.Nodes} --seed {each.FirstSeed} --minutes 0.5 --runs 100")]);

        Assert.Equal(1, exitCode);
        var unscripted = Enum.GetValues<InjectedBug>().Except([InjectedBug.None, .. ScriptedBugs.Keys]);
        Assert.Equal(unscripted, InjectedBugs.Select(each => each.Bug).Distinct());
        Assert.All(InjectedBugs, each => Assert.Contains(
            lines, line => line.StartsWith($"{each.Bug} on {each.Nodes},", StringComparison.Ordinal) && !IsWithoutProblems(line)));
    }

    [Theory]
    [InlineData(nameof(InjectedBug.EarlyPurges), "early-purges")]
    [InlineData(nameof(InjectedBug.UnfinishedErasures), "unfinished-erasures")]
    [InlineData(nameof(InjectedBug.ForgottenAlarms), "forgotten-alarms")]
    [InlineData(nameof(InjectedBug.MisplacedAlarms), "misplaced-alarms")]
    [InlineData(nameof(InjectedBug.UnflushedSharedLog), "unflushed-shared-log")]
    [InlineData(nameof(InjectedBug.UnflushedReclaiming), "unflushed-reclaiming")]
    [InlineData(nameof(InjectedBug.UnflushedReplay), "unflushed-replay")]
    [InlineData(nameof(InjectedBug.UnwipedSharedLog), "unwiped-shared-log")]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task A_script_passes_without_its_injected_bug_and_fails_with_it(string bug, string option)
    {
        Assert.Equal((0, 1), (await ExitCodeAsync(""), await ExitCodeAsync($"bug={option}")));

        async Task<int> ExitCodeAsync(string injection)
        {
            var script = $"cluster 3 {injection} {ScriptedBugs[Enum.Parse<InjectedBug>(bug)]}";
            await File.WriteAllTextAsync(Path.Combine(AppContext.BaseDirectory, $"{option}.txt"), script);
            return (await RunAsync(output, $"--script {option}.txt --shrink off")).ExitCode;
        }
    }
}
