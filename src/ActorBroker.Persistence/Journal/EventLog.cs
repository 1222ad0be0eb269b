using System.Runtime.CompilerServices;
using ActorBroker.Client;
using ActorBroker.Persistence.Storage;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Persistence.Journal;

/// <summary>A journal's topics, and the reads that recoveries and queries share. An entity's persistence ID is its key, and its sequence
/// number is that key's version.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EventLog
{
    private const int PageRecords = 1000;

    private readonly bool _erasesDeleted;

    public EventLog(ExtendedActorSystem system, Config journal)
    {
        var client = BrokerClient.Get(system);
        Events = new TopicSource(client, journal, "events", isCompacted: false);
        Deletions = new DeletionMarks(new TopicSource(client, journal, "deletions", isCompacted: true));
        var log = Logging.GetLogger(system, typeof(EventLog));
        _erasesDeleted = journal.GetBoolean("erase-deleted");
        Skipped = new SkippedEvents(journal, Events.Name, log);
        Codec = new EventCodec(new PayloadCodec(system, journal.GetString("serializer", null)), Events.Name, Skipped, log);
    }

    public TopicSource Events { get; }

    public DeletionMarks Deletions { get; }

    public EventCodec Codec { get; }

    public SkippedEvents Skipped { get; }

    public async Task<long> HighestSequenceNrAsync(string persistenceId, CancellationToken ct)
    {
        var topic = await Events.OpenAsync().ConfigureAwait(false);
        return await topic.Keys.GetVersionAsync(IndexedTopic.KeyOf(persistenceId), ct).ConfigureAwait(false);
    }

    /// <summary>Erased events count as deleted, also if an operator has erased them.</summary>
    public async Task<long> DeletedToAsync(string persistenceId, CancellationToken ct)
    {
        var topic = await Events.OpenAsync().ConfigureAwait(false);
        var page = await topic.Keys.ReadAsync(IndexedTopic.KeyOf(persistenceId), long.MaxValue, 1, ct).ConfigureAwait(false);
        return Math.Max(page.ErasedVersion, await Deletions.ReadAsync(persistenceId, ct).ConfigureAwait(false));
    }

    public async Task DeleteAsync(string persistenceId, long toSequenceNr, CancellationToken ct)
    {
        // A mark beyond the last event would hide events that are yet to be written.
        var last = Math.Min(toSequenceNr, await HighestSequenceNrAsync(persistenceId, ct).ConfigureAwait(false));
        await Deletions.AdvanceAsync(persistenceId, last, ct).ConfigureAwait(false);
        if (_erasesDeleted && last > 0)
        {
            var topic = await Events.OpenAsync().ConfigureAwait(false);
            await topic.Keys.EraseAsync(IndexedTopic.KeyOf(persistenceId), last, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Reads the events that are neither deleted nor erased, between two inclusive sequence numbers.</summary>
    /// <param name="to">At most the highest sequence number.</param>
    /// <exception cref="InvalidDataException">An event is missing.</exception>
    public async IAsyncEnumerable<(Persistent Event, KeyRecord Record)> ReadAsync(
        string persistenceId, long from, long to, [EnumeratorCancellation] CancellationToken ct)
    {
        var (topic, key) = (await Events.OpenAsync().ConfigureAwait(false), IndexedTopic.KeyOf(persistenceId));
        var next = Math.Max(from, await Deletions.ReadAsync(persistenceId, ct).ConfigureAwait(false) + 1);
        while (next <= to)
        {
            var page = await topic.Keys.ReadAsync(key, next, (int)Math.Min(PageRecords, to - next + 1), ct).ConfigureAwait(false);
            next = Math.Max(next, page.ErasedVersion + 1);
            foreach (var record in page.Records)
            {
                if (record.Version != next)
                {
                    Skipped.OnMissing(persistenceId, next, Math.Min(to, record.Version - 1));
                }

                if (record.Version > to)
                {
                    yield break;
                }

                next = record.Version + 1;
                if (Codec.Decode(persistenceId, record) is { } persistent)
                {
                    yield return (persistent, record);
                }
            }

            if (page.Records.Count == 0)
            {
                Skipped.OnMissing(persistenceId, next, to);
                yield break;
            }
        }
    }
}
