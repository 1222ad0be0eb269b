using System.Collections.Immutable;
using ActorBroker.History;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Groups.Consumers;

/// <summary>
/// One group of the new consumer protocol (KIP-848), as a state machine without clock, disk or actors: its inputs are heartbeats, topics
/// and the time. It puts replies in <see cref="Outbox"/>, and lists in <see cref="Unsaved"/> the records that must be stored before those
/// replies are sent.
/// </summary>
/// <remarks>The group epoch is bumped by each change of members, subscriptions or topics. The target epoch is the group epoch of the last
/// assignment. A member's epoch is the target epoch that it has reached. Members reconcile independently: each revokes its excess
/// partitions, then receives those that others have released. Owner: the group's coordinator. Times are monotonic milliseconds.</remarks>
internal sealed class ConsumerGroup(string id, GroupSettings settings)
{
    private readonly Dictionary<string, ConsumerMember> _members = [];
    private readonly Dictionary<string, string> _staticIds = [];
    private readonly Subscriptions _subscriptions = new();
    private readonly PartitionOwners _owners = new();

    /// <summary>The previously subscribed topics, needed to name partitions that are revoked later.</summary>
    private ImmutableArray<AssignableTopic> _formerTopics = [];

    /// <summary>Null until this coordinator computes an assignment for a member's request.</summary>
    private long? _assignedAt;

    public string Id { get; } = id;

    public int Epoch { get; private set; }

    public int TargetEpoch { get; private set; }

    /// <summary>The subscribed topics as of the last assignment.</summary>
    public ImmutableArray<AssignableTopic> Topics { get; private set; } = [];

    public IReadOnlyDictionary<Guid, string> TopicNames =>
        Topics.DistinctBy(topic => topic.Id).ToDictionary(topic => topic.Id, topic => topic.Name);

    /// <summary>The names of the subscribed topics; empty if the group has no members.</summary>
    public ImmutableHashSet<string> SubscribedTopics => _members.Count == 0 ? [] : [.. Topics.Select(topic => topic.Name)];

    public IReadOnlyCollection<ConsumerMember> Members => _members.Values;

    /// <summary>When the last member left, in wall-clock milliseconds; null if unknown. Set by the coordinator.</summary>
    public long? EmptySince { get; set; }

    public IEnumerable<string> Patterns => _subscriptions.Patterns;

    /// <summary>Whether all members use the classic protocol.</summary>
    public bool IsClassic => _members.Count > 0 && _members.Values.All(member => member.Profile.Classic is not null);

    /// <summary>Replies to be sent by the owner, once all that is unsaved is stored.</summary>
    public List<(IActorRef Client, IReply Reply)> Outbox { get; } = [];

    public ConsumerGroupChanges Unsaved { get; } = new();

    /// <summary>The group's state, by its name in the Kafka protocol.</summary>
    public string State =>
        _members.Count == 0 ? "Empty"
        : Epoch > TargetEpoch ? "Assigning"
        : _members.Values.All(member => member.HasReached(TargetEpoch)) ? "Stable"
        : "Reconciling";

    /// <summary>The assignor that most members prefer.</summary>
    public string Assignor => _members.Values
        .Select(member => member.Profile.Assignor)
        .OfType<string>()
        .GroupBy(name => name, StringComparer.Ordinal)
        .OrderByDescending(votes => votes.Count())
        .ThenBy(votes => votes.Key, StringComparer.Ordinal)
        .FirstOrDefault()?.Key ?? settings.Consumers.Assignors[0];

    /// <summary>Null if history is disabled.</summary>
    public GroupHistory? History => field ??= settings.Events is { } recorder ? new GroupHistory(Id, recorder, () => Epoch) : null;

    private ConsumerGroupSettings Timing => settings.ConsumersOf(Id);

    public ConsumerMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    public ConsumerMember? FindStatic(string? instanceId) =>
        instanceId is not null && _staticIds.TryGetValue(instanceId, out var memberId) ? Find(memberId) : null;

