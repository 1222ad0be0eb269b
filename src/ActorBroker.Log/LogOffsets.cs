namespace ActorBroker.Log;

/// <summary>The start, high watermark, flushed and end offsets of a log. All ends are exclusive. Every change verifies their
/// order.</summary>
/// <remarks>Owner: the partition's actor. Only <see cref="Committed"/> and <see cref="ForgetCommitted"/> are called from outside the
/// log.</remarks>
internal sealed class LogOffsets
{
    internal LogOffsets(Offset start, Offset flushed, Offset end)
    {
        (Start, HighWatermark, Flushed, Durable, Written, End) = (start, start, flushed, flushed, end, end);
        Verify();
    }

    /// <summary>The log start offset. Retention and DeleteRecords advance it.</summary>
    public Offset Start { get; private set; }

    /// <summary>Records below this offset are committed. Not stored: it equals <see cref="Start"/> after opening, until the owner sets
    /// it.</summary>
    public Offset HighWatermark { get; private set; }

    /// <summary>Records below this offset are durable in the segments. May be below <see cref="Start"/>.</summary>
    public Offset Flushed { get; private set; }

    /// <summary>Records below this offset are flushed, or have a durable copy in the <see cref="SharedLog"/>.</summary>
    public Offset Durable { get; private set; }

    /// <summary>Records below this offset survive the process: they are durable, or in the segments' files.</summary>
    public Offset Written { get; private set; }

    /// <summary>The log end offset: the offset of the next record.</summary>
    public Offset End { get; private set; }

    /// <summary>Advances the high watermark.</summary>
    public void Committed(Offset upTo)
    {
        Check.That(HighWatermark <= upTo);
        HighWatermark = upTo;
        Verify();
    }

    /// <summary>
    /// Resets the high watermark after a power loss on every replica that held some committed records. It must be established again.
    /// </summary>
    public void ForgetCommitted() => HighWatermark = Start;

    internal void AppendedTo(Offset end, bool isBuffered = false)
    {
        Check.That(End < end);
        (End, Written) = (end, isBuffered ? Written : end);
        Verify();
    }

    internal void FlushedTo(Offset upTo)
    {
        Flushed = Offset.Max(Flushed, upTo);
        DurableTo(upTo);
    }

    internal void DurableTo(Offset upTo)
    {
        (Durable, Written) = (Offset.Max(Durable, upTo), Offset.Max(Written, upTo));
        Verify();
    }

    internal void TruncatedTo(Offset end)
    {
        Check.That(HighWatermark <= end);
        Check.That(end <= End);
        (End, Written) = (end, end);
        Flushed = Offset.Min(Flushed, end);
        Durable = Offset.Min(Durable, end);
        Verify();
    }

    internal void StartMovedTo(Offset start)
    {
        Check.That(Start < start);
        Check.That(start <= HighWatermark);
        Start = start;
        Verify();
    }

    internal void ResetAt(Offset at)
    {
        Check.That(Start <= at);
        (Start, HighWatermark, Flushed, Durable, Written, End) = (at, at, at, at, at, at);
        Verify();
    }

    private void Verify()
    {
        Check.That(Start >= Offset.Zero);
        Check.That(Start <= HighWatermark);
        Check.That(HighWatermark <= End);
        Check.That(Flushed <= Durable);
        Check.That(Durable <= Written);
        Check.That(Written <= End);
    }
}
