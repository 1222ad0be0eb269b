using System.Collections.Immutable;
using ActorBroker.History;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Groups;

/// <summary>States of a group, named as the protocol shows them.</summary>
internal enum GroupState
{
    Empty,
    PreparingRebalance,
    CompletingRebalance,
    Stable,
    Dead,
}

/// <summary>
/// The classic rebalance protocol of one group, as a state machine without clock, disk or actors:
/// commands and the time come in, replies go to <see cref="Outbox"/>.
/// <code>
/// Empty -> PreparingRebalance -> CompletingRebalance -> Stable
///   ^          |   ^  ^                 |                 |
///   +----------+   |  +-----------------+                 |
///                  +--------------------------------------+
/// </code>
/// </summary>
/// <remarks>Owner and only caller: the group's coordinator. Times are milliseconds of its clock.</remarks>
internal sealed class Group(string id, GroupSettings settings)
{
    private readonly GroupMembers _members = new();
    private readonly Dictionary<string, long> _pendingMembers = [];
    private readonly MissingTopics _missingTopics = new(settings.Metadata);
    private long _rebalanceEndsAt = long.MaxValue;
    private bool _isInInitialDelay;
    private bool _mustStoreAgain;

    public string Id { get; } = id;

    public GroupState State { get; private set; } = GroupState.Empty;

    public int Generation { get; private set; }

    public string ProtocolType { get; private set; } = "";

    public string? ProtocolName { get; private set; }

    public string? LeaderId { get; private set; }

    public IReadOnlyCollection<GroupMember> Members => _members;

    /// <summary>When the last member left, in wall-clock milliseconds; null if unknown. Set by the coordinator.</summary>
    public long? EmptySince { get; set; }

    /// <summary>The subscribed topics; null if unknown.</summary>
    public IReadOnlySet<string>? SubscribedTopics => _members.SubscribedTopicsFor(ProtocolType, ProtocolName ?? "");

    /// <summary>Replies to be sent by the owner after each call.</summary>
    public List<(IActorRef Client, object Reply)> Outbox { get; } = [];

    /// <summary>The coordinator must write this generation's assignment, or that the group is empty, and then call
    /// <see cref="Stored"/>.</summary>
    public bool MustStore { get; private set; }

    /// <summary>The last write failed, so the stored membership differs from the group's. The next tick retries it.</summary>
    public bool HasFailedWrite { get => field && State is GroupState.Empty or GroupState.Stable; private set; }

    /// <summary>Whether the group has timeouts to check.</summary>
    public bool NeedsTicks => _members.Count > 0 || _pendingMembers.Count > 0;

    /// <summary>Null if history is disabled.</summary>
    public GroupHistory? History => field ??= settings.Events is { } recorder ? new GroupHistory(Id, recorder, () => Generation) : null;

    public void Join(JoinGroup join, IActorRef client, long now)
    {
        if (JoinRules.Refusal(join, _members, _pendingMembers.Keys, ProtocolType, settings) is { } error)
        {
            Outbox.Add((client, JoinedGroup.Refused(join.Id, error, join.MemberId)));
        }
        else if (join.MemberId.Length == 0)
        {
            JoinNew(join, client, now);
        }
        else if (_pendingMembers.Remove(join.MemberId))
        {
            Add(join.MemberId, join, client, now);
        }
        else
        {
            Rejoin(_members.Find(join.MemberId)!, join, client, now);
        }
    }

    public void Sync(SyncGroup sync, IActorRef client, long now)
    {
        var error = MemberError(sync.MemberId, sync.InstanceId, sync.Generation);
        if (error == GroupError.None
            && ((sync.ProtocolType is not null && sync.ProtocolType != ProtocolType)
                || (sync.ProtocolName is not null && sync.ProtocolName != ProtocolName)))
        {
            error = GroupError.InconsistentProtocol;
        }

        if (error == GroupError.None && State == GroupState.PreparingRebalance)
        {
            error = GroupError.RebalanceInProgress;
        }

        if (error != GroupError.None)
        {
            Outbox.Add((client, SyncedGroup.Refused(sync.Id, error)));
            return;
        }

        var member = _members.Find(sync.MemberId)!;
        KeepAlive(member, now);
        if (State == GroupState.Stable)
        {
            Outbox.Add((client, new SyncedGroup(sync.Id, GroupError.None, ProtocolType, ProtocolName, member.Assignment)));
            return;
        }

        member.WaitingSync = (client, sync.Id);
        if (sync.MemberId == LeaderId && !MustStore)
        {
            foreach (var other in _members)
            {
                var assignment = sync.Assignments.GetValueOrDefault(other.Id) ?? [];
                History?.Reassigned(
                    other.Name, PartitionsOf(other), ConsumerSubscription.PartitionsOf(ProtocolType, assignment), History.Cause);
                other.Assignment = assignment;
            }

            History?.ClearCauses();
            MustStore = true;
        }
    }

