using System.Collections.Immutable;
using ActorBroker.Groups.Consumers;
using ActorBroker.Messages;

namespace ActorBroker.Groups.Sharing;

/// <summary>Command: join, stay in or leave a share group. Answered by <see cref="ShareHeartbeatResponded"/>.</summary>
/// <param name="Topics">The subscribed topics, or null if they are unchanged. A null <c>Rack</c> is also unchanged.</param>
internal sealed record ShareHeartbeat(
    RequestId Id, string GroupId, string MemberId, int Epoch, string ClientId, string Host, string? Rack, ImmutableArray<string>? Topics)
    : IGroupCommand
{
    public const int Join = 0;
    public const int Leave = -1;
}

/// <summary>Reply to <see cref="ShareHeartbeat"/>. A null assignment is unchanged.</summary>
internal sealed record ShareHeartbeatResponded(RequestId Id, int Epoch, int IntervalMs, PartitionSet? Assigned) : IReply
{
    /// <summary>Topics that the group begins to read. The member is answered only after <see cref="BeginShareTopics"/>.</summary>
    public ImmutableArray<string> NewTopics { get; init; } = [];
}

/// <summary>Command: store where topics end as the group begins to read them. Answered by <see cref="GroupResponded"/>.</summary>
internal sealed record BeginShareTopics(RequestId Id, string GroupId, ImmutableDictionary<string, TopicStart> Topics) : IGroupCommand;

/// <summary>Command: describe members and offsets. Answered by <see cref="ShareGroupDescribed"/>.</summary>
internal sealed record DescribeShareGroup(RequestId Id, string GroupId) : IGroupCommand;

/// <summary>Reply to <see cref="DescribeShareGroup"/>.</summary>
internal sealed record ShareGroupDescribed(
    RequestId Id,
    string State,
    int Epoch,
    int AssignmentEpoch,
    ImmutableArray<(ShareProfile Profile, int Epoch, PartitionSet Assigned)> Members,
    ImmutableDictionary<GroupPartition, StoredShare> Offsets) : IReply;

/// <summary>Command: set start offsets of an empty group, which is created if needed. Answered by <see cref="GroupResponded"/>.</summary>
internal sealed record AlterShareOffsets(RequestId Id, string GroupId, ImmutableArray<(GroupPartition Partition, long Start)> Offsets)
    : IGroupCommand;

/// <summary>Command: delete an empty group's state for these topics. Answered by <see cref="ShareOffsetsDeleted"/>.</summary>
internal sealed record DeleteShareOffsets(RequestId Id, string GroupId, ImmutableHashSet<Guid> Topics) : IGroupCommand;

/// <summary>Reply to <c>DeleteShareOffsets</c>: the requested topics for which the group had state.</summary>
internal sealed record ShareOffsetsDeleted(RequestId Id, ImmutableHashSet<Guid> Topics) : IReply;

/// <summary>A member's stored metadata.</summary>
internal sealed record ShareProfile(string Id, string ClientId, string Host, string? Rack, ImmutableArray<string> Topics);

/// <summary>A partition's state at the coordinator, with the ID (<c>Owner</c>) under which a partition leader has claimed the sole right to
/// write it.</summary>
/// <param name="MetadataVersion">A metadata version that had the topic, so that a coordinator with older metadata does not consider it
/// deleted.</param>
internal sealed record StoredShare(int LeaderEpoch, Guid Owner, long Sequence, long MetadataVersion, ShareState State)
{
    /// <summary>The <see cref="Sequence"/> of a state that is not stored, but whose start offset is derived from a
    /// <see cref="TopicStart"/>.</summary>
    public const long Derived = -1;

    /// <summary>An operator has set the start offset, and no leader has claimed the partition since.</summary>
    public bool IsSetByOperator => Owner == Guid.Empty && Sequence != Derived;
}
