using System.Buffers;
using System.Runtime.InteropServices;

namespace ActorBroker.Log.Delayed;

/// <summary>A priority queue of delayed records by due time: the newest in memory, the rest in sorted files.</summary>
/// <remarks>A merge sort on the disk. Files stop growing at <see cref="FreshMax"/> × <see cref="MergedAtOnce"/>², 65,536 records, so that
/// no merge keeps the owner for more than milliseconds; each costs at most 2.6 KB of memory.</remarks>
internal sealed class DueQueue(IndexFolder folder)
{
    private const int FreshMax = 1024;
    private const int MergedAtOnce = 8;
    private const int LevelMax = 2;

    /// <summary>The fresh records, without a run, and the first one of each run.</summary>
    private readonly PriorityQueue<DueRun?, WaitingRecord> _heads = new();
    private readonly List<DueRun> _runs = [];

    /// <summary>When the first is due, in ms since 1970; null: there is none.</summary>
    public long? FirstDueMs => _heads.TryPeek(out _, out var first) ? first.DueMs : null;

    public void Add(in WaitingRecord record)
    {
        _heads.Enqueue(null, record);
        if (_heads.Count - _runs.Count >= FreshMax) Spill();
    }

    public bool TryPeek(out WaitingRecord first) => _heads.TryPeek(out _, out first);

    public void RemoveFirst()
    {
        if (_heads.Dequeue() is not { } run) return;
        run.Advance();
        if (run.Left > 0)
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
        if (_heads.Count - _runs.Count >= FreshMax / MergedAtOnce) Spill();
        _heads.TrimExcess();
    }

    /// <param name="taken">Records that were dequeued but are not yet released.</param>
    public void Save(BinaryWriter to, List<WaitingRecord> taken)
    {
        to.Write(_runs.Count);
        _runs.ForEach(run => run.Save(to));
        WaitingRecord[] fresh = [.. Fresh(), .. taken];
        to.Write(fresh.Length);
        to.Write(MemoryMarshal.AsBytes(fresh.AsSpan()));
    }

    public void Load(BinaryReader saved)
    {
        for (var left = saved.ReadInt32(); left > 0; left--) _runs.Add(DueRun.Load(folder, saved));
        _runs.ForEach(run => _heads.Enqueue(run, run.Peek()));
        var fresh = new WaitingRecord[saved.ReadInt32()];
        saved.ReadExactly(MemoryMarshal.AsBytes(fresh.AsSpan()));
        foreach (var record in fresh) _heads.Enqueue(null, record);
    }

    private IEnumerable<WaitingRecord> Fresh() => _heads.UnorderedItems.Where(head => head.Element is null).Select(head => head.Priority);

    private void Spill()
    {
        var fresh = Fresh().ToArray();
        Array.Sort(fresh);
        _runs.Add(DueRun.Write(folder, 0, fresh));
        for (var level = 0; level < LevelMax; level++) MergeIfMany(level);
        _heads.Clear();
        _runs.ForEach(run => _heads.Enqueue(run, run.Peek()));
    }

    private void MergeIfMany(int level)
    {
        var merged = _runs.FindAll(run => run.Level == level);
        if (merged.Count < MergedAtOnce) return;
        var records = ArrayPool<WaitingRecord>.Shared.Rent(merged.Sum(run => run.Left));
        var count = 0;
        foreach (var run in merged)
        {
            run.Read(records.AsSpan(count, run.Left));
            count += run.Left;
            Retire(run);
        }

        Array.Sort(records, 0, count);
        _runs.Add(DueRun.Write(folder, level + 1, records.AsSpan(0, count)));
        ArrayPool<WaitingRecord>.Shared.Return(records);
    }

    private void Retire(DueRun run)
    {
        _runs.Remove(run);
        folder.Retire(run.Number);
    }
}
