using System.Runtime.InteropServices;

namespace ActorBroker.Log.Delayed;

/// <summary>A priority queue of delayed records by due time: the newest in memory, the rest in sorted files.</summary>
/// <remarks>An external merge sort. Files stop growing at <see cref="UnspilledMax"/> × <see cref="MergedAtOnce"/>², 65,536 records, so that
/// no merge blocks the log's owner for more than milliseconds. Each file costs at most 2.6 KB of memory.</remarks>
internal sealed class DueQueue(IndexFolder folder)
{
    private const int UnspilledMax = 1024;
    private const int MergedAtOnce = 8;
    private const int LevelMax = 2;

    /// <summary>The records that are only in memory, with a null run, and the first record of each run (a sorted file).</summary>
    private readonly PriorityQueue<SortedRun?, DelayedIndexEntry> _heads = new();
    private readonly List<SortedRun> _runs = [];

    /// <summary>When the earliest record is due, in ms since 1970; null if the queue is empty.</summary>
    public long? FirstDueMs => _heads.TryPeek(out _, out var first) ? first.DueMs : null;

    public void Add(in DelayedIndexEntry record)
    {
        _heads.Enqueue(null, record);
        if (_heads.Count - _runs.Count >= UnspilledMax) Spill();
    }

    public bool TryPeek(out DelayedIndexEntry first) => _heads.TryPeek(out _, out first);

    public void RemoveFirst()
    {
        if (_heads.Dequeue() is not { } run) return;
        run.Advance();
        if (run.Remaining > 0)
        {
            _heads.Enqueue(run, run.Peek());
        }
        else
        {
            Retire(run);
        }
    }

    /// <summary>Frees memory by spilling the buffered records, if there are enough to justify a file.</summary>
    public void Shrink()
    {
        if (_heads.Count - _runs.Count >= UnspilledMax / MergedAtOnce) Spill();
        _heads.TrimExcess();
    }

    /// <param name="taken">Records that were dequeued but are not yet released.</param>
    public void Save(BinaryWriter to, List<DelayedIndexEntry> taken)
    {
        to.Write(_runs.Count);
        _runs.ForEach(run => run.Save(to));
        DelayedIndexEntry[] fresh = [.. UnspilledRecords(), .. taken];
        to.Write(fresh.Length);
        to.Write(MemoryMarshal.AsBytes(fresh.AsSpan()));
    }

    public void Load(BinaryReader saved)
    {
        for (var left = saved.ReadInt32(); left > 0; left--) _runs.Add(SortedRun.Load(folder, saved));
        _runs.ForEach(run => _heads.Enqueue(run, run.Peek()));
        var fresh = new DelayedIndexEntry[saved.ReadInt32()];
        saved.ReadExactly(MemoryMarshal.AsBytes(fresh.AsSpan()));
        foreach (var record in fresh) _heads.Enqueue(null, record);
    }

    private IEnumerable<DelayedIndexEntry> UnspilledRecords() =>
        _heads.UnorderedItems.Where(head => head.Element is null).Select(head => head.Priority);

    private void Spill()
    {
        var fresh = UnspilledRecords().ToArray();
        Array.Sort(fresh);
        _runs.Add(SortedRun.Write(folder, 0, fresh));
        for (var level = 0; level < LevelMax; level++) MergeIfMany(level);
        _heads.Clear();
        _runs.ForEach(run => _heads.Enqueue(run, run.Peek()));
    }

    private void MergeIfMany(int level)
    {
        var merged = _runs.FindAll(run => run.Level == level);
        if (merged.Count < MergedAtOnce) return;
        var records = BufferPool<DelayedIndexEntry>.Shared.Rent(merged.Sum(run => run.Remaining));
        var count = 0;
        foreach (var run in merged)
        {
            run.Read(records.AsSpan(count, run.Remaining));
            count += run.Remaining;
            Retire(run);
        }

        Array.Sort(records, 0, count);
        _runs.Add(SortedRun.Write(folder, level + 1, records.AsSpan(0, count)));
        BufferPool<DelayedIndexEntry>.Shared.Return(records);
    }

    private void Retire(SortedRun run)
    {
        _runs.Remove(run);
        folder.Retire(run.Number);
    }
}
