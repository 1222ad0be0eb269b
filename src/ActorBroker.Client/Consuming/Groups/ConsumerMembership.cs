using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>A partition with its topic ID, which distinguishes a re-created topic from the deleted one.</summary>
internal readonly record struct TopicIdPartition(Guid TopicId, TopicPartition Partition);

internal enum ConsumerMemberState
{
    Joining,
    Member,

    /// <summary>Some of its partitions are being revoked.</summary>
    Revoking,

    /// <summary>The member was fenced or timed out. It revokes all partitions, then rejoins.</summary>
    Losing,

    /// <summary>The member has left, or has failed permanently.</summary>
    Out,
}

/// <summary>The member's state machine for the KIP-848 protocol. It has no clock and does no I/O.</summary>
/// <remarks>Every heartbeat carries the full state, and so returns the full assignment. A lost response therefore does no harm.</remarks>
/// <param name="memberId">Unique for each consumer.</param>
internal sealed class ConsumerMembership(ConsumerSettings settings, ImmutableArray<string> topics, string memberId)
{
    private const int LeaveEpoch = -1;
    private const int StaticLeaveEpoch = -2;
    private ImmutableHashSet<TopicIdPartition> _owned = [];
    private ImmutableHashSet<TopicIdPartition> _revoking = [];

    public ConsumerMemberState State { get; private set; } = ConsumerMemberState.Joining;

    public string MemberId => memberId;

    /// <summary>0: not a member yet, or not any more.</summary>
    public int Epoch { get; private set; }

    /// <summary>Builds the next heartbeat.</summary>
    public ConsumerHeartbeat Heartbeat() => BuildHeartbeat(Epoch);

    /// <summary>Builds the leave heartbeat. A static member leaves only temporarily.</summary>
    public ConsumerHeartbeat Leave()
    {
        State = ConsumerMemberState.Out;
        return BuildHeartbeat(settings.InstanceId.Length > 0 ? StaticLeaveEpoch : LeaveEpoch);
    }

    /// <param name="assigned">The target assignment; null if unchanged.</param>
    public GroupEffect OnResponse(ConsumerHeartbeatReply response, ImmutableHashSet<TopicIdPartition>? assigned)
    {
        if (State is ConsumerMemberState.Losing or ConsumerMemberState.Out)
        {
            return GroupEffect.Nothing.Instance;
        }

        switch (response.Error)
        {
            case SessionError.None:
                Epoch = response.Epoch;
                return State == ConsumerMemberState.Revoking ? GroupEffect.Nothing.Instance : Reconcile(assigned ?? _owned);
            case SessionError.GroupNotFound or SessionError.UnsupportedVersion when State == ConsumerMemberState.Joining:
                State = ConsumerMemberState.Out;
                return GroupEffect.BecomeClassic.Instance;
            case SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.GroupNotFound
                or SessionError.UnsupportedVersion:
                return OnSessionLost();
            default:
                return SessionErrors.IsRetriable(response.Error) ? GroupEffect.Nothing.Instance : Fail(response);
        }
    }

    /// <summary>The session has expired, so other members may own its partitions.</summary>
    public GroupEffect OnSessionLost()
    {
        if (State is not (ConsumerMemberState.Member or ConsumerMemberState.Revoking))
        {
            return GroupEffect.Nothing.Instance;
        }

        State = ConsumerMemberState.Losing;
        return new GroupEffect.Revoke(AreLost: true);
    }

    /// <summary>Revokes the topic's partitions. The next response has those of the new topic.</summary>
    public GroupEffect OnTopicRecreated(string topic) => State == ConsumerMemberState.Member
        ? Reconcile([.. _owned.Where(each => each.Partition.Topic != topic)])
        : GroupEffect.Nothing.Instance;

    /// <summary>The revocation is complete. The caller must send a heartbeat at once.</summary>
    public void OnRevoked()
    {
        if (State == ConsumerMemberState.Losing)
        {
            (_owned, Epoch, State) = ([], 0, ConsumerMemberState.Joining);
        }
        else if (State == ConsumerMemberState.Revoking)
        {
            (_owned, State) = (_owned.Except(_revoking), ConsumerMemberState.Member);
        }
    }

    private GroupEffect Reconcile(ImmutableHashSet<TopicIdPartition> target)
    {
        State = ConsumerMemberState.Member;
        _revoking = _owned.Except(target);
        if (!_revoking.IsEmpty)
        {
            State = ConsumerMemberState.Revoking;
            return new GroupEffect.Revoke(AreLost: false) { Only = NamesOf(_revoking) };
        }

        var more = target.Except(_owned);
        _owned = target;
        return more.IsEmpty ? GroupEffect.Nothing.Instance : new GroupEffect.Assign(NamesOf(more));
    }

    private GroupEffect.Fail Fail(ConsumerHeartbeatReply response)
    {
        State = ConsumerMemberState.Out;
        return new GroupEffect.Fail(
            new GroupException(response.Error, $"Group {settings.GroupId} rejected this member: {response.Error}, {response.Message}"));
    }

    private ConsumerHeartbeat BuildHeartbeat(int epoch) => new(
        settings.GroupId,
        memberId,
        epoch,
        settings.InstanceId,
        settings.ClientId,
        (int)settings.RebalanceTimeout.TotalMilliseconds,
        topics,
        settings.ServerAssignor,
        [.. _owned.Select(each => (each.TopicId, each.Partition.Partition))]);

    private static ImmutableArray<TopicPartition> NamesOf(ImmutableHashSet<TopicIdPartition> partitions) =>
        [.. partitions.Select(each => each.Partition)];
}
