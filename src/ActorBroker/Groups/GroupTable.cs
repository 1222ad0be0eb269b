using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Messages;

namespace ActorBroker.Groups;

/// <summary>The groups and positions of one partition of <c>__consumer_offsets</c>.</summary>
/// <remarks>Owner: the partition's coordinator. <see cref="Shown"/> may be read from any thread.</remarks>
internal sealed class GroupTable(GroupSettings settings)
{
    private readonly Dictionary<string, Group> _groups = [];
    private readonly Dictionary<string, Dictionary<TopicPartition, CommittedOffset>> _offsets = [];
    private readonly Dictionary<string, int> _commits = [];
    private readonly PendingOffsets _pending = new();

    /// <summary>As <see cref="_offsets"/>, which keep their order: what is stored and answered has the same one each time.</summary>
    private readonly ConcurrentDictionary<(string Group, TopicPartition Partition), CommittedOffset> _shown = new();

    public IEnumerable<Group> Groups => _groups.Values;

    /// <summary>Those of the new protocol; the others are of the classic one. A group is in one of both.</summary>
    public ConsumerGroupTable Consumers { get; } = new(settings);

    /// <summary>Not in <see cref="Ids"/>: they never expire. A name belongs to one type of group.</summary>
    public ShareGroupTable Shares { get; } = new(settings);

    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> Offsets =>
        _offsets.SelectMany(group => group.Value.Select(offset => (group.Key, offset.Key, offset.Value)));

    /// <summary>As <see cref="Offsets"/>, in any order.</summary>
    public IEnumerable<(string Group, TopicPartition Partition, CommittedOffset Offset)> Shown =>
        _shown.Select(offset => (offset.Key.Group, offset.Key.Partition, offset.Value));

    /// <summary>Ids of groups that have members or positions, or had them lately.</summary>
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

    /// <summary>Whether the name is a consumer group's, or about to be.</summary>
    public bool IsTaken(string group) => Knows(group) || _commits.ContainsKey(group);

    public bool Knows(string group) =>
        _groups.ContainsKey(group) || Consumers.Find(group) is not null || _offsets.ContainsKey(group) || _pending.Groups.Contains(group);

    public IReadOnlyDictionary<TopicPartition, CommittedOffset> OffsetsOf(string group) =>
        _offsets.TryGetValue(group, out var offsets) ? offsets : new Dictionary<TopicPartition, CommittedOffset>();

    /// <summary>Positions of the group are being stored: until <see cref="EndCommit"/> nothing of it expires, as what is new may already stand in
    /// the log before what would delete it.</summary>
    public void BeginCommit(string group) => _commits[group] = _commits.GetValueOrDefault(group) + 1;

    public void EndCommit(string group)
    {
        if (--_commits[group] == 0)
        {
            _commits.Remove(group);
        }
    }

    /// <param name="transaction">Id of the producer in whose transaction it was committed; null: in none.</param>
    public void Set(string group, TopicPartition partition, CommittedOffset offset, long? transaction = null)
    {
        if (transaction is { } producer)
        {
            _pending.Add(producer, group, partition, offset);
            return;
        }

        _pending.Supersede(group, partition);
        Keep(group, partition, offset);
    }

    private void Keep(string group, TopicPartition partition, CommittedOffset offset)
    {
        if (!_offsets.TryGetValue(group, out var offsets))
        {
            _offsets[group] = offsets = [];
        }

        offsets[partition] = offset;
        _shown[(group, partition)] = offset;
    }

    /// <summary>What was committed in the producer's transaction counts, or is forgotten.</summary>
    public void EndTransaction(long producer, bool isCommitted) => _pending.End(producer, isCommitted, Keep);

    /// <summary>Partitions whose committed offset an open transaction may change.</summary>
    public ImmutableHashSet<TopicPartition> PendingOf(string group) => _pending.Of(group);

    public void Forget(string group, TopicPartition partition)
    {
        _pending.Supersede(group, partition);
        _shown.TryRemove((group, partition), out _);
        if (_offsets.TryGetValue(group, out var offsets) && offsets.Remove(partition) && offsets.Count == 0)
        {
            _offsets.Remove(group);
        }
    }

    public void ForgetGroup(string group) => _groups.Remove(group);

    /// <summary>Positions from before they carried their topic's id get that of the topic which has the name now.</summary>
    /// <returns>True when there were any: they are to be stored again, before another topic gets the name.</returns>
    public bool Adopt(ClusterImage image)
    {
        var orphans = Offsets.Where(each => each.Offset.TopicId == Guid.Empty && image.Topic(each.Partition.Topic) is not null).ToArray();
        foreach (var (group, partition, offset) in orphans)
        {
            Keep(group, partition, offset with { TopicId = image.Topic(partition.Topic)!.Id });
        }

        return orphans.Length > 0;
    }

    /// <summary>What may be forgotten: positions in topics that are gone, positions whose time is over, and groups without members that have no
    /// position left. A consumer that never commits leaves such a group behind each time it runs.</summary>
    /// <param name="now">Milliseconds since 1970, UTC.</param>
    public IEnumerable<(string Group, ImmutableArray<TopicPartition> Positions, bool AlsoGroup)> Expired(ClusterImage image, long now)
    {
        var inTransaction = _pending.Groups.ToHashSet();
        foreach (var id in Ids.Where(id => !_commits.ContainsKey(id) && !inTransaction.Contains(id)).ToArray())
        {
            var group = FindGroup(id);
            var offsets = OffsetsOf(id);
            var old = offsets.Where(offset => !offset.Value.BelongsTo(image.Topic(offset.Key.Topic)) && !offset.Value.IsAheadOf(image))
                .Select(offset => offset.Key).Union(ExpiredOf(id, group, offsets, now)).ToImmutableArray();
            var isUnused = old.Length == offsets.Count && group is null or { State: GroupState.Empty, NeedsTicks: false } && Consumers.FindAlive(id) is null;
            if (old.Length > 0 || isUnused)
            {
                yield return (id, old, AlsoGroup: isUnused);
            }
        }
    }

    /// <summary>KIP-211: nothing expires that somebody reads. The time counts from when the last member left; where there never was one, or
    /// those that are there read other topics, from the commit.</summary>
    private IEnumerable<TopicPartition> ExpiredOf(string id, Group? group, IReadOnlyDictionary<TopicPartition, CommittedOffset> offsets, long now)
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

        var retention = (long)settings.OffsetsRetention.TotalMilliseconds;
        return subscribed is null ? [] : offsets
            .Where(offset => !subscribed.Contains(offset.Key.Topic)
                && now >= (offset.Value.ExpiresAt >= 0 ? offset.Value.ExpiresAt : Math.Max(idleSince, offset.Value.CommittedAt) + retention))
            .Select(offset => offset.Key);
    }
}
