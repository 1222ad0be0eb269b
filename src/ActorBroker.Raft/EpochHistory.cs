using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>The offset of an epoch's first record in a log.</summary>
internal readonly record struct EpochStart(int Epoch, long StartOffset);

/// <summary>The exclusive end offset of an epoch's records.</summary>
internal readonly record struct EpochEnd(int Epoch, long EndOffset);

/// <summary>Maps the ranges of a log to the epochs (Raft's terms) that wrote them. Two logs that both have records of an epoch are
/// identical up to the earlier of that epoch's two ends, so their histories show where they diverge.</summary>
/// <remarks>Source: Kafka's leader epochs (KIP-101, KIP-595), Raft §5.3. Epochs and offsets both increase strictly from entry to entry. The
/// first entry may start before the log does, because the epoch of the record just before the log start is always known.</remarks>
internal sealed class EpochHistory
{
    /// <summary>The epoch of a record that does not exist or is unknown.</summary>
    public const int None = -1;

    private readonly List<EpochStart> _entries;

    public EpochHistory(IEnumerable<EpochStart> entries)
    {
        _entries = [.. entries];
        for (var i = 0; i < _entries.Count; i++)
        {
            Check.That(_entries[i].Epoch > (i == 0 ? None : _entries[i - 1].Epoch));
            Check.That(_entries[i].StartOffset > (i == 0 ? -1 : _entries[i - 1].StartOffset));
        }
    }

    public int Count => _entries.Count;

    public int LastEpoch => _entries.Count == 0 ? None : _entries[^1].Epoch;

    /// <summary>
    /// The epoch of the record at an offset. Returns the last record's epoch past the log end, and <see cref="None"/> before the known
    /// history.
    /// </summary>
    public int EpochAt(long offset)
    {
        var index = IndexAt(offset);
        return index < 0 ? None : _entries[index].Epoch;
    }

    /// <summary>Epoch of the record just before an offset; <see cref="None"/> before offset 0.</summary>
    public int EpochBefore(long offset) => EpochAt(offset - 1);

    /// <summary>Among the records before <paramref name="end"/>, finds the latest epoch up to <paramref name="epoch"/> and its end
    /// offset.</summary>
    /// <returns>The epoch <see cref="None"/> if none of those records is known to have such an epoch.</returns>
    public EpochEnd EndOf(int epoch, long end)
    {
        var index = IndexAt(end - 1);
        var limit = end;
        for (; index >= 0 && _entries[index].Epoch > epoch; index--)
        {
            limit = _entries[index].StartOffset;
        }

        return new EpochEnd(index < 0 ? None : _entries[index].Epoch, limit);
    }

    /// <summary>Registers records of an epoch that are appended at the log end offset.</summary>
    public void Append(int epoch, long startOffset)
    {
        Check.That(epoch >= LastEpoch);
        Check.That(_entries.Count == 0 || startOffset > _entries[^1].StartOffset);
        if (epoch > LastEpoch)
        {
            _entries.Add(new EpochStart(epoch, startOffset));
        }
    }

    /// <summary>Removes the epochs that start at or after <paramref name="end"/>.</summary>
    public void TruncateTo(long end)
    {
        while (_entries.Count > 0 && _entries[^1].StartOffset >= end)
        {
            _entries.RemoveAt(_entries.Count - 1);
        }
    }

    /// <summary>Removes the epochs that ended before the record that precedes <paramref name="start"/>.</summary>
    public void DropBefore(long start)
    {
        var covering = IndexAt(start - 1);
        if (covering > 0)
        {
            _entries.RemoveRange(0, covering);
        }
    }

    /// <summary>Replaces all entries with the history of another log.</summary>
    public void Replace(IEnumerable<EpochStart> entries)
    {
        var replacement = new EpochHistory(entries);
        _entries.Clear();
        _entries.AddRange(replacement._entries);
    }

    /// <summary>The entries that cover records before <paramref name="end"/>.</summary>
    public ImmutableArray<EpochStart> Before(long end) => [.. _entries.TakeWhile(entry => entry.StartOffset < end)];

    private int IndexAt(long offset)
    {
        var index = _entries.Count - 1;
        while (index >= 0 && _entries[index].StartOffset > offset)
        {
            index--;
        }

        return index;
    }
}
