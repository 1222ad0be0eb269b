using System.Collections.Immutable;
using ActorBroker.History;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Groups.Consumers;

/// <summary>
/// One group of the new consumer protocol (KIP-848), as a state machine without clock, disk or actors: heartbeats, topics and the
/// time come in, replies go to <see cref="Outbox"/>, and what is to be stored before they are sent to <see cref="Unsaved"/>.
/// </summary>
/// <remarks>Three epochs: the group's rises with each change of members, subscriptions and topics; the target's is the one that partitions were shared out
/// for last; a member's is the target that it has reached. Each member is led to its target alone: it gives up what it is not to have, and gets what
/// nobody else has any more. The others read on. Owner and only caller: the group's coordinator. Times are milliseconds of its clock.</remarks>
internal sealed class ConsumerGroup(string id, GroupSettings settings)
{
    private readonly Dictionary<string, ConsumerMember> _members = [];
    private readonly Dictionary<string, string> _staticIds = [];
    private readonly Subscriptions _subscriptions = new();
    private readonly PartitionHolders _holders = new();

    /// <summary>Names of the topics that the members read before: they give up partitions of these later.</summary>
    private ImmutableArray<TopicShape> _formerTopics = [];

    /// <summary>Null: this coordinator has not assigned the group's partitions for a member's request yet.</summary>
    private long? _assignedAt;

    public string Id { get; } = id;

    public int Epoch { get; private set; }

    public int TargetEpoch { get; private set; }

    /// <summary>The topics that the members read, as they were when they were last looked at.</summary>
    public ImmutableArray<TopicShape> Topics { get; private set; } = [];

    public IReadOnlyDictionary<Guid, string> TopicNames => Topics.DistinctBy(topic => topic.Id).ToDictionary(topic => topic.Id, topic => topic.Name);

    /// <summary>Their names; none when nobody is in the group.</summary>
    public ImmutableHashSet<string> SubscribedTopics => _members.Count == 0 ? [] : [.. Topics.Select(topic => topic.Name)];

    public IReadOnlyCollection<ConsumerMember> Members => _members.Values;

    /// <summary>When the last member left, in milliseconds of the wall clock, which the group does not know: its owner sets it. Null: not known.</summary>
    public long? EmptySince { get; set; }

    public IEnumerable<string> Patterns => _subscriptions.Patterns;

    /// <summary>Nobody in it speaks the new protocol any more.</summary>
    public bool IsClassic => _members.Count > 0 && _members.Values.All(member => member.Profile.Classic is not null);

    /// <summary>Replies to be sent by the owner, once all that is unsaved is stored.</summary>
    public List<(IActorRef Client, IReply Reply)> Outbox { get; } = [];

    public ConsumerGroupChanges Unsaved { get; } = new();

    /// <summary>As the protocol shows it.</summary>
    public string State =>
        _members.Count == 0 ? "Empty"
        : Epoch > TargetEpoch ? "Assigning"
        : _members.Values.All(member => member.HasReached(TargetEpoch)) ? "Stable"
        : "Reconciling";

    /// <summary>The way to share out that most members want.</summary>
    public string Assignor => _members.Values
        .Select(member => member.Profile.Assignor)
        .OfType<string>()
        .GroupBy(name => name, StringComparer.Ordinal)
        .OrderByDescending(votes => votes.Count())
        .ThenBy(votes => votes.Key, StringComparer.Ordinal)
        .FirstOrDefault()?.Key ?? settings.Consumers.Assignors[0];

    /// <summary>Null: none is kept.</summary>
    public GroupHistory? History => field ??= settings.Events is { } trail ? new GroupHistory(Id, trail, () => Epoch) : null;

    private ConsumerGroupSettings Timing => settings.ConsumersOf(Id);

    public ConsumerMember? Find(string memberId) => _members.GetValueOrDefault(memberId);

    public ConsumerMember? FindStatic(string? instanceId) => instanceId is not null && _staticIds.TryGetValue(instanceId, out var memberId) ? Find(memberId) : null;

