using System.Runtime.InteropServices;

namespace ActorBroker.Log.Delayed;

/// <summary>Counts the delayed records per offset range, to find the oldest without a scan.</summary>
/// <remarks>Each range starts as one batch. When there are too many, neighbours are merged, up to 1/256 of all records.</remarks>
internal sealed class WaitingCounts
{
    private const int StretchesMax = 1024;

    /// <summary>By their first offsets; each reaches to the next.</summary>
    private readonly List<Stretch> _stretches = [];
    private long _newest = -1;

    public long Total { get; private set; }

    /// <summary>A lower bound for the offsets of pending records, or <see cref="Offset.None"/> if there are none.</summary>
    public Offset Oldest => Total == 0 ? Offset.None : new Offset(_stretches.Find(stretch => stretch.Count > 0).First);

    /// <param name="batch">Offset of the batch that holds them. A transaction brings older ones than the last.</param>
    public void Add(long batch, int count)
    {
        if (_stretches.Count >= StretchesMax) Join();
        if (batch > _newest)
        {
            _stretches.Add(new Stretch(batch, 0));
            _newest = batch;
        }
        else if (_stretches.Count == 0 || batch < _stretches[0].First)
        {
            _stretches.Insert(0, new Stretch(batch, 0));
        }

        Change(batch, count);
    }

    public void Remove(long batch) => Change(batch, -1);

    public void Save(BinaryWriter to)
    {
        to.Write(_newest);
        to.Write(_stretches.Count);
        to.Write(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_stretches)));
    }

    public void Load(BinaryReader saved)
    {
        _newest = saved.ReadInt64();
        CollectionsMarshal.SetCount(_stretches, saved.ReadInt32());
        saved.ReadExactly(MemoryMarshal.AsBytes(CollectionsMarshal.AsSpan(_stretches)));
        Total = _stretches.Sum(stretch => stretch.Count);
    }

    private void Change(long batch, int by)
    {
        var found = _stretches.BinarySearch(new Stretch(batch, 0));
        var index = found >= 0 ? found : ~found - 1;
        _stretches[index] = _stretches[index] with { Count = _stretches[index].Count + by };
        Total += by;
        Check.That(_stretches[index].Count >= 0);
    }

    private void Join()
    {
        var (countMax, kept) = (Total / (StretchesMax / 4), 0);
        _stretches.RemoveAll(stretch => stretch.Count == 0);
        foreach (var stretch in _stretches.ToArray())
        {
            if (kept > 0 && _stretches[kept - 1].Count + stretch.Count <= countMax)
            {
                _stretches[kept - 1] = _stretches[kept - 1] with { Count = _stretches[kept - 1].Count + stretch.Count };
            }
            else
            {
                _stretches[kept++] = stretch;
            }
        }

        CollectionsMarshal.SetCount(_stretches, kept);
    }

    private readonly record struct Stretch(long First, long Count) : IComparable<Stretch>
    {
        public int CompareTo(Stretch other) => First.CompareTo(other.First);
    }
}
