using ActorBroker.Client;
using ActorBroker.Persistence.Journal;
using ActorBroker.Persistence.Storage;

namespace ActorBroker.Persistence.Import;

/// <summary>Turns an entity's events into conditional appends, so that its key's version is the import's progress. Each sequence number
/// without an event gets a placeholder, because versions have no gaps.</summary>
internal sealed class EntityAppender(IndexedTopic topic, EventCodec codec, string id, long version)
{
    private readonly byte[] _key = IndexedTopic.KeyOf(id);

    /// <summary>The key's version after the appends that have been started.</summary>
    public long Version { get; private set; } = version;

    /// <exception cref="InvalidDataException">The application has written to the entity.</exception>
    public static async Task<EntityAppender> OpenAsync(EventLog log, string id, CancellationToken ct)
    {
        var topic = await log.Events.OpenAsync().ConfigureAwait(false);
        var latest = await topic.Keys.GetLatestAsync(IndexedTopic.KeyOf(id), ct).ConfigureAwait(false);
        return latest.Records is [var record] && !IsImported(record)
            ? throw Diverged($"Event {record.Version} of '{id}' in {topic.Name} is not from an import.")
            : new EntityAppender(topic, log.Codec, id, latest.Version);
    }

    public static bool IsImported(KeyRecord record) => PayloadCodec.Text(record.Headers, EventHeaders.Timestamp) is not null;

    public static InvalidDataException Diverged(string evidence) =>
        new($"{evidence} The entity is left as it is. Unless the application has moved already, import into new topics.");

    /// <summary>Starts an append at each step of the enumeration.</summary>
    /// <param name="to">Placeholders follow the events up to this sequence number.</param>
    public IEnumerable<Task> Append(IEnumerable<SourceEvent> events, long to, CancellationToken ct)
    {
        var (batch, bytes) = (new List<KeyValue>(), 0L);
        foreach (var record in RecordsOf(events, Version + 1, to))
        {
            var size = IndexedTopic.SizeOf(_key, record);
            if (size > topic.AppendBytesMax)
            {
                throw new NotSupportedException($"Event {Version + batch.Count + 1} of '{id}' {topic.TooLarge(size)}");
            }

            if (bytes + size > topic.SharedAppendBytes && batch.Count > 0)
            {
                yield return SendAsync(batch, ct);
                (batch, bytes) = ([], 0);
            }

            batch.Add(record);
            bytes += size;
        }

        if (batch.Count > 0)
        {
            yield return SendAsync(batch, ct);
        }
    }

    private static KeyValue Placeholder(long sequenceNr) =>
        new(null, [PayloadCodec.Header(EventHeaders.SequenceNr, sequenceNr), PayloadCodec.Header(EventHeaders.Timestamp, 0)]);

    private IEnumerable<KeyValue> RecordsOf(IEnumerable<SourceEvent> events, long next, long to)
    {
        foreach (var each in events)
        {
            while (next < each.SequenceNr)
            {
                yield return Placeholder(next++);
            }

            yield return next++ == each.SequenceNr
                ? codec.EncodeImported(each.Persistent, each.Tags, each.Timestamp)
                : throw new InvalidDataException(
                    $"The source replays event {each.SequenceNr} of '{id}' twice or out of order. Remove the duplicate there.");
        }

        while (next <= to)
        {
            yield return Placeholder(next++);
        }
    }

    private Task<KeyAppendResult> SendAsync(List<KeyValue> batch, CancellationToken ct)
    {
        Version += batch.Count;
        return topic.Keys.AppendAsync(_key, Version - batch.Count, batch, ct);
    }
}
