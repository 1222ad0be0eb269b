using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.States;

namespace ActorBroker.Partitions.Keys;

/// <summary>Appends the batch that erases keys. It hides their records from reads by key, and has every replica remove them.</summary>
internal sealed class KeyEraser(IPartitionView actor, LeaderState leader, KeyedLog keys, EraseKeys command)
{
    private readonly ErasureDraft _draft = new(actor, leader);
    private readonly Dictionary<KeyHash, long> _versions = [];

    private PartitionLog Log => leader.Replica.Log;

    /// <summary>Requires <see cref="LeaderState.CanCarryVersions"/>, and that no batch is staged.</summary>
    /// <returns><see cref="KeysErased"/>, which holds once the log's end is committed, or <see cref="ErasureRefused"/>.</returns>
    public IReply Run()
    {
        var refusal = !keys.IsComplete ? Refusal(keys.WhyIncomplete, isTransient: !keys.HasUndecodable)
            : keys.Index.IsFull ? Refusal("its key index is overloaded")
            : _draft.WhyNot(command) ?? command.Keys.Distinct().Select(Add)
                .Concat(command.Records.Select(record => record.Key).OfType<KeyHash>().Except(command.Keys).Select(KeepVersion))
                .FirstOrDefault(each => each is not null);
        if (refusal is not null)
        {
            return refusal;
        }

        var batch = _draft.Append(command, CarriedRange.OfErasure);
        return new KeysErased(command.Id, batch, [.. command.Keys.Select(key => _versions[key])]);
    }

    private ErasureRefused? Add(KeyHash key)
    {
        var isKnown = keys.Index.TryFindLast(key, EntryFilter.Written, out var last);
        if (isKnown && WhyUnstable(last) is { } unstable) return unstable;

        var end = Log.StagedEnd.Value;
        if (command.ThroughVersion < long.MaxValue)
        {
            var kept = KeyHistory.Read(keys, leader.Replica.Tier, key, command.ThroughVersion + 1).FirstOrDefault();
            end = kept.Version > 0 ? kept.Entry.Offset : isKnown ? last.Offset + 1 : 0;
            if (WhyIndivisible(kept.Entry, kept.Version, end) is { } refusal) return refusal;
        }

        var earlier = KeyHistory.Erased(keys.Index, key);
        _versions[key] = Math.Max(earlier.Version, Math.Min(command.ThroughVersion, last.Version));
        _draft.Add(key, last.Version, Math.Max(earlier.End, end), _versions[key]);
        return null;
    }

    /// <summary>An erased record may be its key's last, from which a rebuilt index would have taken the version.</summary>
    private ErasureRefused? KeepVersion(KeyHash key)
    {
        if (!keys.Index.TryFindLast(key, EntryFilter.Written, out var last)) return null;
        if (WhyUnstable(last) is { } unstable) return unstable;

        // An erasure of the key that is not committed yet must not be undone.
        _draft.Add(key, last.Version, Written(key.ErasedEnd()), Written(key.ErasedVersion()));
        return null;

        long Written(KeyHash pseudoKey) => keys.Index.TryFindLast(pseudoKey, EntryFilter.Written, out var entry) ? entry.Version : 0;
    }

    private ErasureRefused? WhyUnstable(KeyEntry last) => keys.Index.State.IsOpen(last)
        ? Refusal("a key has a record in an open transaction")
        : VersionStamper.WhyProvisional(keys, last) is { } why ? Refusal(why) : null;

    /// <summary>Why erasing a key's records before an offset could harm its later versions.</summary>
    private ErasureRefused? WhyIndivisible(KeyEntry kept, long version, long end) =>
        kept.Is(KeyEntryKind.Counted) && !kept.Is(KeyEntryKind.Early)
            ? Refusal($"version {version} was written without the index, and is counted from its predecessor: erase it too", false)
        : version > command.ThroughVersion + 1 && keys.Index.State.FirstOpen < end
            ? Refusal("a later version may be in an open transaction")
        : Log.DelayedFrom?.Value < end
            ? Refusal("delayed records may become later versions of the key: wait for their delivery, or erase all versions", false)
        : null;

    private ErasureRefused Refusal(string reason, bool isTransient = true) => new(command.Id, reason, isTransient);
}
