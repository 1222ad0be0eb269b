namespace ActorBroker.Log;

/// <summary>An aborted transaction in one partition.</summary>
/// <param name="First">The offset of its first record.</param>
/// <param name="Last">The offset of its abort marker.</param>
internal readonly record struct AbortedTransaction(long ProducerId, Offset First, Offset Last);
