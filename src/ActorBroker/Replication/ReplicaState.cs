using System.Text.Json.Serialization;
using ActorBroker.Raft;

namespace ActorBroker.Replication;

/// <summary>The stored Raft hard state of this node's replica of the metadata log or of a partition. The latest one wins.</summary>
/// <param name="GroupId">The cluster's id, or the topic's.</param>
/// <param name="Incarnation">This replica's incarnation.</param>
/// <param name="Boot">The machine's boot id at the time of writing; see <see cref="Log.Files.ILogFiles.Boot"/>. Null if unknown or not
/// needed.</param>
/// <param name="Power">Null if the replica has had no power loss.</param>
internal sealed record ReplicaState(
    [property: JsonPropertyName("ClusterId")] Guid GroupId,
    [property: JsonPropertyName("Incarnation")] int Incarnation,
    [property: JsonPropertyName("Epoch")] int Epoch,
    [property: JsonPropertyName("Vote")] StoredReplica? Vote,
    [property: JsonPropertyName("CommitHint")] long CommitHint,
    [property: JsonPropertyName("Memberships")] StoredMembership[] Memberships,
    [property: JsonPropertyName("StartingOver")] StoredStartOver? PendingReset,
    [property: JsonPropertyName("Boot")] string? Boot = null,
    [property: JsonPropertyName("Power")] StoredPowerLoss? Power = null) : IWholeState
{
    [JsonPropertyName("Controls")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal StoredControls? Controls { get; init; }

    /// <summary>Only the state that an activation stores has this mark.</summary>
    [JsonPropertyName("Unflushed")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal UnflushedLog Unflushed { get; init; }

    /// <summary>Null if the replica has no log, or the cluster does not store facts yet.</summary>
    [JsonPropertyName("Facts")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal ReplicaFacts? Facts { get; init; }

    /// <summary>Stands for a state that was stored and is damaged. Its replica may have voted, so it must not continue.</summary>
    internal static ReplicaState Lost { get; } = new(Guid.Empty, Incarnation: -1, 0, null, 0, [], null);

    internal bool IsLost => Incarnation < 0;

    public static ReplicaState Of(Guid groupId, int incarnation, HardState state, string? boot = null) => new(
        groupId,
        incarnation,
        state.Epoch,
        state.Vote is { } vote ? StoredReplica.Of(vote) : null,
        state.CommitHint,
        [.. state.Memberships.Select(StoredMembership.Of)],
        state.PendingReset is { } over ? StoredStartOver.Of(over) : null,
        boot,
        state.Power == default ? null : StoredPowerLoss.Of(state.Power))
    {
        Controls = StoredControls.Of(state.Controls),
    };

    public HardState ToHardState() => new(
        Epoch,
        Vote?.ToReplica(),
        CommitHint,
        [.. Memberships.Select(membership => membership.ToMembership())],
        PendingReset?.ToPoint(),
        Power?.ToPowerLoss() ?? default)
    {
        Controls = Controls?.ToControls() ?? ControlEntries.None,
    };
}

/// <summary>A <see cref="ReplicaId"/> on disk.</summary>
internal sealed record StoredReplica(
    [property: JsonPropertyName("Node")] int Node,
    [property: JsonPropertyName("Incarnation")] int Incarnation)
{
    public static StoredReplica Of(ReplicaId replica) => new(replica.Node, replica.Incarnation);

    public ReplicaId ToReplica() => new(Node, Incarnation);
}

/// <summary>A <see cref="MembershipAt"/> on disk.</summary>
internal sealed record StoredMembership(
    [property: JsonPropertyName("Offset")] long Offset,
    [property: JsonPropertyName("Epoch")] int Epoch,
    [property: JsonPropertyName("Voters")] StoredReplica[] Voters,
    [property: JsonPropertyName("Learners")] StoredReplica[] Learners)
{
    public static StoredMembership Of(MembershipAt at) => new(
        at.Offset, at.Epoch, [.. at.Membership.Voters.Select(StoredReplica.Of)], [.. at.Membership.Learners.Select(StoredReplica.Of)]);

    public MembershipAt ToMembership() => new(
        Offset, Epoch, new Raft.Membership(Voters.Select(replica => replica.ToReplica()), Learners.Select(replica => replica.ToReplica())));
}

/// <summary>A <see cref="StartOverPoint"/> on disk.</summary>
internal sealed record StoredStartOver(
    [property: JsonPropertyName("StartOffset")] long StartOffset,
    [property: JsonPropertyName("Membership")] StoredMembership Membership)
{
    [JsonPropertyName("ControlsBefore")]
    [JsonInclude]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal long ControlsBefore { get; init; }

    internal static StoredStartOver Of(StartOverPoint point) =>
        new(point.StartOffset, StoredMembership.Of(point.Membership)) { ControlsBefore = point.ControlsBefore };

    internal StartOverPoint ToPoint() => new(StartOffset, Membership.ToMembership()) { ControlsBefore = ControlsBefore };
}

/// <summary>A <see cref="PowerLoss"/> on disk.</summary>
internal sealed record StoredPowerLoss(
    [property: JsonPropertyName("Cuts")] int Cuts,
    [property: JsonPropertyName("MayLackTail")] bool MayLackTail,
    [property: JsonPropertyName("Epoch")] int Epoch)
{
    public static StoredPowerLoss Of(PowerLoss power) => new(power.Cuts, power.MayLackTail, power.Epoch);

    public PowerLoss ToPowerLoss() => new(Cuts, MayLackTail, Epoch);
}
