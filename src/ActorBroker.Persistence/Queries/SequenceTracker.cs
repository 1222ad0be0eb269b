using System.IO.Hashing;
using System.Runtime.InteropServices;
using ActorBroker.Client;
using ActorBroker.Persistence.Journal;
using ActorBroker.Persistence.Storage;

namespace ActorBroker.Persistence.Queries;

/// <summary>Follows each entity's sequence numbers through a scan of the events topic, to find deleted events and gaps. Offsets cannot
/// show a gap, because control batches take offsets too.</summary>
/// <param name="marks">The deletion marks when the scan began.</param>
internal sealed class SequenceTracker(EventLog log, IndexedTopic topic, Dictionary<string, long> marks)
{
    /// <summary>About 70 MB. An entity that was forgotten costs another read by key.</summary>
    private const int EntitiesMax = 1_000_000;

    /// <summary>For each entity, the sequence numbers up to which its events are deleted, and have been passed.</summary>
    private readonly Dictionary<UInt128, (long Deleted, long Passed)> _entities = [];

    public static UInt128 HashOf(string persistenceId) => XxHash128.HashToUInt128(MemoryMarshal.AsBytes(persistenceId.AsSpan()));

    /// <summary>Looks up the entities that are new to the scan, concurrently, so that they share requests.</summary>
    public async Task PrepareAsync(List<(string PersistenceId, KeyRecord Record)> records, CancellationToken ct)
    {
        if (_entities.Count >= EntitiesMax)
        {
            _entities.Clear();
        }

        var firsts = records.FindAll(each => each.Record.Version > 0 && _entities.TryAdd(HashOf(each.PersistenceId), default));
        var found = await Task.WhenAll(firsts.Select(each => LookUpAsync(each.PersistenceId, each.Record.Version, ct)))
            .ConfigureAwait(false);
        for (var i = 0; i < firsts.Count; i++)
        {
            _entities[HashOf(firsts[i].PersistenceId)] = found[i];
        }
    }

    /// <param name="sequenceNr">Negative for a foreign record without a version.</param>
    /// <returns>False if the event is deleted.</returns>
    /// <exception cref="InvalidDataException">The events before it are missing.</exception>
    public async ValueTask<bool> AdvanceAsync(string persistenceId, long sequenceNr, CancellationToken ct)
    {
        var hash = HashOf(persistenceId);
        var (deleted, passed) = _entities.GetValueOrDefault(hash);
        if (sequenceNr <= deleted)
        {
            return sequenceNr < 0;
        }

        if (sequenceNr > passed + 1)
        {
            // The read decides as a recovery would, and with the deletions of now.
            _ = await log.ReadAsync(persistenceId, passed + 1, sequenceNr - 1, ct).LongCountAsync(ct).ConfigureAwait(false);
        }

        _entities[hash] = (deleted, sequenceNr);
        return true;
    }

    /// <summary>The previous event is before the scan's start, unless it is gone.</summary>
    private async Task<(long Deleted, long Passed)> LookUpAsync(string persistenceId, long first, CancellationToken ct)
    {
        // Beyond the last version, the broker reads only its index.
        var page = await topic.Keys.ReadAsync(IndexedTopic.KeyOf(persistenceId), first > 1 ? first - 1 : long.MaxValue, 1, ct)
            .ConfigureAwait(false);
        var deleted = Math.Max(marks.GetValueOrDefault(persistenceId), page.ErasedVersion);
        return (deleted, page.Records is [var previous] && previous.Version < first ? previous.Version : deleted);
    }
}
