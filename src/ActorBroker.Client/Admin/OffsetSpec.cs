namespace ActorBroker.Client;

/// <summary>Which offset of a partition is meant.</summary>
public readonly record struct OffsetSpec
{
    private OffsetSpec(long timestampMs) => TimestampMs = timestampMs;

    /// <summary>The log start offset.</summary>
    public static OffsetSpec Earliest { get; } = new(-2);

    /// <summary>The end offset. For a second or two after a failover, a stale leader may answer.</summary>
    public static OffsetSpec Latest { get; } = new(-1);

    /// <summary>The end offset, including every record committed before the request. The leader first confirms its leadership with a round
    /// of heartbeats. Kafka treats it as <see cref="Latest"/>.</summary>
    public static OffsetSpec ConfirmedLatest { get; } = Latest with { ConfirmsLeader = true };

    /// <summary>The first offset of an open transaction, or else the end offset.</summary>
    internal static OffsetSpec CommittedEnd { get; } = Latest with { IsolationLevel = IsolationLevel.ReadCommitted };

    /// <summary>An offset from which on the log has no erasure.</summary>
    internal static OffsetSpec ErasuresEnd { get; } = new(KeyNames.ErasuresEndTimestamp);

    /// <summary>With <see cref="IsolationLevel.ReadCommitted"/> a partition ends where the first undecided transaction begins.</summary>
    public IsolationLevel IsolationLevel { get; init; }

    /// <summary>The ListOffsets timestamp: Unix milliseconds, or a negative value for earliest and latest.</summary>
    internal long TimestampMs { get; }

    internal bool ConfirmsLeader { get; private init; }

    /// <summary>The first record at or after that time.</summary>
    public static OffsetSpec AtTimestamp(DateTimeOffset time) => new(time.ToUnixTimeMilliseconds());
}