    public void Heartbeat(ConsumerHeartbeat command, IActorRef client, ITopicView topics, long now)
    {
        if (command.MemberId.Length == 0)
        {
            command = command with { MemberId = settings.NewId().ToString() };
        }

        if (Refusal(command) is var (error, message))
        {
            Outbox.Add((client, ConsumerHeartbeatAnswered.Refused(command.Id, error, message)));
            return;
        }

        if (command.Epoch < ConsumerHeartbeat.Join)
        {
            Leave(Find(command.MemberId)!, command.Epoch == ConsumerHeartbeat.LeaveForAWhile, now);
            Outbox.Add((client, new ConsumerHeartbeatAnswered(command.Id, GroupError.None, null, command.MemberId, command.Epoch, TimeSpan.Zero, null)));
            return;
        }

        var known = Find(command.MemberId) ?? FindStatic(command.InstanceId);
        var subscribed = known?.Profile.Subscription;
        var member = Update(command.MemberId, ProfileOf(command, known?.Profile), command.Owned, topics, now);
        PartitionSet? assigned = null;
        if (command.IsFull || member.MustHear)
        {
            assigned = member.Assigned;
            member.MustHear = false;
        }

        var interval = command.MayTimeOutAtInterval
            ? Timing.HeartbeatIntervalMax
            : Timing.HeartbeatInterval(_members.Count, isBusy: !member.HasReached(Epoch));
        var revokes = member.State == MemberState.Unrevoked && !member.Profile.Subscription.Equals(subscribed);
        Outbox.Add((client, new ConsumerHeartbeatAnswered(command.Id, GroupError.None, null, member.Id, member.Epoch, interval, assigned)
        {
            RevokesForSubscription = revokes,
        }));
    }

    /// <summary>A member says who it is, new or not: it gets its place, and comes as near to its target as it can.</summary>
    /// <param name="owned">Partitions that it has; null: it does not say.</param>
    public ConsumerMember Update(string memberId, MemberProfile profile, PartitionSet? owned, ITopicView topics, long now)
    {
        var member = Find(memberId) ?? (FindStatic(profile.InstanceId) is { } former ? Replace(former, memberId, profile) : Add(memberId));
        if (member.IsAway)
        {
            History?.Returned(member.Name with { Host = profile.ClientHost }, Named(member.Assigned));
            member.Epoch = 0;
        }

        if (member.Profile != profile)
        {
            var before = member.Profile;
            var isSame = !ReferenceEquals(before, MemberProfile.Unknown) && before.Subscription.Equals(profile.Subscription) && before.Assignor == profile.Assignor;
            Describe(member, profile);
            Unsaved.Add(GroupRecord.Member, member.Id);
            if (!isSame)
            {
                Raise();
                TellProfile(member, isNew: ReferenceEquals(before, MemberProfile.Unknown));
            }
        }

        // A classic member would rejoin in a loop until the target is assigned.
        if (Epoch > TargetEpoch && (profile.Classic is not null || !(now - _assignedAt < Timing.AssignmentInterval.TotalMilliseconds)))
        {
            _assignedAt = now;
            Assign(topics);
        }

        KeepAlive(member, now);
        Reconcile(member, owned, now);
        member.RevokesUntil = member.State == MemberState.Unrevoked ? member.RevokesUntil : long.MaxValue;
        return member;
    }

    /// <summary>It was heard of: its session begins anew.</summary>
    public void KeepAlive(ConsumerMember member, long now)
    {
        member.ExpiresAt = now + (long)SessionOf(member).TotalMilliseconds;
        member.LostUntil = long.MaxValue;
    }

    /// <summary>Whether a commit by this member is in order. Nobody but members commits while there are any.</summary>
    public GroupError CheckCommit(CommitOffsets commit) =>
        commit.IsOfOlderProducer || (commit.Generation < 0 && _members.Count == 0)
            ? GroupError.None
            : CheckEpoch(commit.MemberId, commit.Generation) is var error && error == GroupError.StaleEpoch && commit.Transaction is not null
                ? GroupError.IllegalGeneration    // all that producers know
                : error;

    /// <summary>Whether who asks for positions is who it says, if it says so.</summary>
    public GroupError CheckFetch(FetchOffsets fetch) => fetch is { MemberId: "", MemberEpoch: < 0 } ? GroupError.None : CheckEpoch(fetch.MemberId, fetch.MemberEpoch);

    /// <summary>Whether a member has something to give up or to get.</summary>
    public bool HasNewsFor(ConsumerMember member) =>
        member.Epoch < Epoch || member.State == MemberState.Unrevoked
        || (member.State == MemberState.Unreleased && member.Target.Without(member.Assigned).Any(partition => _holders.IsFree(partition, member.Id)));

