using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Coordination;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>Coordinates the groups of one partition of <c>__consumer_offsets</c>.</summary>
/// <remarks>The rebalance protocols are in <see cref="Group"/> and <see cref="ConsumerGroup"/>, without I/O.</remarks>
internal sealed class GroupCoordinatorActor : CoordinatorActor
{
    private const int RecordsAtOnce = 100;
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(250);

    private readonly GroupSettings _settings;
    private readonly IClusterMetadata _metadata;
    private readonly HashSet<(string Group, int Generation)> _generationsBeingStored = [];
    private readonly IActorRef _matcher = Context.ActorOf(Props.Create(() => new TopicMatcherActor()));
    private GroupTable _store;
    private GroupTransitions _transitions;
    private ConsumerGroupManager _consumers;
    private ShareGroupManager _shares;
    private bool _isTickTimerRunning;

    /// <param name="leader">The local partition actor and the leader epoch that this coordinator serves.</param>
    public GroupCoordinatorActor(
        TopicPartition partition, PartitionRoute leader, GroupSettings settings, IClusterMetadata metadata, PartitionDirectory directory,
        TimeProvider clock)
        : base(partition, leader, directory, clock)
    {
        (_settings, _metadata) = (settings with { Metadata = metadata }, metadata);
        _store = new GroupTable(_settings);
        _transitions = new GroupTransitions(Records, Self);
        _consumers = CreateConsumerGroupManager();
        _shares = CreateShareGroupManager();
    }

