using ActorBroker.Simulation.Generators;
using Xunit.Abstractions;
using static ActorBroker.Simulation.SimulationProcess;

namespace ActorBroker.Simulation;

/// <summary>Fixed seeds of the generators, and the stored scripts.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class GeneratedTests(ITestOutputHelper output)
{
    private static readonly string Recipes = $"--scenario defaults --runs {ApplicationGenerator.RecipeSeeds}";

    /// <summary>Two processes of about equal length, because each new one spends its first seconds in the JIT compiler.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Gate)]
    public Task The_fixed_seeds_and_the_stored_scripts_have_no_new_failure() => Task.WhenAll(
        CheckAsync("--scenario settings", "--scenario undo --runs 6", "--script Scripts/regressions.txt",
            "--script Scripts/expected-failures.txt", "--scenario erase --runs 4", $"{Recipes} --part 1/2"),
        CheckAsync("--scenario files --part 1/23", "--scenario swarm --runs 20", "--scenario upgrade --part 1/3",
            "--scenario applications --runs 40", "--scenario power --runs 8", $"{Recipes} --part 2/2"));

    [Fact]
    public Task No_change_of_a_file_has_a_new_failure() =>
        Task.WhenAll(CheckAsync("--scenario files --part 1/2"), CheckAsync("--scenario files --part 2/2"));

    [Fact]
    public Task Finalizations_and_migrations_survive_a_power_failure_at_each_step() => CheckAsync("--scenario upgrade --runs 3");

    [Fact]
    public Task More_mistakes_are_undone() => CheckAsync("--scenario undo --seed 7 --runs 60");

    [Fact]
    public Task More_keys_are_erased() => CheckAsync("--scenario erase --seed 5 --runs 60");

    [Fact]
    public Task Power_failures_reach_all_work_on_the_disks_and_lose_nothing() => CheckAsync("--scenario power --seed 9 --runs 200");

    [Fact]
    public Task More_applications_survive_their_days() => CheckAsync("--scenario applications --seed 41 --runs 200");

    [Fact]
    public Task Recipes_are_right_through_several_incidents() =>
        CheckAsync($"--scenario defaults --seed {ApplicationGenerator.RecipeSeeds + 1} --runs 154");

    [Fact]
    public Task More_swarm_seeds_have_no_new_failure() => CheckAsync("--scenario swarm --seed 21 --runs 60");

    [Fact]
    public async Task A_generated_script_gives_the_same_run_in_every_process()
    {
        string[] runs =
        [
            "--scenario settings --part 1/8", "--scenario swarm --runs 4", "--scenario applications --runs 20", $"{Recipes} --part 1/6",
        ];

        Assert.Equal((await RunAsync(output, runs)).Lines, (await RunAsync(output, runs)).Lines);
    }

    [Theory]
    [InlineData("write b")]
    [InlineData("delete 1 partitions/b-0")]
    [InlineData("age 1 .")]
    [InlineData("configure 1 broker.nonsense=1")]
    public async Task A_script_with_a_step_that_does_nothing_is_refused(string step)
    {
        await File.WriteAllTextAsync(Path.Combine(AppContext.BaseDirectory, "mistake.txt"), $"cluster 1; topic a; {step}");

        Assert.Equal(2, (await RunAsync(output, "--script mistake.txt")).ExitCode);
    }

    private async Task CheckAsync(params string[] runs)
    {
        var (exitCode, lines) = await RunAsync(output, runs);

        var clean = lines.Count(line => line is [not '0', ..] && line.EndsWith(", 0 failed", StringComparison.Ordinal));
        Assert.Equal((0, runs.Length), (exitCode, clean));
    }
}
