using System.Collections.Immutable;
using ActorBroker.Messages;
using Akka.Actor;

namespace ActorBroker.Transactions;

/// <summary>The coordinator's in-memory state of a transactional ID.</summary>
internal sealed class TransactionEntry(string id)
{
    public string Id => id;

    /// <summary>The stored state.</summary>
    public TransactionState State { get; set; } = TransactionState.None;

    /// <summary>When the open transaction began, on the monotonic clock: a step of the time of day must not end or prolong it.</summary>
    public TimeSpan OpenedAt { get; set; }

    /// <summary>A write is in flight, so other changes must wait.</summary>
    public bool IsStoring { get; set; }

    /// <summary>Requests to add partitions that arrived while a write was in flight.</summary>
    public List<QueuedPartitionAdd> QueuedAdds { get; } = [];

    /// <summary>The offset of the record that decided the last transaction's outcome. It increases with each transaction.</summary>
    public long DecisionOffset { get; set; } = -1;

    /// <summary>The partitions that have not acknowledged their marker.</summary>
    public PendingMarkers PendingMarkers { get; set; } = new([]);

    /// <summary>When the markers were last sent, on the monotonic clock.</summary>
    public TimeSpan MarkersSentAt { get; set; }

    /// <summary>The EndTxn request that is waiting for the markers, or null.</summary>
    public (IActorRef Client, RequestId Id, TimeSpan Until)? Waiting { get; set; }

    /// <summary>Responds to the waiting EndTxn request.</summary>
    public void Respond()
    {
        if (Waiting is { } waiting)
        {
            Waiting = null;
            var (producerId, epoch) = State.Successor;

            waiting.Client.Tell(new ProducerBegun(waiting.Id, TransactionError.None, producerId, epoch));
        }
    }
}

/// <summary>A queued request to add partitions to a transaction.</summary>
/// <param name="Respond">Called once.</param>
internal sealed record QueuedPartitionAdd(
    long ProducerId, short ProducerEpoch, ImmutableArray<TopicPartition> Partitions, Action<TransactionError> Respond);
