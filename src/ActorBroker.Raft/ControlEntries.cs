using System.Collections.Immutable;

namespace ActorBroker.Raft;

/// <summary>A no-op or a membership change that has a Raft index but takes no offset.</summary>
/// <param name="Offset">The offset of the next record.</param>
internal readonly record struct ControlEntry(long Offset, int Epoch);

/// <summary>
/// The part of a Raft log that is stored in the <see cref="HardState"/>. A record's index is its offset plus the number of these entries
/// before it.
/// </summary>
/// <param name="StartOffset">The entries before this offset were dropped when the log start passed them.</param>
/// <param name="Dropped">The number of dropped entries.</param>
/// <param name="Entries">The remaining entries, in log order.</param>
internal sealed record ControlEntries(long StartOffset, long Dropped, ImmutableArray<ControlEntry> Entries)
{
    /// <summary>No control entries: every index equals its offset.</summary>
    public static ControlEntries None { get; } = new(0, 0, []);

    public bool Equals(ControlEntries? other) =>
        other is not null && (StartOffset, Dropped) == (other.StartOffset, other.Dropped) && Entries.SequenceEqual(other.Entries);

    public override int GetHashCode() => HashCode.Combine(StartOffset, Dropped, Entries.Length);

    /// <summary>The state of a log that restarts at an index.</summary>
    internal static ControlEntries At(StartOverPoint point) =>
        point.ControlsBefore == 0 ? None : new(point.FirstRecord, point.ControlsBefore, []);

    /// <summary>The index after the record before an offset. A log that starts at the offset starts at this index.</summary>
    internal long FirstIndexAt(long offset) => offset + Dropped + CountBelow(offset, isIndex: false);

    /// <summary>The index of the record at an offset, after the control entries that precede it.</summary>
    /// <param name="offset">At least <see cref="StartOffset"/>. The end offset gives the end of the Raft log.</param>
    public long RecordIndexAt(long offset) => FirstIndexAt(offset + 1) - 1;

    /// <summary>The offset of the first record at or after an index. Before the log start, the result may be too low.</summary>
    internal long OffsetAt(long index) => Math.Max(0, index - CountBefore(index));

    internal long CountBefore(long index) => Dropped + CountBelow(index, isIndex: true);

    /// <summary>The indexes of the entries in [from, end).</summary>
    internal ImmutableArray<long> Between(long from, long end)
    {
        var (first, last) = (CountBelow(from, isIndex: true), CountBelow(end, isIndex: true));
        return first == last ? [] : [.. Enumerable.Range(first, last - first).Select(IndexOf)];
    }

    internal ControlEntries Append(long index, int epoch)
    {
        Check.That(CountBelow(index, isIndex: true) == Entries.Length);
        return this with { Entries = Entries.Add(new ControlEntry(OffsetAt(index), epoch)) };
    }

    internal ControlEntries TruncateTo(long index) =>
        CountBelow(index, isIndex: true) is var kept && kept < Entries.Length ? this with { Entries = Entries[..kept] } : this;

    internal ControlEntries DropBefore(long offset) =>
        CountBelow(offset, isIndex: false) is > 0 and var count ? new(offset, Dropped + count, Entries[count..]) : this;

    /// <summary>The entries that form a prefix of the Raft log together with the recovered records.</summary>
    internal ControlEntries Recover(LogState log)
    {
        if (log.End < StartOffset)
        {
            Check.That(log.End == 0);    // the log start is durable, so only the loss of the whole log can undo it
            return None;
        }

        return TruncateTo(RecordIndexAt(log.End));
    }

    /// <summary>Merges the epochs of the records in [start, end) and of these entries into a history by index.</summary>
    internal EpochHistory MergeEpochs(ImmutableArray<EpochStart> recordEpochs, long start, long end)
    {
        var records = new EpochHistory(recordEpochs);
        Check.That(records.LastEpoch == records.EpochBefore(end));
        if (Dropped == 0 && Entries.IsEmpty)
        {
            return records;
        }

        var merged = new EpochHistory([]);
        if (start > 0)
        {
            // If the epoch before the log start is lost, the caller passes the first record's epoch instead. That may be too high, so it is
            // capped at the first control entry's epoch.
            merged.Append(Math.Min(records.EpochBefore(start), Entries.IsEmpty ? int.MaxValue : Entries[0].Epoch), FirstIndexAt(start) - 1);
        }

        var starts = recordEpochs.Where(each => each.StartOffset > start)
            .Concat(start < end ? [new EpochStart(records.EpochAt(start), start)] : [])
            .Select(each => (each.Epoch, Index: RecordIndexAt(each.StartOffset)))
            .Concat(Entries.Select((entry, position) => (entry.Epoch, Index: IndexOf(position))));
        foreach (var (epoch, index) in starts.OrderBy(each => each.Index))
        {
            merged.Append(epoch, index);
        }

        Check.That(start == end || merged.EpochAt(RecordIndexAt(end - 1)) == records.LastEpoch);
        return merged;
    }

    private long IndexOf(int position) => Entries[position].Offset + Dropped + position;

    /// <summary>A binary search that tries the last entry first, because replication works at the end of the log.</summary>
    private int CountBelow(long limit, bool isIndex)
    {
        var (low, high) = (0, Entries.Length);
        for (var probe = high - 1; low < high; probe = (low + high) / 2)
        {
            (low, high) = (isIndex ? IndexOf(probe) : Entries[probe].Offset) < limit ? (probe + 1, high) : (low, probe);
        }

        return low;
    }
}
