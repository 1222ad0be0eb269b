namespace ActorBroker.Client;

/// <summary>Which offset of a partition is meant.</summary>
public readonly record struct OffsetSpec
{
    private OffsetSpec(long timestampMs) => TimestampMs = timestampMs;

    /// <summary>The first record that is still there.</summary>
    public static OffsetSpec Earliest { get; } = new(-2);

    /// <summary>The next record to come, as the node sees it that is asked. For a second or two after a leader was cut off or stood still, that may be one that has been replaced.</summary>
    public static OffsetSpec Latest { get; } = new(-1);

    /// <summary>The next record to come, behind all that were acknowledged by most replicas before the question: for who builds a state from a topic. The leader asks the
    /// other replicas whether it still leads, which wakes them and waits for a round of heartbeats. Kafka answers as to <see cref="Latest"/>.</summary>
    public static OffsetSpec ConfirmedLatest { get; } = Latest with { ConfirmsLeader = true };

    /// <summary>With <see cref="IsolationLevel.ReadCommitted"/> a partition ends where the first undecided transaction begins.</summary>
    public IsolationLevel IsolationLevel { get; init; }

    /// <summary>As the protocol has it: milliseconds since 1970, UTC; negative for the others.</summary>
    internal long TimestampMs { get; }

    internal bool ConfirmsLeader { get; private init; }

    /// <summary>The first record at or after that time.</summary>
    public static OffsetSpec AtTimestamp(DateTimeOffset time) => new(time.ToUnixTimeMilliseconds());
}
