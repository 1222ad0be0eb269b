using ActorBroker.Limits;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Topics;

namespace ActorBroker.Partitions;

/// <summary>Message to or from one <see cref="PartitionActor"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPartitionMessage;

/// <summary>How many replicas must have a batch before its producer is told.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum Acks : sbyte
{
    All = -1,
    None = 0,
    Leader = 1,
}

/// <summary>Why an append wrote nothing. Bugs are exceptions; these are not bugs.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum AppendError
{
    NotLeader,
    TooFewInSync,
    TooLargeForSegment,
    OutOfOrderSequence,
    InvalidProducerEpoch,

    /// <summary>No such transaction is open, or the partition does not belong to it, or the batch does not belong to the one that is open.</summary>
    InvalidTransaction,

    /// <summary>The coordinator does not know this producer under its transactional id.</summary>
    UnknownTransactionalId,

    /// <summary>Whoever coordinates the transaction cannot say now whether it is open.</summary>
    CoordinatorBusy,
    Overloaded,
    TimedOut,
    DiskFailed,

    /// <summary>The producer has already used these sequence numbers for other records.</summary>
    SequenceReused,
}

/// <summary>Why a read returned nothing.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum FetchError
{
    NotLeader,
    OffsetOutOfRange,

    /// <summary>A follower does not have it, or not yet: the leader knows.</summary>
    OffsetNotAvailable,
    FencedLeaderEpoch,
    UnknownLeaderEpoch,
    Overloaded,
    DiskFailed,

    /// <summary>An object of the remote tier is missing or damaged.</summary>
    RemoteDataLost,
}

/// <summary>Command: put one checked batch at the end of the log.
/// Answered by <see cref="Appended"/> or <see cref="AppendRefused"/>, also for <see cref="Acks.None"/>.</summary>
/// <param name="Batch">Ownership passes to the receiver, which disposes it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Append(RequestId Id, BatchLease Batch, Acks Acks) : IPartitionMessage
{
    /// <summary>The only epoch in which it may be written; <see cref="LeaderEpoch.None"/>: in any.</summary>
    public LeaderEpoch CurrentEpoch { get; init; } = LeaderEpoch.None;

    /// <summary>An earlier batch of its producer is not known to be written: it is refused where the partition does not know the producer.</summary>
    public bool IsAfterUnwritten { get; init; }

    /// <summary>Null: the batch is in none, or it ends one.</summary>
    public BatchTransaction? Transaction { get; init; }

    /// <summary>A control batch with those of the producer's records that wait, which is written right before the others, or not at all; null: there is none.</summary>
    public byte[]? Held { get; init; }

    /// <summary>Records that the producer sent, where some of them wait; 0: as many as the batch has offsets.</summary>
    public int RecordsSent { get; init; }

    /// <summary>Set for a linked topic: <see cref="Batch"/> is any number of batches, which keep their offsets.</summary>
    internal CopyRange? Copy { get; init; }
}

/// <summary>Reply: the batch has the offsets from <paramref name="BaseOffset"/> on.</summary>
/// <param name="LogAppendTime">Milliseconds since 1970 where the topic uses the broker's clock, otherwise −1.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Appended(RequestId Id, Offset BaseOffset, long LogAppendTime, Offset LogStart) : IPartitionMessage, IReply
{
    /// <summary>Nothing was written: the log already has this batch or marker, or a later marker of the same producer.</summary>
    internal bool IsDuplicate { get; init; }
}

/// <summary>Reply: the batch is not acknowledged.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AppendRefused(RequestId Id, AppendError Error, Offset LogStart) : IPartitionMessage, IReply
{
    /// <summary>With <see cref="AppendError.TimedOut"/>: the batch is in the log, but the ISR then fell below its minimum.</summary>
    internal bool IsUnderReplicated { get; init; }
}

