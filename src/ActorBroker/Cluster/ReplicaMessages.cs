using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Cluster;

/// <summary>Event from one of a partition's replicas to its node, which tells the cluster: what it had is lost, and with it what it has promised. It waits for a move that
/// brings it anew. Repeated until there is one.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ReplicaLost(TopicPartition Partition, Guid TopicId);

/// <summary>Event from a partition's leader to its node, which tells the cluster: these followers lag, the other replicas are in sync. Told when the set has
/// changed; each term begins with all in sync. People and tools see it, nothing is decided by it: safety is Raft's alone.</summary>
/// <param name="Epoch">Of the leader's term.</param>
/// <param name="OutOfSync">Empty: all are in sync. Those whose node is offline may be in it or not: they never count as in sync.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FollowersLag(TopicPartition Partition, Guid TopicId, LeaderEpoch Epoch, ImmutableArray<NodeId> OutOfSync);
