using Xunit.Abstractions;
using static ActorBroker.Simulation.SimulationProcess;

namespace ActorBroker.Simulation;

/// <summary>Seed 1 of each scenario fails without the mechanism that it checks.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ScenarioTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task The_hot_path_has_gained_nothing() => A_scenario_keeps_its_invariants("hot-path", seeds: 1);

    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task No_move_harms_a_small_disk() => A_scenario_keeps_its_invariants("small-disks", seeds: 1);

    [Theory]
    [InlineData("stale-markers", 2)]
    [InlineData("lost-records", 3)]
    [InlineData("delete-records", 3)]
    [InlineData("fast-failover", 1)]
    [InlineData("restore", 1)]
    [InlineData("tiered-deletions", 1)]
    [InlineData("keys", 4)]
    [InlineData("share-groups --nodes 4", 2)]
    [InlineData("growth --nodes 6", 1)]
    [InlineData("growth --nodes 12", 1)]
    [InlineData("hot-partitions-short --seed 2", 1)]    // seed 1 ends on the balancer's limit, so noise decides whether it goes on
    [InlineData("uneven-disks", 1)]
    [InlineData("slow-opens", 5)]
    [InlineData("impatient-operator", 3)]
    [InlineData("impatient-operator --nodes 5", 1)]
    [InlineData("idle-replicas", 6)]
    [InlineData("idle-replicas --seed 800004", 1)]
    [InlineData("idle-replicas --seed 800042", 1)]
    [InlineData("missed-changes", 2)]
    [InlineData("admin-failover", 3)]
    [InlineData("validated-topics", 3)]
    [InlineData("clock-jumps", 1)]
    [InlineData("clock-jumps --nodes 1", 1)]
    [InlineData("tiered-clock-jumps --seed 2", 1)]
    [InlineData("broken-links", 1)]
    [InlineData("chained-nodes", 10)]
    [InlineData("fast-failover --nodes 5", 1)]
    [InlineData("long-timeouts", 1)]
    [InlineData("reused-addresses", 2)]
    [InlineData("reused-addresses --seed 4", 1)]
    [InlineData("stale-names", 2)]
    [InlineData("controller-failure", 3)]
    [InlineData("controller-failure --nodes 5", 2)]
    [InlineData("shard-failures", 2)]
    [InlineData("actor-failures", 1)]
    [InlineData("damaged-metadata", 2)]
    [InlineData("damaged-metadata --nodes 1", 1)]
    [InlineData("full-disks", 2)]
    [InlineData("small-disks --seed 2", 6)]
    [InlineData("slow-disks", 2)]
    [InlineData("hung-disks", 4)]
    [InlineData("mixed-ranks", 1)]
    [InlineData("mixed-ranks --seed 18", 2)]
    [InlineData("slow-leaders", 1)]
    [InlineData("tiered --minutes 0.5 --seed 10", 2)]
    [InlineData("tiered-links", 1)]
    [InlineData("tiered-shares", 1)]
    [InlineData("tiered-keys --seed 201", 2)]
    [InlineData("tables", 2)]
    [InlineData("sink-tasks", 2)]
    [InlineData("sink-outages", 2)]
    [InlineData("linked-clusters", 2)]
    public async Task A_scenario_keeps_its_invariants(string scenario, int seeds)
    {
        var (exitCode, lines) = await RunAsync(output, $"--scenario {scenario} --runs {seeds}");

        Assert.Equal((0, seeds), (exitCode, lines.Count(IsWithoutProblems)));
    }
}
