using ActorBroker.Simulation.Workload;
using Xunit.Abstractions;
using static ActorBroker.Simulation.SimulationProcess;

namespace ActorBroker.Simulation;

/// <summary>Fixed seeds of the mixed simulation.</summary>
public sealed class SimulationTests(ITestOutputHelper output)
{
    /// <summary>Every seed that has ever found a fault, with the options of that run. Add to it, and never remove.</summary>
    private static readonly string[] FailedBefore =
    [
        "--seed 142", "--seed 1063", "--scenario tiered --minutes 0.5 --seed 105", "--scenario tiered --minutes 0.2 --seed 5420300",
        "--scenario tiered --minutes 0.2 --seed 7106600", "--scenario tiered --minutes 0.2 --seed 7109601", "--seed 7704010",
        "--minutes 0.5 --seed 323", "--minutes 0.5 --seed 100039", "--minutes 0.5 --seed 12",
        "--minutes 0.5 --seed 251138", "--minutes 0.5 --seed 251181", "--minutes 0.5 --seed 261045", "--minutes 0.5 --seed 321075",
        "--minutes 0.5 --seed 330101", "--minutes 0.5 --seed 340003", "--minutes 0.5 --seed 9600053",
        "--minutes 0.5 --seed 9810199", "--minutes 0.5 --seed 9820043", "--minutes 0.5 --seed 9810645", "--minutes 0.5 --seed 9930127",
        "--minutes 0.5 --seed 9941619",
        .. ((int[])[5500574, 5500575, 5500605, 5500635]).Select(seed => $"--scenario idle-replicas --seed {seed}"),
    ];

    /// <summary>Each injected bug, with the first seed that reveals it. After a code change, a later seed may be needed.</summary>
    private static readonly (InjectedBug Bug, int Nodes, int FirstSeed)[] InjectedBugs =
    [
        (InjectedBug.UnflushedRecords, 1, 2), (InjectedBug.UnflushedRecords, 3, 3), (InjectedBug.UnflushedVotes, 3, 4),
        (InjectedBug.ForgottenEpochs, 3, 1),
        (InjectedBug.CutLogs, 3, 1), (InjectedBug.EarlyAcknowledgements, 3, 1), (InjectedBug.StaleLeaders, 3, 11),
        (InjectedBug.EarlyTombstones, 3, 5),
        (InjectedBug.ForgottenCommits, 3, 1), (InjectedBug.DirtyReads, 3, 1), (InjectedBug.UnstableEnds, 3, 2),
        (InjectedBug.EarlyRevocations, 3, 1),
        (InjectedBug.ForgottenPositions, 3, 1), (InjectedBug.ForgottenDelays, 1, 1),
    ];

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
    [Trait(Tier.Name, Tier.Gate)]
    public async Task A_seed_gives_the_same_run_in_every_process()
    {
        const string Three = "--seed 1 --runs 3 --minutes 0.3";
        var (one, other) = (await RunAsync(output, Three), await RunAsync(output, Three));

        Assert.Equal((0, 0), (one.ExitCode, other.ExitCode));
        Assert.Equal(one.Lines, other.Lines);
        Assert.Equal(3, one.Lines.Select(line => line.Split("hash ")[1].Split(':')[0]).Distinct().Count());
        Assert.Equal(3, other.Lines.Count(IsWithoutProblems));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Seeds_that_failed_before_pass()
    {
        var (exitCode, lines) = await RunAsync(output, FailedBefore);

        Assert.Equal((0, FailedBefore.Length), (exitCode, lines.Count(IsWithoutProblems)));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public async Task Each_injected_fault_is_found()
    {
        var (exitCode, lines) = await RunAsync(
            output,
            [.. InjectedBugs.Select(each => $"--lie {each.Bug} --nodes {each.Nodes} --seed {each.FirstSeed} --minutes 0.5 --runs 100")]);

        Assert.Equal(1, exitCode);
        Assert.Equal(Enum.GetValues<InjectedBug>().Except([InjectedBug.None]), InjectedBugs.Select(each => each.Bug).Distinct());
        Assert.All(InjectedBugs, each => Assert.Contains(
            lines, line => line.StartsWith($"{each.Bug} on {each.Nodes},", StringComparison.Ordinal) && !IsWithoutProblems(line)));
    }
}
