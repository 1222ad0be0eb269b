using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>Tick for a <see cref="PartitionActor"/>: a tenth of a second has passed.</summary>
internal sealed record ReplicaTick
{
    public static readonly ReplicaTick Instance = new();
}

/// <summary>Event from a <see cref="PartitionActor"/>: it needs no ticks until <see cref="ReplicaUnquiesced"/>.</summary>
internal sealed record ReplicaQuiesced
{
    public static readonly ReplicaQuiesced Instance = new();
}

/// <summary>Event from a <see cref="PartitionActor"/> to its parent: it needs ticks again.</summary>
internal sealed record ReplicaUnquiesced
{
    public static readonly ReplicaUnquiesced Instance = new();
}

/// <summary>Command to a <see cref="PartitionActor"/>: transfer leadership, if it leads. Not answered.</summary>
/// <param name="To">That one, and no other.</param>
internal sealed record HandOverLeadership(NodeId? To = null);

/// <summary>Command to <see cref="PartitionHostActor"/>: if this node leads the partition, let that node lead it.</summary>
internal sealed record HandOverPartition(Guid TopicId, int Partition, NodeId To);

/// <summary>Event from a <see cref="PartitionActor"/> to its parent: it takes part in this epoch, and does not lead.</summary>
/// <param name="Leader">Who does; <see cref="NodeId.None"/> while that is open.</param>
internal sealed record FollowerBegun(LeaderEpoch Epoch, NodeId Leader);

/// <summary>Event from a <see cref="PartitionActor"/> that is offline: clients should use this leader.</summary>
/// <param name="Leader"><see cref="NodeId.None"/>: this node hears of none, and may be cut off.</param>
internal sealed record ClientsRedirected(LeaderEpoch Epoch, NodeId Leader);

/// <summary>Event from the leader of a partition's group: it has the members that the move wants. Repeated until the metadata says so.</summary>
internal sealed record GroupChanged(long Move, Guid TopicId, int Partition, int Epoch);

/// <summary>Command to <see cref="PartitionHostActor"/>: let other nodes lead what they hold, too. Answered by <see cref="LeadershipHandedOver"/>.</summary>
internal sealed record HandOverLeaderships;

/// <summary>Reply: other nodes lead what they can lead, or did not take it in time.</summary>
internal sealed record LeadershipHandedOver;
