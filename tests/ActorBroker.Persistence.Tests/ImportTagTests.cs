using ActorBroker.Hosting;
using Akka;
using Akka.Persistence.Journal;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence.Tests;

/// <summary>Imports from a read journal that returns no tags with an entity's events.</summary>
[Collection(BrokerFixture.Name)]
public sealed class ImportTagTests(BrokerFixture broker)
{
    private const string Journal = "akka.persistence.journal.old", SnapshotStore = "akka.persistence.snapshot-store.old";

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task The_import_refuses_to_begin_until_it_knows_the_tags_and_then_keeps_them(int partitions)
    {
        await using var old = await broker.StartAsync();
        await old.WriteAsync("a", new Tagged("a1", ["red", "green"]), "a2", new Tagged("a3", ["red"]));
        await old.WriteAsync("b", new Tagged("b1", ["green"]));
        await using var app = await StartAsync(old, partitions);
        var unaware = new JournalImport(app.System, SourceOf(app), Journal, SnapshotStore) { UnlistedIds = [] };

        Assert.Matches("no tags.*Set Tags", (await Assert.ThrowsAsync<InvalidDataException>(() => unaware.RunAsync())).Message);
        await Assert.ThrowsAsync<InvalidDataException>(() => unaware.CopyAsync());
        await Assert.ThrowsAsync<InvalidDataException>(() => unaware.CompareAsync());
        Assert.Empty(await TaggedAsync(app));

        var report = await ImportOf(app, SourceOf(app), "red", "green", "red").RunAsync();

        Assert.Equal("Compared 2 of 2 entities. Events: 4 (3 tagged). Snapshots: 0. Problems: 0.", report.ToString());
        Assert.Equal(["a1 green red", "a2", "a3 red", "b1 green"], await TaggedAsync(app));
        Assert.Equal(["a1", "a3"], await app.EventsAsync(app.Queries.CurrentEventsByTag("red", Offset.NoOffset())));
    }

    [Fact]
    public async Task An_empty_list_declares_that_there_are_no_tags_and_a_later_comparison_finds_lost_ones()
    {
        await using var old = await broker.StartAsync();
        await old.WriteAsync("a", "a1", new Tagged("a2", ["red"]));
        await using var app = await StartAsync(old);

        Assert.Equal(2, (await ImportOf(app, SourceOf(app)).RunAsync()).Events);

        Assert.Equal(["a: Event 2 differs in its tags."], (await ImportOf(app, SourceOf(app), "red").CompareAsync()).Problems);
    }

    [Fact]
    public async Task An_unknown_read_journal_that_returns_tags_needs_no_list()
    {
        await using var old = await broker.StartAsync();
        await old.WriteAsync("a", "a1");
        await old.WriteAsync("b", "b1", new Tagged("b2", ["red"]));
        await using var app = await StartAsync(old);
        var source = new UnknownReadJournal(app.WithPlugins("old").Queries);

        await new JournalImport(app.System, source, Journal, SnapshotStore) { UnlistedIds = ["a", "b"] }.RunAsync();

        Assert.Equal(["a1", "b1", "b2 red"], await TaggedAsync(app));
    }

    [Fact]
    public async Task A_tag_that_cannot_be_found_stops_the_import_before_it_copies()
    {
        await using var old = await broker.StartAsync();
        await old.WriteAsync("a", new Tagged("a1", ["red"]));
        await using var app = await StartAsync(old);
        var withoutTagQuery = new EntityQueriesWithoutTags(app.WithPlugins("old").Queries);

        var misspelled = await Assert.ThrowsAsync<InvalidDataException>(() => ImportOf(app, SourceOf(app), "red", "Red").RunAsync());
        var unsupported = await Assert.ThrowsAsync<InvalidDataException>(() => ImportOf(app, withoutTagQuery, "red").RunAsync());

        Assert.Matches("no event with 1 of the Tags: 'Red'", misspelled.Message);
        Assert.Matches("has no CurrentEventsByTag", unsupported.Message);
        Assert.Empty(await TaggedAsync(app));
        Assert.Equal(1, (await ImportOf(app, SourceOf(app), "red").RunAsync()).Events);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task Events_that_are_written_after_the_tags_were_read_wait_for_the_next_run(int partitions)
    {
        await using var old = await broker.StartAsync(settings: PartitionsOf(1));
        var running = await old.WriteAsync("a", new Tagged("a1", ["red"]));
        await using var app = await StartAsync(old, partitions);
        var source = new ReadJournalWithoutTags(app.WithPlugins("old").Queries) { AfterTagQuery = WriteMoreAsync };

        Assert.Empty((await ImportOf(app, source, "red").CopyAsync()).Problems);
        Assert.Equal(["a1 red"], await TaggedAsync(app));
        Assert.Equal(["a1"], (await app.RecoverAsync("a")).Replayed);

        await ImportOf(app, SourceOf(app), "red").RunAsync();
        Assert.Equal(["a1 red", "a2 red", "b1 red"], await TaggedAsync(app));

        async Task WriteMoreAsync()
        {
            await running.PersistAsync(new Tagged("a2", ["red"]));
            await running.SaveAsync("at 2");
            await old.WriteAsync("b", new Tagged("b1", ["red"]));
        }
    }

    private static string PartitionsOf(int count) => $"akka.persistence.journal.actorbroker.partitions = {count}";

    private static ReadJournalWithoutTags SourceOf(Application app) => new(app.WithPlugins("old").Queries);

    private static JournalImport ImportOf(Application app, ICurrentEventsByPersistenceIdQuery source, params string[] tags) =>
        new(app.System, source, Journal, SnapshotStore) { UnlistedIds = [], Tags = tags };

    /// <summary>Each event in the broker, followed by its tags.</summary>
    private static async Task<IEnumerable<string>> TaggedAsync(Application app) =>
        (await app.AllAsync(app.Queries.CurrentAllEvents(Offset.NoOffset())))
            .Select(each => string.Join(' ', [$"{each.Event}", .. each.Tags.Order()])).Order();

    private Task<Application> StartAsync(Application old, int partitions = 2) =>
        broker.StartAsync(settings: PartitionsOf(partitions), more: akka => akka.WithAdditionalActorBrokerPersistence("old", old.Name));

    private sealed class UnknownReadJournal(ICurrentEventsByPersistenceIdQuery inner) : ICurrentEventsByPersistenceIdQuery
    {
        public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
            inner.CurrentEventsByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr);
    }
}
