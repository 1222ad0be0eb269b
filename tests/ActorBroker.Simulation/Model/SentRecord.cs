namespace ActorBroker.Simulation.Model;

internal enum Outcome
{
    /// <summary>The record may or may not be stored, now or later.</summary>
    Unknown,

    /// <summary>A producer got its acknowledgement, or a consumer has read it.</summary>
    Committed,
    Refused,
    Aborted,
}

/// <summary>What clients know of a record.</summary>
internal sealed class SentRecord(RecordContent content, Shape shape, long sentTimestamp)
{
    public RecordContent Content => content;

    public Shape Shape => shape;

    public long SentTimestamp => sentTimestamp;

    public Outcome Outcome { get; set; }

    /// <summary>Null until an acknowledgement or a read tells it.</summary>
    public long? Offset { get; set; }

    /// <summary>Null if the broker assigns it, until a read tells it.</summary>
    public long? Timestamp { get; set; }

    public bool MayBeDelayed { get; init; }

    public bool IsTransactional { get; init; }

    /// <summary>It was sent without idempotence, and may have been retried.</summary>
    public bool MayRepeat { get; init; }

    /// <summary>A recorded decision allows its deletion: retention, DeleteRecords, or an accepted loss.</summary>
    public bool MayBeDeleted { get; set; }

    /// <summary>An erasure that may have succeeded covers it.</summary>
    public bool MayBeErased { get; set; }

    public bool MayBeGone => MayBeDeleted || MayBeErased;

    /// <summary>An injected fault, or an operator's purge, has destroyed its last copy.</summary>
    public bool IsTakenByFault { get; set; }

    public override string ToString() => $"{content} at offset {Offset?.ToString(provider: null) ?? "unknown"}";
}
