using ActorBroker.Connect.Tests.Capture;

namespace ActorBroker.Connect.Tests.Postgres.Model;

[Trait(Tier.Name, Tier.Integration)]
public sealed class CdcModelTests(SlowCommitServer server, TablesHarness shared)
    : IClassFixture<SlowCommitServer>, IClassFixture<TablesHarness>
{
    [SkippableFact]
    public async Task Topic_and_table_equal_the_database()
    {
        var database = await server.CreateAsync();
        await CdcModel.RunAsync(
            shared,
            seed => new TableModel(database.Open(), seed.Name, seed.Random, seed.Log)
            {
                Settings = [$"from={database.Address}"],
                CommitSlowly = session => server.CommitSlowlyAsync(session, delayMs: 200),
            },
            () => database.RunAsync("SELECT pg_terminate_backend(pid) FROM pg_stat_replication"));
    }
}
