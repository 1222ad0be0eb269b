using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Postgres.Model;

[Trait(Tier.Name, Tier.Integration)]
public sealed class CdcModelTests(SlowCommitServer server, TablesHarness shared)
    : IClassFixture<SlowCommitServer>, IClassFixture<TablesHarness>
{
    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Topic_and_table_equal_the_database(bool isHarmless) => RunAsync(isHarmless, (database, seed) =>
        new TableModel(database.Open(), seed)
        {
            Settings = [$"from={database.Address}"],
            CommitSlowly = session => server.CommitSlowlyAsync(session, delayMs: 200),
        });

    [SkippableTheory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Topic_and_table_equal_a_partitioned_table_after_nightly_jobs(bool isHarmless) =>
        RunAsync(isHarmless, (database, seed) => new PartitionedModel(database, seed));

    private async Task RunAsync(bool isHarmless, Func<TestDatabase, ModelSeed, IModelTable> create)
    {
        var database = await server.CreateAsync();
        await CdcModel.RunAsync(
            shared, seed => create(database, seed), () => database.RunAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_replication"),
            isHarmless);
    }
}
