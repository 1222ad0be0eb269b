using ActorBroker.Benchmarks.Persistence;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Tests.Support;

/// <summary>An import in a process of its own, which stands still after its first page so that a test can kill it there.</summary>
internal static class ImportProgram
{
    public static async Task Main(string[] args)
    {
        await using var app = await new BrokerFixture().StartAsync(args[0], more: akka => akka.WithSql(args[2]), address: args[1]);
        var source = app.System.ReadJournalFor<ICurrentEventsByPersistenceIdQuery>("akka.persistence.query.journal.sql");
        await new JournalImport(app.System, source, SqlPlugins.Journal, SqlPlugins.SnapshotStore)
        {
            UnlistedIds = [],
            Progress = report =>
            {
                Console.WriteLine(report);
                Console.ReadLine();
            },
        }.RunAsync();
    }
}
