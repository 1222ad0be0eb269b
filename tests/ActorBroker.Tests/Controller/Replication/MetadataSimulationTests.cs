using System.Globalization;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Controller.Replication;

[Trait(Tier.Name, Tier.Integration)]
public sealed class MetadataSimulationTests(ITestOutputHelper output)
{
    /// <summary>Set these environment variables to run more seeds, or a single one.</summary>
    private static readonly int FirstSeed = Setting("METADATA_SIMULATION_SEED", 1);
    private static readonly int Seeds = Setting("METADATA_SIMULATION_SEEDS", 200);
    private static readonly int FaultPhaseMs = Setting("METADATA_SIMULATION_MS", 20_000);

    /// <summary>Events that must occur for the simulation to be meaningful.</summary>
    private static readonly string[] RequiredEvents =
        ["crash", "disk failure", "snapshot", "fetch", "from snapshot", "leader", "committed", "refused"];

    [Fact]
    public void Committed_metadata_is_durable_and_identical_on_all_nodes()
    {
        var counts = new Dictionary<string, int>();
        for (var seed = FirstSeed; seed < FirstSeed + Seeds; seed++)
        {
            var world = Run(seed);
            foreach (var (what, count) in world.Counts)
            {
                counts[what] = counts.GetValueOrDefault(what) + count;
            }
        }

        output.WriteLine(string.Join(", ", counts.OrderBy(count => count.Key).Select(count => $"{count.Value} {count.Key}")));
        if (Seeds >= 100)
        {
            Assert.All(
                RequiredEvents,
                what => Assert.True(counts.GetValueOrDefault(what) >= 20, $"only {counts.GetValueOrDefault(what)} times {what}"));
        }
    }

    private static MetadataWorld Run(int seed)
    {
        var world = new MetadataWorld(seed);
        try
        {
            world.Run(FaultPhaseMs);
            return world;
        }
        catch (Exception failure)
        {
            throw new InvalidOperationException($"seed {seed}, at {world.Time.Now} ms: {failure.Message}\n"
                + $"Again: METADATA_SIMULATION_SEED={seed} METADATA_SIMULATION_SEEDS=1 dotnet test tests/ActorBroker.Tests --filter "
                + "MetadataSimulation", failure);
        }
    }

    private static int Setting(string name, int otherwise) =>
        Environment.GetEnvironmentVariable(name) is { Length: > 0 } text ? int.Parse(text, CultureInfo.InvariantCulture) : otherwise;
}