    public void Heartbeat(ConsumerHeartbeat command, IActorRef client, ITopicView topics, long now)
    {
        if (command.MemberId.Length == 0)
        {
            command = command with { MemberId = settings.NewId().ToString() };
        }

        if (Refusal(command) is var (error, message))
        {
            Outbox.Add((client, ConsumerHeartbeatResponded.Refused(command.Id, error, message)));
            return;
        }

        if (command.Epoch < ConsumerHeartbeat.Join)
        {
            Leave(Find(command.MemberId)!, command.Epoch == ConsumerHeartbeat.LeaveTemporarily, now);
            Outbox.Add(
                (client, new ConsumerHeartbeatResponded(
                    command.Id, GroupError.None, null, command.MemberId, command.Epoch, TimeSpan.Zero, null)));
            return;
        }

        var known = Find(command.MemberId) ?? FindStatic(command.InstanceId);
        var subscribed = known?.Profile.Subscription;
        var member = Update(command.MemberId, ProfileOf(command, known?.Profile), command.Owned, topics, now);
        PartitionSet? assigned = null;
        if (command.IsFull || member.MustSendAssignment)
        {
            assigned = member.Assigned;
            member.MustSendAssignment = false;
        }

        var interval = command.MayTimeOutAtInterval
            ? Timing.HeartbeatIntervalMax
            : Timing.HeartbeatInterval(_members.Count, isBusy: !member.HasReached(Epoch));
        var revokes = member.State == MemberState.Unrevoked && !member.Profile.Subscription.Equals(subscribed);
        Outbox.Add((client, new ConsumerHeartbeatResponded(command.Id, GroupError.None, null, member.Id, member.Epoch, interval, assigned)
        {
            RevokesForSubscription = revokes,
        }));
    }

    /// <summary>Adds or updates a member, and reconciles it towards its target assignment.</summary>
    /// <param name="owned">The partitions that it owns; null if not reported.</param>
    public ConsumerMember Update(string memberId, MemberProfile profile, PartitionSet? owned, ITopicView topics, long now)
    {
        var member = Find(memberId) ?? (FindStatic(profile.InstanceId) is { } former ? Replace(former, memberId, profile) : Add(memberId));
        if (member.HasLeftTemporarily)
        {
            History?.AddMemberRejoined(member.Name with { Host = profile.ClientHost }, ToTopicPartitions(member.Assigned));
            member.Epoch = 0;
        }

        if (member.Profile != profile)
        {
            var before = member.Profile;
            var isSame = !ReferenceEquals(before, MemberProfile.Unknown) && before.Subscription.Equals(profile.Subscription)
                && before.Assignor == profile.Assignor;
            SetProfile(member, profile);
            Unsaved.Add(GroupRecord.Member, member.Id);
            if (!isSame)
            {
                BumpEpoch();
                RecordProfileChange(member, isNew: ReferenceEquals(before, MemberProfile.Unknown));
            }
        }

        // Assignments are at least the assignment interval apart. A classic member's request ignores the interval, because the member would
        // rejoin in a loop until the target is assigned.
        if (Epoch > TargetEpoch && (profile.Classic is not null || !(now - _assignedAt < Timing.AssignmentInterval.TotalMilliseconds)))
        {
            _assignedAt = now;
            Assign(topics);
        }

        KeepAlive(member, now);
        Reconcile(member, owned, now);
        member.RevocationDeadline = member.State == MemberState.Unrevoked ? member.RevocationDeadline : long.MaxValue;
        return member;
    }

    /// <summary>Renews the member's session.</summary>
    public void KeepAlive(ConsumerMember member, long now)
    {
        member.ExpiresAt = now + (long)SessionOf(member).TotalMilliseconds;
        member.ReconnectDeadline = long.MaxValue;
    }

    /// <summary>Validates an offset commit. Only members may commit while the group has any.</summary>
    public GroupError CheckCommit(CommitOffsets commit) =>
        commit.IsOfOlderProducer || (commit.Generation < 0 && _members.Count == 0)
            ? GroupError.None
            : CheckEpoch(commit.MemberId, commit.Generation) is var error && error == GroupError.StaleEpoch
                && commit.Transaction is not null
                ? GroupError.IllegalGeneration    // producers do not know the stale epoch error
                : error;

    /// <summary>Validates the member ID and epoch of an offset fetch, if it has them.</summary>
    public GroupError CheckFetch(FetchOffsets fetch) =>
        fetch is { MemberId: "", MemberEpoch: < 0 } ? GroupError.None : CheckEpoch(fetch.MemberId, fetch.MemberEpoch);

