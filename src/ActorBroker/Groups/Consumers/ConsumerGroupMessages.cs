using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Security.Access;

namespace ActorBroker.Groups.Consumers;

/// <summary>Command: all that a member of a group of the new protocol ever says (KIP-848). Answered by <see cref="ConsumerHeartbeatAnswered"/>.</summary>
/// <param name="MemberId">Empty: it joins, and gets one.</param>
/// <param name="Epoch">That the member has reached; 0: it joins; −1: it leaves; −2: it is static, and leaves for a while.</param>
/// <param name="RebalanceTimeout">Null, here and below: as before.</param>
/// <param name="Pattern">Empty: none.</param>
/// <param name="Owned">Partitions that it has.</param>
internal sealed record ConsumerHeartbeat(
    RequestId Id,
    string GroupId,
    string MemberId,
    int Epoch,
    string? InstanceId,
    string? RackId,
    string ClientId,
    string ClientHost,
    TimeSpan? RebalanceTimeout,
    ImmutableArray<string>? Topics,
    string? Pattern,
    string? Assignor,
    PartitionSet? Owned) : IGroupCommand
{
    /// <summary>The member is gone when its connection has ended and it does not come back through another one at once; a static one is for a while.</summary>
    public bool EndsWithConnection { get; init; }

    /// <inheritdoc cref="Subscription.Reader"/>
    public BoundClient? Reader { get; init; }

    /// <summary>The client may use the heartbeat interval as the timeout of its next heartbeat, as librdkafka does.</summary>
    public bool MayTimeOutAtInterval { get; init; }

    public const int Join = 0;
    public const int Leave = -1;
    public const int LeaveForAWhile = ConsumerMember.AwayEpoch;

    /// <summary>It repeats all about itself, and so asks to hear all.</summary>
    public bool IsFull => Epoch == Join || (RebalanceTimeout is not null && (Topics is not null || Pattern is not null) && Owned is not null);
}

/// <summary>Reply to <see cref="ConsumerHeartbeat"/>.</summary>
/// <param name="Message">For people; null: there is nothing to say.</param>
/// <param name="Interval">When to say again that it is alive.</param>
/// <param name="Assigned">What the member may read; null: as before.</param>
internal sealed record ConsumerHeartbeatAnswered(
    RequestId Id, GroupError Error, string? Message, string MemberId, int Epoch, TimeSpan Interval, PartitionSet? Assigned) : IReply
{
    /// <summary>The member has to revoke partitions, and changed its subscription with this heartbeat.</summary>
    public bool RevokesForSubscription { get; init; }

    public static ConsumerHeartbeatAnswered Refused(RequestId id, GroupError error, string message) => new(id, error, message, "", 0, TimeSpan.Zero, null);
}

/// <summary>Command: tell all about a group of the new protocol. Answered by <see cref="ConsumerGroupDescribed"/>.</summary>
internal sealed record DescribeConsumerGroup(RequestId Id, string GroupId) : IGroupCommand;

/// <summary>A member as tools see it.</summary>
internal sealed record DescribedConsumer(string MemberId, int Epoch, MemberProfile Profile, PartitionSet Assigned, PartitionSet Target);

/// <summary>Reply to <see cref="DescribeConsumerGroup"/>.</summary>
internal sealed record ConsumerGroupDescribed(
    RequestId Id, GroupError Error, string State, int Epoch, int TargetEpoch, string Assignor, ImmutableArray<DescribedConsumer> Members) : IReply
{
    public static ConsumerGroupDescribed Refused(RequestId id, GroupError error) => new(id, error, "", 0, 0, "", []);
}