    /// <summary>Handles the result of writing the group's metadata.</summary>
    public void Stored(int generation, bool isStored, long now)
    {
        if (generation != Generation)
        {
            return;
        }

        HasFailedWrite = !isStored;
        MustStore = _mustStoreAgain;
        _mustStoreAgain = false;
        if (State == GroupState.Stable && !MustStore)
        {
            CompleteStaticRejoins(isStored, now);
        }

        if (State != GroupState.CompletingRebalance)
        {
            return;
        }

        if (!isStored)
        {
            CompleteSyncs(GroupError.CoordinatorNotAvailable, now);
            History?.AddCause("its assignment could not be stored");
            PrepareRebalance(now);
            return;
        }

        State = GroupState.Stable;
        _rebalanceEndsAt = long.MaxValue;
        CompleteSyncs(GroupError.None, now);
    }

    public GroupError Heartbeat(GroupHeartbeat heartbeat, long now)
    {
        if (State is GroupState.Empty or GroupState.Dead)
        {
            return GroupError.UnknownMember;
        }

        var error = MemberError(heartbeat.MemberId, heartbeat.InstanceId, heartbeat.Generation);
        if (error != GroupError.None)
        {
            return error;
        }

        var member = _members.Find(heartbeat.MemberId)!;
        member.LastHeartbeatHost = heartbeat.ClientHost ?? member.LastHeartbeatHost;
        KeepAlive(member, now);
        if (State == GroupState.Stable && _missingTopics.RemoveCreated(_members))
        {
            History?.AddCause("a topic that it subscribes to was created");
            PrepareRebalance(now);
        }

        return State == GroupState.PreparingRebalance ? GroupError.RebalanceInProgress : GroupError.None;
    }

    public GroupError Leave(LeavingMember leaving, long now)
    {
        var memberId = leaving.MemberId;
        if (leaving.InstanceId is { } instance)
        {
            if (_members.FindStatic(instance) is not { } known)
            {
                return GroupError.UnknownMember;
            }

            if (memberId.Length > 0 && memberId != known.Id)
            {
                return GroupError.FencedInstance;
            }

            memberId = known.Id;
        }

        if (_pendingMembers.Remove(memberId))
        {
            return GroupError.None;
        }

        if (_members.Find(memberId) is not { } member)
        {
            return GroupError.UnknownMember;
        }

        History?.AddMemberLeft(member.Name, $"left{GroupHistory.FormatReason(leaving.Reason)}", PartitionsOf(member));
        Remove(member);
        AfterRemoval(now);
        return GroupError.None;
    }

    /// <summary>Validates an offset commit by a member, or by a standalone client (generation −1).</summary>
    public GroupError CheckCommit(CommitOffsets commit, long now)
    {
        if (commit.Generation < 0)
        {
            if (State == GroupState.Empty || commit.IsOfOlderProducer)
            {
                return GroupError.None;
            }

            var isAnonymous = commit.MemberId.Length == 0 && commit.InstanceId is null;
            return isAnonymous ? GroupError.UnknownMember : GroupError.IllegalGeneration;
        }

        var error = MemberError(commit.MemberId, commit.InstanceId, commit.Generation);
        if (error != GroupError.None)
        {
            return error;
        }

        KeepAlive(_members.Find(commit.MemberId)!, now);
        return State == GroupState.CompletingRebalance && commit.Transaction is null ? GroupError.RebalanceInProgress : GroupError.None;
    }