    /// <summary>Whether a member has a new epoch to reach, or partitions to revoke or receive.</summary>
    public bool NeedsReconciliation(ConsumerMember member) =>
        member.Epoch < Epoch || member.State == MemberState.Unrevoked
        || (member.State == MemberState.Unreleased
            && member.Target.Without(member.Assigned).Any(partition => _owners.IsFree(partition, member.Id)));

    /// <summary>Re-resolves the subscriptions after a change of topics, pattern matches or ACLs.</summary>
    public void Refresh(ITopicView topics)
    {
        if (_members.Count == 0)
        {
            return;
        }

        var resolved = _subscriptions.Resolve(topics);
        if (!DistinctTopicsOf(resolved).SequenceEqual(Topics) || _subscriptions.HaveAuthorizedTopicsChanged(resolved))
        {
            History?.AddCause(ChangeOfTopics(DistinctTopicsOf(resolved)));
            BumpEpoch();
            if (Timing.AssignmentInterval == TimeSpan.Zero)
            {
                Assign(topics);    // otherwise a heartbeat does, when the interval is over
            }
        }
    }

    /// <summary>Removes members whose session or rebalance timeout has expired. A member that has missed its reconnect deadline is treated
    /// as having left, or as having left temporarily if it is static.</summary>
    public void Tick(long now)
    {
        List<ConsumerMember>? dead = null;
        foreach (var member in _members.Values)
        {
            if (member.ExpiresAt <= now || member.RevocationDeadline <= now || member.ReconnectDeadline <= now)
            {
                (dead ??= []).Add(member);
            }
        }

        foreach (var member in dead ?? [])
        {
            if (member.ExpiresAt <= now)
            {
                History?.SessionExpired(
                    member.Name, SessionOf(member) + TimeSpan.FromMilliseconds(now - member.ExpiresAt), PartitionsOwnedBy(member));
                Remove(member);
            }
            else if (member.RevocationDeadline <= now)
            {
                Leave(
                    member, isTemporary: false, now,
                    $"did not revoke partitions within {EventRecorder.Seconds(member.Profile.RebalanceTimeout)} (max.poll.interval.ms)");
            }
            else
            {
                Leave(member, isTemporary: true, now, $"lost its connection from {member.Name.Address}, and did not come back at once");
            }
        }
    }

    /// <param name="isTemporary">A static member keeps its partitions until its session expires.</param>
    /// <param name="how">The reason, for the history.</param>
    public void Leave(ConsumerMember member, bool isTemporary, long now, string how = "left")
    {
        if (!isTemporary || member.Profile.InstanceId is null)
        {
            History?.AddMemberLeft(member.Name, how, PartitionsOwnedBy(member));
            Remove(member);
            return;
        }

        History?.Paused(member.Name, how, ToTopicPartitions(member.Assigned));
        KeepAlive(member, now);
        SetOwnedPartitions(member, member.Assigned, PartitionSet.Empty);
        member.PreviousEpoch = ConsumerMember.TemporaryLeaveEpoch;
        member.Epoch = ConsumerMember.TemporaryLeaveEpoch;
        member.State = MemberState.Stable;
        member.RevocationDeadline = long.MaxValue;
        Unsaved.Add(GroupRecord.Assigned, member.Id);
    }

    /// <summary>Marks changes as unsaved after a failed write, and resends each member's assignment with its next response.</summary>
    public void MarkUnsaved(ConsumerGroupChanges changes)
    {
        Unsaved.Add(changes);
        foreach (var member in _members.Values)
        {
            member.MustSendAssignment = true;
        }
    }

    /// <summary>Marks all records as unsaved.</summary>
    public void SaveAll()
    {
        SaveGroup();
        foreach (var member in _members.Values)
        {
            Unsaved.Add(GroupRecord.Member, member.Id);
            Unsaved.Add(GroupRecord.Target, member.Id);
            Unsaved.Add(GroupRecord.Assigned, member.Id);
        }
    }

    /// <summary>Marks the group-level records as unsaved.</summary>
    public void SaveGroup()
    {
        Unsaved.Add(GroupRecord.Epoch);
        Unsaved.Add(GroupRecord.Topics);
        Unsaved.Add(GroupRecord.TargetEpoch);
    }

    /// <summary>Restores group-level state. A null argument leaves its value unchanged.</summary>
    public void Restore(int? epoch = null, int? targetEpoch = null, ImmutableArray<AssignableTopic>? topics = null)
    {
        Epoch = epoch ?? Epoch;
        TargetEpoch = targetEpoch ?? TargetEpoch;
        Topics = topics ?? Topics;
    }

