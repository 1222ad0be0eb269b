using ActorBroker.Partitions.Keys.Index;

namespace ActorBroker.Partitions.Keys;

/// <summary>Numbers a key's <see cref="KeyEntryKind.Early"/> records. This replica has counted those that it has, and the first version
/// that was written down tells how many there were.</summary>
/// <param name="LastVersion">The highest early version, as clients see it; null if the key has no early record.</param>
/// <param name="Uncounted">How many early records this replica has not counted.</param>
/// <param name="LatestOffset">The offset of the last early record, unless a later record is known to supersede it.</param>
internal readonly record struct EarlyRecords(long? LastVersion, long Uncounted, long? LatestOffset)
{
    public static EarlyRecords Of(IKeyIndex index, KeyHash key)
    {
        if (!index.TryFindLast(key, EntryFilter.Committed with { RankEnd = 0 }, out var last))
        {
            return default;
        }

        using var later = index.Read(key, 0).GetEnumerator();
        if (!later.MoveNext())
        {
            return new(last.Version, Uncounted: 0, last.Offset);
        }

        // A carried version repeats the last one, and a record takes the next.
        var isCarried = later.Current.Is(KeyEntryKind.Carried);
        var lastVersion = isCarried ? later.Current.Version : later.Current.Version - 1;
        return new(lastVersion, lastVersion - last.Version, isCarried ? last.Offset : null);
    }

    /// <summary>Where the index has a version that a client names.</summary>
    public long RankOf(long version) => version <= LastVersion ? KeyEntry.EarlyRank(Math.Max(0, version - Uncounted)) : version;

    public long VersionOf(in KeyEntry early) => early.Version + Uncounted;

    /// <summary>Where compaction has been, a record may outlive its successors in the other tier, and counting back would misnumber it. It
    /// is superseded, so it is left out as if it had been removed.</summary>
    public bool MayBeMisnumbered(in KeyEntry entry, long compactedEnd) =>
        entry.Is(KeyEntryKind.Early) && entry.Offset < compactedEnd && entry.Offset != LatestOffset;
}
