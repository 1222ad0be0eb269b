using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;

namespace ActorBroker.Client.Consuming;

/// <summary>A partition of one life of a topic: after it was deleted and created again, it is another one.</summary>
internal readonly record struct GivenPartition(Guid TopicId, TopicPartition Partition);

internal enum ConsumerMemberState
{
    Joining,
    Member,

    /// <summary>Some of its partitions are being given up.</summary>
    Revoking,

    /// <summary>The group has given its partitions to others: it gives up all, and joins again then.</summary>
    Losing,

    /// <summary>It has left, or cannot be a member.</summary>
    Out,
}

/// <summary>One member's part in the new consumer protocol (KIP-848): what its heartbeats say, and what it does about the answers. No clock, no messages, no actor.</summary>
/// <remarks>Each heartbeat says all, and so hears all: no answer that was lost is missed.</remarks>
/// <param name="memberId">Another one for each consumer.</param>
internal sealed class ConsumerMembership(ConsumerSettings settings, ImmutableArray<string> topics, string memberId)
{
    private const int Leaves = -1;
    private const int LeavesForAWhile = -2;
    private ImmutableHashSet<GivenPartition> _owned = [];
    private ImmutableHashSet<GivenPartition> _revoking = [];

    public ConsumerMemberState State { get; private set; } = ConsumerMemberState.Joining;

    public string MemberId => memberId;

    /// <summary>0: not a member yet, or not any more.</summary>
    public int Epoch { get; private set; }

    /// <summary>What it says now.</summary>
    public ConsumerHeartbeat Heartbeat() => Say(Epoch);

    /// <summary>The consumer ends. A static member is expected back.</summary>
    public ConsumerHeartbeat Leave()
    {
        State = ConsumerMemberState.Out;
        return Say(settings.InstanceId.Length > 0 ? LeavesForAWhile : Leaves);
    }

    /// <param name="assigned">What it is to have; null: as before.</param>
    public GroupEffect OnAnswered(ConsumerHeartbeatAnswered answer, ImmutableHashSet<GivenPartition>? assigned)
    {
        if (State is ConsumerMemberState.Losing or ConsumerMemberState.Out)
        {
            return GroupEffect.Nothing.Instance;
        }

        switch (answer.Error)
        {
            case SessionError.None:
                Epoch = answer.Epoch;
                return State == ConsumerMemberState.Revoking ? GroupEffect.Nothing.Instance : Approach(assigned ?? _owned);
            case SessionError.GroupNotFound or SessionError.UnsupportedVersion when State == ConsumerMemberState.Joining:
                State = ConsumerMemberState.Out;
                return GroupEffect.BecomeClassic.Instance;
            case SessionError.UnknownMember or SessionError.IllegalGeneration or SessionError.GroupNotFound or SessionError.UnsupportedVersion:
                return OnSessionLost();
            default:
                return SessionErrors.IsRetriable(answer.Error) ? GroupEffect.Nothing.Instance : Fail(answer);
        }
    }

    /// <summary>Others have its partitions, or may have.</summary>
    public GroupEffect OnSessionLost()
    {
        if (State is not (ConsumerMemberState.Member or ConsumerMemberState.Revoking))
        {
            return GroupEffect.Nothing.Instance;
        }

        State = ConsumerMemberState.Losing;
        return new GroupEffect.Revoke(AreLost: true);
    }

    /// <summary>What was to be given up is. The group is to hear of it at once.</summary>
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

    private GroupEffect Approach(ImmutableHashSet<GivenPartition> target)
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

    private GroupEffect.Fail Fail(ConsumerHeartbeatAnswered answer)
    {
        State = ConsumerMemberState.Out;
        return new GroupEffect.Fail(new GroupException(answer.Error, $"Group {settings.GroupId} rejected this member: {answer.Error}, {answer.Message}"));
    }

    private ConsumerHeartbeat Say(int epoch) => new(
        settings.GroupId,
        memberId,
        epoch,
        settings.InstanceId,
        settings.ClientId,
        (int)settings.RebalanceTimeout.TotalMilliseconds,
        topics,
        settings.ServerAssignor,
        [.. _owned.Select(each => (each.TopicId, each.Partition.Partition))]);

    private static ImmutableArray<TopicPartition> NamesOf(ImmutableHashSet<GivenPartition> partitions) => [.. partitions.Select(each => each.Partition)];
}
