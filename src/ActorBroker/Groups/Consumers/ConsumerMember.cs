namespace ActorBroker.Groups.Consumers;

/// <summary>How far a member is on the way to its target. The numbers are stored.</summary>
internal enum MemberState : sbyte
{
    /// <summary>It has what it is to have.</summary>
    Stable = 0,

    /// <summary>It is to give partitions up, and has not said yet that it has.</summary>
    Unrevoked = 1,

    /// <summary>Others have not given up yet all that it is to get.</summary>
    Unreleased = 2,
}

/// <summary>What a member says of itself.</summary>
/// <param name="RebalanceTimeout">How long it may take to give partitions up.</param>
/// <param name="Assignor">The way to share out that it wants; null: it does not care.</param>
/// <param name="Classic">Null for who speaks the new protocol.</param>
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

    /// <summary>Of who has not said anything yet.</summary>
    public static readonly MemberProfile Unknown = new(null, null, "", "", Subscription.Nothing, TimeSpan.Zero, null);
}

/// <summary>One member of a <see cref="ConsumerGroup"/>.</summary>
/// <remarks>Owner: the group.</remarks>
internal sealed class ConsumerMember(string id)
{
    /// <summary>Epoch of a static member that is away for a while.</summary>
    public const int AwayEpoch = -2;

    public string Id { get; } = id;

    public MemberProfile Profile { get; set; } = MemberProfile.Unknown;

    /// <summary>The epoch that it has reached.</summary>
    public int Epoch { get; set; }

    /// <summary>The one before: the answer that told the newer one may have been lost.</summary>
    public int PreviousEpoch { get; set; }

    public MemberState State { get; set; }

    /// <summary>What it may read now.</summary>
    public PartitionSet Assigned { get; set; } = PartitionSet.Empty;

    /// <summary>What it has to give up, and may still read.</summary>
    public PartitionSet Revoking { get; set; } = PartitionSet.Empty;

    /// <summary>What it is to have in the end.</summary>
    public PartitionSet Target { get; set; } = PartitionSet.Empty;

    /// <summary>Its next answer has to say what it may read.</summary>
    public bool MustHear { get; set; }

    /// <summary>Milliseconds of the group's clock after which the member is taken for dead.</summary>
    public long ExpiresAt { get; set; }

    /// <summary>In the same, when it has to have been heard through another connection, since its own has ended.</summary>
    public long LostUntil { get; set; } = long.MaxValue;

    /// <summary>In the same, when it has to have given up what it is to.</summary>
    public long RevokesUntil { get; set; } = long.MaxValue;

    /// <summary>Why its target is what it is, for the history; null: not known.</summary>
    public string? TargetCause { get; set; }

    public MemberName Name => new(Id, Profile.InstanceId, Profile.ClientId, Profile.ClientHost);

    public bool IsAway => Epoch == AwayEpoch;

    /// <summary>Whether there is nothing left to do for it in an epoch.</summary>
    public bool HasReached(int epoch) => IsAway || (State == MemberState.Stable && Epoch == epoch);
}
