using ActorBroker.Client;
using ActorBroker.Hosting;
using Akka.Configuration;
using Akka.Persistence;
using Akka.Persistence.Hosting;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Tests;

/// <summary>Imports from another journal in the broker.</summary>
[Collection(BrokerFixture.Name)]
public sealed class ImportTests(BrokerFixture broker)
{
    [Fact]
    public async Task Events_keep_their_manifests_and_are_adapted_once()
    {
        await using var old = await broker.StartAsync(journal: Adapt);
        await old.WriteAsync("a", "x y");
        await using var adapting = await broker.StartAsync(more: akka => akka.WithAdditionalActorBrokerPersistence("old", old.Name, Adapt));
        await using var app = await broker.StartAsync(
            journal: Adapt, more: akka => akka.WithAdditionalActorBrokerPersistence("old", old.Name));

        Assert.Matches("'split'", (await Assert.ThrowsAsync<ConfigurationException>(() => ImportOf(adapting).RunAsync())).Message);
        await ImportOf(app).RunAsync();

        Assert.Equal(["v2:x", "v2:y"], (await app.RecoverAsync("a")).Replayed);
        Assert.Equal(["v2:x", "v2:y"], await app.EventsAsync(app.Queries.CurrentEventsByTag("words", Offset.NoOffset())));

        static void Adapt(AkkaPersistenceJournalBuilder journal) => journal.AddEventAdapter<QueryTests.Splitter>("split", [typeof(string)]);
    }

    [Fact]
    public async Task One_partition_keeps_the_order_across_entities()
    {
        const string OnePartition = "akka.persistence.journal.actorbroker.partitions = 1";
        await using var old = await broker.StartAsync(settings: OnePartition);
        var entities = await Task.WhenAll(old.RecoverAsync("a"), old.RecoverAsync("b"), old.RecoverAsync("excluded"));
        for (var i = 0; i < 9; i++) await entities[i % 3].PersistAsync(i);
        await entities[1].DeleteAsync(1);
        await using var app = await StartAsync(old, OnePartition);

        await ImportOf(app).RunAsync();

        Assert.Equal([0, 3, 4, 6, 7], await app.EventsAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())));
    }

    [Fact]
    public async Task An_ordered_import_says_that_it_needs_the_serializers_of_excluded_events()
    {
        const string OnePartition = "akka.persistence.journal.actorbroker.partitions = 1";
        await using var old = await broker.StartAsync(more: akka => akka.WithJsonEvents(typeof(ShardStarted)));
        await old.WriteAsync("excluded", new ShardStarted(7));
        await old.WriteAsync("a", "1");
        await using var ordered = await StartAsync(old, OnePartition);
        await using var unordered = await StartAsync(old);
        await using var withSerializer = await broker.StartAsync(
            ordered.Name, OnePartition,
            more: akka => akka.WithAdditionalActorBrokerPersistence("old", old.Name).WithJsonEvents(typeof(ShardStarted)));

        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => ImportOf(ordered).RunAsync());

        Assert.Matches("(?s)ShardStarted.*Filter excludes.*serializers.*several partitions", failure.Message);
        Assert.Equal(1, (await ImportOf(withSerializer).RunAsync()).Events);
        Assert.Equal(1, (await ImportOf(unordered).RunAsync()).Events);
    }

    [Fact]
    public async Task An_import_after_the_switch_leaves_what_the_application_has_written()
    {
        await using var old = await broker.StartAsync();
        await (await old.WriteAsync("saved", "1")).SaveAsync("old");
        await old.WriteAsync("written", "1");
        await using var app = await StartAsync(old);
        await ImportOf(app).RunAsync();
        await (await app.RecoverAsync("saved")).SaveAsync("new");
        await app.WriteAsync("written", "new");
        await old.WriteAsync("written", "2", "3");

        var failure = await Assert.ThrowsAsync<InvalidDataException>(() => ImportOf(app).RunAsync());

        Assert.Matches("saved: .*not from an import.*\nwritten: .*not from an import", failure.Message);
        Assert.Equal("new", Assert.IsType<SnapshotOffer>(Assert.Single((await app.RecoverAsync("saved")).Replayed)).Snapshot);
        Assert.Equal(["1", "new"], (await app.RecoverAsync("written")).Replayed);
    }

    [Fact]
    public async Task An_event_that_is_too_large_stops_only_its_entity_until_the_limit_is_raised()
    {
        await using var old = await broker.StartAsync();
        await old.WriteAsync("large", "1", new string('x', 5000));
        await (await old.RecoverAsync("small")).PersistAsync([.. Enumerable.Range(0, 100).Cast<object>()]);
        await using var app = await StartAsync(old, """akka.persistence.journal.actorbroker.topic-settings = ["max.message.bytes=4096"]""");

        Assert.Matches("^large: Event 2.*max.message.bytes", Assert.Single((await ImportOf(app).CopyAsync()).Problems));

        await app.Client.Admin.AlterConfigsAsync(app.Events, new Dictionary<string, string> { ["max.message.bytes"] = "8192" });
        Assert.Equal(102, (await ImportOf(app).RunAsync()).Events);
    }

    [Fact]
    public async Task An_empty_journal_that_does_not_belong_to_the_read_journal_is_no_successful_import()
    {
        await using var old = await broker.StartAsync();
        await old.WriteAsync("a", "1");
        await using var app = await StartAsync(old);
        var import = new JournalImport(app.System, app.WithPlugins("old").Queries, "akka.persistence.journal.inmem", null)
        {
            UnlistedIds = [],
        };

        Assert.Matches("a: .*same database", (await Assert.ThrowsAsync<InvalidDataException>(() => import.RunAsync())).Message);
    }

    [Fact]
    public async Task An_import_does_not_bring_back_an_erased_entity()
    {
        await using var old = await broker.StartAsync();
        await (await old.WriteAsync("a", "1")).SaveAsync("state");
        await using var app = await StartAsync(old);
        await ImportOf(app).RunAsync();
        await app.Client.Keys(app.Events).EraseAsync("a"u8.ToArray());
        await app.Client.Keys($"{app.Name}.snapshots").EraseAsync("1/a"u8.ToArray());

        Assert.Matches("has deleted up to 1", Assert.Single((await ImportOf(app).CopyAsync()).Problems));
        Assert.Empty((await app.RecoverAsync("a")).Replayed);
    }

    [Theory]
    [InlineData("")]
    [InlineData("akka.persistence.journal.actorbroker")]
    [InlineData("akka.persistence.journal.unknown")]
    public async Task The_source_must_be_another_journal(string journalId)
    {
        await using var app = await broker.StartAsync();
        var import = new JournalImport(app.System, app.Queries, journalId, null) { UnlistedIds = [] };

        Assert.Matches("no journal to import from", (await Assert.ThrowsAsync<ConfigurationException>(() => import.RunAsync())).Message);
    }

    private static JournalImport ImportOf(Application app) =>
        new(app.System, app.WithPlugins("old").Queries, "akka.persistence.journal.old", "akka.persistence.snapshot-store.old")
        {
            UnlistedIds = Once(new StringReader("excluded")),
            Filter = id => id != "excluded",
        };

    /// <summary>Like the lines of a file, which cannot be read again.</summary>
    private static IEnumerable<string> Once(TextReader reader)
    {
        using (reader) yield return reader.ReadLine()!;
    }

    private Task<Application> StartAsync(Application old, string settings = "") =>
        broker.StartAsync(settings: settings, more: akka => akka.WithAdditionalActorBrokerPersistence("old", old.Name));

    private sealed record ShardStarted(int Shard);
}
