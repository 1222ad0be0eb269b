using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Streams;

/// <summary>The offset after a record. Committing it marks that record and all earlier ones in its partition as processed.</summary>
public sealed class CommittableOffset
{
    internal CommittableOffset(ConsumerLease hold, TopicPartition partition, Offset next) =>
        (Hold, Partition, Next) = (hold, partition, next);

    public TopicPartition Partition { get; }

    /// <summary>The offset of the next record to read.</summary>
    public Offset Next { get; }

    internal ConsumerLease Hold { get; }

    /// <summary>Commits only this offset. <see cref="BrokerStreams.CommitSink"/> batches commits instead.</summary>
    /// <exception cref="Client.GroupException">The commit was rejected, because the partition was reassigned.</exception>
    public Task CommitAsync() => Hold.CommitAsync([new(Partition, Next)]);

    public override string ToString() => $"{Partition} before {Next}";
}
