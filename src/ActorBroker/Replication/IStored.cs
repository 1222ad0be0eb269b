namespace ActorBroker.Replication;

/// <summary>Marks an event or snapshot that <c>StateSerializer</c> writes to disk. Its shape is a format:
/// properties may be added, with a default value, never renamed or given another meaning.</summary>
internal interface IStored;