    /// <summary>Expires sessions. After the rebalance timeout, completes the rebalance without the missing members; static members stay
    /// until their sessions expire (KIP-345).</summary>
    public void Tick(long now)
    {
        MustStore |= HasFailedWrite;
        foreach (var pending in _pendingMembers.Where(pending => pending.Value <= now).Select(pending => pending.Key).ToArray())
        {
            _pendingMembers.Remove(pending);
        }

        var dead = _members.Where(member => member.ExpiresAt <= now && member.WaitingJoin is null && member.WaitingSync is null).ToArray();
        foreach (var member in dead)
        {
            History?.SessionExpired(
                member.Name, member.SessionTimeout + TimeSpan.FromMilliseconds(now - member.ExpiresAt), PartitionsOf(member));
            Remove(member);
        }

        if (dead.Length > 0)
        {
            AfterRemoval(now);
        }

        if (_rebalanceEndsAt > now)
        {
            return;
        }

        if (State == GroupState.PreparingRebalance)
        {
            RemoveLateMembers(member => member.WaitingJoin is null && member.InstanceId is null, "join again");
            CompleteJoin(now);
        }
        else if (State == GroupState.CompletingRebalance)
        {
            RemoveLateMembers(
                member => member.WaitingSync is null && (member.InstanceId is null || member.Id == LeaderId), "ask for its partitions");
            AfterRemoval(now);
        }
    }

    /// <summary>Fails all pending JoinGroup and SyncGroup requests.</summary>
    public void FailPendingRequests(GroupError error)
    {
        foreach (var member in _members)
        {
            FailPending(member, error);
        }
    }

    /// <summary>Restores the stored state. Sessions start with <see cref="Resume"/>.</summary>
    public void Restore(
        int generation, string protocolType, string? protocolName, string? leaderId,
        IEnumerable<(JoinGroup Join, byte[] Assignment)> members, long? emptySince = null)
    {
        Generation = generation;
        ProtocolType = protocolType;
        ProtocolName = protocolName;
        LeaderId = leaderId;
        EmptySince = emptySince;
        _members.Clear();
        foreach (var (join, assignment) in members)
        {
            _members.Add(new GroupMember(join.MemberId, join) { Assignment = assignment });
        }

        State = _members.Count == 0 ? GroupState.Empty : GroupState.Stable;
    }

    /// <summary>Starts a rebalance.</summary>
    public void Rebalance(long now) => PrepareRebalance(now);

    /// <summary>Starts serving the loaded group. Members get a full session, however long loading took.</summary>
    public void Resume(long now)
    {
        _missingTopics.Reset(SubscribedTopics);
        foreach (var member in _members)
        {
            KeepAlive(member, now);
        }
    }

    private void JoinNew(JoinGroup join, IActorRef client, long now)
    {
        var memberId = $"{(join.InstanceId ?? join.ClientId)}-{settings.NewId()}";
        if (_members.FindStatic(join.InstanceId) is { } old)
        {
            ReplaceStatic(old, memberId, join, client, now);
        }
        else if (join is { MustKnowMemberId: true, InstanceId: null })
        {
            _pendingMembers[memberId] = now + (long)join.SessionTimeout.TotalMilliseconds;
            Outbox.Add((client, JoinedGroup.Refused(join.Id, GroupError.MemberIdRequired, memberId)));
        }
        else
        {
            Add(memberId, join, client, now);
        }
    }

    /// <summary>A static member rejoined with a new member ID (KIP-345). It keeps its assignment if its subscription is
    /// unchanged.</summary>
    private void ReplaceStatic(GroupMember old, string memberId, JoinGroup join, IActorRef client, long now)
    {
        FailPending(old, GroupError.FencedInstance);
        _members.Remove(old);
        var member = new GroupMember(memberId, join) { Assignment = old.Assignment, FormerId = old.Id, WaitingJoin = (client, join.Id) };
        _members.Add(member);
        History?.Replaced(old.Name, member.Name, PartitionsOf(old));
        KeepAlive(member, now);
        if (LeaderId == old.Id)
        {
            LeaderId = memberId;
        }

        if (State == GroupState.Stable && _members.ChooseProtocol() == ProtocolName
            && ConsumerSubscription.IsSame(ProtocolType, old.MetadataOf(ProtocolName), member.MetadataOf(ProtocolName)))
        {
            // A write in flight lacks the new member ID, so a second write must follow it.
            _mustStoreAgain = MustStore;
            MustStore = true;
        }
        else
        {
            History?.AddCause($"{member.Name} came back");
            PrepareRebalance(now);
        }
    }