    /// <summary>Finds or adds a member during replay. Its records may come in any order, before <see cref="Resume"/>.</summary>
    public ConsumerMember RestoreMember(string memberId) => Find(memberId) ?? Add(memberId);

    public void RestoreProfile(string memberId, MemberProfile profile) => SetProfile(RestoreMember(memberId), profile);

    /// <summary>Applies a member's tombstone.</summary>
    public void Forget(string memberId)
    {
        if (Find(memberId) is { } member)
        {
            Drop(member);
        }
    }

    /// <summary>Starts serving the loaded group. Members get a full session, however long loading took. A member whose membership ends with
    /// its connection was connected to the previous coordinator, so it must reconnect within two heartbeat intervals.</summary>
    public void Resume(long now)
    {
        foreach (var member in _members.Values.Where(member => ReferenceEquals(member.Profile, MemberProfile.Unknown)).ToArray())
        {
            Drop(member);
        }

        foreach (var member in _members.Values)
        {
            _owners.Change(member.Id, PartitionSet.Empty, member.Owned);
            KeepAlive(member, now);
            if (member.Profile.EndsWithConnection)
            {
                member.ReconnectDeadline = member.HasLeftTemporarily
                    ? long.MaxValue
                    : now + (2 * (long)Timing.HeartbeatIntervalMax.TotalMilliseconds);
            }

            member.RevocationDeadline = member is { State: MemberState.Unrevoked, HasLeftTemporarily: false }
                ? now + (long)member.Profile.RebalanceTimeout.TotalMilliseconds
                : long.MaxValue;
        }
    }

    private (GroupError Error, string Message)? Refusal(ConsumerHeartbeat command)
    {
        if (command.Assignor is { } assignor && !settings.Consumers.Assignors.Contains(assignor))
        {
            return (GroupError.UnsupportedAssignor,
                $"assignor {assignor} is not supported: use one of {string.Join(", ", settings.Consumers.Assignors)}");
        }

        var member = Find(command.MemberId);
        var known = FindStatic(command.InstanceId);
        if (command.InstanceId is { } instance && (known is null ? command.Epoch != ConsumerHeartbeat.Join : known != member))
        {
            return known is null ? (GroupError.UnknownMember, $"instance id {instance} is not in the group")
                : command.Epoch != ConsumerHeartbeat.Join
                ? (GroupError.FencedInstance, $"instance id {instance} belongs to member {known.Id} now")
                : known.HasLeftTemporarily || known.Profile.Classic is not null ? null
                : (GroupError.UnreleasedInstance, $"instance id {instance} is in use by member {known.Id}");
        }

        if (member is null)
        {
            return command.Epoch != ConsumerHeartbeat.Join ? (GroupError.UnknownMember, $"member {command.MemberId} is not in the group")
                : _members.Count >= settings.MembersMax
                ? (GroupError.GroupFull, $"the group has {settings.MembersMax} members already (broker.groups.members-max)")
                : null;
        }

        var isRepeated = command.Epoch == member.PreviousEpoch && command.Owned?.IsWithin(member.Assigned) == true;
        return command.Epoch <= ConsumerHeartbeat.Join || command.Epoch == member.Epoch || isRepeated
            ? null
            : (GroupError.FencedEpoch, $"member {member.Id} is in epoch {member.Epoch}, not {command.Epoch}: join again");
    }

    private GroupError CheckEpoch(string memberId, int epoch) =>
        Find(memberId) is not { } member ? GroupError.UnknownMember
        : member.Epoch == epoch ? GroupError.None
        : member.Profile.Classic is null ? GroupError.StaleEpoch
        : GroupError.IllegalGeneration;

    private static MemberProfile ProfileOf(ConsumerHeartbeat command, MemberProfile? before)
    {
        var subscription = command.Topics is null && command.Pattern is null && before is { Subscription.Pattern: null }
            ? before.Subscription
            : Subscription.Create(
                command.Topics ?? before?.Subscription.Names ?? [], command.Pattern ?? before?.Subscription.Pattern, command.Reader);
        return new MemberProfile(
            command.InstanceId ?? before?.InstanceId,
            command.RackId ?? before?.RackId,
            command.ClientId,
            command.ClientHost,
            subscription,
            command.RebalanceTimeout ?? before?.RebalanceTimeout ?? TimeSpan.Zero,
            command.Assignor ?? before?.Assignor)
        {
            EndsWithConnection = command.EndsWithConnection,
        };
    }

