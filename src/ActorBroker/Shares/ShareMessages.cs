using System.Collections.Immutable;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Shares;

internal enum AcknowledgeType : sbyte
{
    Gap,
    Accept,
    Release,
    Reject,
    Renew,
}

/// <summary>Offsets with one <see cref="AcknowledgeType"/> for all, or one each.</summary>
internal readonly record struct AcknowledgedRange(long First, long Last, IReadOnlyList<sbyte> Types)
{
    /// <summary>The released records never reached the application, so their delivery does not count.</summary>
    public bool IsUnread { get; init; }

    public AcknowledgeType TypeAt(long offset) => (AcknowledgeType)Types[Types.Count == 1 ? 0 : (int)(offset - First)];
}

internal readonly record struct AcquiredRange(long First, long Last, short Deliveries);

internal sealed record ShareError(ErrorCode Code, string? Message = null);

/// <summary>
/// Command to <see cref="SharesActor"/>: check and advance a share session. Answered by <see cref="ShareSessionAdvanced"/>.
/// </summary>
/// <param name="Named">The request's partitions. A fetch adds them to the session.</param>
/// <param name="Forgotten">Null for ShareAcknowledge, which does not change the session's partitions.</param>
internal sealed record AdvanceShareSession(
    RequestId Id, string Group, string Member, int Epoch, ImmutableArray<GroupPartition> Named, ImmutableArray<GroupPartition>? Forgotten)
{
    public const int Open = 0;
    public const int Close = -1;
}

/// <summary>Reply: where to send the request's work. After a close, these are all partitions where the member may hold locks.</summary>
internal sealed record ShareSessionAdvanced(RequestId Id, ShareError? Error, ImmutableArray<ShareRoute> Routes) : IReply;

/// <param name="Actor">Null if this node does not lead the partition.</param>
/// <param name="Fetchers">How many sessions fetch the partition.</param>
internal readonly record struct ShareRoute(GroupPartition Partition, IActorRef? Actor, bool IsFetched, int Fetchers = 1);

/// <summary>Event: the session has a newer request, whose response must not wait behind this fetch.</summary>
internal sealed record ShareFetchSuperseded(RequestId Id) : IReply;

/// <summary>Command to a <see cref="SharePartitionActor"/>: acknowledge, then acquire. Answered by one <see cref="ShareServed"/>.</summary>
/// <param name="Budget">Null acquires nothing. Otherwise the request waits for records or <see cref="StopAcquiring"/>.</param>
/// <param name="ReleasesRest">The session ends: the member's other records are released.</param>
internal sealed record ServeShare(
    RequestId Id, string Member, ImmutableArray<AcknowledgedRange> Acknowledged, AcquireBudget? Budget, bool ReleasesRest = false)
{
    /// <summary>How many sessions share the lock window.</summary>
    public int Fetchers { get; init; }

    /// <summary>The member asks that its failed records back off, unless the group has a back-off of its own.</summary>
    public bool BacksOff { get; init; }
}

/// <summary>Command: stop waiting for records for a <see cref="ServeShare"/>.</summary>
internal sealed record StopAcquiring(RequestId Id);

/// <summary>Reply, sent once the state that it reflects is replicated.</summary>
internal sealed record ShareServed(RequestId Id) : IReply
{
    public ShareError? Error { get; init; }

    public ShareError? AcknowledgeError { get; init; }

    /// <summary>Ownership passes to the receiver.</summary>
    public BatchLease? Batches { get; init; }

    public IReadOnlyList<AcquiredRange> Acquired { get; init; } = [];
}

/// <summary>Command to <see cref="SharesActor"/>: find high watermarks on a node. Answered by <see cref="EndsLookedUp"/>.</summary>
internal sealed record LookUpEnds(RequestId Id, NodeId Leader, Guid TopicId, int[] Partitions);

/// <summary>Reply: an offset or −1 for each partition; empty if the node did not respond.</summary>
internal sealed record EndsLookedUp(RequestId Id, long[] Ends) : IReply;

/// <summary>Tick: check locks, back-offs and timeouts.</summary>
internal sealed record ShareTick
{
    public static readonly ShareTick Instance = new();
}

/// <summary>Command to a <see cref="SharePartitionActor"/>: refuse all requests, then stop.</summary>
internal sealed record RetireSharePartition;

/// <summary>Command: a new session began, so the group may have been empty and its offsets altered. The share partition must write its
/// state again, which the coordinator rejects if the partition no longer owns that state.</summary>
internal sealed record VerifyClaim;
