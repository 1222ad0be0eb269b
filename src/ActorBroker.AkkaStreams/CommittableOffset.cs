using ActorBroker.Client.Consuming;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams;

/// <summary>The offset after a record. It stands for that record alone, and not for earlier ones.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class CommittableOffset
{
    internal CommittableOffset(ConsumerLease lease, ProcessedOffsets offsets, Offset next, LinkedListNode<PendingRecord> pending) =>
        (Lease, Offsets, Next, Pending) = (lease, offsets, next, pending);

    public TopicPartition Partition => Offsets.Of.Partition;

    /// <summary>The offset of the next record to read.</summary>
    public Offset Next { get; }

    internal ConsumerLease Lease { get; }

    /// <summary>The progress of the assignment under which the record was read.</summary>
    internal ProcessedOffsets Offsets { get; }

    internal LinkedListNode<PendingRecord> Pending { get; }

    /// <summary>Marks the record as processed, and waits until all that may be committed is, also through an outage.
    /// <see cref="BrokerStreams.CommitSink"/> does not wait for each commit. If the partition has gone to another member or the source has
    /// failed, the record is delivered again instead.</summary>
    /// <exception cref="Client.BrokerException">The commit was refused for good, or the stream has stopped without it.</exception>
    public Task CommitAsync()
    {
        Lease.Committer.Complete(this);
        return Lease.FlushAsync();
    }

    /// <inheritdoc cref="CommitAsync()"/>
    /// <param name="ct">Ends the wait. A commit that has begun may still succeed.</param>
    public Task CommitAsync(CancellationToken ct) => ct.IsCancellationRequested ? Task.FromCanceled(ct) : CommitAsync().WaitAsync(ct);

    /// <summary>Tells the source that the stream drops this record on purpose, so that commits may pass it.</summary>
    public void Skip() => Lease.Committer.Complete(this);

    public override string ToString() => $"{Partition} before {Next}";
}
