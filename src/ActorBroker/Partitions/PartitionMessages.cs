using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Partitions;

/// <summary>Message to or from one <see cref="PartitionActor"/>.</summary>
internal interface IPartitionMessage;

/// <summary>How many replicas must have a batch before it is acknowledged.</summary>
internal enum Acks : sbyte
{
    All = -1,
    None = 0,
    Leader = 1,
}

/// <summary>Why an append was refused. These are expected errors; bugs throw exceptions.</summary>
internal enum AppendError
{
    NotLeader,
    TooFewInSync,
    TooLargeForSegment,
    OutOfOrderSequence,
    InvalidProducerEpoch,

    /// <summary>The transaction is not open, does not include the partition, or is not the batch's transaction.</summary>
    InvalidTransaction,

    /// <summary>The coordinator does not know this producer under its transactional id.</summary>
    UnknownTransactionalId,

    /// <summary>The transaction coordinator cannot verify the transaction now.</summary>
    CoordinatorBusy,
    Overloaded,
    TimedOut,
    DiskFailed,

    /// <summary>The producer has already used these sequence numbers for other records.</summary>
    SequenceReused,
}

/// <summary>Why a read returned nothing.</summary>
internal enum FetchError
{
    NotLeader,
    OffsetOutOfRange,

    /// <summary>The offset is beyond a follower's log; the leader may have it.</summary>
    OffsetNotAvailable,
    FencedLeaderEpoch,
    UnknownLeaderEpoch,
    Overloaded,
    DiskFailed,

    /// <summary>An object of the remote tier is missing or damaged.</summary>
    RemoteDataLost,

    /// <summary>The offset is in a damaged range of the log, of which no copy is left.</summary>
    Damaged,
}

/// <summary>Command: append one validated batch to the log. Answered by <see cref="Appended"/> or <see cref="AppendRefused"/>, also for
/// <see cref="Acks.None"/>.</summary>
/// <param name="Batch">Ownership passes to the receiver, which disposes it.</param>
internal sealed record Append(RequestId Id, BatchLease Batch, Acks Acks) : IPartitionMessage
{
    /// <summary>The only epoch in which it may be written; <see cref="LeaderEpoch.None"/>: in any.</summary>
    public LeaderEpoch CurrentEpoch { get; init; } = LeaderEpoch.None;

    /// <summary>An earlier batch of its producer is not known to be written, so it is refused if the partition does not know the
    /// producer.</summary>
    public bool IsAfterUnwritten { get; init; }

    /// <summary>Null if the batch is not transactional, or is a transaction marker.</summary>
    public BatchTransaction? Transaction { get; init; }

    /// <summary>A control batch with the producer's delayed records, written atomically just before the batch; null if none.</summary>
    public byte[]? Held { get; init; }

    /// <summary>The number of records that the producer sent, if some are delayed; 0 means one per offset of the batch.</summary>
    public int RecordsSent { get; init; }

    /// <summary>Set for a topic that a cluster link copies from another cluster: <see cref="Batch"/> is any number of batches, which keep
    /// their offsets.</summary>
    internal CopyRange? Copy { get; init; }

    /// <summary>A record has the header <c>expected-version</c>, so only a leader with a key index may write the batch.</summary>
    internal bool HasConditions { get; init; }

    /// <summary>Its keys are known to belong in this partition, because it was admitted to an indexed topic.</summary>
    internal bool HasCheckedKeys { get; init; }
}

/// <summary>Reply: the batch has the offsets from <paramref name="BaseOffset"/> on.</summary>
/// <param name="LogAppendTime">Milliseconds since 1970 where the topic uses the broker's clock, otherwise −1.</param>
internal sealed record Appended(RequestId Id, Offset BaseOffset, long LogAppendTime, Offset LogStart) : IPartitionMessage, IReply
{
    /// <summary>Nothing was written: the log already has this batch or marker, or a later marker of the same producer.</summary>
    internal bool IsDuplicate { get; init; }
}

/// <summary>Reply: the batch is not acknowledged.</summary>
internal sealed record AppendRefused(RequestId Id, AppendError Error, Offset LogStart) : IPartitionMessage, IReply
{
    /// <summary>With <see cref="AppendError.TimedOut"/>: the batch is in the log, but the ISR then fell below its minimum.</summary>
    internal bool IsUnderReplicated { get; init; }
}

