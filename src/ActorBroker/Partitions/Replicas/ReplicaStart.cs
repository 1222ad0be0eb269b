using ActorBroker.Partitions.Passivation;
using ActorBroker.Raft;

namespace ActorBroker.Partitions.Replicas;

/// <summary>How a recovered replica enters its group.</summary>
/// <param name="State">Already durable.</param>
internal sealed record ReplicaStart(ReplicaId Id, HardState State)
{
    /// <summary>The replica that leads without an election, if any.</summary>
    public ReplicaId? Appointed { get; init; }

    /// <summary>Starts an election without waiting for the timeout.</summary>
    public bool Campaigns { get; init; }

    /// <summary>The role to resume after passivation.</summary>
    public SuspendedRole? Suspended { get; init; }

    /// <summary>The replica has acknowledged records before it flushed them, and may have lost some.</summary>
    public bool MayLackUnflushed { get; init; }

    /// <summary>See <see cref="Recovery.Origin.Blank"/>.</summary>
    public bool IsBlank { get; init; }

    /// <summary>See <see cref="Recovery.RecoveringLog.IsSuperseded"/>.</summary>
    public bool IsSuperseded { get; init; }
}