/// <summary>Command: read whole batches from <paramref name="From"/> on.
/// Answered by exactly one <see cref="Fetched"/> or <see cref="FetchRefused"/>; before that, when
/// <paramref name="BytesMin"/> is not there yet, by <see cref="FetchParked"/>, once or more.</summary>
/// <param name="BytesMax">Soft limit: a first batch above it comes whole. 0: nothing is read, only positions are told.</param>
/// <param name="BytesMin">0: answer at once. Otherwise the fetch waits in the partition until so many bytes are there,
/// or <see cref="CompleteFetch"/> comes.</param>
/// <param name="CurrentEpoch">The epoch the client believes in; <see cref="LeaderEpoch.None"/>: not checked.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Fetch(RequestId Id, Offset From, int BytesMax, int BytesMin, LeaderEpoch CurrentEpoch) : IPartitionMessage
{
    /// <summary>Its consumer got <see cref="FetchParked"/> while the partition was passivated.</summary>
    internal bool WasParked { get; init; }

    /// <summary>Only <see cref="FetchParked"/> tells that there is enough; it waits for <see cref="CompleteFetch"/> nevertheless. For a client
    /// that cannot take what all partitions it asks might have. It is refused, and answered when it reads nothing, as any other.</summary>
    public bool WaitsForCompletion { get; init; }

    /// <summary>The client cannot take an answer whose batches have no record: such batches are passed over, and no news for it.</summary>
    public bool NeedsRecords { get; init; }

    /// <summary>The client polls, or has other partitions in its request: a slow object store yields an empty answer.</summary>
    internal bool IsImpatient { get; init; }

    /// <summary>A first batch above the byte limit is not read: the response already has records of another partition.</summary>
    internal bool IsLimitHard { get; init; }

    /// <summary>Nothing is read behind the first open transaction, and what was aborted is named.</summary>
    public bool IsCommittedOnly { get; init; }

    /// <summary>0, <see cref="LinkNames.WithDelayed"/> or <see cref="LinkNames.FromPending"/>.</summary>
    internal sbyte DelayedRecords { get; init; }

    /// <summary>A node whose replica the consumer had better read, even if it follows (KIP-392). The leader names it in <see cref="Fetched.ReadAt"/> and reads
    /// nothing, if that replica has come as far. All other followers refuse.</summary>
    public NodeId Near { get; init; } = NodeId.None;

    /// <summary>What the batches are read for is taken from here before they are read, as many bytes as the reply has; who gets it gives
    /// them back. A fetch that finds no room is parked until there is. Null: not counted.</summary>
    internal LimitShare? Memory { get; init; }
}

/// <summary>Reply, not the last one: the fetch waits. <paramref name="Available"/> bytes are there already. Comes again when more is there, until it is
/// enough, and when the positions change while there is nothing.</summary>
/// <param name="IsShortOfMemory">There is enough for it, but no memory to read it (<see cref="Fetch.Memory"/>).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FetchParked(RequestId Id, long Available, Offset HighWatermark, Offset LogStart, bool IsShortOfMemory = false) : IPartitionMessage, IReply
{
    /// <summary>Nothing before it belongs to an open transaction.</summary>
    public Offset LastStable { get; init; } = HighWatermark;
}

/// <summary>Command: answer the parked fetch with what is there. No effect when it was answered before.</summary>
/// <param name="BytesMax">As in <see cref="Fetch"/>, if it is less.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record CompleteFetch(RequestId Id, int BytesMax = int.MaxValue) : IPartitionMessage
{
    /// <inheritdoc cref="Fetch.IsLimitHard"/>
    internal bool IsLimitHard { get; init; }
}

/// <summary>Command: forget the parked fetch; nobody wants an answer any more. No effect when it was answered before.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AbandonFetch(RequestId Id) : IPartitionMessage;