    /// <summary>Responds to rejoined static members only once their new IDs are stored: a coordinator that loaded the old IDs would fence
    /// them.</summary>
    private void CompleteStaticRejoins(bool isStored, long now)
    {
        foreach (var member in _members)
        {
            if (!isStored)
            {
                FailPending(member, GroupError.CoordinatorNotAvailable);
            }
            else if (member.WaitingJoin is { } waiting)
            {
                member.WaitingJoin = null;
                KeepAlive(member, now);
                Outbox.Add((waiting.Client, StaticRejoinResponse(waiting.Id, member)));
            }
        }
    }

    /// <summary>A rejoined leader stays leader, so that it notices new partitions, but skips the assignment (KIP-814). An older client
    /// cannot skip it, so it gets its former ID as the leader ID and acts as a follower.</summary>
    private JoinedGroup StaticRejoinResponse(RequestId id, GroupMember member) =>
        member.Id != LeaderId ? Joined(id, member)
        : member.CanSkipAssignment ? Joined(id, member) with { SkipAssignment = true }
        : Joined(id, member) with { LeaderId = member.FormerId!, Members = [] };

    private void Add(string memberId, JoinGroup join, IActorRef client, long now)
    {
        var member = new GroupMember(memberId, join) { WaitingJoin = (client, join.Id) };
        if (_members.Count == 0)
        {
            ProtocolType = join.ProtocolType;
        }

        KeepAlive(member, now);
        _members.Add(member);
        History?.AddMemberJoined(member.Name);
        PrepareRebalance(now);
    }

    private void Rejoin(GroupMember member, JoinGroup join, IActorRef client, long now)
    {
        KeepAlive(member, now);
        var isUnchanged = member.HasSameProtocols(join.Protocols);
        var mayKeep = State switch
        {
            GroupState.Stable => isUnchanged && member.Id != LeaderId,
            GroupState.CompletingRebalance => isUnchanged,
            _ => false,
        };
        if (!mayKeep && State != GroupState.PreparingRebalance)
        {
            History?.AddCause(
                $"{member.Name} "
                    + $"{(member.HasSameSubscription(join) ? "asked for a rebalance" : "changed its subscription")}"
                    + $"{GroupHistory.FormatReason(join.Reason)}");
        }

        member.Update(join);
        if (mayKeep)
        {
            Outbox.Add((client, Joined(join.Id, member)));
            return;
        }

        if (member.WaitingJoin is { } earlier)
        {
            Outbox.Add((earlier.Client, JoinedGroup.Refused(earlier.Id, GroupError.RebalanceInProgress, member.Id)));
        }

        member.WaitingJoin = (client, join.Id);
        PrepareRebalance(now);
    }

    private void PrepareRebalance(long now)
    {
        if (State != GroupState.PreparingRebalance)
        {
            CompleteSyncs(GroupError.RebalanceInProgress, now);
            History?.Rebalancing();
            var isFirst = State == GroupState.Empty;
            State = GroupState.PreparingRebalance;
            MustStore = false;
            _mustStoreAgain = false;
            var wait = isFirst ? settings.InitialRebalanceDelay : _members.RebalanceTimeout;
            _rebalanceEndsAt = now + (long)wait.TotalMilliseconds;
            _isInInitialDelay = isFirst;
        }

        if (_rebalanceEndsAt <= now || (!_isInInitialDelay && _members.All(member => member.WaitingJoin is not null)))
        {
            CompleteJoin(now);
        }
    }

