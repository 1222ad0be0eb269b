using System.Collections.Immutable;
using ActorBroker.Client.Groups;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

internal enum GroupState
{
    Out,
    Joining,

    /// <summary>The member is the group leader, and waits for the partition counts.</summary>
    Counting,
    Syncing,
    Stable,

    /// <summary>Its partitions are being revoked before it rejoins.</summary>
    Revoking,
    Failed,
}

/// <summary>The member's state machine for the classic group protocol. It has no clock and does no I/O.</summary>
/// <remarks>It revokes all partitions before rejoining (the eager protocol), which both assignors require.</remarks>
internal sealed class GroupMembership(ConsumerSettings settings, ImmutableArray<string> topics)
{
    private ImmutableArray<AssignorMember> _members = [];
    private string _protocol = "";
    private bool _isLeader;
    private bool _mustResetMemberId;
    private Dictionary<string, int> _counts = new(StringComparer.Ordinal);

    public GroupState State { get; private set; } = GroupState.Out;

    public string MemberId { get; private set; } = "";

    public int Generation { get; private set; } = -1;

    /// <summary>The topics whose partition counts the group leader watches; empty for other members.</summary>
    public ImmutableArray<string> WatchedTopics { get; private set; } = [];

    public GroupEffect Begin() => Join();

    public GroupEffect OnJoined(GroupJoined reply)
    {
        if (State != GroupState.Joining)
        {
            return GroupEffect.Nothing.Instance;
        }

        switch (reply.Error)
        {
            case SessionError.None:
                return Joined(reply);
            case SessionError.MemberIdRequired:
                MemberId = reply.MemberId;
                return Join();
            case SessionError.UnknownMember:
                MemberId = "";
                return Join();
            default:
                return OnRefused(reply.Error, "rejected this member");
        }
    }

    /// <param name="counts">Partitions of each topic that exists.</param>
    public GroupEffect OnTopics(IReadOnlyDictionary<string, int> counts)
    {
        var mine = counts.Where(topic => WatchedTopics.Contains(topic.Key)).ToDictionary(StringComparer.Ordinal);
        if (State == GroupState.Counting)
        {
            _counts = mine;
            var shares = Assignors.Assign(_protocol, _members, mine);
            if (shares is null)
            {
                return Fail(SessionError.InconsistentProtocol, $"has chosen {_protocol}, which is not known here");
            }

            State = GroupState.Syncing;
            return Sync([.. shares.Select(share => new GroupAssignment(share.Key, ConsumerProtocol.Assignment(share.Value)))]);
        }

        var hasChanged = mine.Count != _counts.Count || mine.Any(topic => _counts.GetValueOrDefault(topic.Key) != topic.Value);
        return State == GroupState.Stable && _isLeader && hasChanged ? Revoke(areLost: false) : GroupEffect.Nothing.Instance;
    }

    public GroupEffect OnSynced(GroupSynced reply)
    {
        if (State != GroupState.Syncing)
        {
            return GroupEffect.Nothing.Instance;
        }

        switch (reply.Error)
        {
            case SessionError.None:
                return ConsumerProtocol.PartitionsOf(reply.Assignment) is { } partitions
                    ? Stable(partitions)
                    : Fail(SessionError.InconsistentProtocol, "has sent an assignment that cannot be read");
            case SessionError.UnknownMember:
                MemberId = "";
                return Join();
            case SessionError.IllegalGeneration or SessionError.RebalanceInProgress:
                return Join();
            default:
                return OnRefused(reply.Error, "did not return an assignment");
        }
    }

    /// <summary>The next heartbeat; nothing where the group does not expect one.</summary>
    public GroupEffect OnHeartbeatDue() => State is GroupState.Stable or GroupState.Revoking
        ? new GroupEffect.Send(new HeartbeatGroup(settings.GroupId, Generation, MemberId, settings.InstanceId))
        : GroupEffect.Nothing.Instance;

    /// <summary>Handles the result of a heartbeat or commit of that generation.</summary>
    public GroupEffect OnResponse(int generation, SessionError error)
    {
        if (generation != Generation || State is not (GroupState.Stable or GroupState.Revoking))
        {
            return GroupEffect.Nothing.Instance;
        }

        switch (error)
        {
            case SessionError.RebalanceInProgress:
                return State == GroupState.Stable ? Revoke(areLost: false) : GroupEffect.Nothing.Instance;
            case SessionError.UnknownMember:
                _mustResetMemberId = true;
                return Revoke(areLost: true);
            case SessionError.IllegalGeneration:
                return Revoke(areLost: true);
            case SessionError.FencedInstance:
                return Fail(error, $"has another member with instance id {settings.InstanceId}");
            default:
                return GroupEffect.Nothing.Instance;
        }
    }

