using System.Collections.Concurrent;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Storage;

/// <summary>The damage that a node has found in its logs and objects since it started, and what became of it.</summary>
/// <remarks>Thread-safe. Each partition writes only its own entries.</remarks>
internal sealed class DamageRegistry
{
    private readonly ConcurrentDictionary<(Guid TopicId, TopicPartition Partition, Offset From), OpenDamage> _open = [];
    private readonly long[] _counts = new long[Enum.GetValues<DamageEventKind>().Length];
    private long _repairedBeforeCleanScrub;

    /// <summary>Raised on the thread of the partition, or of its work on the object store.</summary>
    public event Action<DamageEvent>? Changed;

    public long Found => CountOf(DamageEventKind.Found);

    public long Repaired => CountOf(DamageEventKind.Repaired);

    /// <summary>How many of the <see cref="Repaired"/> ranges a later scrub of everything has followed without finding more.</summary>
    public long RepairedBeforeCleanScrub => Interlocked.Read(ref _repairedBeforeCleanScrub);

    public long Unrepairable => CountOf(DamageEventKind.Unrepairable);

    public long LossesAccepted => CountOf(DamageEventKind.LossAccepted);

    /// <summary>The ranges of local logs that cannot be read now, ordered by partition and offset.</summary>
    public IReadOnlyList<OpenDamage> Open =>
    [
        .. _open.Values.OrderBy(each => each.Partition.Topic, StringComparer.Ordinal).ThenBy(each => each.Partition.Partition)
            .ThenBy(each => each.Range.From),
    ];

    public bool IsUnrepairable(Guid topicId, TopicPartition partition, DamagedRange range) =>
        _open.TryGetValue((topicId, partition, range.From), out var open) && open.IsUnrepairable;

    /// <summary>Counts and publishes an event. It does not change <see cref="Open"/>.</summary>
    public void Report(DamageEvent change)
    {
        Interlocked.Increment(ref _counts[(int)change.Kind]);
        Changed?.Invoke(change);
    }

    /// <summary>Only the scrubber calls it. A background pass can end after a requested one that began later.</summary>
    public void OnCleanScrub(long repairedBefore) =>
        Interlocked.Exchange(ref _repairedBeforeCleanScrub, Math.Max(repairedBefore, RepairedBeforeCleanScrub));

    public void Set(OpenDamage open) => _open[(open.TopicId, open.Partition, open.Range.From)] = open;

    public void Remove(Guid topicId, TopicPartition partition, DamagedRange range) =>
        _open.TryRemove((topicId, partition, range.From), out _);

    private long CountOf(DamageEventKind kind) => Interlocked.Read(ref _counts[(int)kind]);
}

internal enum DamageEventKind
{
    Found,
    Repaired,

    /// <summary>Every other replica and the object store have answered, and none has a copy.</summary>
    Unrepairable,
    LossAccepted,
}

/// <param name="Detail">The source of a repair, such as "node 2", or why there is none.</param>
internal sealed record DamageEvent(DamageEventKind Kind, TopicPartition Partition, DamagedRange Range, string Detail);

/// <param name="TopicId">Tells a hidden topic from its namesakes. Empty for the metadata log.</param>
/// <param name="IsUnrepairable">See <see cref="DamageEventKind.Unrepairable"/>. False while an offline replica may have a copy.</param>
/// <param name="Detail">Why the last attempt failed; empty before the first has ended.</param>
internal sealed record OpenDamage(Guid TopicId, TopicPartition Partition, DamagedRange Range, bool IsUnrepairable, string Detail)
{
    /// <summary>No batch is unreadable, but the log has continued without its last records.</summary>
    public bool IsLostTail { get; init; }
}
