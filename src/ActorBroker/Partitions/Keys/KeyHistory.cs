using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Keys;

/// <summary>Finds a key's committed records in the index, with the versions that clients see.</summary>
internal static class KeyHistory
{
    /// <summary>The records from a version on, oldest first. One that is gone must not be read.</summary>
    public static IEnumerable<(KeyEntry Entry, long Version, bool IsGone)> Read(KeyedLog keys, TieredLog tier, KeyHash key, long from)
    {
        var early = EarlyRecords.Of(keys.Index, key);
        var counted = keys.MayBeCompacted ? new CountedVersions(keys.Index, key) : null;
        var compactedEnd = keys.MayBeCompacted ? Math.Max(keys.CleanedTo, tier.LocalStart.Value) : 0;
        var rank = early.RankOf(from);
        var versionMin = from;
        foreach (var entry in keys.Index.Read(key, counted?.FirstRank(rank) ?? rank))
        {
            var version = entry.Is(KeyEntryKind.Early) ? early.VersionOf(entry) : counted?.VersionOf(entry) ?? entry.Version;
            if (version < versionMin || entry.Is(KeyEntryKind.Carried))
            {
                continue;
            }

            versionMin = version + 1;
            var isDeleted = entry.Offset < tier.Start.Value;
            yield return (entry, version, isDeleted || early.MayBeMisnumbered(entry, compactedEnd));
        }
    }

    /// <summary>The offset before which a key's records are erased, and the highest of their versions; zeros if none is.</summary>
    public static (long End, long Version) Erased(IKeyIndex index, KeyHash key) =>
        !index.TryFindLast(key.ErasedEnd(), EntryFilter.Committed, out var end) ? default
        : (end.Version, index.TryFindLast(key.ErasedVersion(), EntryFilter.Committed, out var last) ? last.Version : 0);

    /// <summary>Whether a record is erased by itself, and not with its key.</summary>
    public static bool IsRecordErased(IKeyIndex index, long offset, int place = 0) =>
        offset < index.State.ErasuresEnd && index.TryFindLast(KeyHash.OfRecord(offset, place).ErasedEnd(), EntryFilter.Committed, out _);
}
