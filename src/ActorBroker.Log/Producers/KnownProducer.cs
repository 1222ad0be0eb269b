namespace ActorBroker.Log;

/// <summary>A producer's state in a log, for diagnostics.</summary>
/// <param name="LastSequence">−1: its next record begins a new sequence.</param>
/// <param name="LastWriteMs">The clock's time: milliseconds since 1970, UTC.</param>
/// <param name="TransactionStart">First offset of its open transaction; <see cref="Offset.None"/>: none is open.</param>
internal readonly record struct KnownProducer(long ProducerId, short Epoch, int LastSequence, long LastWriteMs, Offset TransactionStart)
{
    /// <summary>The largest timestamp in its last batch, or <see cref="LastWriteMs"/> if that is a transaction marker.</summary>
    public long LastTimestamp { get; internal init; }

    /// <summary>Whether a marker has ended one of its transactions in this log.</summary>
    public bool HasMarker { get; internal init; }
}
