namespace ActorBroker.Connect.Scan;

internal enum RowVerdict
{
    New,
    Changed,
    Same,

    /// <summary>The running scan has read this key before. The row may have moved, or the key may not be unique.</summary>
    Repeated,
}

/// <summary>The keys that are published for one table, with their hashes, and which of them the running scan has seen.</summary>
/// <remarks>Memory holds one byte for each key, so comparing an unchanged row writes nothing to the file.</remarks>
/// <param name="table">The table's number in the file.</param>
internal sealed class PublishedRows(HashFile file, int table, int generation)
{
    /// <summary>Bounds the time of one search, during which no cursor is polled.</summary>
    private const int SearchedMax = 200_000;
    private readonly Stack<int> _freeSlots = [];
    private Mark[] _marks = new Mark[16];
    private int _slots;
    private long _marked;

    private enum Mark : byte
    {
        Unseen,

        /// <summary>By a cursor, a lookup or the previous scan.</summary>
        Seen,
        Scanned,
    }

    public int Generation { get; private set; } = generation;

    public long Count { get; private set; }

    public long UnseenCount => Count - _marked;

    /// <summary>Whether the file has entries of an earlier generation.</summary>
    public bool HasObsolete => _slots - _freeSlots.Count > Count;

    /// <param name="keepsSeen">Whether the keys that the previous scan has seen still count as seen.</param>
    public void BeginScan(bool keepsSeen)
    {
        if (keepsSeen) _marks.AsSpan().Replace(Mark.Scanned, Mark.Seen);
        else ClearMarks();
    }

    /// <summary>Makes all entries obsolete.</summary>
    public void Truncate(int next)
    {
        (Generation, Count) = (next, 0);
        ClearMarks();
    }

    /// <summary>Compares a row with its entry, and stores the hash if it is new or changed.</summary>
    /// <param name="isScan">False for a row from a cursor or a lookup.</param>
    public RowVerdict Compare(ReadOnlySpan<byte> key, long hash, bool isScan)
    {
        var found = file.Find(table, key);
        var (isCurrent, slot) = (found?.Generation == Generation, found?.Slot ?? TakeSlot());
        if (isScan && _marks[slot] == Mark.Scanned) return RowVerdict.Repeated;
        if (_marks[slot] == Mark.Unseen) _marked++;
        if (_marks[slot] != Mark.Scanned) _marks[slot] = isScan ? Mark.Scanned : Mark.Seen;
        if (isCurrent && found!.Value.Hash == hash) return RowVerdict.Same;
        file.Put(table, key, new(hash, Generation, slot));
        if (!isCurrent) Count++;
        return isCurrent ? RowVerdict.Changed : RowVerdict.New;
    }

    /// <summary>Stores an entry of the <see cref="HashTopic"/>, before the first scan.</summary>
    public void Load(ReadOnlySpan<byte> key, long hash, int ofGeneration)
    {
        var found = file.Find(table, key);
        Count += (ofGeneration == Generation ? 1 : 0) - (found?.Generation == Generation ? 1 : 0);
        file.Put(table, key, new(hash, ofGeneration, found?.Slot ?? TakeSlot()));
    }

    /// <summary>Removes a key's entry, unless the key has been seen.</summary>
    /// <returns>Whether it was removed.</returns>
    public bool RemoveUnseen(ReadOnlySpan<byte> key)
    {
        if (file.Find(table, key) is not { } found || _marks[found.Slot] != Mark.Unseen) return false;
        file.Remove(table, key);
        _freeSlots.Push(found.Slot);
        if (found.Generation == Generation) Count--;
        return true;
    }

    /// <summary>Returns the next unseen keys, the obsolete ones among them. The list can be empty before the end.</summary>
    /// <inheritdoc cref="HashFile.Search"/>
    public List<(byte[] Key, bool IsObsolete)> NextUnseen(ref byte[]? after, int countMax) =>
        file.Search(table, ref after, entry => _marks[entry.Slot] == Mark.Unseen, countMax, SearchedMax)
            .ConvertAll(each => (each.Key, each.Entry.Generation != Generation));

    private void ClearMarks()
    {
        Array.Clear(_marks);
        _marked = 0;
    }

    private int TakeSlot()
    {
        if (_freeSlots.TryPop(out var slot)) return slot;
        if (_slots == _marks.Length) Array.Resize(ref _marks, (int)Math.Min(Array.MaxLength, _slots + (_slots / 2L)));
        return _slots++;
    }
}
