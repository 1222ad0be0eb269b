using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Tables.Forgetting;

/// <summary>Erases, lets rows expire, backs up, restores and restarts in a random order, for the first two of
/// ACTORBROKER_CDC_SEEDS.</summary>
[Trait(Tier.Name, Tier.Integration)]
public sealed class ForgettingModelTests
{
    [SkippableTheory]
    [InlineData(0), InlineData(1)]
    public async Task No_file_has_what_was_forgotten_and_readers_get_all_the_rest(int number)
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "It preloads a library into the node.");
        var seed = CdcModel.Seeds().First() + number;
        var random = new Random(seed);
        await using var run = new ForgettingRun(random);
        Func<Task>[] steps =
        [
            run.EraseAsync, run.EraseAsync, run.EraseAsync, run.EraseAsync, run.SkipAsync, run.SkipAsync, run.SkipAsync, run.SkipAsync,
            run.SkipAsync, run.BackUpAsync, run.RestoreAsync, run.RestartAsync,
        ];
        random.Shuffle(steps);
        await run.StartAsync();

        foreach (var (index, step) in steps.Index())
        {
            var failure = await Record.ExceptionAsync(async () =>
            {
                await run.WriteAsync();
                await step();
                await run.CompareAsync();
            });
            var history = string.Join(", ", steps[..(index + 1)].Select(each => each.Method.Name));
            Assert.True(failure is null, $"Seed {seed}, {history}: {failure}");
        }

        await run.CompareOutsideReaderAsync();
    }
}