    private ConsumerMember Add(string memberId)
    {
        var member = new ConsumerMember(memberId);
        _members.Add(memberId, member);
        _subscriptions.Add(member.Profile.Subscription);
        return member;
    }

    /// <summary>Transfers a static member's state to its new member ID.</summary>
    private ConsumerMember Replace(ConsumerMember former, string memberId, MemberProfile successor)
    {
        var name = new MemberName(memberId, successor.InstanceId, successor.ClientId, successor.ClientHost);
        if (former.HasLeftTemporarily)
        {
            History?.AddMemberRejoined(name, ToTopicPartitions(former.Assigned));
        }
        else
        {
            History?.Replaced(former.Name, name, ToTopicPartitions(former.Assigned));
        }

        var member = Add(memberId);
        var (profile, assigned, target) = (former.Profile, former.Assigned, former.Target);
        Release(former);
        SetProfile(member, profile);
        member.Target = target;
        SetOwnedPartitions(member, assigned, PartitionSet.Empty);
        Unsaved.Add(GroupRecord.Member, member.Id);
        Unsaved.Add(GroupRecord.Target, member.Id);
        Unsaved.Add(GroupRecord.Assigned, member.Id);
        return member;
    }

    private void SetProfile(ConsumerMember member, MemberProfile profile)
    {
        _subscriptions.Remove(member.Profile.Subscription);
        _subscriptions.Add(profile.Subscription);
        member.Profile = profile;
        if (profile.InstanceId is { } instance)
        {
            _staticIds[instance] = member.Id;
        }
    }

    private void Remove(ConsumerMember member)
    {
        Release(member);
        BumpEpoch();
        if (_members.Count == 0)
        {
            History?.ClearCauses();
        }
    }

    private void Release(ConsumerMember member)
    {
        SetOwnedPartitions(member, PartitionSet.Empty, PartitionSet.Empty);
        Drop(member);
        Unsaved.Add(GroupRecord.Assigned, member.Id);
        Unsaved.Add(GroupRecord.Target, member.Id);
        Unsaved.Add(GroupRecord.Member, member.Id);
    }

    private void Drop(ConsumerMember member)
    {
        _members.Remove(member.Id);
        _subscriptions.Remove(member.Profile.Subscription);
        if (member.Profile.InstanceId is { } instance && _staticIds.GetValueOrDefault(instance) == member.Id)
        {
            _staticIds.Remove(instance);
        }
    }

    private void BumpEpoch()
    {
        Epoch++;
        Unsaved.Add(GroupRecord.Epoch);
    }

    /// <summary>Computes a new target assignment.</summary>
    private void Assign(ITopicView topics)
    {
        var resolved = _subscriptions.Resolve(topics);
        _subscriptions.MarkAssigned(resolved);
        var subscribedTopics = DistinctTopicsOf(resolved);
        if (!subscribedTopics.SequenceEqual(Topics))
        {
            (_formerTopics, Topics) = (Topics, subscribedTopics);
            Unsaved.Add(GroupRecord.Topics);
        }

        History?.Rebalancing();
        var cause = History?.Cause;
        History?.ClearCauses();
        ConsumerMember[] members = [.. _members.Values];
        var targets = PartitionAssignors.Find(Assignor)!.Assign(
            [.. members.Select(
                member => new AssignmentCandidate(
                    member.Id, member.Profile.InstanceId, resolved[member.Profile.Subscription], member.Target))]);
        foreach (var (member, target) in members.Zip(targets))
        {
            if (!member.Target.Equals(target))
            {
                (member.Target, member.TargetCause) = (target, cause);
                Unsaved.Add(GroupRecord.Target, member.Id);
            }

            // An absent static member is not consuming, so partitions outside its target are released at once.
            if (member.HasLeftTemporarily && !member.Assigned.IsWithin(target))
            {
                RecordReassignment(member, member.Assigned.Intersect(target));
                SetOwnedPartitions(member, member.Assigned.Intersect(target), PartitionSet.Empty);
                Unsaved.Add(GroupRecord.Assigned, member.Id);
            }
        }

        TargetEpoch = Epoch;
        Unsaved.Add(GroupRecord.TargetEpoch);
    }

