using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys.Index;
using Akka.Event;

namespace ActorBroker.Partitions.Keys;

/// <param name="FromVersion">Where the history begins; 0 for the latest record.</param>
/// <param name="RecordsMax">0 asks only for the version.</param>
internal readonly record struct KeyLookup(byte[] Key, long FromVersion, int RecordsMax);

/// <summary>Command: read keys. Answered by <see cref="KeysRead"/> or <see cref="FetchRefused"/>.</summary>
/// <param name="BytesMax">A soft limit for each key: its first record is returned whole.</param>
internal sealed record ReadKeys(RequestId Id, IReadOnlyList<KeyLookup> Lookups, int BytesMax, KeyReplyMemory Memory) : IPartitionMessage;

/// <summary>Reply: one result for each lookup. A result with a reason has failed, and may be retried. The receiver owns them.</summary>
internal sealed record KeysRead(RequestId Id, IReadOnlyList<ListOffsetsResponse.KeyResultData> Results) : IPartitionMessage, IReply
{
    /// <summary>The failures last until an operator repairs the partition, so a retry cannot help.</summary>
    public bool IsDamaged { get; init; }
}

/// <summary>Command: erase keys. Answered by <see cref="KeysErased"/>, <see cref="ErasureRefused"/> or
/// <see cref="FetchRefused"/>.</summary>
/// <param name="ThroughVersion"><see cref="long.MaxValue"/> also erases the delayed records, which have no version yet.</param>
internal sealed record EraseKeys(RequestId Id, IReadOnlyList<KeyHash> Keys, long ThroughVersion) : IPartitionMessage
{
    /// <summary>Records that are erased without the others of their keys.</summary>
    public IReadOnlyList<ErasedRecord> Records { get; init; } = [];
}

/// <param name="Place">See <see cref="ErasureBatch.HashOfRecord"/>.</param>
/// <param name="Key">The record's key, whose version must outlive it.</param>
internal readonly record struct ErasedRecord(long Offset, int Place, KeyHash? Key);

/// <summary>Reply: the erasure is committed.</summary>
/// <param name="Receipt">Its batch, as the log has it.</param>
/// <param name="Versions">The highest erased version of each key; −1 without an index.</param>
internal sealed record KeysErased(RequestId Id, byte[] Receipt, IReadOnlyList<long> Versions) : IPartitionMessage, IReply;

internal sealed record ErasureRefused(RequestId Id, string Reason, bool IsTransient) : IPartitionMessage, IReply;

/// <summary>Reply to an <see cref="Append"/>: nothing was written, because a condition has failed or cannot be checked yet.</summary>
/// <param name="Conflicts">Empty if the append may be retried.</param>
internal sealed record ConditionRefused(RequestId Id, string Message, IReadOnlyList<VersionConflict> Conflicts) : IPartitionMessage, IReply;

/// <param name="Record">Its index in the batch.</param>
/// <param name="Current">The key's version without the batch.</param>
/// <param name="Earlier">The key's records that precede it in the batch.</param>
internal readonly record struct VersionConflict(int Record, long Expected, long Current, long Earlier)
{
    public override string ToString() => $"version conflict: {KeyNames.ExpectedVersion} is {Expected}, but the current version is {Current}"
        + (Earlier > 0 ? $", and {Current + Earlier} after the earlier records of the batch" : "");
}

/// <summary>A message for a replica's <see cref="KeyedLog"/>. It needs no response, and may arrive after the log was closed.</summary>
internal interface IKeySignal : IDeadLetterSuppression;

/// <summary>Tick: the index has more to do.</summary>
internal sealed record KeyTick(bool EndsPause) : IKeySignal;

internal sealed record RunJobEnded(RunJob Job, LogIOException? Failure) : IKeySignal;

/// <summary>The scrubber has found damage in a file of the index.</summary>
internal sealed record RunDamaged(RunDamagedException Damage) : IKeySignal;

/// <summary>The result of a read from the object store for the index.</summary>
/// <param name="Batches">Null if the read has failed.</param>
/// <param name="Position">The bytes that earlier turns have indexed.</param>
internal sealed record RemoteBatchesRead(KeyedLog Log, long From, BatchLease? Batches, int Position = 0) : IKeySignal, IReply
{
    public RequestId Id => default;
}
