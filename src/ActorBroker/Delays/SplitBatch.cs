namespace ActorBroker.Delays;

/// <summary>What is appended for a producer's batch in which records wait.</summary>
/// <param name="Batch">The producer's batch with its offsets and sequence numbers, less the records that wait. Where that would have neither records nor a producer:
/// the control batch with those that wait.</param>
/// <param name="Held">That control batch, where it goes before the other.</param>
/// <param name="Records">That the producer sent.</param>
internal sealed record SplitBatch(byte[] Batch, byte[]? Held, int Records);
