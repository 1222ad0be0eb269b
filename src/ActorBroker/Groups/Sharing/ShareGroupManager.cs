using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Groups.Consumers;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Groups.Sharing;

/// <summary>Serves the share groups of one coordinator.</summary>
/// <remarks>Memory changes first, and the response waits for the write. Records hold whole states, so the next write repairs a failed one.
/// Only a failed admin change has no next write, and reloads the coordinator.</remarks>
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
            group.History?.TakenOver(partition);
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
        var mayCreate = command is ShareHeartbeat { Epoch: ShareHeartbeat.Join } or AlterShareOffsets && !table.IsTaken(command.GroupId);
        var group = mayCreate ? table.Shares.FindOrAdd(command.GroupId) : table.Shares.Find(command.GroupId);
        switch (command)
        {
            case ShareHeartbeat or DescribeShareGroup or AlterShareOffsets or DeleteShareOffsets when group is null:
            case JoinGroup or ConsumerHeartbeat or CommitOffsets when group is not null:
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
        log.Write([ShareGroupTable.OffsetRecord(group, partition)], isStored => leader.Tell(isStored
            ? command.Reply(ShareStoreOutcome.Stored, command.State is null ? state.ToBytes() : null)
            : command.Reply(ShareStoreOutcome.Unavailable)));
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
    public void ForgetDeletedTopics()
    {
        var image = metadata.Current;
        foreach (var group in table.Shares.Groups)
        {
            var gone = group.Offsets.Where(each => image.Topic(each.Key.TopicId) is null && each.Value.MetadataVersion <= image.Version);
            if (Forget(group, gone.Select(each => each.Key)) is { Length: > 0 } tombstones)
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
            case DescribeShareGroup:
                var members = group.Members.Values.Select(member => (member.Profile, member.Epoch ?? group.Epoch, member.Assigned));
                client.Tell(
                    new ShareGroupDescribed(command.Id, group.State, group.Epoch, group.AssignmentEpoch, [.. members], group.Offsets));
                return true;
            case AlterShareOffsets or DeleteShareOffsets or DeleteGroup when group.Members.Count > 0:
                client.Tell(new GroupRefused(command.Id, GroupError.NonEmptyGroup));
                return true;
            case AlterShareOffsets alter:
                Write([ShareGroupTable.GroupRecord(group), .. alter.Offsets.Select(each => Reset(group, each.Partition, each.Start))]);
                return true;
            case DeleteShareOffsets delete:
                GroupPartition[] partitions = [.. group.Offsets.Keys.Where(partition => delete.Topics.Contains(partition.TopicId))];
                var deleted = new ShareOffsetsDeleted(command.Id, [.. partitions.Select(partition => partition.TopicId)]);
                Write([ShareGroupTable.GroupRecord(group), .. Forget(group, partitions)], deleted);
                return true;
            case DeleteGroup:
                table.Shares.Remove(group.Id);
                var departed = group.Unsaved.Select(member => ShareGroupTable.MemberRecord(group, member));
                Write([.. departed, .. Forget(group, group.Offsets.Keys), (ShareGroupTable.GroupRecord(group).Key, null)]);
                return true;
            default:
                return false;
        }

        void Write((byte[] Key, byte[]? Value)[] records, IReply? reply = null) => log.Write(records, isStored =>
        {
            Respond(client, reply ?? new GroupAnswered(command.Id, GroupError.None), isStored);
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

    /// <summary>Clearing the owner fences the leader's copy of the old state.</summary>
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
