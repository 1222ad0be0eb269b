using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;

namespace ActorBroker.Partitions.Keys;

/// <summary>Turns the batches of a log into the entries of its index. Every replica derives the same versions from the same log.</summary>
internal static class BatchIndexer
{
    /// <summary>Indexes the part of a batch from the index's end on. Compaction may have extended a batch that is already
    /// indexed.</summary>
    /// <returns>The size of the batch after decompression.</returns>
    /// <exception cref="InvalidDataException">A record cannot be decoded. The index has taken those before it.</exception>
    public static int Apply(IKeyIndex index, BatchView batch)
    {
        var (state, bytes) = (index.State, batch.SizeInBytes);
        if (!batch.IsControl)
        {
            using var records = new RecordReader(batch);
            bytes = BatchView.HeaderBytes + records.PayloadBytes;
            foreach (var record in records)
            {
                if (!record.Key.IsNull && record.Offset.Value >= state.End)
                {
                    Apply(index, batch, record);
                    state.Placement.Add(batch, record);
                }
            }
        }
        else if (batch.BaseOffset.Value >= state.End && batch.RecordCount > 0)
        {
            ApplyControl(index, batch);
        }

        state.End = Math.Max(state.End, batch.NextOffset.Value);
        return bytes;
    }

    public static void Add(IKeyIndex index, BatchView batch, KeyHash key, long offset, long version, KeyEntryKind kind)
    {
        var state = index.State;
        var transaction = batch.IsTransactional ? state.JoinTransaction(batch.ProducerId, offset) : KeyEntry.NoTransaction;
        var entry = new KeyEntry(key, offset, version, kind, transaction);
        index.Add(entry);
        state.RecordsEnd = offset + 1;
        state.CountedEnd = entry.Is(KeyEntryKind.Counted) ? offset + 1 : state.CountedEnd;
        state.ExpiringEnd = entry.Is(KeyEntryKind.Tombstone) ? offset + 1 : state.ExpiringEnd;
    }

    public static KeyEntryKind KindOf(in Record record) => record.Value.IsNull ? KeyEntryKind.Tombstone : KeyEntryKind.Stamped;

    /// <summary>A header that a producer has copied, or a restore has rewritten, can only raise the count. The leader's may lower an early
    /// version, because the leader may have counted fewer of those records than this replica has.</summary>
    private static void Apply(IKeyIndex index, BatchView batch, in Record record)
    {
        var (key, stamp, kind) = (KeyHash.Of(record.Key.Span), VersionHeaders.Stored(record), KindOf(record));
        var isEarly = !index.TryFindLast(key, EntryFilter.Written, out var last) || last.Is(KeyEntryKind.Early);
        if (VersionHeaders.IsStamped(record) && stamp > (isEarly ? 0 : last.Version))
        {
            Add(index, batch, key, record.Offset.Value, stamp, kind);
        }
        else
        {
            var version = Math.Max(stamp, last.Version + 1);
            Add(index, batch, key, record.Offset.Value, version, kind | KeyEntryKind.Counted | (isEarly ? KeyEntryKind.Early : 0));
        }
    }

    private static void ApplyControl(IKeyIndex index, BatchView batch)
    {
        var (state, offset) = (index.State, batch.BaseOffset.Value);
        if (!VersionBatch.TryRead(batch, out var value))
        {
            state.ExpiringEnd = offset + 1;
            if (batch.IsTransactional)
            {
                state.EndTransaction(batch.ProducerId, offset, ControlRecord.IsCommit(batch));
            }
        }
        else if (new CarriedVersions(value) is { IsKnownFormat: true } carried)
        {
            // A leader without an index has written zeros for the versions, so only the second pair of each three counts.
            var (first, step) = carried.Range == CarriedRange.OfUnindexedErasure ? (1, 3) : (0, 1);
            for (var i = first; i < carried.Count; i += step)
            {
                index.Add(new KeyEntry(carried[i].Key, offset, carried[i].Version, KeyEntryKind.Carried));
            }

            state.ErasuresEnd = carried.Range.Start == CarriedRange.OfErasure.Start ? offset + 1 : state.ErasuresEnd;
            if (carried.Range is var (start, finalEnd) && finalEnd > 0)
            {
                state.Carried = new(Math.Max(state.Carried.Start, start), Math.Max(state.Carried.FinalEnd, finalEnd));
                state.CarriedAt = offset + 1;
            }
        }
    }
}
