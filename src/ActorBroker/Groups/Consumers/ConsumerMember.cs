namespace ActorBroker.Groups.Consumers;

/// <summary>A member's reconciliation state. The values are stored.</summary>
internal enum MemberState : sbyte
{
    /// <summary>The member has its target assignment.</summary>
    Stable = 0,

    /// <summary>The member has not yet acknowledged a revocation.</summary>
    Unrevoked = 1,

    /// <summary>The member is waiting for other members to release partitions.</summary>
    Unreleased = 2,
}

/// <summary>The metadata that a member reports.</summary>
/// <param name="RebalanceTimeout">The time that it has to revoke partitions.</param>
/// <param name="Assignor">Its preferred assignor, or null.</param>
/// <param name="Classic">Null for a member that uses the KIP-848 protocol.</param>
internal sealed record MemberProfile(
    string? InstanceId,
    string? RackId,
    string ClientId,
    string ClientHost,
    Subscription Subscription,
    TimeSpan RebalanceTimeout,
    string? Assignor,
    ClassicProfile? Classic = null)
{
    /// <inheritdoc cref="ConsumerHeartbeat.EndsWithConnection"/>
    public bool EndsWithConnection { get; init; }

    /// <summary>The placeholder until a member's metadata is set.</summary>
    public static readonly MemberProfile Unknown = new(null, null, "", "", Subscription.Nothing, TimeSpan.Zero, null);
}

/// <summary>One member of a <see cref="ConsumerGroup"/>.</summary>
/// <remarks>Owner: the group.</remarks>
internal sealed class ConsumerMember(string id)
{
    /// <summary>The epoch of a static member that has left temporarily.</summary>
    public const int TemporaryLeaveEpoch = -2;

    public string Id { get; } = id;

    public MemberProfile Profile { get; set; } = MemberProfile.Unknown;

    public int Epoch { get; set; }

    /// <summary>Kept because the response with the current epoch may have been lost.</summary>
    public int PreviousEpoch { get; set; }

    public MemberState State { get; set; }

    /// <summary>The current assignment.</summary>
    public PartitionSet Assigned { get; set; } = PartitionSet.Empty;

    /// <summary>The partitions pending revocation, which the member may still be consuming.</summary>
    public PartitionSet Revoking { get; set; } = PartitionSet.Empty;

    /// <summary>All partitions that the member may be consuming.</summary>
    public PartitionSet Owned => Assigned.With(Revoking);

    /// <summary>The target assignment.</summary>
    public PartitionSet Target { get; set; } = PartitionSet.Empty;

    /// <summary>The next response must include the assignment.</summary>
    public bool MustSendAssignment { get; set; }

    /// <summary>The session deadline, in monotonic milliseconds.</summary>
    public long ExpiresAt { get; set; }

    /// <summary>The deadline for reconnecting after a closed connection.</summary>
    public long ReconnectDeadline { get; set; } = long.MaxValue;

    /// <summary>The deadline for revoking partitions.</summary>
    public long RevocationDeadline { get; set; } = long.MaxValue;

    /// <summary>The cause of the target assignment, for the group's event history; null if unknown.</summary>
    public string? TargetCause { get; set; }

    public MemberName Name => new(Id, Profile.InstanceId, Profile.ClientId, Profile.ClientHost);

    public bool HasLeftTemporarily => Epoch == TemporaryLeaveEpoch;

    /// <summary>Whether the member is fully reconciled in an epoch.</summary>
    public bool HasReached(int epoch) => HasLeftTemporarily || (State == MemberState.Stable && Epoch == epoch);
}
