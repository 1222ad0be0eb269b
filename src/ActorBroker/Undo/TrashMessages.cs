using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Maintenance;
using Akka.Event;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Undo;

/// <summary>Request: one of the actions of <see cref="TrashNames"/>. Answered by <see cref="TrashServed"/>.</summary>
internal sealed record ServeTrash(RequestId Id, sbyte Action, TrashEntryData Entry, int Partition, long Offset);

/// <summary>Request: add this node's sizes to the entries, which the receiver owns until it answers with <see cref="TrashServed"/>.
/// </summary>
/// <param name="IncludesRoom">Also report the disk space that a restore may take.</param>
internal sealed record MeasureTrash(RequestId Id, List<TrashEntryData> Entries, bool IncludesRoom);

/// <param name="Data">Null if the request has failed.</param>
/// <param name="IsTransient">The failure ends by itself.</param>
internal sealed record TrashServed(RequestId Id, TrashData? Data, string? Failure = null, bool IsTransient = false) : IReply
{
    /// <summary>The memory of the records. The receiver disposes it.</summary>
    public BatchLease? Lease { get; init; }
}

/// <summary>Request: remove erased keys from this node's trash and cache. Answered by <see cref="ErasureChecked"/>, and repeated until
/// nothing is pending.</summary>
/// <param name="Receipts">The erasure's batches, verified.</param>
internal sealed record EraseCopies(RequestId Id, Guid TopicId, TopicPartition Name, byte[] Receipts);

/// <summary>Event: the metadata's entries have changed.</summary>
internal sealed record TrashChanged : IDeadLetterSuppression;
