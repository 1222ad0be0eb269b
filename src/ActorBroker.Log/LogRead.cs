namespace ActorBroker.Log;

/// <summary>The result of a read.</summary>
/// <param name="Batches">Whole batches, back to back, at least one; null when there is nothing to read. The caller disposes it.</param>
/// <param name="Next">The offset after the last batch, or the requested offset if nothing was read.</param>
internal readonly record struct LogRead(ReadOutcome Outcome, BatchLease? Batches, Offset Next)
{
    /// <summary>Whether the batches include some that must be hidden from consumers, such as the broker's internal control batches. See
    /// <see cref="OwnRecords"/>.</summary>
    public bool HasOwnRecords { get; init; }
}