    /// <summary>Topics came, went or grew, a pattern was compared with them, or rights have changed.</summary>
    public void Refresh(ITopicView topics)
    {
        if (_members.Count > 0 && _subscriptions.Resolve(topics) is var resolved && (!ShapesOf(resolved).SequenceEqual(Topics) || _subscriptions.HaveOtherRights(resolved)))
        {
            History?.Because(ChangeOfTopics(ShapesOf(resolved)));
            Raise();
            if (Timing.AssignmentInterval == TimeSpan.Zero)
            {
                Assign(topics);    // otherwise a heartbeat does, when the interval is over
            }
        }
    }

    /// <summary>Members that fell silent leave, and those that do not give up in time what they are to. Who has lost its connection leaves as if it had said so: a static one for a while.</summary>
    public void Tick(long now)
    {
        List<ConsumerMember>? dead = null;
        foreach (var member in _members.Values)
        {
            if (member.ExpiresAt <= now || member.RevokesUntil <= now || member.LostUntil <= now)
            {
                (dead ??= []).Add(member);
            }
        }

        foreach (var member in dead ?? [])
        {
            if (member.ExpiresAt <= now)
            {
                History?.FellSilent(member.Name, SessionOf(member) + TimeSpan.FromMilliseconds(now - member.ExpiresAt), HeldBy(member));
                Remove(member);
            }
            else if (member.RevokesUntil <= now)
            {
                Leave(member, isForAWhile: false, now, $"did not revoke partitions within {EventTrail.Seconds(member.Profile.RebalanceTimeout)} (max.poll.interval.ms)");
            }
            else
            {
                Leave(member, isForAWhile: true, now, $"lost its connection from {member.Name.Address}, and did not come back at once");
            }
        }
    }

    /// <param name="isForAWhile">If it is static, it is expected back until its session ends, and has what it had.</param>
    /// <param name="how">What it did, for the history.</param>
    public void Leave(ConsumerMember member, bool isForAWhile, long now, string how = "left")
    {
        if (!isForAWhile || member.Profile.InstanceId is null)
        {
            History?.Left(member.Name, how, HeldBy(member));
            Remove(member);
            return;
        }

        History?.Paused(member.Name, how, Named(member.Assigned));
        KeepAlive(member, now);
        Hold(member, member.Assigned, PartitionSet.Empty);
        member.PreviousEpoch = ConsumerMember.AwayEpoch;
        member.Epoch = ConsumerMember.AwayEpoch;
        member.State = MemberState.Stable;
        member.RevokesUntil = long.MaxValue;
        Unsaved.Add(GroupRecord.Assigned, member.Id);
    }

    /// <summary>What was to be stored could not be: it is to be stored again, and whoever was about to hear of it hears it later.</summary>
    public void SaveAgain(ConsumerGroupChanges changes)
    {
        Unsaved.Add(changes);
        foreach (var member in _members.Values)
        {
            member.MustHear = true;
        }
    }

    /// <summary>All is to be stored, whatever is.</summary>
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

    /// <summary>What is stored of the group itself is to be stored again.</summary>
    public void SaveGroup()
    {
        Unsaved.Add(GroupRecord.Epoch);
        Unsaved.Add(GroupRecord.Topics);
        Unsaved.Add(GroupRecord.TargetEpoch);
    }

    /// <summary>Puts back what was stored of the group itself. Null: that is not to be changed.</summary>
    public void Restore(int? epoch = null, int? targetEpoch = null, ImmutableArray<TopicShape>? topics = null)
    {
        Epoch = epoch ?? Epoch;
        TargetEpoch = targetEpoch ?? TargetEpoch;
        Topics = topics ?? Topics;
    }

    /// <summary>The member, to put back what was stored of it: in any order, before <see cref="Resume"/>.</summary>
    public ConsumerMember RestoreMember(string memberId) => Find(memberId) ?? Add(memberId);

    public void RestoreProfile(string memberId, MemberProfile profile) => Describe(RestoreMember(memberId), profile);

    /// <summary>Its tombstone was read.</summary>
    public void Forget(string memberId)
    {
        if (Find(memberId) is { } member)
        {
            Drop(member);
        }
    }