    /// <summary>Monotonic time in milliseconds, for member timeouts.</summary>
    private long Now => (long)Clock.GetElapsedTime(0, Clock.GetTimestamp()).TotalMilliseconds;

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer(nameof(ExpireOffsets), new ExpireOffsets(), _settings.OffsetsRetentionCheckInterval);
    }

    protected override void PostStop() => _settings.OffsetCache.Unpublish(Partition, _store);

    protected override void Clear()
    {
        FailPendingRequests(GroupError.CoordinatorNotAvailable);
        _generationsBeingStored.Clear();
        _settings.OffsetCache.Unpublish(Partition, _store);
        _store = new GroupTable(_settings);
        _transitions = new GroupTransitions(Records, Self);
        _consumers = CreateConsumerGroupManager();
        _shares = CreateShareGroupManager();
    }

    protected override object? RefusalOf(object message, CoordinatorRefusal reason)
    {
        var error = reason switch
        {
            CoordinatorRefusal.Loading => GroupError.CoordinatorLoading,
            CoordinatorRefusal.NotCoordinator => GroupError.NotCoordinator,
            CoordinatorRefusal.Failed => GroupError.Failed,
            CoordinatorRefusal.Unreadable => GroupError.CoordinatorNotAvailable,
        };
        return message switch
        {
            IGroupCommand command => new GroupRefused(command.Id, error),
            ListGroups list => new GroupsListed(list.Id, reason == CoordinatorRefusal.NotCoordinator ? GroupError.None : error, []),
            EndGroupTransaction end => end.Refusal,
            StoreShareState store => store.Reply(ShareStoreOutcome.Unavailable),
            _ => null,
        };
    }

    protected override void Serve()
    {
        // A command that is not handled here falls through to the handlers below.
        Receive<IGroupCommand>(m => _transitions.TryHold(m, Sender) || ServeShareGroup(m) || _consumers.ServeClassic(m, Sender));
        Receive<StoreShareState>(m => _shares.Store(m, Sender));
        Receive<JoinGroup>(OnJoin);
        Receive<SyncGroup>(
            m => WithKnownGroup(m.GroupId, group => group.Sync(m, Sender, Now), () => SyncedGroup.Refused(m.Id, GroupError.UnknownMember)));
        Receive<GroupHeartbeat>(OnHeartbeat);
        Receive<ConsumerHeartbeat>(OnConsumerHeartbeat);
        Receive<DescribeConsumerGroup>(m => _consumers.Describe(m, Sender));
        Receive<TopicsMatched>(m => _consumers.Matched(m));
        Receive<LeaveGroup>(OnLeave);
        Receive<CommitOffsets>(OnCommit);
        Receive<FetchOffsets>(OnFetchOffsets);
        Receive<DeleteOffsets>(OnDeleteOffsets);
        Receive<DeleteGroup>(OnDeleteGroup);
        Receive<DescribeGroup>(OnDescribe);
        Receive<ListGroups>(OnList);
        Receive<EndGroupTransaction>(OnEndTransaction);
        Receive<GroupTick>(_ => OnTick());
        Receive<Terminated>(ended => _consumers.OnDisconnected(ended.ActorRef));
        Receive<ExpireOffsets>(_ => OnExpiry());
    }

    protected override void Apply(BatchView batch, StateReplay replay)
    {
        var transaction = batch.IsTransactional ? batch.ProducerId : (long?)null;
        if (batch.IsControl)
        {
            _store.EndTransaction(batch.ProducerId, ControlRecord.IsCommit(batch));
            return;
        }

        replay.Each(batch, (key, value, _) => GroupRecords.Apply(_store, key, value, transaction));
    }

    protected override void Begin()
    {
        _settings.OffsetCache.Publish(Partition, _store);
        foreach (var group in _store.Groups)
        {
            group.Resume(Now);
        }

        _consumers.Resume();
        _shares.Resume(Partition);
        var inUse = _store.Groups.Where(group => group.Members.Count > 0).Select(group => group.History)
            .Concat(_store.Consumers.Groups.Where(group => group.Members.Count > 0).Select(group => group.History));
        foreach (var history in inUse)
        {
            history?.CoordinatorLoaded(Partition);
        }

        if (_store.BackfillTopicIds(_metadata.Current))
        {
            RewriteLiveRecords();
        }

        OnExpiry();
        EnsureTicks();
    }

    protected override void End() => FailPendingRequests(GroupError.NotCoordinator);

    private void FailPendingRequests(GroupError error)
    {
        foreach (var group in _store.Groups)
        {
            group.FailPendingRequests(error);
            Send(group);
        }

        _consumers.End(error);
    }

    /// <summary>Rewrites all live records.</summary>
    private void RewriteLiveRecords()
    {
        foreach (var records in GroupRecords.Of(_store, WallNow).Chunk(RecordsAtOnce))
        {
            Records.Write(records.Select(record => (record.Key, (byte[]?)record.Value)), _ => { });
        }
    }

    private bool ServeShareGroup(IGroupCommand command)
    {
        var isServed = _shares.TryServe(command, Sender);
        if (isServed)
        {
            EnsureTicks();
        }

        return isServed;
    }

    private void OnHeartbeat(GroupHeartbeat command)
    {
        var error = _store.FindGroup(command.GroupId) is { } group ? group.Heartbeat(command, Now) : GroupError.UnknownMember;
        Sender.Tell(new GroupResponded(command.Id, error));
    }

    private void OnConsumerHeartbeat(ConsumerHeartbeat command)
    {
        _consumers.Heartbeat(command, Sender);
        if (command.EndsWithConnection)
        {
            Context.Watch(Sender);
        }

        EnsureTicks();
    }

    private void OnLeave(LeaveGroup command)
    {
        if (_store.FindGroup(command.GroupId) is not { } group)
        {
            Sender.Tell(new LeftGroup(command.Id, GroupError.None, [.. command.Members.Select(_ => GroupError.UnknownMember)]));
            return;
        }

        var outcomes = command.Members.Select(member => group.Leave(member, Now)).ToImmutableArray();
        AfterChange(group);    // starts the offsets' retention period before the reply, because a test may then advance its clock
        Sender.Tell(new LeftGroup(command.Id, GroupError.None, outcomes));
    }

    /// <param name="topicId">The topic that the client has read, or empty. Another may have its name by now.</param>
    private static bool Exists(TopicPartition partition, Guid topicId, ClusterImage image) =>
        image.Partition(partition) is not null && (topicId == Guid.Empty || image.Topic(partition.Topic)!.Id == topicId);

    private void OnCommit(CommitOffsets command)
    {
        var group = _store.FindGroup(command.GroupId);
        var error = _store.Consumers.Find(command.GroupId) is { } consumers ? consumers.CheckCommit(command)
            : group is not null ? group.CheckCommit(command, Now)
            : command.Generation < 0 ? GroupError.None
            : _store.ContainsGroup(command.GroupId) ? GroupError.IllegalGeneration
            : command.UnknownGroupError;
        var image = _metadata.Current;
        var outcomes = command.Offsets
            .Select(offset => !Exists(offset.Partition, offset.Offset.TopicId, image) ? GroupError.UnknownPartition
                : error != GroupError.None ? error
                : CheckMetadata(offset.Offset))
            .ToImmutableArray();
        var accepted = command.Offsets.Where((_, i) => outcomes[i] == GroupError.None)
            .Select(offset => (offset.Partition, Offset: offset.Offset with
            {
                TopicId = image.Topic(offset.Partition.Topic)!.Id,
                MetadataVersion = image.Version,

                // Without the offsets of its transactions, a group would write its exactly-once output again.
                ExpiresAt = command.Transaction is null ? offset.Offset.ExpiresAt : long.MaxValue,
            }))
            .ToArray();
        var client = Sender;
        if (accepted.Length == 0)
        {
            client.Tell(new OffsetsCommitted(command.Id, outcomes));
            return;
        }

        if (image.Hidden is not null)
        {
            accepted = [.. HiddenOffsetsOf(command.GroupId).DisplacedBy(accepted.Select(each => each.Partition)), .. accepted];
        }

        var records = accepted.Select(
            each => (GroupRecords.OffsetKey(command.GroupId, each.Partition), (byte[]?)GroupRecords.OffsetValue(each.Offset)));

        _store.BeginCommit(command.GroupId);
        Records.Write(records, command.Transaction, written =>
        {
            _store.EndCommit(command.GroupId);
            foreach (var (partition, offset) in written.IsStored ? accepted : [])
            {
                _store.Set(command.GroupId, partition, offset, command.Transaction?.ProducerId);
            }

            var refusal = written.IsStored ? GroupError.None : ErrorOf(written.Error);
            client.Tell(new OffsetsCommitted(command.Id, [.. outcomes.Select(outcome => outcome == GroupError.None ? refusal : outcome)]));
        });
    }

    private HiddenOffsets HiddenOffsetsOf(string group) => new(_store.OffsetsOf(group), _metadata.Current.WithHidden);

    /// <summary>Moves the offsets of undeleted topics back under their names, where metrics and snapshots look for them.</summary>
    private void MoveReturnedOffsets(string group)
    {
        var (hidden, stored) = (HiddenOffsetsOf(group), _store.OffsetsOf(group));
        if (hidden.FindReturned() is not [_, ..] returned || _store.HasUnfinishedCommits(group))
        {
            return;
        }

        (TopicPartition Partition, CommittedOffset Offset)[] moved =
            [.. returned.Where(each => !each.IsOutdated).Select(each => (each.To, stored[each.From]))];
        moved = [.. hidden.DisplacedBy(moved.Select(each => each.Partition)), .. moved];
        var records = moved.Select(each => (GroupRecords.OffsetKey(group, each.Partition), (byte[]?)GroupRecords.OffsetValue(each.Offset)))
            .Concat(returned.Select(each => (GroupRecords.OffsetKey(group, each.From), (byte[]?)null)));
        _store.BeginCommit(group);
        Records.Write(records, isStored =>
        {
            _store.EndCommit(group);
            if (!isStored) return;
            Array.ForEach(moved, each => _store.Set(group, each.Partition, each.Offset));
            returned.ForEach(each => _store.Forget(group, each.From));
        });
    }

    private static GroupError ErrorOf(AppendError? error) => error switch
    {
        AppendError.InvalidTransaction => GroupError.InvalidTransaction,
        AppendError.InvalidProducerEpoch => GroupError.ProducerFenced,
        AppendError.UnknownTransactionalId => GroupError.UnknownTransactionalId,
        _ => GroupError.CoordinatorNotAvailable,
    };

    private void OnEndTransaction(EndGroupTransaction command)
    {
        var coordinator = Sender;
        Records.End(command.ProducerId, command.Marker, written =>
        {
            // A duplicate belongs to an earlier transaction, and must not end the one that is open now.
            if (written is { IsStored: true, IsDuplicate: false })
            {
                _store.EndTransaction(command.ProducerId, command.IsCommitted);
            }

            coordinator.Tell(
                written.IsStored
                    ? new Appended(command.Id, written.At, -1, Offset.Zero)
                    : command.Refusal with { Error = written.Error ?? AppendError.NotLeader });
        });
    }

    private GroupError CheckMetadata(CommittedOffset offset) =>
        offset.Metadata.Length > _settings.OffsetMetadataBytesMax ? GroupError.MetadataTooLarge : GroupError.None;

    /// <summary>Omits offsets that were committed for a deleted topic, even if it has been recreated.</summary>
    private void OnFetchOffsets(FetchOffsets command)
    {
        if (_store.Consumers.Find(command.GroupId)?.CheckFetch(command) is { } error and not GroupError.None)
        {
            Sender.Tell(new OffsetsFetched(command.Id, error, []));
            return;
        }

        var image = _metadata.Current;
        var known = _store.OffsetsOf(command.GroupId)
            .Where(offset => image.Topic(offset.Key.Topic) is { } topic ? offset.Value.BelongsTo(topic) : offset.Value.IsAheadOf(image))
            .ToDictionary();
        foreach (var (from, to, _) in HiddenOffsetsOf(command.GroupId).FindReturned())
        {
            known.TryAdd(to, _store.OffsetsOf(command.GroupId)[from]);
        }

        MoveReturnedOffsets(command.GroupId);
        var offsets = command.Partitions is { } wanted
            ? wanted.Select(partition => (partition, known.GetValueOrDefault(partition)))
            : known.Select(offset => (offset.Key, (CommittedOffset?)offset.Value));
        Sender.Tell(
            new OffsetsFetched(
                command.Id, GroupError.None, [.. offsets])
            { Unstable = command.IsStable ? _store.PendingOf(command.GroupId) : [] });
    }

    private void OnDeleteOffsets(DeleteOffsets command)
    {
        var (id, client, image) = (command.GroupId, Sender, _metadata.Current);
        var active = _store.FindGroup(id) is { Members.Count: > 0 } group ? group : null;
        if (!_store.ContainsGroup(id) || active is { ProtocolType: not ConsumerSubscription.ProtocolType })
        {
            client.Tell(new GroupRefused(command.Id, active is null ? GroupError.GroupNotFound : GroupError.NonEmptyGroup));
            return;
        }

        var subscribed = active is not null ? active.SubscribedTopics : _store.Consumers.Find(id)?.SubscribedTopics ?? [];
        var outcomes = command.Partitions.Select(partition => image.Partition(partition) is null ? GroupError.UnknownPartition
            : subscribed?.Contains(partition.Topic) != false ? GroupError.SubscribedToTopic
            : GroupError.None).ToArray();
        var isBeingDeleted = _transitions.Contains(id);
        var deleted = command.Partitions.Where((_, i) => outcomes[i] == GroupError.None).ToHashSet();
        var returned = HiddenOffsetsOf(id).FindReturned().Where(each => deleted.Contains(each.To)).Select(each => each.From);
        var ofNamesakes = deleted.Where(each => _store.OffsetsOf(id).TryGetValue(each, out var kept) && image.IsHidden(kept.TopicId));
        Delete(id, [.. deleted.Except(ofNamesakes), .. returned], alsoGroup: false, error =>
        {
            if (!_store.ContainsGroup(id) && !isBeingDeleted)
            {
                _store.Group(id);    // a group without offsets stays until the next expiry check, as in Kafka
            }

            client.Tell(new OffsetsCommitted(command.Id, [.. outcomes.Select(each => each == GroupError.None ? error : each)]));
        });
    }

    private void OnDeleteGroup(DeleteGroup command)
    {
        if (!_store.ContainsGroup(command.GroupId))
        {
            Sender.Tell(new GroupResponded(command.Id, GroupError.GroupNotFound));
            return;
        }

        if (_store.FindGroup(command.GroupId) is { State: not GroupState.Empty } || _store.Consumers.FindAlive(command.GroupId) is not null)
        {
            Sender.Tell(new GroupResponded(command.Id, GroupError.NonEmptyGroup));
            return;
        }

        var client = Sender;
        var partitions = _store.OffsetsOf(command.GroupId).Keys.Union(_store.PendingOf(command.GroupId));
        Delete(command.GroupId, [.. partitions], alsoGroup: true, error => client.Tell(new GroupResponded(command.Id, error)));
    }

    private void Delete(string group, ImmutableArray<TopicPartition> partitions, bool alsoGroup, Action<GroupError> respond)
    {
        var tombstones = partitions.Select(partition => GroupRecords.OffsetKey(group, partition))
            .Concat(alsoGroup ? [GroupRecords.GroupKey(group), .. _consumers.KeysOf(group)] : []).Select(key => (key, (byte[]?)null));
        if (alsoGroup && (_transitions.Contains(group) || _consumers.HasUnsavedChanges(group)))
        {
            respond(GroupError.CoordinatorLoading);
        }
        else if (alsoGroup)
        {
            _transitions.Write(group, tombstones, OnWritten);
        }
        else if (partitions.IsEmpty)
        {
            respond(GroupError.None);
        }
        else
        {
            Records.Write(tombstones, OnWritten);
        }

        void OnWritten(bool isStored)
        {
            foreach (var partition in isStored ? partitions : [])
            {
                _store.Forget(group, partition);
            }

            if (isStored && alsoGroup)
            {
                _store.ForgetGroup(group);
                _store.Consumers.Forget(group);
            }

            respond(isStored ? GroupError.None : GroupError.CoordinatorNotAvailable);
        }
    }

    private void OnDescribe(DescribeGroup command)
    {
        if (_store.FindGroup(command.GroupId) is not { } group)
        {
            var state = _store.ContainsGroup(command.GroupId) ? GroupState.Empty : GroupState.Dead;
            Sender.Tell(new GroupDescribed(command.Id, GroupError.None, state.ToString(), "", "", []));
            return;
        }

        var protocol = group.ProtocolName ?? "";
        Sender.Tell(new GroupDescribed(command.Id, GroupError.None, group.State.ToString(), group.ProtocolType, protocol,
            [.. group.Members.Select(member => new DescribedMember(
                member.Id, member.InstanceId, member.ClientId, member.ClientHost, member.MetadataOf(protocol), member.Assignment))]));
    }

    private void OnList(ListGroups command) => Sender.Tell(new GroupsListed(command.Id, GroupError.None,
        [.. _store.Ids.Select(id => _store.FindGroup(id) is { } group
            ? new ListedGroup(id, group.ProtocolType, group.State.ToString())
            : _store.Consumers.Find(id) is { } consumers
            ? new ListedGroup(id, ConsumerSubscription.ProtocolType, consumers.State, IsClassic: false)
            : new ListedGroup(id, "", nameof(GroupState.Empty))), .. _shares.Listed]));

    private void OnJoin(JoinGroup command)
    {
        var isNew = _store.FindGroup(command.GroupId) is null;
        var group = _store.Group(command.GroupId);
        group.Join(command, Sender, Now);
        if (isNew && !group.NeedsTicks)
        {
            _store.ForgetGroup(group.Id);    // a refused join creates no group
        }

        AfterChange(group);
    }

    private void WithKnownGroup(string groupId, Action<Group> work, Func<object> refusal)
    {
        if (_store.FindGroup(groupId) is { } group)
        {
            work(group);
            AfterChange(group);
        }
        else
        {
            Sender.Tell(refusal());
        }
    }

    /// <summary>Sends the group's responses, starts the timer, and writes the group's metadata if needed.</summary>
    private void AfterChange(Group group)
    {
        Send(group);
        if (!IsServing || _store.FindGroup(group.Id) != group)
        {
            return;
        }

        EnsureTicks();
        if (!group.MustStore || _generationsBeingStored.Contains((group.Id, group.Generation)) || _transitions.Contains(group.Id))
        {
            return;
        }

        var generation = group.Generation;
        _generationsBeingStored.Add((group.Id, generation));
        if (group.State == GroupState.Empty)
        {
            group.EmptySince ??= WallNow;
        }

        Records.Write([(GroupRecords.GroupKey(group.Id), GroupRecords.GroupValue(group, WallNow))], isStored =>
        {
            _generationsBeingStored.Remove((group.Id, generation));
            group.Stored(generation, isStored, Now);
            AfterChange(group);
        });
    }

    private static void Send(Group group)
    {
        foreach (var (client, reply) in group.Outbox)
        {
            client.Tell(reply);
        }

        group.Outbox.Clear();
    }

    private static bool NeedsTicks(Group group) => group.NeedsTicks || group.HasFailedWrite;

    private void EnsureTicks()
    {
        if (!_isTickTimerRunning && (_consumers.NeedsTicks || _shares.NeedsTicks || _store.Groups.Any(NeedsTicks)))
        {
            _isTickTimerRunning = true;
            Timers.StartPeriodicTimer(nameof(GroupTick), new GroupTick(), TickInterval);
        }
    }

    private void OnTick()
    {
        _consumers.Tick();
        _shares.Tick();
        var isNeeded = _consumers.NeedsTicks || _shares.NeedsTicks;
        foreach (var group in _store.Groups.ToArray())
        {
            if (NeedsTicks(group))
            {
                group.Tick(Now);
                AfterChange(group);
                isNeeded |= NeedsTicks(group);
            }
        }

        if (!isNeeded)
        {
            _isTickTimerRunning = false;
            Timers.Cancel(nameof(GroupTick));
        }

        TickAtNextExpiry();
    }

    /// <summary>Schedules an extra tick if a member's session ends before the next periodic tick, so that the member is removed on
    /// time.</summary>
    private void TickAtNextExpiry()
    {
        var now = Now;
        var wait = _store.Groups.SelectMany(group => group.Members, (_, member) => member.ExpiresAt - now)
            .Concat(_store.Consumers.Groups.SelectMany(group => group.Members, (_, member) => member.ExpiresAt - now))
            .Where(left => left > 0).DefaultIfEmpty(long.MaxValue).Min();
        if (wait < TickInterval.TotalMilliseconds)
        {
            Timers.StartSingleTimer(nameof(TickAtNextExpiry), new GroupTick(), TimeSpan.FromMilliseconds(wait));
        }
    }

    private void OnExpiry()
    {
        OnTick();    // removes timed-out members first; after a clock jump they would otherwise keep their offsets from expiring
        var image = _metadata.Current.WithHidden;
        _store.Offsets.Where(each => TrashNames.IsHiddenName(each.Partition.Topic)).Select(each => each.Group).Distinct().ToList()
            .ForEach(MoveReturnedOffsets);
        var trashed = image.Trash.Keys.Where(id => image.Topic(id) is null).ToHashSet();    // see TrashedOffsets
        _shares.ForgetDeletedTopics(image, trashed);
        foreach (var (group, partitions, alsoGroup) in _store.Expired(image, RetentionTime.Of(Clock).DeletionMs, trashed).ToArray())
        {
            Delete(group, partitions, alsoGroup, _ => { });
        }
    }

    private ConsumerGroupManager CreateConsumerGroupManager() =>
        new(_settings, _store, Records, _transitions, _metadata, new TopicPatterns(_matcher, Self), () => Now, () => WallNow);

    private ShareGroupManager CreateShareGroupManager() => new(_settings.Shares, _store, Records, _metadata, () => Now, Reload);

    private sealed record GroupTick;
}
