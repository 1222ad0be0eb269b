using ActorBroker.Client;
using ActorBroker.Persistence.Journal;
using ActorBroker.Persistence.Snapshots;
using ActorBroker.Persistence.Storage;
using Akka.Persistence;

namespace ActorBroker.Persistence.Import;

/// <summary>Reads an entity from the source, and from the broker as a recovery would. It throws at the first difference.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class EntityComparison(SourceJournal source, SourceTags tags, EventLog log, SnapshotLog snapshots, ImportPass pass)
{
    public async Task RunAsync(string id, CancellationToken ct)
    {
        var entity = await SourceEntity.OpenAsync(source, tags, id, readsAll: true, ct).ConfigureAwait(false);
        var highest = await log.HighestSequenceNrAsync(id, ct).ConfigureAwait(false);
        Require(
            highest == entity.HighestSequenceNr,
            $"Its highest sequence number is {entity.HighestSequenceNr} in the source, and {highest} in the broker.");
        await CompareEventsAsync(id, entity, ct).ConfigureAwait(false);
        if (source.HasSnapshots)
        {
            await CompareSnapshotsAsync(id, entity, ct).ConfigureAwait(false);
        }
    }

    private static void Require(bool holds, string difference)
    {
        if (!holds)
        {
            throw new InvalidDataException(difference);
        }
    }

    /// <summary>The stored bytes can be from another process, in which a set had another order, so both are serialized here.</summary>
    private static bool AreEqual(PayloadCodec payloads, object original, object copy) =>
        original.GetType() == copy.GetType() && payloads.Serialize(original, []).AsSpan().SequenceEqual(payloads.Serialize(copy, []));

    private async Task CompareEventsAsync(string id, SourceEntity entity, CancellationToken ct)
    {
        var copies = log.ReadAsync(id, 1, entity.HighestSequenceNr, ct).GetAsyncEnumerator(ct);
        await using var closing = copies.ConfigureAwait(false);
        await foreach (var events in entity.EventsAfterAsync(0, ct).ConfigureAwait(false))
        {
            foreach (var original in events)
            {
                var (copy, record) = await copies.MoveNextAsync().ConfigureAwait(false) ? copies.Current : default;
                if (DifferenceOf(original, copy, record) is { } difference)
                {
                    throw new InvalidDataException(difference);
                }
            }

            pass.AddEvents(events);
        }

        if (await copies.MoveNextAsync().ConfigureAwait(false))
        {
            throw new InvalidDataException($"Event {copies.Current.Event.SequenceNr} is only in the broker.");
        }
    }

    private string? DifferenceOf(SourceEvent original, Persistent? copy, KeyRecord record)
    {
        if (copy?.SequenceNr != original.SequenceNr)
        {
            return copy?.SequenceNr < original.SequenceNr
                ? $"Event {copy.SequenceNr} is only in the broker."
                : $"Event {original.SequenceNr} is only in the source.";
        }

        var part = !AreEqual(log.Codec.Payloads, original.Persistent.Payload, copy.Payload) ? "payload"
            : copy.Manifest != (original.Persistent.Manifest ?? "") ? "manifest"
            : copy.Timestamp != original.Timestamp ? "timestamp"
            : !PayloadCodec.Texts(record.Headers, EventHeaders.Tag).ToHashSet().SetEquals(original.Tags) ? "tags"
            : null;
        return part is null ? null : $"Event {copy.SequenceNr} differs in its {part}.";
    }

    private async Task CompareSnapshotsAsync(string id, SourceEntity entity, CancellationToken ct)
    {
        var unmatched = (await snapshots.ListAsync(id, ct).ConfigureAwait(false)).ToDictionary(each => each.SequenceNr);
        await foreach (var original in entity.SnapshotsAsync(ct).Take(snapshots.SnapshotsMax).ConfigureAwait(false))
        {
            var number = original.Metadata.SequenceNr;
            if (!unmatched.Remove(number, out var listed)
                || await snapshots.ReadAsync(listed, ct).ConfigureAwait(false) is not { Value: { } bytes } record)
            {
                throw new InvalidDataException($"Snapshot {number} is only in the source.");
            }

            var copy = snapshots.Payloads.Deserialize(bytes, record.Headers);
            Require(listed.Timestamp == original.Metadata.Timestamp, $"Snapshot {number} differs in its timestamp.");
            Require(AreEqual(snapshots.Payloads, original.Snapshot, copy), $"Snapshot {number} differs in its payload.");
            pass.AddSnapshot();
        }

        Require(unmatched.Count == 0, $"Snapshot {unmatched.Keys.FirstOrDefault()} is only in the broker.");
    }
}