    /// <summary>No heartbeat succeeded within the session timeout, so the group has reassigned the partitions.</summary>
    public GroupEffect OnSessionLost()
    {
        _mustResetMemberId |= State is GroupState.Stable or GroupState.Revoking;
        return State is GroupState.Stable ? Revoke(areLost: true) : GroupEffect.Nothing.Instance;
    }

    public GroupEffect OnTopicRecreated() => State == GroupState.Stable ? Revoke(areLost: false) : GroupEffect.Nothing.Instance;

    /// <summary>The revocation is complete.</summary>
    public GroupEffect OnRevoked()
    {
        if (State != GroupState.Revoking)
        {
            return GroupEffect.Nothing.Instance;
        }

        MemberId = _mustResetMemberId ? "" : MemberId;
        return Join();
    }

    /// <summary>A JoinGroup, Metadata or SyncGroup request failed.</summary>
    public GroupEffect OnFailed(BrokerException error) => State is GroupState.Joining or GroupState.Counting or GroupState.Syncing
        ? error.IsRetriable ? JoinLater() : Fail(error.Error, $"cannot be joined: {error.Message}")
        : GroupEffect.Nothing.Instance;

    public GroupEffect OnJoinDue() => State == GroupState.Joining ? Join() : GroupEffect.Nothing.Instance;

    /// <summary>Leaves the group. A static member sends no LeaveGroup.</summary>
    public GroupEffect Leave()
    {
        var sendsLeave = MemberId.Length > 0 && settings.InstanceId.Length == 0 && State is not (GroupState.Out or GroupState.Failed);
        State = GroupState.Out;
        return sendsLeave ? new GroupEffect.Send(new LeaveGroup(settings.GroupId, MemberId, "")) : GroupEffect.Nothing.Instance;
    }

    private GroupEffect.Send Join()
    {
        State = GroupState.Joining;
        Generation = -1;
        _mustResetMemberId = false;
        var metadata = ConsumerProtocol.Subscription(topics);
        return new GroupEffect.Send(new JoinGroup(
            settings.GroupId,
            MemberId,
            settings.InstanceId,
            settings.ClientId,
            [.. settings.Assignors.Select(name => new OfferedAssignor(name, metadata))],
            (int)settings.SessionTimeout.TotalMilliseconds,
            (int)settings.RebalanceTimeout.TotalMilliseconds));
    }

    private GroupEffect Joined(GroupJoined reply)
    {
        (MemberId, Generation, _protocol) = (reply.MemberId, reply.Generation, reply.ProtocolName);
        _isLeader = reply.LeaderId == reply.MemberId;
        _members = [];
        WatchedTopics = [];
        if (!_isLeader)
        {
            State = GroupState.Syncing;
            return Sync([]);
        }

        // A member whose subscription cannot be read subscribes to nothing.
        _members = [.. reply.Members.Select(member => new AssignorMember(
            member.MemberId, member.InstanceId, ConsumerProtocol.TopicsOf(member.Metadata) ?? []))];
        WatchedTopics = [.. _members.SelectMany(member => member.Topics).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        State = GroupState.Counting;
        return new GroupEffect.FindTopics(WatchedTopics);
    }

    private GroupEffect.Send Sync(ImmutableArray<GroupAssignment> shares) =>
        new(new SyncGroup(settings.GroupId, Generation, MemberId, settings.InstanceId, _protocol, shares));

    private GroupEffect.Assign Stable(ImmutableArray<TopicPartition> partitions)
    {
        State = GroupState.Stable;
        return new GroupEffect.Assign(partitions);
    }

    private GroupEffect.Revoke Revoke(bool areLost)
    {
        State = GroupState.Revoking;
        return new GroupEffect.Revoke(areLost);
    }

    private GroupEffect.JoinLater JoinLater()
    {
        State = GroupState.Joining;
        return GroupEffect.JoinLater.Instance;
    }

    private GroupEffect OnRefused(SessionError error, string what) =>
        SessionErrors.IsRetriable(error) || error == SessionError.RebalanceInProgress ? JoinLater() : Fail(error, what);

    private GroupEffect.Fail Fail(SessionError error, string what)
    {
        State = GroupState.Failed;
        return new GroupEffect.Fail(new GroupException(error, $"Group {settings.GroupId} {what}: {SessionErrors.ForConsumer(error)}."));
    }
}
