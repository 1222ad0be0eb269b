using System.Runtime.InteropServices;
using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;

namespace ActorBroker.Partitions.Keys;

/// <summary>Works out the versions of one batch at a time, and checks its conditions against them. The version goes into the record,
/// because no replica could count it again after compaction or retention.</summary>
/// <remarks>Owner: <see cref="KeyLeader"/>.</remarks>
internal sealed class VersionStamper(KeyedLog keys)
{
    private const int ConflictsMax = 10_000, KeptRecordsMax = 4096;

    /// <summary>What its version can add to a record.</summary>
    private const int VersionBytesMax = 40;

    /// <summary>The batch's distinct keys, each with its place in the three lists that follow.</summary>
    private readonly Dictionary<KeyHash, int> _places = [];
    private readonly List<KeyHash> _keys = [];
    private readonly List<KeyEntry> _last = [];
    private readonly List<int> _added = [];
    private readonly List<(int Place, int OffsetDelta, KeyEntryKind Kind, long Expected)> _records = [];
    private readonly List<long> _versions = [];
    private bool _isStamped;

    public List<VersionConflict> Conflicts { get; } = [];

    /// <summary>Why a condition cannot be checked yet, or null.</summary>
    public string? WhyNotNow { get; private set; }

    public static string? WhyProvisional(KeyedLog keys, in KeyEntry last) =>
        last.Is(KeyEntryKind.Counted) && last.Offset >= keys.Index.State.Carried.FinalEnd && keys.FinalizesCounts
            ? "its key index is being built, and is recording the versions of older records"
            : null;

    public void Reset()
    {
        var isLarge = _records.Capacity > KeptRecordsMax;
        _places.Clear();
        _keys.Clear();
        _last.Clear();
        _added.Clear();
        _records.Clear();
        _versions.Clear();
        Conflicts.Clear();
        (_isStamped, WhyNotNow) = (false, null);
        if (isLarge)
        {
            _places.TrimExcess();
            (_keys.Capacity, _last.Capacity, _added.Capacity) = (0, 0, 0);
            (_records.Capacity, _versions.Capacity, Conflicts.Capacity) = (0, 0, 0);
        }
    }

    /// <summary>Requires a complete index.</summary>
    /// <returns>A copy of the batch with the versions; null after a conflict, or if the index cannot tell now.</returns>
    public BatchLease? TryStamp(BatchView batch, bool ignoresConditions = false)
    {
        using var records = new RecordReader(batch);
        try
        {
            Collect(records, ignoresConditions);
            CollectionsMarshal.SetCount(_last, _keys.Count);
            keys.Index.FindLastWritten(CollectionsMarshal.AsSpan(_keys), CollectionsMarshal.AsSpan(_last));
            foreach (var (place, offsetDelta, _, expected) in _records)
            {
                Decide(place, offsetDelta, expected);
            }
        }
        catch (RunDamagedException damage)
        {
            keys.Rebuild(damage);
            WhyNotNow = keys.WhyIncomplete;
        }

        if (WhyNotNow is not null)
        {
            Conflicts.Clear();
        }

        _isStamped = WhyNotNow is null && Conflicts.Count == 0;
        return _isStamped ? VersionHeaders.Stamp(batch, records, CollectionsMarshal.AsSpan(_versions)) : null;
    }

    public void OnStaged(BatchView batch)
    {
        if (_isStamped && keys.Index.State.End == batch.BaseOffset.Value)
        {
            for (var i = 0; i < _records.Count; i++)
            {
                var (place, offsetDelta, kind, _) = _records[i];
                BatchIndexer.Add(keys.Index, batch, _keys[place], batch.BaseOffset.Value + offsetDelta, _versions[i], kind);
            }

            keys.OnIndexed(batch.NextOffset, batch.SizeInBytes);
        }

        Reset();
    }

    private void Collect(RecordReader records, bool ignoresConditions)
    {
        var stampedBytes = 0L;
        foreach (var record in records)
        {
            if ((stampedBytes += record.SizeInBytes + VersionBytesMax) > RecordReader.DecompressedBytesMax)
            {
                WhyNotNow ??= $"with its versions, the batch would exceed {RecordReader.DecompressedBytesMax} bytes; send smaller ones";
            }

            if (record.Key.IsNull)
            {
                continue;
            }

            var key = KeyHash.Of(record.Key.Span);
            ref var place = ref CollectionsMarshal.GetValueRefOrAddDefault(_places, key, out var isKnown);
            if (!isKnown)
            {
                place = _keys.Count;
                _keys.Add(key);
                _added.Add(0);
            }

            var expected = ignoresConditions ? VersionHeaders.Absent : VersionHeaders.Expected(record);
            _records.Add((place, record.OffsetDelta, BatchIndexer.KindOf(record), expected));
        }
    }

    private void Decide(int place, int offsetDelta, long expected)
    {
        var (last, added) = (_last[place], _added[place]);
        if (expected != VersionHeaders.Absent)
        {
            WhyNotNow ??= keys.Index.State.IsOpen(last)
                ? $"the key of record {offsetDelta} has a record in an open transaction"
                : WhyProvisional(keys, last);
            if (expected != last.Version + added)
            {
                if (Conflicts.Count < ConflictsMax)
                {
                    Conflicts.Add(new VersionConflict(offsetDelta, expected, last.Version, added));
                }

                return;
            }
        }

        _added[place] = added + 1;
        _versions.Add(last.Version + added + 1);
    }
}
