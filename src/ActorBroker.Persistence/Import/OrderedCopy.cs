using System.Collections.Concurrent;
using ActorBroker.Persistence.Journal;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Import;

/// <summary>Copies the events of all entities in the source's order, into a topic with one partition. Any failure ends it, because an
/// entity that is left out could not be inserted later.</summary>
internal sealed class OrderedCopy(SourceJournal source, SourceTags tags, EventLog log, ImportPass pass)
{
    private const int PageEvents = 10_000;
    private const int RecordsInFlightMax = 1000;

    public async Task RunAsync(Func<string, bool> includes, CancellationToken ct)
    {
        await foreach (var page in source.InOrderAsync(PageEvents, ct).ConfigureAwait(false))
        {
            // To keep the order, the first event whose tags are unknown leaves all later ones to the next run.
            EventEnvelope[] included = [.. page.Where(each => includes(each.PersistenceId))];
            EventEnvelope[] ready = [.. included.TakeWhile(each => each.SequenceNr <= tags.KnownTo(each.PersistenceId))];
            await CopyAsync(ready, ct).ConfigureAwait(false);
            if (ready.Length < included.Length)
            {
                return;
            }
        }
    }

    private async Task CopyAsync(EventEnvelope[] page, CancellationToken ct)
    {
        var entities = page.ToLookup(each => each.PersistenceId, StringComparer.Ordinal);
        ConcurrentDictionary<string, (EntityAppender Target, Queue<SourceEvent> Events)> missing = [];
        await pass.ConcurrentlyAsync([.. entities.Select(each => each.Key)], ReadAsync, ct).ConfigureAwait(false);
        List<(EntityAppender Target, SourceEvent Event)> ordered = [];
        foreach (var envelope in page)
        {
            // An entity's own order prevails over that of the query.
            var (target, events) = missing[envelope.PersistenceId];
            while (events.TryPeek(out var next) && next.SequenceNr <= envelope.SequenceNr)
            {
                ordered.Add((target, events.Dequeue()));
            }
        }

        await AppendAsync(ordered, ct).ConfigureAwait(false);
        pass.AddEvents(ordered.ConvertAll(each => each.Event));

        async Task ReadAsync(string id, CancellationToken stop)
        {
            var target = await EntityAppender.OpenAsync(log, id, stop).ConfigureAwait(false);
            missing[id] = (target, new(await EventsAfterAsync(id, target.Version, [.. entities[id]], stop).ConfigureAwait(false)));
        }
    }

    /// <summary>The client applies appends in the order of their calls.</summary>
    private static async Task AppendAsync(List<(EntityAppender, SourceEvent)> events, CancellationToken ct)
    {
        var (inFlight, records) = (new List<Task>(), 0L);
        foreach (var (target, each) in events)
        {
            var version = target.Version;
            foreach (var append in target.Append([each], to: 0, ct))
            {
                inFlight.Add(append);
                (records, version) = (records + target.Version - version, target.Version);
                if (records >= RecordsInFlightMax)
                {
                    await Task.WhenAll(inFlight).ConfigureAwait(false);
                    (inFlight, records) = ([], 0);
                }
            }
        }

        await Task.WhenAll(inFlight).ConfigureAwait(false);
    }

    private async Task<List<SourceEvent>> EventsAfterAsync(string id, long version, List<EventEnvelope> queried, CancellationToken ct)
    {
        var last = queried.Max(each => each.SequenceNr);
        if (last <= version)
        {
            return [];
        }

        var (replayed, _) = await source.ReplayAsync(id, version + 1, last, PageEvents, ct).ConfigureAwait(false);
        if (replayed.ExceptBy(queried.Select(each => each.SequenceNr), each => each.SequenceNr).Any())
        {
            queried = await source.QueryAsync(id, version + 1, replayed[^1].SequenceNr, ct).ConfigureAwait(false);
        }

        return SourceEvent.Join(replayed, queried, tags);
    }
}