/// <summary>Reply: whole batches, or none.</summary>
/// <param name="Batches">Ownership passes to the receiver, which disposes it; null when there is nothing.</param>
/// <param name="Next">Where the next fetch goes on.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Fetched(RequestId Id, BatchLease? Batches, Offset Next, Offset HighWatermark, Offset LogStart) : IPartitionMessage, IReply
{
    /// <summary>Where the consumer should ask from now on; <see cref="NodeId.None"/>: here.</summary>
    public NodeId ReadAt { get; init; } = NodeId.None;

    /// <summary>Nothing before it belongs to an open transaction.</summary>
    public Offset LastStable { get; init; } = HighWatermark;

    /// <summary>Aborted transactions with records in <see cref="Batches"/>, for who asked for what is committed only.</summary>
    public IReadOnlyList<AbortedTransaction> Aborted { get; init; } = [];

    /// <summary>Bytes that were taken from <see cref="Fetch.Memory"/>.</summary>
    internal int BytesTaken { get; init; }
}

/// <summary>Reply: nothing was read.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FetchRefused(RequestId Id, FetchError Error, Offset HighWatermark, Offset LogStart) : IPartitionMessage, IReply;

/// <summary>What a <see cref="FindOffset"/> looks for.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum OffsetQuestion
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
}

/// <summary>Command: find an offset. Answered by <see cref="OffsetFound"/> or <see cref="FetchRefused"/>.</summary>
/// <param name="Timestamp">Milliseconds since 1970, for <see cref="OffsetQuestion.AtTimestamp"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FindOffset(RequestId Id, OffsetQuestion Question, long Timestamp, LeaderEpoch CurrentEpoch) : IPartitionMessage
{
    /// <summary>The log ends for it at the first open transaction.</summary>
    public bool IsCommittedOnly { get; init; }

    /// <summary><see cref="OffsetQuestion.Latest"/> is answered when most replicas have confirmed that this one still leads.</summary>
    public bool ConfirmsLeader { get; init; }
}

/// <summary>Reply: the offset, or <see cref="Offset.None"/> when no record fits.</summary>
/// <param name="Timestamp">Of the record that was found; −1 where none was looked for.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record OffsetFound(RequestId Id, Offset Offset, long Timestamp, LeaderEpoch Epoch) : IPartitionMessage, IReply;

/// <summary>Command: how large is the log? Answered by <see cref="LogMeasured"/> or <see cref="FetchRefused"/>; a partition that sleeps goes on sleeping.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MeasureLog(RequestId Id) : IPartitionMessage;

/// <summary>Reply: the log's segments have so many bytes together.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogMeasured(RequestId Id, long Bytes) : IPartitionMessage, IReply;

/// <summary>Command: where does an epoch end here (KIP-101, KIP-320)? Answered by <see cref="EpochEndFound"/> or <see cref="FetchRefused"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record FindEpochEnd(RequestId Id, LeaderEpoch Epoch, LeaderEpoch CurrentEpoch) : IPartitionMessage;

/// <summary>Reply: the largest epoch not above the one asked for, and the first offset after it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record EpochEndFound(RequestId Id, EpochEnd End) : IPartitionMessage, IReply;

/// <summary>Command: forget the records before an offset. Answered by <see cref="RecordsDeleted"/> or <see cref="FetchRefused"/>.</summary>
/// <param name="Before">The new log start; <see cref="Offset.None"/>: the high watermark.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeleteRecords(RequestId Id, Offset Before) : IPartitionMessage;

/// <summary>Reply: the log begins here now: before the offset that was asked for, where a record waits there.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecordsDeleted(RequestId Id, Offset LogStart) : IPartitionMessage, IReply;

/// <summary>Command: delete segments whose time is over. Not answered.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ApplyRetention : IPartitionMessage;

/// <summary>Command: use these settings from now on. Not answered.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Reconfigure(TopicSettings Settings) : IPartitionMessage;

/// <summary>Command: flush, mark the log as cleanly closed and stop. Answered by the actor's termination.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ClosePartition : IPartitionMessage;

/// <summary>Command: stop and delete all data. Answered by the actor's termination.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record DeletePartition : IPartitionMessage;

/// <summary>Tick: write what was collected.</summary>
internal sealed record DrainTick
{
    public static readonly DrainTick Instance = new();
}

/// <summary>Tick: data is as old as the flush interval allows.</summary>
internal sealed record FlushTick;
