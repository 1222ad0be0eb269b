using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using ActorBroker.Benchmarks.Persistence;
using ActorBroker.Client;
using Akka.Hosting;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Persistence.Sql;

namespace ActorBroker.Persistence.Tests;

/// <summary>Imports from Akka.Persistence.Sql on a PostgreSQL server.</summary>
[Collection(BrokerFixture.Name)]
[Trait(Tier.Name, Tier.Integration)]
public sealed class SqlImportTests(BrokerFixture broker)
{
    /// <summary>The query of the guide.</summary>
    private const string UnlistedIds = "SELECT persistence_id FROM snapshot UNION SELECT persistence_id FROM journal WHERE deleted";

    [SkippableTheory]
    [InlineData(1, "")]
    [InlineData(2, SqlPlugins.TagViewSettings)]
    public async Task Entities_continue_as_in_the_source_after_an_import_and_a_catch_up(int partitions, string settings)
    {
        await using var postgres = await StartPostgresAsync();
        await using var app = await StartAsync(postgres, partitions, settings);
        var sql = app.WithPlugins("sql");
        var plain = await sql.WriteAsync("plain", new Tagged(new Paid(1), ["red", "green"]), "2");
        var trimmed = await sql.RecoverAsync("trimmed");
        await trimmed.PersistAsync(Numbers(2500));
        await trimmed.SaveAsync("at 2500");
        await trimmed.PersistAsync("2501", "2502");
        await trimmed.DeleteAsync(2500);
        await (await sql.WriteAsync("emptied", "1", "2")).DeleteAsync(long.MaxValue);
        await (await sql.WriteAsync("purged", "1", "2", "3")).SaveAsync("at 3");
        var eventless = await sql.RecoverAsync("eventless");
        await eventless.SaveAsync("first");
        await sql.WriteAsync("holed", "1", "2", "3");
        postgres.Run("DELETE FROM journal WHERE persistence_id = 'purged' OR (persistence_id = 'holed' AND sequence_number = 2)");
        postgres.Run(SqlPlugins.TagView);
        await ImportOf(app, postgres).RunAsync();

        await plain.SaveAsync("at 2");
        await plain.PersistAsync(new Tagged("3", ["red"]));
        await plain.SaveAsync("at 3");
        await sql.WriteAsync("new", "1");
        await eventless.SaveAsync("second");
        await trimmed.SaveAsync("at 2502");
        await trimmed.DoAsync(entity => entity.DeleteSnapshot(2500));
        await trimmed.DeleteAsync(2502);
        var (caughtUp, compared) = (await ImportOf(app, postgres).CopyAsync(), await ImportOf(app, postgres).RunAsync());

        Assert.Equal("Copied 7 of 7 entities. Events: 2 (1 tagged). Snapshots: 4. Problems: 0.", caughtUp.ToString());
        Assert.Equal("Compared 7 of 7 entities. Events: 6 (2 tagged). Snapshots: 5. Problems: 0.", compared.ToString());
        var originals = (await app.AllAsync(SqlPlugins.QueriesOf(app.System).CurrentAllEvents(Offset.NoOffset()))).Select(TextOf);
        var copies = (await app.AllAsync(app.Queries.CurrentAllEvents(Offset.NoOffset()))).Select(TextOf);
        Assert.Equal(partitions == 1 ? originals : originals.Order(), partitions == 1 ? copies : copies.Order());
        Assert.Equal(["green", "red"], (await app.AllAsync(app.Queries.CurrentEventsByTag("green", Offset.NoOffset())))[0].Tags.Order());
        var end = await ImportOf(app, postgres).GetEndOffsetAsync();
        (string, long)[] expected = [("plain", 4), ("trimmed", 2503), ("emptied", 3), ("purged", 4), ("eventless", 1), ("holed", 4)];
        foreach (var (id, next) in expected)
        {
            var moved = await app.RecoverAsync(id);
            Assert.Equal((await sql.RecoverAsync(id)).Replayed, moved.Replayed);
            Assert.Equal(next, await moved.PersistAsync("next"));
        }

        Assert.Equal(Enumerable.Repeat("next", 6), await app.EventsAsync(app.Queries.CurrentAllEvents(end)));

        static string TextOf(EventEnvelope each) =>
            $"{each.PersistenceId} {each.SequenceNr} {each.Event} {each.Timestamp} {string.Join(',', each.Tags.Order())}";
    }

    [SkippableFact]
    public async Task An_import_resumes_after_its_process_is_killed()
    {
        await using var postgres = await StartPostgresAsync();
        await using var app = await StartAsync(postgres);
        foreach (var id in "abc") await (await app.WithPlugins("sql").RecoverAsync($"{id}")).PersistAsync(Numbers(2100));
        string[] arguments = [typeof(ImportProgram).Assembly.Location, app.Name, broker.Node.Bootstrap, postgres.Address];
        using var process = TestProcess.Start(
            new ProcessStartInfo("dotnet", arguments) { RedirectStandardInput = true, RedirectStandardOutput = true });
        try
        {
            Assert.Matches("^Copied 0 of 3", await process.StandardOutput.ReadLineAsync().WaitAsync(Application.Limit));
        }
        finally
        {
            process.Kill();
            await process.WaitForExitAsync();
        }

        Assert.NotEqual(0, (await ImportOf(app, postgres).CompareAsync()).ProblemCount);
        Assert.InRange((await ImportOf(app, postgres).CopyAsync()).Events, 1100, 5300);
        Assert.Equal(6300, (await ImportOf(app, postgres).RunAsync()).Events);
        foreach (var id in "abc") Assert.Equal(Numbers(2100), (await app.RecoverAsync($"{id}")).Replayed);
    }