    private static ImmutableArray<AssignableTopic> DistinctTopicsOf(Dictionary<Subscription, ImmutableArray<AssignableTopic>> resolved) =>
        resolved.Count == 1
            ? resolved.Values.First()
            : [.. resolved.Values.SelectMany(topics => topics).Distinct().OrderBy(topic => topic.Name, StringComparer.Ordinal)];

    /// <summary>Moves a member towards its target assignment. Cheap if it has already reached it.</summary>
    private void Reconcile(ConsumerMember member, PartitionSet? owned, long now)
    {
        if (member.HasReached(TargetEpoch) || (member.State == MemberState.Unrevoked && OwnsAnyOf(member.Revoking)))
        {
            return;
        }

        // A completed revocation advances the member by one epoch, which may not be the latest.
        var epoch = member.State == MemberState.Unrevoked ? member.Epoch + 1 : member.Epoch;
        var kept = member.Assigned.Intersect(member.Target);
        var revoking = member.Assigned.Without(kept);
        if (revoking.Count > 0 && OwnsAnyOf(revoking))
        {
            Transition(member, epoch, MemberState.Unrevoked, kept, revoking);
            member.RevocationDeadline = now + (long)member.Profile.RebalanceTimeout.TotalMilliseconds;
            return;
        }

        var missing = member.Target.Without(kept);
        var free = missing.Where(partition => _owners.IsFree(partition, member.Id));
        Transition(
            member, TargetEpoch, free.Count == missing.Count ? MemberState.Stable : MemberState.Unreleased, kept.With(free),
            PartitionSet.Empty);

        bool OwnsAnyOf(PartitionSet partitions) => owned is null || owned.Overlaps(partitions);
    }

    private void Transition(ConsumerMember member, int epoch, MemberState state, PartitionSet assigned, PartitionSet revoking)
    {
        if (member.Epoch == epoch && member.State == state && member.Assigned.Equals(assigned) && member.Revoking.Equals(revoking))
        {
            return;
        }

        if (member.Epoch != epoch)
        {
            member.PreviousEpoch = member.Epoch;
            member.Epoch = epoch;
        }

        member.MustSendAssignment |= !member.Assigned.Equals(assigned);
        member.State = state;
        RecordReassignment(member, assigned);
        SetOwnedPartitions(member, assigned, revoking);
        Unsaved.Add(GroupRecord.Assigned, member.Id);
    }

    private TimeSpan SessionOf(ConsumerMember member) => member.Profile.Classic?.SessionTimeout ?? Timing.SessionTimeout;

    private void RecordProfileChange(ConsumerMember member, bool isNew)
    {
        if (isNew)
        {
            History?.AddMemberJoined(member.Name);
        }
        else
        {
            History?.AddCause($"{member.Name} changed its subscription");
        }
    }

    private void RecordReassignment(ConsumerMember member, PartitionSet assigned)
    {
        if (!member.Assigned.Equals(assigned))
        {
            History?.Reassigned(
                member.Name, ToTopicPartitions(member.Assigned), ToTopicPartitions(assigned), member.TargetCause ?? History.Cause);
        }
    }

    private string ChangeOfTopics(ImmutableArray<AssignableTopic> topics) =>
        topics.Except(Topics).FirstOrDefault() is { Name: not null } changed
            ? $"topic {changed.Name} has {MessageFormat.Count(changed.Partitions, "partition")} now"
        : Topics.Except(topics).FirstOrDefault() is { Name: not null } gone ? $"topic {gone.Name} was deleted, or may not be read any more"
        : "the permissions of its members have changed";

    private TopicPartition[] PartitionsOwnedBy(ConsumerMember member) => ToTopicPartitions(member.Owned);

    private TopicPartition[] ToTopicPartitions(PartitionSet partitions) =>
    [
        .. partitions.Join(
            Topics.Concat(_formerTopics).DistinctBy(topic => topic.Id),
            partition => partition.TopicId,
            topic => topic.Id,
            (partition, topic) => new TopicPartition(topic.Name, partition.Number)),
    ];

    private void SetOwnedPartitions(ConsumerMember member, PartitionSet assigned, PartitionSet revoking)
    {
        _owners.Change(member.Id, member.Owned, assigned.With(revoking));
        member.Assigned = assigned;
        member.Revoking = revoking;
    }
}
