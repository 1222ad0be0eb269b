using System.Collections.Immutable;
using ActorBroker.Client;
using ActorBroker.Persistence.Storage;
using Akka.Persistence;

namespace ActorBroker.Persistence.Journal;

/// <summary>Consecutive atomic writes of one entity, stored in few conditional appends.</summary>
/// <remarks>Only what is refused before it is sent is a rejection: an event that cannot be serialized, or a write that is too large. A
/// conflict is a failure, because Akka keeps an entity running after a rejection, and this one's state is stale.</remarks>
internal sealed class EntityWrite
{
    private readonly IReadOnlyList<AtomicWrite> _writes;
    private readonly byte[] _key;
    private readonly KeyValue[][] _records;
    private Exception?[]? _rejections;

    public EntityWrite(IReadOnlyList<AtomicWrite> writes, EventCodec codec)
    {
        _writes = writes;
        _key = IndexedTopic.KeyOf(PersistenceId);
        _records = new KeyValue[writes.Count][];
        for (var i = 0; i < writes.Count; i++)
        {
            try
            {
                _records[i] = [.. EventsOf(writes[i]).Select(codec.Encode)];
            }
            catch (Exception e)
            {
                Reject(i, e);
            }
        }
    }

    public string PersistenceId => _writes[0].PersistenceId;

    /// <returns>For each write its rejection or null; or null if none was rejected.</returns>
    public async Task<Exception?[]?> StoreAsync(TopicSource source)
    {
        var topic = await source.OpenAsync().ConfigureAwait(false);
        List<KeyValue> batch = [];
        var (version, bytes) = (_writes[0].LowestSequenceNr - 1, 0L);
        for (var i = 0; i < _writes.Count; i++)
        {
            if (_rejections?[i] is null && IndexedTopic.SizeOf(_key, _records[i]) is var own && own > topic.AppendBytesMax)
            {
                Reject(i, new NotSupportedException(
                    $"The write of events {_writes[i].LowestSequenceNr} to {_writes[i].HighestSequenceNr} of '{PersistenceId}' "
                    + topic.TooLarge(own)));
            }

            // Events must stay together; the placeholders of a write with very many events may not fit into one batch, and need not.
            foreach (var unit in _rejections?[i] is null ? [_records[i]] : _records[i].Chunk(1))
            {
                var size = IndexedTopic.SizeOf(_key, unit);
                if (bytes + size > topic.SharedAppendBytes && batch.Count > 0)
                {
                    await AppendAsync(topic, version, batch).ConfigureAwait(false);
                    (version, bytes, batch) = (version + batch.Count, 0, []);
                }

                batch.AddRange(unit);
                bytes += size;
            }
        }

        await AppendAsync(topic, version, batch).ConfigureAwait(false);
        return _rejections;
    }

    private static IImmutableList<IPersistentRepresentation> EventsOf(AtomicWrite write) =>
        (IImmutableList<IPersistentRepresentation>)write.Payload;

    private void Reject(int write, Exception cause)
    {
        (_rejections ??= new Exception?[_writes.Count])[write] = cause;
        _records[write] = [.. EventsOf(_writes[write]).Select(EventCodec.Placeholder)];
    }

    private async Task AppendAsync(IndexedTopic topic, long version, List<KeyValue> batch)
    {
        try
        {
            await topic.Keys.AppendAsync(_key, version, batch, CancellationToken.None).ConfigureAwait(false);
        }
        catch (VersionConflictException conflict) when (conflict.CurrentVersion < version)
        {
            throw new InvalidDataException(
                $"'{PersistenceId}' is at sequence number {version}, but topic {topic.Name} has only {conflict.CurrentVersion} of its "
                + "events. If its snapshot is from another journal, copy the entity with JournalImport. Otherwise the topic was replaced, "
                + "or is older than the snapshot: restore the events, or delete the snapshot and lose its state.",
                conflict);
        }
    }
}
