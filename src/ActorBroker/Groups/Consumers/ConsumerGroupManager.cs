using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Security.Access;
using Akka.Actor;

namespace ActorBroker.Groups.Consumers;

/// <summary>Serves a coordinator's KIP-848 groups: applies commands, writes the changes, and then sends the responses. Each group has one
/// write in flight; further changes are batched into the next.</summary>
/// <remarks>Owner: the coordinator. Used only after loading.</remarks>
internal sealed class ConsumerGroupManager(
    GroupSettings settings, GroupTable table, StateLog log, GroupTransitions transitions, IClusterMetadata metadata,
    TopicPatterns patterns, Func<long> now, Func<long> wallNow)
{
    /// <summary>The time that a disconnected member has to reconnect.</summary>
    private const long ReconnectTimeoutMs = 1000;
    private readonly ClassicMembers _classic = new(settings);
    private readonly HashSet<string> _saving = [];
    private readonly HashSet<string> _patternsInUse = [];

    /// <summary>Patterns of loaded groups that have not been matched yet. Assigning before that would revoke their topics.</summary>
    private readonly HashSet<string> _patternsToRestore = [];

    /// <summary>The latest connection of each member that leaves the group when its connection closes.</summary>
    private readonly Dictionary<(string Group, string Member), IActorRef> _connections = [];
    private ImmutableDictionary<string, TopicImage> _lastTopics = ImmutableDictionary<string, TopicImage>.Empty;

    // An AclTable is the set of a cluster's ACLs.
    private AclTable _lastAcls = AclTable.Empty;

    /// <summary>Whether any group has members or unsaved changes.</summary>
    public bool NeedsTicks => table.Consumers.Groups.Any(group => group.Members.Count > 0 || !IsSaved(group));

    private TopicView Topics => new(metadata.Current, patterns);

    public void Resume()
    {
        foreach (var group in table.Consumers.Groups)
        {
            group.Resume(now());
        }

        RefreshPatterns();
        _patternsToRestore.UnionWith(_patternsInUse);
    }

    public void Heartbeat(ConsumerHeartbeat command, IActorRef client)
    {
        if (table.Consumers.Find(command.GroupId) is { } restored && !ArePatternsMatched(restored))
        {
            client.Tell(new GroupRefused(command.Id, GroupError.CoordinatorLoading));
            return;
        }

        var classic = table.FindGroup(command.GroupId);
        var known = table.Consumers.Find(command.GroupId);
        var group = known
            ?? (command.Epoch != ConsumerHeartbeat.Join ? null
                : classic is null ? Create(command.GroupId)
                : GroupConversion.ToConsumers(classic, settings, metadata.Current, now()));
        if (group is null)
        {
            client.Tell(ConsumerHeartbeatResponded.Refused(command.Id, GroupError.GroupNotFound, classic is null
                ? $"there is no group {command.GroupId}"
                : $"group {command.GroupId} has classic members that are not consumers, or whose assignor sends them user data: "
                    + "join with group.protocol=classic, or stop those members first"));
            return;
        }

        group.Heartbeat(command, client, Topics, now());
        if (command.EndsWithConnection && command.Epoch >= ConsumerHeartbeat.Join)
        {
            _connections[(command.GroupId, command.MemberId)] = client;
        }
        else
        {
            _connections.Remove((command.GroupId, command.MemberId));
        }

        if (known is null && (group.Members.Count == 0 || group.IsClassic))
        {
            // The heartbeat was rejected, so the group is neither converted nor created.
            Send(group.Outbox);
            table.Consumers.Forget(group.Id);
            return;
        }

        if (classic is not null)
        {
            table.ForgetGroup(classic.Id);
            table.Consumers.Add(group);
            classic.FailPendingRequests(GroupError.RebalanceInProgress);
            foreach (var (waiting, reply) in classic.Outbox)
            {
                waiting.Tell(reply);
            }
        }

        if (command.Pattern is { Length: > 0 } pattern && !_patternsInUse.Contains(pattern))
        {
            RefreshPatterns();
        }

        Save(group);
    }

    /// <summary>Starts the reconnect timeout for the members of a closed connection.</summary>
    public void OnDisconnected(IActorRef connection)
    {
        foreach (var (group, member) in _connections.Where(each => each.Value.Equals(connection)).Select(each => each.Key).ToArray())
        {
            _connections.Remove((group, member));
            if (table.Consumers.Find(group)?.Find(member) is { } lost)
            {
                lost.ReconnectDeadline = now() + ReconnectTimeoutMs;
            }
        }
    }

    /// <summary>Serves a command of the classic protocol, if it is about a group of the new one.</summary>
    public bool ServeClassic(IGroupCommand command, IActorRef client)
    {
        if (table.Consumers.Find(command.GroupId) is not { } group)
        {
            return false;
        }

        switch (command)
        {
            case DescribeGroup:
                client.Tell(ClassicMembers.Describe(group, command.Id));
                return true;
            case JoinGroup when !ArePatternsMatched(group):
                client.Tell(new GroupRefused(command.Id, GroupError.CoordinatorLoading));
                return true;
            case JoinGroup when group.Members.Count == 0 && !IsSaved(group):
                client.Tell(new GroupRefused(command.Id, GroupError.CoordinatorLoading));
                return true;
            case JoinGroup when group.Members.Count == 0:
                MakeClassic(group);
                if (!transitions.TryHold(command, client))
                {
                    client.Tell(new GroupRefused(command.Id, GroupError.CoordinatorNotAvailable));
                }

                return true;
            case JoinGroup join:
                _classic.Join(group, join, client, metadata.Current, Topics, now());
                break;
            case SyncGroup sync:
                ClassicMembers.Sync(group, sync, client, now());
                break;
            case GroupHeartbeat heartbeat:
                ClassicMembers.Heartbeat(group, heartbeat, client, now());
                break;
            case LeaveGroup leave:
                ClassicMembers.Leave(group, leave, client, now());
                break;
            default:
                return false;
        }

        Save(group);
        return true;
    }

    public void Describe(DescribeConsumerGroup command, IActorRef client) =>
        client.Tell(table.Consumers.Find(command.GroupId) is not { } group
        ? ConsumerGroupDescribed.Refused(command.Id, GroupError.GroupNotFound)
        : new ConsumerGroupDescribed(command.Id, GroupError.None, group.State, group.Epoch, group.TargetEpoch, group.Assignor,
            [.. group.Members.Select(
                member => new DescribedConsumer(member.Id, member.Epoch, member.Profile, member.Owned, member.Target))]));

    /// <summary>Expires members, applies topic and ACL changes, and retries failed writes.</summary>
    public void Tick()
    {
        var hasChanged = !ReferenceEquals(_lastTopics, metadata.Current.Topics) || !ReferenceEquals(_lastAcls, metadata.Current.Access);
        if (hasChanged)
        {
            (_lastTopics, _lastAcls) = (metadata.Current.Topics, metadata.Current.Access);
            RefreshPatterns();
        }

        foreach (var group in table.Consumers.Groups.Where(group => !transitions.Contains(group.Id)).ToArray())
        {
            if (group.IsClassic && IsSaved(group))
            {
                MakeClassic(group);
                continue;
            }

            group.Tick(now());
            if (hasChanged && ArePatternsMatched(group))
            {
                group.Refresh(Topics);
            }

            Save(group);
        }
    }

    public void Matched(TopicsMatched matched)
    {
        patterns.OnMatched(matched);
        _patternsToRestore.Remove(matched.Pattern);
        foreach (var group in table.Consumers.Groups.Where(group => group.Patterns.Contains(matched.Pattern) && ArePatternsMatched(group)))
        {
            group.Refresh(Topics);
            Save(group);
        }
    }

    /// <summary>The keys of the group-level records, for deleting an empty group.</summary>
    public IEnumerable<byte[]> KeysOf(string group) => table.Consumers.Find(group) is null ? []
        : new[] { GroupRecord.Epoch, GroupRecord.Topics, GroupRecord.TargetEpoch }.Select(
            record => ConsumerGroupRecords.Of(group, null, record, "").Key);

    /// <summary>A group with unsaved changes cannot be deleted yet: the log may still hold records of members that have left.</summary>
    public bool HasUnsavedChanges(string groupId) => table.Consumers.Find(groupId) is { } group && !IsSaved(group);

    /// <summary>Fails all pending requests when the coordinator resigns or reloads.</summary>
    public void End(GroupError error)
    {
        foreach (var group in table.Consumers.Groups)
        {
            Refuse(group.Outbox, error);
            group.Outbox.Clear();
        }
    }

    /// <summary>Writes a group's changes, and then sends its responses.</summary>
    public void Save(ConsumerGroup group)
    {
        if (_saving.Contains(group.Id))
        {
            return;
        }

        var replies = group.Outbox.ToArray();
        group.Outbox.Clear();
        if (group.Unsaved.Count == 0)
        {
            Send(replies);
            return;
        }

        group.EmptySince = group.Members.Count > 0 ? null : group.EmptySince ?? wallNow();
        var changes = group.Unsaved.Take();
        _saving.Add(group.Id);
        log.Write(changes.Select(change => ConsumerGroupRecords.Of(group.Id, group, change.Record, change.Member)), isStored =>
        {
            _saving.Remove(group.Id);
            if (isStored)
            {
                SendAfterConversion(group, replies);
                Save(group);
                return;
            }

            // The next tick retries the write.
            group.MarkUnsaved(changes);
            Refuse(replies, GroupError.CoordinatorNotAvailable);
        });
    }

    /// <summary>As in Kafka, epoch 1 is the empty group, so the first member gets epoch 2.</summary>
    private ConsumerGroup Create(string id)
    {
        var group = table.Consumers.Group(id);
        group.Restore(epoch: 1, targetEpoch: 1);
        return group;
    }

    /// <summary>When the last member of the new protocol learns that it has left, its group is already a classic one.</summary>
    private void SendAfterConversion(ConsumerGroup group, (IActorRef Client, IReply Reply)[] replies)
    {
        if (group.IsClassic && IsSaved(group) && !transitions.Contains(group.Id))
        {
            MakeClassic(group, () => Send(replies));
        }
        else
        {
            Send(replies);
        }
    }

    private bool ArePatternsMatched(ConsumerGroup group) =>
        _patternsToRestore.Count == 0 || !group.Patterns.Any(_patternsToRestore.Contains);

    private bool IsSaved(ConsumerGroup group) => group.Unsaved.Count == 0 && !_saving.Contains(group.Id);

    /// <summary>Converts the group to the classic protocol. The classic group is stored without members until they have rebalanced, because
    /// a new coordinator would otherwise load it as stable and skip the rebalance.</summary>
    /// <param name="then">Runs when the write has ended, even if it failed.</param>
    private void MakeClassic(ConsumerGroup group, Action? then = null)
    {
        var empty = new Group(group.Id, settings);
        empty.Restore(group.Epoch, ConsumerSubscription.ProtocolType, null, null, [], group.EmptySince ?? wallNow());
        var records = ConsumerGroupRecords.All(group).Select(record => (record.Key, (byte[]?)null))
            .Append((GroupRecords.GroupKey(group.Id), GroupRecords.GroupValue(empty, wallNow())));
        transitions.Write(group.Id, records, isStored =>
        {
            if (isStored)
            {
                table.Consumers.Forget(group.Id);
                GroupConversion.ToClassic(group, table.Group(group.Id), now());
            }

            then?.Invoke();
        });
    }

    private void RefreshPatterns()
    {
        _patternsInUse.Clear();
        _patternsInUse.UnionWith(table.Consumers.Groups.SelectMany(group => group.Patterns));
        patterns.Refresh(metadata.Current, _patternsInUse);
    }

    private static void Send(IEnumerable<(IActorRef Client, IReply Reply)> replies)
    {
        foreach (var (client, reply) in replies)
        {
            client.Tell(reply);
        }
    }

    private static void Refuse(IEnumerable<(IActorRef Client, IReply Reply)> replies, GroupError error) =>
        Send(replies.Select(each => (each.Client, (IReply)new GroupRefused(each.Reply.Id, error))));
}
