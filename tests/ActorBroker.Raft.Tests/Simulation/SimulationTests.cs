using System.Globalization;
using System.Runtime.CompilerServices;
using Xunit.Abstractions;

namespace ActorBroker.Raft.Tests.Simulation;

/// <summary>Simulates groups of 1 to 5 voters, with learners and non-members, under an unreliable network, crashes, partitions, leadership
/// transfers and membership changes. The guarantees are checked after every step. A failure reports its seed; add it to
/// Seeds/regressions.txt.</summary>
public sealed class SimulationTests(ITestOutputHelper output)
{
    /// <summary>These environment variables select longer runs, more steps in total, or the first seed.</summary>
    private static readonly int StepsPerWorld = Setting("RAFT_SIMULATION_WORLD", 5_000);
    private static readonly int StepsWanted = Setting("RAFT_SIMULATION_STEPS", 3_000_000);
    private static readonly int FirstSeed = Setting("RAFT_SIMULATION_SEED", 1);

    public static TheoryData<int> Regressions => [.. File.ReadLines(SeedsPath())
        .Select(line => line.Split('#')[0].Trim()).Where(line => line.Length > 0).Select(int.Parse)];

    /// <summary>The events that must occur for the simulation to be meaningful.</summary>
    private static readonly string[] RequiredEvents =
    [
        nameof(TruncateLog), nameof(StartOver), nameof(LeaderStartMoved), nameof(InstallRequest), nameof(TimeoutNow),
        nameof(TransferAborted),
        nameof(MembershipChanged), "RoleLeader", "RoleLearner", "RolePreCandidate", "RoleCandidate", "Crash", "LostDisk", "LeadOn",
        "PowerCut", "LostTail", "LostCommit", "ForgotAll", "Quiet", "LostQuietLeader", nameof(CommitForgotten),
        .. Enum.GetNames<ChangeOutcome>().Where(name => name != nameof(ChangeOutcome.NotLeader)).Select(name => "Change" + name),
        .. Enum.GetNames<TransferOutcome>().Where(name => name != nameof(TransferOutcome.NotLeader)).Select(name => "Transfer" + name),
    ];

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    [Trait(Tier.Name, Tier.Gate)]
    public void Millions_of_steps_with_faults_violate_no_guarantee() => RunWorlds(ControlStorage.HardState);

    [Theory]
    [InlineData(ControlStorage.Log)]
    [InlineData(ControlStorage.Upgrading)]
    [Trait(Tier.Name, Tier.Integration)]
    public void Millions_of_steps_with_control_records_violate_no_guarantee(ControlStorage controls) => RunWorlds(controls);

    [Fact]
    [Trait(Tier.Name, Tier.Integration)]
    public void Millions_of_steps_with_true_and_false_reports_of_down_leaders_violate_no_guarantee() =>
        RunWorlds(ControlStorage.HardState, reportsDownLeaders: true);

    [Theory]
    [MemberData(nameof(Regressions))]
    public void A_seed_that_once_failed_does_not_fail(int seed) => RunWorld(seed, ControlStorage.Log);

    [Theory]
    [InlineData(HarnessFault.PersistsNothing)]
    [InlineData(HarnessFault.FlushesNothing)]
    public void Disk_that_loses_durable_writes_is_caught(HarnessFault fault) => Assert.NotNull(FindViolation(1, ControlStorage.Log, fault));

    [Fact]
    public void A_disk_that_forgets_control_entries_is_caught() =>
        Assert.NotNull(FindViolation(1, ControlStorage.HardState, HarnessFault.ForgetsControlEntries));

    [Fact]
    public void The_same_seed_gives_the_same_history()
    {
        Assert.Equal(Trace(7), Trace(7));

        static string Trace(int seed)
        {
            var world = new ChaosWorld(seed, isTracing: true);
            world.Run(2_000);
            return world.TraceText;
        }
    }

    /// <returns>The first violation; null if there is none in 6,000 runs.</returns>
    internal static string? FindViolation(int firstSeed, ControlStorage controls, HarnessFault fault = HarnessFault.None)
    {
        for (var seed = firstSeed; seed < firstSeed + 6000; seed++)
        {
            var noticed = Record.Exception(() => new ChaosWorld(seed, fault) { Controls = controls }.Run(StepsPerWorld));
            if (noticed is GuaranteeViolatedException or InvariantException)
            {
                return $"seed {seed}: {noticed.Message}";
            }
        }

        return null;
    }

    private void RunWorlds(ControlStorage controls, bool reportsDownLeaders = false)
    {
        var counts = new Dictionary<string, long>();
        long steps = 0;
        for (var seed = FirstSeed; steps < StepsWanted; seed++)
        {
            var world = RunWorld(seed, controls, reportsDownLeaders);
            steps += world.Steps;
            foreach (var (what, count) in world.Counts) counts[what] = counts.GetValueOrDefault(what) + count;
        }

        output.WriteLine(
            $"{steps} steps: " + string.Join(", ", counts.OrderBy(count => count.Key).Select(count => $"{count.Value} {count.Key}")));
        Assert.All(
            reportsDownLeaders ? [.. RequiredEvents, "PeerDown"] : RequiredEvents,
            what => Assert.True(counts.GetValueOrDefault(what) >= 20, $"only {counts.GetValueOrDefault(what)} times {what}"));
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;

    private static ChaosWorld RunWorld(int seed, ControlStorage controls, bool reportsDownLeaders = false)
    {
        var world = new ChaosWorld(seed) { Controls = controls, ReportsDownLeaders = reportsDownLeaders };
        try
        {
            world.Run(StepsPerWorld);
            return world;
        }
        catch (Exception failure)
        {
            var again = new ChaosWorld(seed, isTracing: true) { Controls = controls, ReportsDownLeaders = reportsDownLeaders };
            _ = Record.Exception(() => again.Run(StepsPerWorld));
            throw new GuaranteeViolatedException($"seed {seed}, step {world.Steps}: {failure.Message}\n{again.TraceText}\n"
                + $"Again: RAFT_SIMULATION_SEED={seed} RAFT_SIMULATION_STEPS=1 dotnet test tests/ActorBroker.Raft.Tests --filter Millions",
                    failure);
        }
    }

    private static string SeedsPath([CallerFilePath] string source = "") =>
        Path.Combine(Path.GetDirectoryName(source)!, "Seeds", "regressions.txt");
}
