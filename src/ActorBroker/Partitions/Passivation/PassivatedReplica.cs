using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Ranking;

namespace ActorBroker.Partitions.Passivation;

/// <summary>A member of a Raft group that has no actor, no open file and no timer.</summary>
/// <remarks>Owner: <see cref="PartitionShardActor"/>. Times are <see cref="PassivatedRaft.Now"/>.</remarks>
internal sealed class PassivatedReplica(HostedPartition partition, byte[] summary, SuspendedRole role)
{
    public const long Never = long.MaxValue;

    private TransferTimer _transfers;

    public HostedPartition Partition => partition;

    /// <summary>Its <see cref="ReplicaSummary"/>, which takes a fifth of the memory when it is encoded.</summary>
    public byte[] Summary { get; set; } = summary;

    public SuspendedRole Role { get; set; } = role;

    /// <summary>The last known leader, or after a restart the last vote.</summary>
    public NodeId LastLeader { get; set; } = NodeId.None;

    /// <summary>Until then, a follower that is not quiesced withholds its vote.</summary>
    public long LeaderLeaseUntil { get; set; }

    /// <summary>When <see cref="PassivatedReplicaScheduler"/> checks it next.</summary>
    public long DueAt { get; set; } = Never;

    public ref TransferTimer Transfers => ref _transfers;

    /// <summary>The node to which a leadership transfer was requested.</summary>
    public NodeId TransferTo { get; set; } = NodeId.None;

    /// <summary>The number of consecutive elections or heartbeat rounds that have timed out.</summary>
    public int Timeouts { get; set; }

    /// <summary>How often it has put off its campaign since its role last changed.</summary>
    public byte Deferrals { get; set; }

    /// <summary>The replica waits to be activated. Until it has an actor, it answers Raft messages but starts no election or
    /// heartbeat.</summary>
    public bool IsActivating { get; set; }

    /// <summary>False once the partition has an actor or is being deleted.</summary>
    public bool IsCurrent => partition.Replica == this;
}