    [SkippableFact]
    public async Task The_comparison_names_each_entity_that_differs()
    {
        await using var postgres = await StartPostgresAsync();
        await using var app = await StartAsync(postgres);
        foreach (var id in "abcdefghz")
        {
            await (await app.WithPlugins("sql").WriteAsync($"{id}", new Tagged(new Paid(1), ["red"]), "2", "3")).SaveAsync(new Paid(1));
        }

        await ImportOf(app, postgres).RunAsync();
        postgres.Run("""
            UPDATE journal SET message = '{"Cents":2}' WHERE persistence_id = 'a' AND sequence_number = 1;
            UPDATE journal SET created = created + 1 WHERE persistence_id = 'b';
            UPDATE tags SET tag = 'blue' WHERE persistence_id = 'c';
            DELETE FROM journal WHERE persistence_id = 'd' AND sequence_number = 2;
            UPDATE snapshot SET snapshot = '{"Cents":2}' WHERE persistence_id = 'e';
            DELETE FROM snapshot WHERE persistence_id = 'f';
            """);
        await app.Client.Keys($"{app.Name}.snapshots").AppendAsync("3/g"u8.ToArray(), KeyStore.AnyVersion, [new(null)]);
        await (await app.RecoverAsync("h")).DeleteAsync(1);
        await app.WriteAsync("i", "1");

        Assert.Equal(
            [
                "a: Event 1 differs in its payload.", "b: Event 1 differs in its timestamp.", "c: Event 1 differs in its tags.",
                "d: Event 2 is only in the broker.", "e: Snapshot 3 differs in its payload.", "f: Snapshot 3 is only in the broker.",
                "g: Snapshot 3 is only in the source.", "h: Event 1 is only in the source.",
                "i: Its highest sequence number is 0 in the source, and 1 in the broker.",
            ],
            (await ImportOf(app, postgres).CompareAsync()).Problems);
    }

    [SkippableTheory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Tags_come_from_the_queries_by_tag_if_the_other_queries_return_none(int partitions)
    {
        await using var postgres = await StartPostgresAsync();
        await using var app = await StartAsync(postgres, partitions);
        await app.WithPlugins("sql").WriteAsync("a", new Tagged("1", ["red", "green"]), "2", new Tagged("3", ["red"]));
        var source = new ReadJournalWithoutTags(SqlPlugins.QueriesOf(app.System));

        await new JournalImport(app.System, source, SqlPlugins.Journal, null) { UnlistedIds = [], Tags = ["red", "green"] }.RunAsync();

        Assert.Equal(["1", "3"], await app.EventsAsync(app.Queries.CurrentEventsByTag("red", Offset.NoOffset())));
        Assert.Empty((await ImportOf(app, postgres).CompareAsync()).Problems);
    }

    [SkippableFact]
    public async Task The_guides_configuration_imports_and_erases_what_the_source_deletes_between_runs()
    {
        await using var postgres = await StartPostgresAsync();
        await using var old = await StartAsync(postgres);
        var entity = await old.WithPlugins("sql").WriteAsync("a", "secret", "kept");
        await entity.SaveAsync("secret");
        var settings = Regex.Replace(GuideConfiguration(), "Host=[^\"]*", postgres.Address);
        await using var app = await broker.StartAsync(
            settings: settings, more: akka => akka.AddHocon(SqlPersistence.DefaultConfiguration, HoconAddMode.Append));
        await ImportOf(app, postgres).RunAsync();

        await entity.DeleteAsync(1);
        await entity.DoAsync(actor => actor.DeleteSnapshot(2));
        await ImportOf(app, postgres).RunAsync();

        Assert.Equal(1, (await app.Client.Keys(app.Events).GetLatestAsync("a"u8.ToArray())).ErasedVersion);
        Assert.NotEqual(0, (await app.Client.Keys($"{app.Name}.snapshots").GetLatestAsync("2/a"u8.ToArray())).ErasedVersion);
        Assert.Equal(["kept"], (await app.RecoverAsync("a")).Replayed);
    }

    /// <summary>The first HOCON block of the guide.</summary>
    private static string GuideConfiguration([CallerFilePath] string thisFile = "")
    {
        var guide = File.ReadAllText(Path.Combine(Path.GetDirectoryName(thisFile)!, "..", "..", "docs", "persistence-import.md"));
        return guide.Split("```hocon")[1].Split("```")[0];
    }

    private static object[] Numbers(int count) => [.. Enumerable.Range(1, count).Select(number => new Paid(number))];

    private static JournalImport ImportOf(Application app, PostgresServer postgres) =>
        new(app.System, SqlPlugins.QueriesOf(app.System), SqlPlugins.Journal, SqlPlugins.SnapshotStore)
        {
            UnlistedIds = postgres.Run(UnlistedIds),
        };

    private static async Task<PostgresServer> StartPostgresAsync()
    {
        Skip.IfNot(
            Directory.Exists("/usr/lib/postgresql") || Environment.GetEnvironmentVariable("ACTORBROKER_REQUIRE_CLIENTS") == "1",
            "PostgreSQL is not installed. Install it with: apt-get install -y postgresql");
        var postgres = new PostgresServer();
        await postgres.StartAsync();
        return postgres;
    }

    private Task<Application> StartAsync(PostgresServer postgres, int partitions = 2, string settings = "") => broker.StartAsync(
        settings: $"""
            akka.persistence.journal.actorbroker.partitions = {partitions}
            akka.persistence.query.journal.sql.refresh-interval = 50ms
            akka.persistence.query.journal.sql.journal-sequence-retrieval.query-delay = 100ms
            {settings}
            """,
        more: akka => akka.WithSql(postgres.Address));
}
