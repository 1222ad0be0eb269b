namespace ActorBroker.Log;

/// <summary>One of a producer's last batches, kept to detect retries.</summary>
internal readonly record struct ProducerBatch(int FirstSequence, int LastSequence, Offset BaseOffset, Offset LastOffset, long Timestamp)
{
    /// <summary>Sequence numbers wrap around to 0 after <see cref="int.MaxValue"/>.</summary>
    public bool Covers(int sequence) => ((sequence - FirstSequence) & int.MaxValue) <= ((LastSequence - FirstSequence) & int.MaxValue);
}
