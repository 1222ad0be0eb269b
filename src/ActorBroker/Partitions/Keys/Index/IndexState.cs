namespace ActorBroker.Partitions.Keys.Index;

/// <summary>What an index knows of its log, apart from the entries. Each run file stores the state at its end. All ends are
/// exclusive.</summary>
internal sealed class IndexState
{
    /// <summary>The first offset of each producer's open transaction, and the set of those offsets.</summary>
    private Dictionary<long, long> _open = [];
    private HashSet<long> _openStarts = [];

    /// <summary>The marker's offset, by first offset, for each aborted transaction that may still have entries.</summary>
    private Dictionary<long, long> _aborted = [];

    /// <summary>The log is indexed up to here.</summary>
    public long End { get; set; }

    /// <summary>The leader epoch of the offset before <see cref="End"/>. Logs that agree on it agree on all earlier records.</summary>
    public int Epoch { get; set; } = -1;

    /// <summary>The end of the last record that has a key.</summary>
    public long RecordsEnd { get; set; }

    /// <summary>The end of the last record whose version was counted.</summary>
    public long CountedEnd { get; set; }

    /// <summary>The end of the last tombstone or marker, which compaction wants to remove.</summary>
    public long ExpiringEnd { get; set; }

    /// <summary>The end of the batch that has set <see cref="Carried"/>.</summary>
    public long CarriedAt { get; set; }

    public CarriedRange Carried { get; set; }

    /// <summary>The end of the last batch that erases keys.</summary>
    public long ErasuresEnd { get; set; }

    public KeyPlacement Placement { get; private set; } = new();

    public IEnumerable<long> OpenProducers => _open.Keys;

    /// <summary>The first offset of the oldest open transaction, or <see cref="long.MaxValue"/>.</summary>
    public long FirstOpen => _openStarts.Count == 0 ? long.MaxValue : _openStarts.Min();

    public static IndexState Read(BinaryReader reader)
    {
        var state = new IndexState
        {
            End = reader.ReadInt64(),
            Epoch = reader.ReadInt32(),
            RecordsEnd = reader.ReadInt64(),
            CountedEnd = reader.ReadInt64(),
            ExpiringEnd = reader.ReadInt64(),
            CarriedAt = reader.ReadInt64(),
            Carried = new CarriedRange(reader.ReadInt64(), reader.ReadInt64()),
        };
        foreach (var pairs in (Dictionary<long, long>[])[state._open, state._aborted])
        {
            for (var count = reader.ReadInt32(); count > 0; count--)
            {
                pairs.Add(reader.ReadInt64(), reader.ReadInt64());
            }
        }

        state._openStarts.UnionWith(state._open.Values);
        state.Placement = KeyPlacement.Read(reader);

        // Earlier releases wrote nothing here, and the rest of a page is zeros.
        state.ErasuresEnd = reader.BaseStream.Length - reader.BaseStream.Position >= sizeof(long) ? reader.ReadInt64() : 0;
        return state;
    }

    public void Write(BinaryWriter writer)
    {
        writer.Write(End);
        writer.Write(Epoch);
        foreach (var offset in (ReadOnlySpan<long>)[RecordsEnd, CountedEnd, ExpiringEnd, CarriedAt, Carried.Start, Carried.FinalEnd])
        {
            writer.Write(offset);
        }

        foreach (var pairs in (Dictionary<long, long>[])[_open, _aborted])
        {
            writer.Write(pairs.Count);
            foreach (var (key, value) in pairs)
            {
                writer.Write(key);
                writer.Write(value);
            }
        }

        Placement.Write(writer);
        if (ErasuresEnd > 0) writer.Write(ErasuresEnd);
    }

    public IndexState Copy()
    {
        var copy = (IndexState)MemberwiseClone();
        (copy._open, copy._openStarts, copy._aborted) = (new(_open), [.. _openStarts], new(_aborted));
        copy.Placement = Placement.Copy();
        return copy;
    }

    /// <returns>The first offset of the producer's open transaction, which begins at <paramref name="offset"/> if there is none.</returns>
    public long JoinTransaction(long producerId, long offset)
    {
        if (_open.TryAdd(producerId, offset))
        {
            _openStarts.Add(offset);
        }

        return _open[producerId];
    }

    public void EndTransaction(long producerId, long markerOffset, bool isCommit)
    {
        Placement.EndTransaction(producerId, isCommit);
        if (_open.Remove(producerId, out var start) && _openStarts.Remove(start) && !isCommit)
        {
            _aborted[start] = markerOffset;
        }
    }

    public bool IsOpen(in KeyEntry entry) => entry.Transaction is var start and not KeyEntry.NoTransaction && _openStarts.Contains(start);

    public bool IsAborted(in KeyEntry entry) =>
        entry.Transaction is var start and not KeyEntry.NoTransaction && _aborted.ContainsKey(start);

    public bool IsCommitted(in KeyEntry entry) => !IsOpen(entry) && !IsAborted(entry);

    /// <summary>Forgets the aborted transactions that lie within a new run, because it has none of their entries.</summary>
    public void ForgetAborted(long from, long end)
    {
        foreach (var (start, marker) in _aborted)
        {
            if (start >= from && marker < end)
            {
                _aborted.Remove(start);
            }
        }
    }
}

/// <summary>What may be deleted from a log without losing a version, because later batches carry those versions.</summary>
/// <param name="Start">All records before it.</param>
/// <param name="FinalEnd">The tombstones before it, and the predecessors of the counted records before it.</param>
internal readonly record struct CarriedRange(long Start, long FinalEnd)
{
    /// <summary>Marks a batch that erases keys.</summary>
    public static readonly CarriedRange OfErasure = new(-1, 0);

    /// <summary>Marks one whose leader had no index, and so knew no versions.</summary>
    public static readonly CarriedRange OfUnindexedErasure = new(-1, -1);
}
