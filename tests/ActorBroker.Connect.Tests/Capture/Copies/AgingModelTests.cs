namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>With no option set, a copy equals its source after any time, also one that is made later, and after a reset.</summary>
[Trait(Tier.Name, Tier.Integration)]
public abstract class AgingModelTests
{
    [SkippableFact]
    public async Task A_copy_equals_its_source_after_days_and_after_a_year()
    {
        await using var servers = Create();
        await servers.StartAsync();
        await using var node = await AgingHarness.StartAsync();

        // Some of MongoDB's seeds choose an encoding with a schema, and then change the types of their fields.
        if (servers is MongoModelServers) await CdcModel.AllowAllSchemaChangesAsync(node.Connect);
        AgingRun[] runs = [.. CdcModel.Seeds().Select(seed => new AgingRun(node.Connect, servers, seed))];
        await EachAsync(run => run.StartAsync(KindOf(servers)));

        // The second week removes the tombstones that the first has left.
        foreach (var (round, days) in ((int[])[8, 400]).Index())
        {
            await EachAsync(run => run.WriteAsync(round));
            await node.SkipAsync(days);
            await node.SkipAsync(8);
            await EachAsync(run => run.ResumeAsync($"{days} days"));
            await EachAsync(run => run.CopyAgainAsync($"{days} days"));
        }

        await EachAsync(run => run.StartOverAsync());

        Task EachAsync(Func<AgingRun, Task> step) => Task.WhenAll(runs.Select(step));
    }

    private protected abstract ModelServers Create();

    private protected virtual string KindOf(ModelServers servers) => servers.Kind;

    public sealed class OfPostgres : AgingModelTests
    {
        private protected override ModelServers Create() => new PostgresModelServers();
    }

    public sealed class OfMariaDb : AgingModelTests
    {
        private protected override ModelServers Create() => new MariaDbModelServers();
    }

    public sealed class OfMongoDb : AgingModelTests
    {
        private protected override ModelServers Create() => new MongoModelServers();
    }

    public sealed class OfScan : AgingModelTests
    {
        private protected override ModelServers Create() => new PostgresModelServers();

        private protected override string KindOf(ModelServers servers) => "scan";
    }
}