/// <summary>Command: read whole batches from <paramref name="From"/> on. Answered by exactly one <see cref="Fetched"/> or
/// <see cref="FetchRefused"/>, preceded by one or more <see cref="FetchParked"/> while fewer than <paramref name="BytesMin"/> bytes are
/// available.</summary>
/// <param name="BytesMax">Soft limit: a larger first batch is returned whole. 0 reads nothing and returns only the offsets.</param>
/// <param name="BytesMin">0: reply at once. Otherwise the fetch is parked until this many bytes are available, or
/// <see cref="CompleteFetch"/> arrives.</param>
/// <param name="CurrentEpoch">The client's current leader epoch; <see cref="LeaderEpoch.None"/>: not checked.</param>
internal sealed record Fetch(RequestId Id, Offset From, int BytesMax, int BytesMin, LeaderEpoch CurrentEpoch) : IPartitionMessage
{
    /// <summary>Its consumer got <see cref="FetchParked"/> while the partition was passivated.</summary>
    internal bool WasParked { get; init; }

    /// <summary>It has waited for its records to be loaded from the disk, and does not wait again.</summary>
    internal bool WasLoaded { get; init; }

    /// <summary>Stays parked until <see cref="CompleteFetch"/> even with enough data, which <see cref="FetchParked"/> reports. Used when
    /// the response could not hold the data of all requested partitions. Errors and empty reads are returned as usual.</summary>
    public bool WaitsForCompletion { get; init; }

    /// <summary>The client cannot handle empty batches, so they are left out and do not complete the fetch.</summary>
    public bool NeedsRecords { get; init; }

    /// <summary>The client polls, or has other partitions in its request: a slow object store yields an empty response.</summary>
    internal bool PrefersEmptyToWaiting { get; init; }

    /// <summary>A first batch above the byte limit is not read: the response already has records of another partition.</summary>
    internal bool IsLimitHard { get; init; }

    /// <summary>The <c>read_committed</c> isolation level: reads up to the last stable offset, and lists aborted transactions.</summary>
    public bool IsCommittedOnly { get; init; }

    /// <summary>Whether the fetch also asks for delayed records, as a cluster link does: 0 if not, otherwise
    /// <see cref="LinkNames.WithDelayed"/> or <see cref="LinkNames.FromPending"/>.</summary>
    internal sbyte DelayedRecords { get; init; }

    /// <summary>The preferred read replica (KIP-392). If it has caught up, the leader reads nothing and returns it in
    /// <see cref="Fetched.ReadAt"/>. Other followers refuse the fetch.</summary>
    internal NodeId ReadReplica { get; init; } = NodeId.None;

    /// <inheritdoc cref="ReadReplica"/>
    public NodeId Near { get => ReadReplica; init => ReadReplica = value; }

    /// <summary>The memory budget, charged with the reply's bytes before the read. The receiver releases them. A fetch is parked while the
    /// budget is exhausted. Null: no limit.</summary>
    internal LimitShare? Memory { get; init; }
}

/// <summary>Interim reply: the fetch is parked, with <paramref name="Available"/> bytes available. Repeated as that grows to the minimum,
/// and when the offsets change while nothing is available.</summary>
/// <param name="IsShortOfMemory">Enough data is available, but no memory to read it (<see cref="Fetch.Memory"/>).</param>
internal sealed record FetchParked(RequestId Id, long Available, Offset HighWatermark, Offset LogStart, bool IsShortOfMemory = false)
    : IPartitionMessage, IReply
{
    /// <summary>The last stable offset.</summary>
    public Offset LastStable { get; init; } = HighWatermark;
}

/// <summary>Command: complete the parked fetch with the available data. No effect if it has already completed.</summary>
/// <param name="BytesMax">As in <see cref="Fetch"/>, if it is less.</param>
internal sealed record CompleteFetch(RequestId Id, int BytesMax = int.MaxValue) : IPartitionMessage
{
    /// <inheritdoc cref="Fetch.IsLimitHard"/>
    internal bool IsLimitHard { get; init; }
}

/// <summary>Command: drop the parked fetch without a reply. No effect if it has already completed.</summary>
internal sealed record AbandonFetch(RequestId Id) : IPartitionMessage;

/// <summary>Reply: whole batches, or none.</summary>
/// <param name="Batches">Ownership passes to the receiver, which disposes it; null if nothing was read.</param>
/// <param name="Next">The next fetch offset.</param>
internal sealed record Fetched(RequestId Id, BatchLease? Batches, Offset Next, Offset HighWatermark, Offset LogStart) : IPartitionMessage,
    IReply
{
    /// <summary>The preferred read replica; <see cref="NodeId.None"/>: keep fetching from this node.</summary>
    public NodeId ReadAt { get; init; } = NodeId.None;

    /// <summary>The last stable offset.</summary>
    public Offset LastStable { get; init; } = HighWatermark;

    /// <summary>The aborted transactions with records in <see cref="Batches"/>, for a <c>read_committed</c> fetch.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    /// <summary>Bytes that were taken from <see cref="Fetch.Memory"/>.</summary>
    internal int BytesTaken { get; init; }
}

