using Akka.Persistence;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence.Import;

/// <summary>An event as the journal replays it, with its tags and its timestamp from the read journal.</summary>
internal readonly record struct SourceEvent(IPersistentRepresentation Persistent, string[] Tags, long Timestamp)
{
    public const string Remedy = "Check that both use the same database. If the application is running, run the import again.";

    public long SequenceNr => Persistent.SequenceNr;

    /// <exception cref="InvalidDataException">The read journal lacks one of the events.</exception>
    public static List<SourceEvent> Join(List<IPersistentRepresentation> replayed, IEnumerable<EventEnvelope> queried, SourceTags tags)
    {
        var envelopes = new Dictionary<long, EventEnvelope>(replayed.Count);
        foreach (var envelope in queried)
        {
            envelopes[envelope.SequenceNr] = envelope;
        }

        return replayed.ConvertAll(each => envelopes.TryGetValue(each.SequenceNr, out var envelope)
            ? new SourceEvent(each, tags.Of(envelope), envelope.Timestamp == 0 ? each.Timestamp : envelope.Timestamp)
            : throw new InvalidDataException(
                $"The source's journal has event {each.SequenceNr} of '{each.PersistenceId}', but its read journal lacks it. {Remedy}"));
    }
}
