using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Messages;

namespace ActorBroker.Groups;

/// <summary>The groups and committed offsets of one partition of <c>__consumer_offsets</c>.</summary>
/// <remarks>Owner: the partition's coordinator. <see cref="PublishedOffsets"/> may be read from any thread.</remarks>
internal sealed class GroupTable(GroupSettings settings)
{
    private readonly Dictionary<string, Group> _groups = [];
    private readonly Dictionary<string, Dictionary<TopicPartition, CommittedOffset>> _offsets = [];
    private readonly Dictionary<string, int> _commits = [];
    private readonly PendingOffsets _pending = new();

    /// <summary>A thread-safe copy of <see cref="_offsets"/>. The coordinator itself uses the original, whose order is
    /// deterministic.</summary>
    private readonly ConcurrentDictionary<(string Group, TopicPartition Partition), CommittedOffset> _published = new();

    public IEnumerable<Group> Groups => _groups.Values;

    /// <summary>The groups of the consumer protocol (KIP-848). A group is either here or among the classic groups.</summary>
    public ConsumerGroupTable Consumers { get; } = new(settings);

    /// <summary>The share groups. They are not in <see cref="Ids"/>, because they never expire. A group ID belongs to only one type of
    /// group.</summary>
    public ShareGroupTable Shares { get; } = new(settings);

    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> Offsets =>
        _offsets.SelectMany(group => group.Value.Select(offset => (group.Key, offset.Key, offset.Value)));

    /// <summary>As <see cref="Offsets"/>, in any order.</summary>
    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> PublishedOffsets =>
        _published.Select(offset => (offset.Key.Group, offset.Key.Partition, offset.Value));

    /// <summary>The IDs of groups that have members or offsets, or had them recently.</summary>
    public IEnumerable<string> Ids => _groups.Keys.Union(Consumers.Ids).Union(_offsets.Keys).Union(_pending.Groups);

    /// <summary>The group; a new and empty one when it is not known.</summary>
    public Group Group(string id)
    {
        if (!_groups.TryGetValue(id, out var group))
        {
            _groups[id] = group = new Group(id, settings);
        }

        return group;
    }

    public Group? FindGroup(string id) => _groups.GetValueOrDefault(id);

    /// <summary>Whether a consumer group has this ID, or an offset commit that is being written will create a group with it.</summary>
    public bool IsGroupIdInUse(string group) => ContainsGroup(group) || _commits.ContainsKey(group);

    public bool ContainsGroup(string group) =>
        _groups.ContainsKey(group) || Consumers.Find(group) is not null || _offsets.ContainsKey(group) || _pending.Groups.Contains(group);

    public IReadOnlyDictionary<TopicPartition, CommittedOffset> OffsetsOf(string group) =>
        _offsets.TryGetValue(group, out var offsets) ? offsets : new Dictionary<TopicPartition, CommittedOffset>();

    /// <summary>Suspends the group's expiry until <see cref="EndCommit"/>, because a tombstone could follow the new offsets in the log and
    /// delete them.</summary>
    public void BeginCommit(string group) => _commits[group] = _commits.GetValueOrDefault(group) + 1;

    public bool HasUnfinishedCommits(string group) => _commits.ContainsKey(group) || _pending.Groups.Contains(group);

    public void EndCommit(string group)
    {
        if (--_commits[group] == 0)
        {
            _commits.Remove(group);
        }
    }

    /// <param name="transaction">The producer ID of a transactional commit, or null.</param>
    public void Set(string group, TopicPartition partition, CommittedOffset offset, long? transaction = null)
    {
        if (transaction is { } producer)
        {
            _pending.Add(producer, group, partition, offset);
            return;
        }

        _pending.Supersede(group, partition);
        PutOffset(group, partition, offset);
    }

    private void PutOffset(string group, TopicPartition partition, CommittedOffset offset)
    {
        if (!_offsets.TryGetValue(group, out var offsets))
        {
            _offsets[group] = offsets = [];
        }

        offsets[partition] = offset;
        _published[(group, partition)] = offset;
    }

    /// <summary>Applies or discards the offsets of the producer's transaction.</summary>
    public void EndTransaction(long producer, bool isCommitted) => _pending.End(producer, isCommitted, PutOffset);

