namespace ActorBroker.Cluster;

/// <summary>Event: a new process has registered for a node. Its replicas leave the ISR until their leaders confirm them.</summary>
/// <param name="Process">See <see cref="Replication.ProcessId"/>.</param>
/// <param name="IsEmpty">The node has a new data directory.</param>
internal sealed record NodeStarted(int Node, int Process, bool IsEmpty) : IMetadataEvent;

/// <summary>Event: these replicas have found that their records are gone.</summary>
internal sealed record ReplicasEmptied(EmptiedReplica[] Replicas) : IMetadataEvent;

/// <summary>One replica in <see cref="ReplicasEmptied"/>.</summary>
internal sealed record EmptiedReplica(Guid TopicId, int Partition, int Node);