    private void CompleteJoin(long now)
    {
        if (_members.Count == 0)
        {
            BecomeEmpty();
            return;
        }

        _rebalanceEndsAt = now + (long)_members.RebalanceTimeout.TotalMilliseconds;
        if (_members.FirstOrDefault(member => member.WaitingJoin is not null) is not { } present)
        {
            // Only absent static members are left. Wait until one rejoins or their sessions expire.
            _isInInitialDelay = false;
            return;
        }

        Generation++;
        State = GroupState.CompletingRebalance;
        foreach (var member in _members)
        {
            member.ConvertedEpoch = null;
        }

        ProtocolName = _members.ChooseProtocol();
        _missingTopics.Reset(SubscribedTopics);
        if (LeaderId is null || _members.Find(LeaderId) is not { WaitingJoin: not null })
        {
            LeaderId = present.Id;
        }

        foreach (var member in _members)
        {
            if (member.WaitingJoin is { } waiting)
            {
                member.WaitingJoin = null;
                KeepAlive(member, now);
                Outbox.Add((waiting.Client, Joined(waiting.Id, member)));
            }
        }
    }

    private JoinedGroup Joined(RequestId id, GroupMember member) => new(
        id,
        GroupError.None,
        Generation,
        ProtocolType,
        ProtocolName,
        LeaderId!,
        member.Id,
        member.Id == LeaderId
            ? [.. _members.Select(other => new JoinedMember(other.Id, other.InstanceId, other.MetadataOf(ProtocolName!)))]
            : []);

    private GroupError MemberError(string memberId, string? instanceId, int generation)
    {
        if (_members.InstanceError(memberId, instanceId) is not GroupError.None and var error)
        {
            return error;
        }

        if (_members.Find(memberId) is not { } member)
        {
            return GroupError.UnknownMember;
        }

        return generation == (member.ConvertedEpoch ?? Generation) ? GroupError.None : GroupError.IllegalGeneration;
    }

    private TopicPartition[] PartitionsOf(GroupMember member) => ConsumerSubscription.PartitionsOf(ProtocolType, member.Assignment);

    /// <param name="missedAction">What the late members failed to do, for the group's event history.</param>
    private void RemoveLateMembers(Func<GroupMember, bool> isLate, string missedAction)
    {
        foreach (var member in _members.Where(isLate).ToArray())
        {
            History?.AddMemberLeft(
                member.Name,
                $"did not {missedAction} within {EventRecorder.Seconds(_members.RebalanceTimeout)} of a rebalance (max.poll.interval.ms)",
                PartitionsOf(member));
            Remove(member);
        }
    }

    private void Remove(GroupMember member)
    {
        FailPending(member, GroupError.UnknownMember);
        _members.Remove(member);
        if (LeaderId == member.Id)
        {
            LeaderId = null;
        }
    }

    private void AfterRemoval(long now)
    {
        if (_members.Count == 0)
        {
            BecomeEmpty();
        }
        else
        {
            PrepareRebalance(now);
        }
    }

    private void BecomeEmpty()
    {
        History?.ClearCauses();
        Generation++;
        State = GroupState.Empty;
        EmptySince = null;
        ProtocolName = null;
        LeaderId = null;
        _rebalanceEndsAt = long.MaxValue;
        MustStore = true;
        _mustStoreAgain = false;
    }

    /// <summary>Responds to the waiting SyncGroup requests and renews their members' sessions, because members send no heartbeats while
    /// they wait.</summary>
    private void CompleteSyncs(GroupError error, long now)
    {
        foreach (var member in _members)
        {
            if (member.WaitingSync is { } waiting)
            {
                member.WaitingSync = null;
                KeepAlive(member, now);
                Outbox.Add((waiting.Client, error == GroupError.None
                    ? new SyncedGroup(waiting.Id, GroupError.None, ProtocolType, ProtocolName, member.Assignment)
                    : SyncedGroup.Refused(waiting.Id, error)));
            }
        }
    }

    private void FailPending(GroupMember member, GroupError error)
    {
        if (member.WaitingJoin is { } join)
        {
            member.WaitingJoin = null;
            Outbox.Add((join.Client, JoinedGroup.Refused(join.Id, error, member.Id)));
        }

        if (member.WaitingSync is { } sync)
        {
            member.WaitingSync = null;
            Outbox.Add((sync.Client, SyncedGroup.Refused(sync.Id, error)));
        }
    }

    private static void KeepAlive(GroupMember member, long now) => member.ExpiresAt = now + (long)member.SessionTimeout.TotalMilliseconds;
}