    /// <summary>Partitions whose committed offset an open transaction may change.</summary>
    public ImmutableHashSet<TopicPartition> PendingOf(string group) => _pending.Of(group);

    public void Forget(string group, TopicPartition partition)
    {
        _pending.Supersede(group, partition);
        _published.TryRemove((group, partition), out _);
        if (_offsets.TryGetValue(group, out var offsets) && offsets.Remove(partition) && offsets.Count == 0)
        {
            _offsets.Remove(group);
        }
    }

    public void ForgetGroup(string group) => _groups.Remove(group);

    /// <summary>Gives offsets that were stored without a topic ID the ID of the current topic with that name.</summary>
    /// <returns>Whether any changed. They must be rewritten before the topic can be recreated.</returns>
    public bool BackfillTopicIds(ClusterImage image)
    {
        var orphans = Offsets.Where(each => each.Offset.TopicId == Guid.Empty && image.Topic(each.Partition.Topic) is not null).ToArray();
        foreach (var (group, partition, offset) in orphans)
        {
            PutOffset(group, partition, offset with { TopicId = image.Topic(partition.Topic)!.Id });
        }

        return orphans.Length > 0;
    }

    /// <summary>Finds offsets of deleted topics, expired offsets, and empty groups without offsets. A consumer that never commits leaves an
    /// empty group without offsets behind on each run.</summary>
    /// <param name="now">Milliseconds since 1970, UTC.</param>
    public IEnumerable<(string Group, ImmutableArray<TopicPartition> Positions, bool AlsoGroup)> Expired(
        ClusterImage image, long now, HashSet<Guid>? keptTopics = null)
    {
        var retention = (long)image.Agreed.DurationOf(AgreedSettings.OffsetsRetention, settings.OffsetsRetention).TotalMilliseconds;
        var inTransaction = _pending.Groups.ToHashSet();
        foreach (var id in Ids.Where(id => !_commits.ContainsKey(id) && !inTransaction.Contains(id)).ToArray())
        {
            var group = FindGroup(id);
            var offsets = OffsetsOf(id);
            var old = offsets.Where(offset => !offset.Value.BelongsTo(image.Topic(offset.Key.Topic)) && !offset.Value.IsAheadOf(image))
                .Where(offset => keptTopics?.Contains(offset.Value.TopicId) != true)
                .Select(offset => offset.Key).Union(IsTopology(id, image) ? [] : ExpiredOf(id, group, offsets, now, retention))
                .Where(key => !new HiddenOffsets(offsets, image).IsKept(key, offsets[key])).ToImmutableArray();
            var isUnused = old.Length == offsets.Count && group is null or { State: GroupState.Empty, NeedsTicks: false }
                && Consumers.FindAlive(id) is null;
            if (old.Length > 0 || isUnused)
            {
                yield return (id, old, AlsoGroup: isUnused);
            }
        }
    }

    /// <summary>A stream topology's state is valid only with its offsets, so they last until its topics are deleted.</summary>
    private static bool IsTopology(string group, ClusterImage image) =>
        image.Topic(group + InternalNames.TopologySuffix) is not null && image.Topic(group + InternalNames.MembersSuffix) is not null;

    /// <summary>KIP-211: offsets of subscribed topics never expire. Retention counts from when the group became empty, or from the commit
    /// for standalone consumers and unsubscribed topics.</summary>
    private IEnumerable<TopicPartition> ExpiredOf(
        string id, Group? group, IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets, long now, long retention)
    {
        var idleSince = 0L;
        IReadOnlySet<string>? subscribed = ImmutableHashSet<string>.Empty;
        if (group is { State: GroupState.Empty, NeedsTicks: false })
        {
            idleSince = group.EmptySince ?? 0;
        }
        else if (group is not null)
        {
            subscribed = group.State == GroupState.Stable ? group.SubscribedTopics : null;
        }
        else if (Consumers.Find(id) is { } consumers)
        {
            idleSince = consumers.EmptySince ?? 0;
            subscribed = consumers.SubscribedTopics;
        }

        return subscribed is null ? [] : offsets
            .Where(offset => !subscribed.Contains(offset.Key.Topic)
                && now >= (offset.Value.ExpiresAt >= 0
                    ? offset.Value.ExpiresAt
                    : Math.Max(idleSince, offset.Value.CommittedAt) + retention))
            .Select(offset => offset.Key);
    }
}
