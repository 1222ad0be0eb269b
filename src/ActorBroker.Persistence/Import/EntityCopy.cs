using ActorBroker.Client;
using ActorBroker.Persistence.Journal;
using ActorBroker.Persistence.Snapshots;
using ActorBroker.Persistence.Storage;
using Akka.Persistence;

namespace ActorBroker.Persistence.Import;

/// <summary>Brings an entity up to date with the source: its events, then its snapshots, then its deletions.</summary>
/// <param name="isOrdered">Whether <see cref="OrderedCopy"/> copies the events.</param>
/// <remarks>Thread-safe.</remarks>
internal sealed class EntityCopy(
    SourceJournal source, SourceTags tags, EventLog log, SnapshotLog snapshots, ImportPass pass, bool isOrdered)
{
    public async Task RunAsync(string id, CancellationToken ct)
    {
        var target = await EntityAppender.OpenAsync(log, id, ct).ConfigureAwait(false);
        var deletedTo = await log.DeletedToAsync(id, ct).ConfigureAwait(false);
        var listed = await ImportedSnapshotsAsync(id, ct).ConfigureAwait(false);
        var entity = await SourceEntity.OpenAsync(source, tags, id, readsAll: target.Version == 0, ct).ConfigureAwait(false);
        if (target.Version > entity.HighestSequenceNr || deletedTo > entity.DeletedTo)
        {
            throw EntityAppender.Diverged(
                $"It is at sequence number {target.Version} and has deleted up to {deletedTo}, but in the source it is at "
                + $"{entity.HighestSequenceNr} and has deleted up to {entity.DeletedTo}.");
        }

        await foreach (var events in entity.EventsAfterAsync(target.Version, ct).ConfigureAwait(false))
        {
            if (isOrdered)
            {
                throw new InvalidDataException(
                    $"The source's query for all events did not have event {events[0].SequenceNr} yet. Run the import again.");
            }

            await InTurnAsync(target.Append(events, to: 0, ct)).ConfigureAwait(false);
            pass.AddEvents(events);
        }

        if (entity.IsAheadOfTags)
        {
            return;    // its snapshots and deletions may be ahead of the copied events, so they wait for the next run too
        }

        await InTurnAsync(target.Append([], entity.HighestSequenceNr, ct)).ConfigureAwait(false);
        await CopySnapshotsAsync(id, entity, listed, ct).ConfigureAwait(false);
        if (entity.DeletedTo > deletedTo)
        {
            await log.DeleteAsync(id, entity.DeletedTo, ct).ConfigureAwait(false);
        }
    }

    private static async Task InTurnAsync(IEnumerable<Task> appends)
    {
        foreach (var append in appends)
        {
            await append.ConfigureAwait(false);
        }
    }

    /// <summary>A snapshot that the application has saved is the newest one, and must not be replaced by the source's.</summary>
    private async Task<List<SnapshotMetadata>> ImportedSnapshotsAsync(string id, CancellationToken ct)
    {
        var listed = source.HasSnapshots ? await snapshots.ListAsync(id, ct).ConfigureAwait(false) : [];
        return listed is [.., var newest] && await snapshots.ReadAsync(newest, ct).ConfigureAwait(false) is { Value: not null } record
            && !EntityAppender.IsImported(record)
            ? throw EntityAppender.Diverged($"Its snapshot {newest.SequenceNr} in {snapshots.Source.Name} is not from an import.")
            : listed;
    }

    private async Task CopySnapshotsAsync(string id, SourceEntity entity, List<SnapshotMetadata> listed, CancellationToken ct)
    {
        var unmatched = listed.ToDictionary(each => each.SequenceNr, each => each.Timestamp);
        await foreach (var snapshot in entity.SnapshotsAsync(ct).Take(snapshots.SnapshotsMax).ConfigureAwait(false))
        {
            var metadata = new SnapshotMetadata(id, snapshot.Metadata.SequenceNr, snapshot.Metadata.Timestamp);
            if (!unmatched.Remove(metadata.SequenceNr, out var timestamp) || timestamp != metadata.Timestamp
                || await snapshots.ReadAsync(metadata, ct).ConfigureAwait(false) is not { } stored
                || PayloadCodec.Number(stored.Headers, EventHeaders.Timestamp) != timestamp.Ticks)
            {
                List<KeyHeader> headers = [PayloadCodec.Header(EventHeaders.Timestamp, metadata.Timestamp.Ticks)];
                var record = new KeyValue(snapshots.Payloads.Serialize(snapshot.Snapshot, headers), headers);
                await snapshots.StoreAsync(metadata, record, ct).ConfigureAwait(false);
                pass.AddSnapshot();
            }
        }

        foreach (var (sequenceNr, timestamp) in unmatched)
        {
            await snapshots.DeleteAsync(id, new SnapshotSelectionCriteria(sequenceNr, timestamp, sequenceNr), ct).ConfigureAwait(false);
        }
    }
}