/// <summary>Reply: nothing was read.</summary>
internal sealed record FetchRefused(RequestId Id, FetchError Error, Offset HighWatermark, Offset LogStart) : IPartitionMessage, IReply;

/// <summary>What a <see cref="FindOffset"/> looks for.</summary>
internal enum OffsetQuery
{
    /// <summary>The high watermark.</summary>
    Latest,

    /// <summary>The log start.</summary>
    Earliest,

    /// <summary>The first record at or after a timestamp.</summary>
    AtTimestamp,

    /// <summary>The record with the largest timestamp.</summary>
    MaxTimestamp,

    /// <summary>The first offset on the leader's disk.</summary>
    EarliestLocal,

    /// <summary>The last offset in the object store.</summary>
    LastTiered,

    /// <summary>The first offset that is not uploaded yet.</summary>
    EarliestPendingUpload,

    /// <summary>An offset from which on the log has no erasure.</summary>
    ErasuresEnd,
}

/// <summary>Command: find an offset. Answered by <see cref="OffsetFound"/> or <see cref="FetchRefused"/>.</summary>
/// <param name="Timestamp">Milliseconds since 1970, for <see cref="OffsetQuery.AtTimestamp"/>.</param>
internal sealed record FindOffset(RequestId Id, OffsetQuery Query, long Timestamp, LeaderEpoch CurrentEpoch) : IPartitionMessage
{
    /// <summary>The <c>read_committed</c> isolation level: the search ends at the last stable offset.</summary>
    public bool IsCommittedOnly { get; init; }

    /// <summary><see cref="OffsetQuery.Latest"/> waits until a majority has confirmed that this replica still leads.</summary>
    public bool ConfirmsLeader { get; init; }
}

/// <summary>Reply: the offset, or <see cref="Offset.None"/> when no record fits.</summary>
/// <param name="Timestamp">The record's timestamp; −1 unless the lookup was by timestamp.</param>
internal sealed record OffsetFound(RequestId Id, Offset Offset, long Timestamp, LeaderEpoch Epoch) : IPartitionMessage, IReply;

/// <summary>Command: get the log's size, without activating a passivated partition. Answered by <see cref="LogMeasured"/> or
/// <see cref="FetchRefused"/>.</summary>
internal sealed record MeasureLog(RequestId Id) : IPartitionMessage;

/// <summary>Reply: the total size of the log's segments.</summary>
internal sealed record LogMeasured(RequestId Id, long Bytes) : IPartitionMessage, IReply;

/// <summary>Command: find the end offset of a leader epoch (KIP-101, KIP-320). Answered by <see cref="EpochEndFound"/> or
/// <see cref="FetchRefused"/>.</summary>
internal sealed record FindEpochEnd(RequestId Id, LeaderEpoch Epoch, LeaderEpoch CurrentEpoch) : IPartitionMessage;

/// <summary>Reply: the largest epoch not above the one asked for, and the first offset after it.</summary>
internal sealed record EpochEndFound(RequestId Id, EpochEnd End) : IPartitionMessage, IReply;

/// <summary>Command: delete the records before an offset. Answered by <see cref="RecordsDeleted"/> or <see cref="FetchRefused"/>.</summary>
/// <param name="Before">The new log start; <see cref="Offset.None"/>: the high watermark.</param>
internal sealed record DeleteRecords(RequestId Id, Offset Before) : IPartitionMessage;

/// <summary>Reply: the new log start. It is below the requested offset if a delayed record is still pending there.</summary>
internal sealed record RecordsDeleted(RequestId Id, Offset LogStart) : IPartitionMessage, IReply;

/// <summary>Command: delete the segments that retention no longer keeps. No reply.</summary>
internal sealed record ApplyRetention : IPartitionMessage;

/// <summary>Command: use these settings from now on. Not answered.</summary>
internal sealed record Reconfigure(TopicSettings Settings) : IPartitionMessage;

/// <summary>Command: flush, mark the log as cleanly closed and stop. Answered by the actor's termination.</summary>
internal sealed record ClosePartition : IPartitionMessage;

/// <summary>Command: stop and delete all data. Answered by the actor's termination.</summary>
internal sealed record DeletePartition : IPartitionMessage;

/// <summary>Tick: write the batches that are buffered in memory to the log.</summary>
internal sealed record DrainTick
{
    public static readonly DrainTick Instance = new();
}

/// <summary>Tick: the flush interval has elapsed for unflushed data.</summary>
internal sealed record FlushTick;
