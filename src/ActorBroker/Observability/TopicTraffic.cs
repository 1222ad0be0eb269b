namespace ActorBroker.Observability;

/// <summary>What was written to a topic's partitions at this node, and read from them, since the node started.</summary>
/// <remarks>Counted by the partitions that this node leads; any thread.</remarks>
internal sealed class TopicTraffic
{
    private long _recordsIn;
    private long _bytesIn;
    private long _recordsOut;
    private long _bytesOut;
    private long _released;
    private long _cancelled;
    private long _deadLetters;

    public long RecordsIn => Interlocked.Read(ref _recordsIn);

    public long BytesIn => Interlocked.Read(ref _bytesIn);

    public long RecordsOut => Interlocked.Read(ref _recordsOut);

    public long BytesOut => Interlocked.Read(ref _bytesOut);

    /// <summary>Delayed records that have become visible.</summary>
    public long Released => Interlocked.Read(ref _released);

    /// <summary>Delayed records that were dropped when due, because they had been cancelled.</summary>
    public long Cancelled => Interlocked.Read(ref _cancelled);

    /// <summary>Records that went from this retry topic to its dead letters.</summary>
    public long DeadLetters => Interlocked.Read(ref _deadLetters);

    public void Delivered(long released, long cancelled)
    {
        Interlocked.Add(ref _released, released);
        Interlocked.Add(ref _cancelled, cancelled);
    }

    public void DeadLettered(long records) => Interlocked.Add(ref _deadLetters, records);

    public void Wrote(long records, long bytes)
    {
        Interlocked.Add(ref _recordsIn, records);
        Interlocked.Add(ref _bytesIn, bytes);
    }

    public void Read(long records, long bytes)
    {
        Interlocked.Add(ref _recordsOut, records);
        Interlocked.Add(ref _bytesOut, bytes);
    }
}
