using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Groups.Consumers;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Groups.Sharing;

/// <summary>Serves the share groups of one coordinator.</summary>
/// <remarks>Memory changes first, and the response waits for the write. Records hold whole states, so the next write repairs a failed one.
/// A failed admin change is not followed by such a write, so it makes the coordinator reload its state from the log.</remarks>
internal sealed class ShareGroupManager(
    ShareSettings settings, GroupTable table, StateLog log, IClusterMetadata metadata, Func<long> now, Action reload)
{
    public bool NeedsTicks => table.Shares.Groups.Any(IsActive);

    public IEnumerable<ListedGroup> Listed =>
        table.Shares.Groups.Select(group => new ListedGroup(group.Id, ShareGroup.Type, group.State, IsClassic: false));

    public void Resume(TopicPartition partition)
    {
        foreach (var group in table.Shares.Groups.Where(IsActive))
        {
            group.History?.CoordinatorLoaded(partition);
            group.History?.AddCause("the group's coordinator changed");
            group.Epoch++;
            foreach (var member in group.Members.Values)
            {
                member.LastHeartbeatAt = now();
            }
        }
    }

    /// <returns>False if the command is for a consumer group.</returns>
    public bool TryServe(IGroupCommand command, IActorRef client)
    {
        var mayCreate = command is ShareHeartbeat { Epoch: ShareHeartbeat.Join } or AlterShareOffsets
            && !table.IsGroupIdInUse(command.GroupId);
        var group = mayCreate ? table.Shares.FindOrAdd(command.GroupId) : table.Shares.Find(command.GroupId);
        switch (command)
        {
            case JoinGroup when group is not null:
                client.Tell(new GroupRefused(command.Id, GroupError.InconsistentProtocol));
                return true;
            case ShareHeartbeat or BeginShareTopics or DescribeShareGroup or AlterShareOffsets or DeleteShareOffsets when group is null:
            case ConsumerHeartbeat or CommitOffsets when group is not null:
                client.Tell(new GroupRefused(command.Id, GroupError.GroupNotFound));
                return true;
            default:
                return group is not null && TryServe(group, command, client);
        }
    }

    public void Store(StoreShareState command, IActorRef leader)
    {
        if (table.Shares.Find(command.Key.Group) is not { } group)
        {
            leader.Tell(command.Reply(ShareStoreOutcome.UnknownGroup));
            return;
        }

        var (partition, image) = (new GroupPartition(command.Key.TopicId, command.Key.Partition), metadata.Current);
        var before = group.Offsets.GetValueOrDefault(partition);
        var isFenced = before?.Owner == command.Owner
            ? before.Sequence > command.Sequence
            : command.State is not null || before?.LeaderEpoch > command.LeaderEpoch;
        var state = command.State is null ? before?.State ?? ShareState.None : ShareState.Read(command.State);
        if (isFenced || state is null || image.Topic(partition.TopicId) is null)
        {
            leader.Tell(command.Reply(isFenced ? ShareStoreOutcome.Fenced : ShareStoreOutcome.Unavailable));
            return;
        }

        var stored = new StoredShare(command.LeaderEpoch, command.Owner, command.Sequence, image.Version, state);
        group.Offsets = group.Offsets.SetItem(partition, stored);
        var reply = command.Reply(ShareStoreOutcome.Stored, command.State is null ? state.ToBytes() : null);
        if (state.Start < 0 && group.TopicStarts.GetValueOrDefault(image.Topic(partition.TopicId)!.Name) is { } startedAt)
        {
            var startMax = startedAt.StartMax(partition.TopicId, partition.Number);
            reply = reply with
            {
                StartMax = startMax,
                StartedAtMs = startMax is null && startedAt.HasStarted ? startedAt.StartedAtMs : null,
            };
        }

        log.Write(
            [ShareGroupTable.OffsetRecord(group, partition)],
            isStored => leader.Tell(isStored ? reply : command.Reply(ShareStoreOutcome.Unavailable)));
    }

    public void Tick()
    {
        foreach (var group in table.Shares.Groups.Where(IsActive))
        {
            group.ExpireMembers(settings.Of(group.Id, metadata.Current).SessionMs, now());
            if (group.Unsaved.Count > 0)
            {
                SaveMembers(group, _ => { });
            }
        }
    }

    /// <summary>Share offsets do not expire, except with their topic.</summary>
    public void ForgetDeletedTopics(ClusterImage image, HashSet<Guid> keptTopics)
    {
        foreach (var group in table.Shares.Groups)
        {
            var gone = group.Offsets.Where(each => image.Topic(each.Key.TopicId) is null && each.Value.MetadataVersion <= image.Version);
            var forgotten = gone.Select(each => each.Key).Where(each => !keptTopics.Contains(each.TopicId));
            if (Forget(group, forgotten) is { Length: > 0 } tombstones)
            {
                log.Write(tombstones, _ => { });
            }
        }
    }

    private static bool IsActive(ShareGroup group) => group.Members.Count > 0 || group.Unsaved.Count > 0;

    private bool TryServe(ShareGroup group, IGroupCommand command, IActorRef client)
    {
        switch (command)
        {
            case ShareHeartbeat beat:
                Heartbeat(group, beat, client);
                return true;
            case BeginShareTopics begin:
                Write([ShareGroupTable.GroupRecord(group), .. begin.Topics.OrderBy(each => each.Key, StringComparer.Ordinal)
                    .Select(each => Begin(group, each.Key, each.Value))]);
                return true;
            case DescribeShareGroup:
                var members = group.Members.Values.Select(member => (member.Profile, member.Epoch ?? group.Epoch, member.Assigned));
                var offsets = group.OffsetsIn(metadata.Current);
                client.Tell(new ShareGroupDescribed(command.Id, group.State, group.Epoch, group.AssignmentEpoch, [.. members], offsets));
                return true;
            case AlterShareOffsets or DeleteShareOffsets or DeleteGroup when group.Members.Count > 0:
                client.Tell(new GroupRefused(command.Id, GroupError.NonEmptyGroup));
                return true;
            case AlterShareOffsets alter:
                var resets = alter.Offsets.Select(each => Reset(group, each.Partition, each.Start));
                Write([ShareGroupTable.GroupRecord(group), .. RecordPartitionCounts(group, alter), .. resets]);
                return true;
            case DeleteShareOffsets delete:
                GroupPartition[] partitions = [.. group.Offsets.Keys.Where(partition => delete.Topics.Contains(partition.TopicId))];
                TopicImage[] started = [.. TopicsOf(delete.Topics).Where(topic => group.TopicStarts.ContainsKey(topic.Name))];
                var deleted = new ShareOffsetsDeleted(
                    command.Id, [.. partitions.Select(partition => partition.TopicId), .. started.Select(topic => topic.Id)]);
                var starts = ForgetStarts(group, started.Select(topic => topic.Name));
                Write([ShareGroupTable.GroupRecord(group), .. Forget(group, partitions), .. starts], deleted);
                return true;
            case DeleteGroup:
                table.Shares.Remove(group.Id);
                var departed = group.Unsaved.Select(member => ShareGroupTable.MemberRecord(group, member))
                    .Concat(ForgetStarts(group, group.TopicStarts.Keys));
                Write([.. departed, .. Forget(group, group.Offsets.Keys), (ShareGroupTable.GroupRecord(group).Key, null)]);
                return true;
            default:
                return false;
        }

        void Write((byte[] Key, byte[]? Value)[] records, IReply? reply = null) => log.Write(records, isStored =>
        {
            Respond(client, reply ?? new GroupResponded(command.Id, GroupError.None), isStored);
            if (!isStored)
            {
                reload();
            }
        });
    }

    private void Heartbeat(ShareGroup group, ShareHeartbeat beat, IActorRef client)
    {
        var assignment = group.AssignmentEpoch;
        var reply = group.Heartbeat(beat, settings, metadata.Current, now());
        if (group.Unsaved.Count > 0 || group.AssignmentEpoch != assignment)
        {
            SaveMembers(group, isStored => Respond(client, reply, isStored));
        }
        else
        {
            client.Tell(reply);
        }
    }

    private void SaveMembers(ShareGroup group, Action<bool> then)
    {
        string[] members = [.. group.Unsaved];
        group.Unsaved.Clear();
        log.Write([ShareGroupTable.GroupRecord(group), .. members.Select(id => ShareGroupTable.MemberRecord(group, id))], isStored =>
        {
            group.Unsaved.UnionWith(isStored ? [] : members);
            then(isStored);
        });
    }

    private IEnumerable<TopicImage> TopicsOf(IEnumerable<Guid> ids) => ids.Distinct().Select(metadata.Current.Topic).OfType<TopicImage>();

    /// <summary>Records the current partitions of the topics whose offsets an operator sets, so that the group reads any partition that is
    /// added before its members start from the beginning.</summary>
    private (byte[] Key, byte[]? Value)[] RecordPartitionCounts(ShareGroup group, AlterShareOffsets alter) =>
    [
        .. TopicsOf(alter.Offsets.Select(each => each.Partition.TopicId))
            .Where(topic => !group.TopicStarts.ContainsKey(topic.Name))
            .Select(topic => Begin(group, topic.Name, new TopicStart(topic.Id, 0, [.. topic.Partitions.Select(_ => -1L)]))),
    ];

    /// <summary>Records where a topic ended when the group began to read it; an existing record is kept. If the group has stored progress
    /// but no such record, it began to read before release 1.3. Its partitions without a stored state are then treated as added later, and
    /// are read from the beginning.</summary>
    private static (byte[] Key, byte[]? Value) Begin(ShareGroup group, string topic, TopicStart start)
    {
        var known = group.TopicStarts.GetValueOrDefault(topic);
        var hasRead = known is null && Enumerable.Range(0, start.Ends.Length).Any(number =>
            group.Offsets.GetValueOrDefault(new(start.TopicId, number)) is { State.Start: >= 0 } stored && stored.Owner != Guid.Empty);
        group.TopicStarts = group.TopicStarts.SetItem(
            topic, known is { HasStarted: true } ? known : known?.CompletedBy(start) ?? (hasRead ? start with { Ends = [] } : start));
        return ShareGroupTable.TopicRecord(group, topic);
    }

    private static (byte[] Key, byte[]? Value)[] ForgetStarts(ShareGroup group, IEnumerable<string> topics)
    {
        string[] sorted = [.. topics.Order(StringComparer.Ordinal)];
        group.TopicStarts = group.TopicStarts.RemoveRange(sorted);
        return Array.ConvertAll(sorted, topic => ShareGroupTable.TopicRecord(group, topic));
    }

    /// <summary>Sets a partition's start offset. It also clears the owner, the ID of the partition leader that may write the state, so that
    /// this leader cannot write its old state back.</summary>
    private (byte[] Key, byte[]? Value) Reset(ShareGroup group, GroupPartition partition, long start)
    {
        var stored = new StoredShare(0, Guid.Empty, 0, metadata.Current.Version, new ShareState(start, []));
        group.Offsets = group.Offsets.SetItem(partition, stored);
        return ShareGroupTable.OffsetRecord(group, partition);
    }

    private static (byte[] Key, byte[]? Value)[] Forget(ShareGroup group, IEnumerable<GroupPartition> partitions)
    {
        GroupPartition[] sorted = [.. partitions.Order()];
        group.Offsets = group.Offsets.RemoveRange(sorted);
        return Array.ConvertAll(sorted, partition => ShareGroupTable.OffsetRecord(group, partition));
    }

    private static void Respond(IActorRef client, IReply reply, bool isStored) =>
        client.Tell(isStored ? reply : new GroupRefused(reply.Id, GroupError.CoordinatorNotAvailable));
}
