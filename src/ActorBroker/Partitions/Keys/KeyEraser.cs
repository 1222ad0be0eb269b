using System.Runtime.InteropServices;
using ActorBroker.Log;
using ActorBroker.Partitions.Keys.Index;
using ActorBroker.Partitions.States;
using ActorBroker.Partitions.Tiering;

namespace ActorBroker.Partitions.Keys;

/// <summary>Appends the batch that erases keys. It hides their records from reads by key, and has every replica remove them.</summary>
internal sealed class KeyEraser(IPartitionView actor, LeaderState leader, KeyedLog keys, EraseKeys command)
{
    private readonly List<KeyEntry> _entries = [];
    private readonly Dictionary<KeyHash, long> _versions = [];

    private PartitionLog Log => leader.Replica.Log;

    /// <summary>Requires <see cref="LeaderState.CanCarryVersions"/>, and that no batch is staged.</summary>
    /// <returns><see cref="KeysErased"/>, which holds once the log's end is committed, or <see cref="ErasureRefused"/>.</returns>
    public IReply Run()
    {
        var refusal = !keys.IsComplete ? Refusal(keys.WhyIncomplete, isTransient: !keys.HasUndecodable)
            : keys.Index.IsFull ? Refusal("its key index is overloaded")
            : RemoteErasure.WhyImpossible(leader.Replica.Tier.Active, actor.Topic) is { } why ? Refusal(why, isTransient: false)
            : command.Keys.Distinct().Select(Add).FirstOrDefault(each => each is not null);
        if (refusal is not null)
        {
            return refusal;
        }

        var nowMs = RetentionTime.Of(actor.PartitionContext.Storage.Clock).NowMs;
        var batch = CarriedVersions.Batch(CollectionsMarshal.AsSpan(_entries), CarriedRange.OfErasure, nowMs);
        BatchView.Stamp(batch, Log.StagedEnd, leader.Epoch);
        Check.That(leader.TryRelease(batch, null));
        return new KeysErased(command.Id, batch, [.. command.Keys.Select(key => _versions[key])]);
    }

    private ErasureRefused? Add(KeyHash key)
    {
        var isKnown = keys.Index.TryFindLast(key, EntryFilter.Written, out var last);
        if (isKnown && keys.Index.State.IsOpen(last)) return Refusal("a key has a record in an open transaction");
        if (isKnown && VersionStamper.WhyProvisional(keys, last) is { } why) return Refusal(why);

        var end = Log.StagedEnd.Value;
        if (command.ThroughVersion < long.MaxValue)
        {
            var kept = KeyHistory.Read(keys, leader.Replica.Tier, key, command.ThroughVersion + 1).FirstOrDefault();
            end = kept.Version > 0 ? kept.Entry.Offset : isKnown ? last.Offset + 1 : 0;
            if (WhyIndivisible(kept.Entry, kept.Version, end) is { } refusal) return refusal;
        }

        var earlier = KeyHistory.Erased(keys.Index, key);
        _versions[key] = Math.Max(earlier.Version, Math.Min(command.ThroughVersion, last.Version));
        _entries.Add(new(key, 0, last.Version, KeyEntryKind.Carried));
        _entries.Add(new(key.ErasedEnd(), 0, Math.Max(earlier.End, end), KeyEntryKind.Carried));
        _entries.Add(new(key.ErasedVersion(), 0, _versions[key], KeyEntryKind.Carried));
        return null;
    }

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
