using System.Diagnostics;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation;

/// <summary>A few lives, in processes of their own: the thread pool of a test has more than one thread.</summary>
public sealed class SimulationTests
{
    [Fact]
    public async Task A_seed_gives_the_same_life_in_every_process_and_clients_are_told_the_truth()
    {
        string[] arguments = ["--seed", "1", "--lives", "3", "--minutes", "0.3"];
        var lives = await Task.WhenAll(RunAsync(arguments), RunAsync(arguments));

        Assert.Equal(lives[0].Output, lives[1].Output);
        Assert.True(lives[0].ExitCode == 0, lives[0].Output);
        Assert.Equal(3, lives[0].Output.Split("hash ").Select(life => life.Split(':')[0]).Skip(1).Distinct().Count());
    }

    /// <param name="firstSeed">Where to look first: some lies are seldom told.</param>
    [Theory]
    [InlineData(nameof(Lie.UnflushedRecords), 1, 1)]
    [InlineData(nameof(Lie.UnflushedRecords), 3, 1)]
    [InlineData(nameof(Lie.UnflushedVotes), 3, 1)]
    [InlineData(nameof(Lie.ForgottenEpochs), 3, 1)]
    [InlineData(nameof(Lie.CutLogs), 3, 1)]
    [InlineData(nameof(Lie.EarlyAcknowledgements), 3, 1)]
    [InlineData(nameof(Lie.StaleLeaders), 3, 10)]
    [InlineData(nameof(Lie.EarlyTombstones), 3, 1)]
    [InlineData(nameof(Lie.ForgottenCommits), 3, 1)]
    [InlineData(nameof(Lie.DirtyReads), 3, 1)]
    [InlineData(nameof(Lie.UnstableEnds), 3, 1)]
    [InlineData(nameof(Lie.EarlyRevocations), 3, 1)]
    [InlineData(nameof(Lie.ForgottenPositions), 3, 1)]
    [InlineData(nameof(Lie.ForgottenDelays), 1, 1)]
    public async Task A_broken_promise_is_found(string lie, int nodes, int firstSeed)
    {
        var (exitCode, output) = await RunAsync("--lie", lie, "--nodes", $"{nodes}", "--seed", $"{firstSeed}", "--minutes", "0.5", "--lives", "100");

        Assert.True(exitCode == 1, output);
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", ["exec", typeof(Program).Assembly.Location, .. arguments]) { RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output);
    }
}
