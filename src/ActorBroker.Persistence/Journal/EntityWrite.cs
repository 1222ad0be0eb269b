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
    private const int PlaceholdersMax = 100;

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
    public async Task<Exception?[]?> StoreAsync(EventLog log)
    {
        var topic = await log.Events.OpenAsync().ConfigureAwait(false);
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
                    await AppendAsync(topic, log.Skipped, version, batch).ConfigureAwait(false);
                    (version, bytes, batch) = (version + batch.Count, 0, []);
                }

                batch.AddRange(unit);
                bytes += size;
            }
        }

        await AppendAsync(topic, log.Skipped, version, batch).ConfigureAwait(false);
        return _rejections;
    }

    private static IImmutableList<IPersistentRepresentation> EventsOf(AtomicWrite write) =>
        (IImmutableList<IPersistentRepresentation>)write.Payload;

    private void Reject(int write, Exception cause)
    {
        (_rejections ??= new Exception?[_writes.Count])[write] = cause;
        _records[write] = [.. EventsOf(_writes[write]).Select(each => EventCodec.Placeholder(each.SequenceNr))];
    }

    private async Task AppendAsync(IndexedTopic topic, SkippedEvents skipped, long version, List<KeyValue> batch)
    {
        try
        {
            await topic.Keys.AppendAsync(_key, version, batch, CancellationToken.None).ConfigureAwait(false);
        }
        catch (VersionConflictException conflict)
            when (conflict.CurrentVersion < version && skipped.Skips(PersistenceId, conflict.CurrentVersion + 1, version))
        {
            // The snapshot has outlived the last events, and versions have no gaps.
            skipped.OnMissing(PersistenceId, conflict.CurrentVersion + 1, version);
            for (var at = conflict.CurrentVersion; at < version; at += PlaceholdersMax)
            {
                var numbers = Enumerable.Sequence(at + 1, Math.Min(at + PlaceholdersMax, version), 1);
                await topic.Keys.AppendAsync(_key, at, [.. numbers.Select(EventCodec.Placeholder)]).ConfigureAwait(false);
            }

            await topic.Keys.AppendAsync(_key, version, batch).ConfigureAwait(false);
        }
        catch (VersionConflictException conflict) when (conflict.CurrentVersion < version)
        {
            throw new InvalidDataException(
                $"'{PersistenceId}' is at sequence number {version}, but topic {topic.Name} has only {conflict.CurrentVersion} of its "
                + "events. If its snapshot is from another journal, copy the entity with JournalImport. Otherwise the topic was replaced, "
                + "or has lost its last event. Restore that, delete the snapshot and lose its state, "
                + SkippedEvents.Remedy(PersistenceId, conflict.CurrentVersion + 1, version),
                conflict);
        }
    }
}