    /// <summary>The group is served from now on: members have a full session, however long it took to read what was stored. Those that end with their connection have
    /// lost it with the coordinator before, and are on their way, or dead.</summary>
    public void Resume(long now)
    {
        foreach (var member in _members.Values.Where(member => ReferenceEquals(member.Profile, MemberProfile.Unknown)).ToArray())
        {
            Drop(member);
        }

        foreach (var member in _members.Values)
        {
            _holders.Change(member.Id, PartitionSet.Empty, member.Assigned.With(member.Revoking));
            KeepAlive(member, now);
            if (member.Profile.EndsWithConnection)
            {
                member.LostUntil = member.IsAway ? long.MaxValue : now + (2 * (long)Timing.HeartbeatIntervalMax.TotalMilliseconds);
            }

            member.RevokesUntil = member is { State: MemberState.Unrevoked, IsAway: false } ? now + (long)member.Profile.RebalanceTimeout.TotalMilliseconds : long.MaxValue;
        }
    }

    private (GroupError Error, string Message)? Refusal(ConsumerHeartbeat command)
    {
        if (command.Assignor is { } assignor && !settings.Consumers.Assignors.Contains(assignor))
        {
            return (GroupError.UnsupportedAssignor, $"there is no assignor {assignor}: use one of {string.Join(", ", settings.Consumers.Assignors)}");
        }

        var member = Find(command.MemberId);
        var known = FindStatic(command.InstanceId);
        if (command.InstanceId is { } instance && (known is null ? command.Epoch != ConsumerHeartbeat.Join : known != member))
        {
            return known is null ? (GroupError.UnknownMember, $"instance id {instance} is not in the group")
                : command.Epoch != ConsumerHeartbeat.Join ? (GroupError.FencedInstance, $"instance id {instance} belongs to member {known.Id} now")
                : known.IsAway || known.Profile.Classic is not null ? null
                : (GroupError.UnreleasedInstance, $"instance id {instance} is in use by member {known.Id}");
        }

        if (member is null)
        {
            return command.Epoch != ConsumerHeartbeat.Join ? (GroupError.UnknownMember, $"member {command.MemberId} is not in the group")
                : _members.Count >= settings.MembersMax ? (GroupError.GroupFull, $"the group has {settings.MembersMax} members already (broker.groups.members-max)")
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
            : Subscription.To(command.Topics ?? before?.Subscription.Names ?? [], command.Pattern ?? before?.Subscription.Pattern, command.Reader);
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

    /// <summary>A static member is back under a new id: all that it had is there.</summary>
    private ConsumerMember Replace(ConsumerMember former, string memberId, MemberProfile successor)
    {
        var name = new MemberName(memberId, successor.InstanceId, successor.ClientId, successor.ClientHost);
        if (former.IsAway)
        {
            History?.Returned(name, Named(former.Assigned));
        }
        else
        {
            History?.Replaced(former.Name, name, Named(former.Assigned));
        }

        var member = Add(memberId);
        var (profile, assigned, target) = (former.Profile, former.Assigned, former.Target);
        Release(former);
        Describe(member, profile);
        member.Target = target;
        Hold(member, assigned, PartitionSet.Empty);
        Unsaved.Add(GroupRecord.Member, member.Id);
        Unsaved.Add(GroupRecord.Target, member.Id);
        Unsaved.Add(GroupRecord.Assigned, member.Id);
        return member;
    }

    private void Describe(ConsumerMember member, MemberProfile profile)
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
        Raise();
        if (_members.Count == 0)
        {
            History?.Settled();
        }
    }

    private void Release(ConsumerMember member)
    {
        Hold(member, PartitionSet.Empty, PartitionSet.Empty);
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

    private void Raise()
    {
        Epoch++;
        Unsaved.Add(GroupRecord.Epoch);
    }

    /// <summary>Shares out the partitions anew.</summary>
    private void Assign(ITopicView topics)
    {
        var resolved = _subscriptions.Resolve(topics);
        _subscriptions.Shared(resolved);
        var shapes = ShapesOf(resolved);
        if (!shapes.SequenceEqual(Topics))
        {
            (_formerTopics, Topics) = (Topics, shapes);
            Unsaved.Add(GroupRecord.Topics);
        }

        History?.Rebalancing();
        var cause = History?.Cause;
        History?.Settled();
        ConsumerMember[] members = [.. _members.Values];
        var targets = PartitionAssignors.Find(Assignor)!.Assign(
            [.. members.Select(member => new Claimant(member.Id, member.Profile.InstanceId, resolved[member.Profile.Subscription], member.Target))]);
        foreach (var (member, target) in members.Zip(targets))
        {
            if (!member.Target.Equals(target))
            {
                (member.Target, member.TargetCause) = (target, cause);
                Unsaved.Add(GroupRecord.Target, member.Id);
            }

            // Who is away reads nothing: others may have what is not to be its own any more.
            if (member.IsAway && !member.Assigned.IsWithin(target))
            {
                TellReassigned(member, member.Assigned.And(target));
                Hold(member, member.Assigned.And(target), PartitionSet.Empty);
                Unsaved.Add(GroupRecord.Assigned, member.Id);
            }
        }

        TargetEpoch = Epoch;
        Unsaved.Add(GroupRecord.TargetEpoch);
    }

    private static ImmutableArray<TopicShape> ShapesOf(Dictionary<Subscription, ImmutableArray<TopicShape>> resolved) =>
        resolved.Count == 1 ? resolved.Values.First() : [.. resolved.Values.SelectMany(topics => topics).Distinct().OrderBy(topic => topic.Name, StringComparer.Ordinal)];

    /// <summary>Leads a member nearer to its target. One that has reached it costs nothing.</summary>
    private void Reconcile(ConsumerMember member, PartitionSet? owned, long now)
    {
        if (member.HasReached(TargetEpoch) || (member.State == MemberState.Unrevoked && OwnsAnyOf(member.Revoking)))
        {
            return;
        }

        // Having given up what it was to, it has come one epoch further, though not to the newest perhaps.
        var epoch = member.State == MemberState.Unrevoked ? member.Epoch + 1 : member.Epoch;
        var kept = member.Assigned.And(member.Target);
        var revoking = member.Assigned.Without(kept);
        if (revoking.Count > 0 && OwnsAnyOf(revoking))
        {
            Move(member, epoch, MemberState.Unrevoked, kept, revoking);
            member.RevokesUntil = now + (long)member.Profile.RebalanceTimeout.TotalMilliseconds;
            return;
        }

        var missing = member.Target.Without(kept);
        var free = missing.Where(partition => _holders.IsFree(partition, member.Id));
        Move(member, TargetEpoch, free.Count == missing.Count ? MemberState.Stable : MemberState.Unreleased, kept.With(free), PartitionSet.Empty);

        bool OwnsAnyOf(PartitionSet partitions) => owned is null || owned.Overlaps(partitions);
    }

    private void Move(ConsumerMember member, int epoch, MemberState state, PartitionSet assigned, PartitionSet revoking)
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

        member.MustHear |= !member.Assigned.Equals(assigned);
        member.State = state;
        TellReassigned(member, assigned);
        Hold(member, assigned, revoking);
        Unsaved.Add(GroupRecord.Assigned, member.Id);
    }

    private TimeSpan SessionOf(ConsumerMember member) => member.Profile.Classic?.SessionTimeout ?? Timing.SessionTimeout;

    private void TellProfile(ConsumerMember member, bool isNew)
    {
        if (isNew)
        {
            History?.Joined(member.Name);
        }
        else
        {
            History?.Because($"{member.Name} changed its subscription");
        }
    }

    private void TellReassigned(ConsumerMember member, PartitionSet assigned)
    {
        if (!member.Assigned.Equals(assigned))
        {
            History?.Reassigned(member.Name, Named(member.Assigned), Named(assigned), member.TargetCause ?? History.Cause);
        }
    }

    private string ChangeOfTopics(ImmutableArray<TopicShape> topics) =>
        topics.Except(Topics).FirstOrDefault() is { Name: not null } news ? $"topic {news.Name} has {Words.Count(news.Partitions, "partition")} now"
        : Topics.Except(topics).FirstOrDefault() is { Name: not null } gone ? $"topic {gone.Name} was deleted, or may not be read any more"
        : "the permissions of its members have changed";

    private TopicPartition[] HeldBy(ConsumerMember member) => Named(member.Assigned.With(member.Revoking));

    private TopicPartition[] Named(PartitionSet partitions) =>
    [
        .. partitions.Join(
            Topics.Concat(_formerTopics).DistinctBy(topic => topic.Id),
            partition => partition.TopicId,
            topic => topic.Id,
            (partition, topic) => new TopicPartition(topic.Name, partition.Number)),
    ];

    private void Hold(ConsumerMember member, PartitionSet assigned, PartitionSet revoking)
    {
        _holders.Change(member.Id, member.Assigned.With(member.Revoking), assigned.With(revoking));
        member.Assigned = assigned;
        member.Revoking = revoking;
    }
}
