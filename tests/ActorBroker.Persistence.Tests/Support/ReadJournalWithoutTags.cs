using System.Collections.Immutable;
using Akka;
using Akka.Persistence.Query;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence.Tests.Support;

/// <summary>Another read journal that only has the queries by entity, and returns no tags with their events.</summary>
internal class EntityQueriesWithoutTags(IReadJournal inner) : ICurrentEventsByPersistenceIdQuery, ICurrentPersistenceIdsQuery
{
    protected IReadJournal Inner => inner;

    public Source<string, NotUsed> CurrentPersistenceIds() => ((ICurrentPersistenceIdsQuery)inner).CurrentPersistenceIds();

    public Source<EventEnvelope, NotUsed> CurrentEventsByPersistenceId(string persistenceId, long fromSequenceNr, long toSequenceNr) =>
        ((ICurrentEventsByPersistenceIdQuery)inner).CurrentEventsByPersistenceId(persistenceId, fromSequenceNr, toSequenceNr)
            .Select(WithoutTags);

    protected static EventEnvelope WithoutTags(EventEnvelope each) =>
        new(each.Offset, each.PersistenceId, each.SequenceNr, each.Event, each.Timestamp, []);
}

/// <summary>Another read journal whose tags show only in which events a query by tag returns.</summary>
internal sealed class ReadJournalWithoutTags(IReadJournal inner)
    : EntityQueriesWithoutTags(inner), ICurrentEventsByTagQuery, ICurrentAllEventsQuery
{
    /// <summary>Runs when a query by tag has read its last event.</summary>
    public Func<Task> AfterTagQuery { get; init; } = () => Task.CompletedTask;

    public Source<EventEnvelope, NotUsed> CurrentEventsByTag(string tag, Offset offset) =>
        ((ICurrentEventsByTagQuery)Inner).CurrentEventsByTag(tag, offset)
            .Aggregate(ImmutableList<EventEnvelope>.Empty, (all, each) => all.Add(WithoutTags(each)))
            .SelectAsync(1, async all =>
            {
                await AfterTagQuery();
                return all;
            })
            .SelectMany(all => all);

    public Source<EventEnvelope, NotUsed> CurrentAllEvents(Offset offset) =>
        ((ICurrentAllEventsQuery)Inner).CurrentAllEvents(offset).Select(WithoutTags);
}
