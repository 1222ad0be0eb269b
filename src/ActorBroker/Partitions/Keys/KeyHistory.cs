using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Keys;

/// <summary>Finds a key's committed records in the index, with the versions that clients see.</summary>
internal static class KeyHistory
{
    /// <summary>The records from a version on, oldest first. One that is gone must not be read.</summary>
    public static IEnumerable<(KeyEntry Entry, long Version, bool IsGone)> Read(KeyedLog keys, TieredLog tier, KeyHash key, long from)
    {
        var (rank, shift, exactEarly) = (from, 0L, -1L);

        // Where compaction has been, a record may outlive its successors in the other tier, and counting back would misnumber it. It is
        // superseded, so it is left out as if it had been removed.
        var exactFrom = keys.MayBeCompacted ? Math.Max(keys.CleanedTo, tier.LocalStart.Value) : 0;
        if (keys.Index.TryFindLast(key, EntryFilter.Committed with { RankEnd = 0 }, out var early))
        {
            // This replica has counted the early records that it has. The first version that was written down tells how many there were.
            exactEarly = early.Offset;
            foreach (var later in keys.Index.Read(key, 0).Take(1))
            {
                exactEarly = later.Is(KeyEntryKind.Carried) ? early.Offset : -1;
                shift = later.Version - (later.Is(KeyEntryKind.Carried) ? 0 : 1) - early.Version;
            }

            rank = from <= early.Version + shift ? KeyEntry.EarlyRank(Math.Max(0, from - shift)) : from;
        }

        var counted = keys.MayBeCompacted ? new CountedVersions(keys.Index, key) : null;
        foreach (var entry in keys.Index.Read(key, counted?.FirstRank(rank) ?? rank))
        {
            var version = entry.Is(KeyEntryKind.Early) ? entry.Version + shift : counted?.VersionOf(entry) ?? entry.Version;
            if (version < from || entry.Is(KeyEntryKind.Carried))
            {
                continue;
            }

            from = version + 1;
            yield return (entry, version, entry.Offset < tier.Start.Value
                || (entry.Is(KeyEntryKind.Early) && entry.Offset < exactFrom && entry.Offset != exactEarly));
        }
    }

    /// <summary>The offset before which a key's records are erased, and the highest of their versions; zeros if none is.</summary>
    public static (long End, long Version) Erased(IKeyIndex index, KeyHash key) =>
        !index.TryFindLast(key.ErasedEnd(), EntryFilter.Committed, out var end) ? default
        : (end.Version, index.TryFindLast(key.ErasedVersion(), EntryFilter.Committed, out var last) ? last.Version : 0);
}
