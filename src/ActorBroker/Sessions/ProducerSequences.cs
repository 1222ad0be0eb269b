using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions;

/// <summary>Tracks the outcome of idempotent batches on one connection. A partition that does not know a producer cannot tell whether the
/// producer's state has expired or its first batch was just rejected, for example during an election. If the partition accepted the second
/// batch, the retry of the first would be out of order, and clients would treat that batch as already written.</summary>
/// <remarks>Owner: the connection's session. A producer pipelines all batches for a partition over one connection.</remarks>
internal sealed class ProducerSequences
{
    /// <summary>More partitions than a producer normally uses. Further ones are not tracked.</summary>
    private const int PartitionsMax = 10_000;

    /// <summary>An idempotent producer has at most five batches in flight for a partition.</summary>
    private const int InFlightMax = 5;

    private readonly Dictionary<TopicPartition, Progress> _partitions = [];

    /// <returns>Whether an earlier batch of the producer is not known to be written.</returns>
    public bool Begin(in SentBatch batch)
    {
        if (batch.ProducerId < 0 || (_partitions.Count >= PartitionsMax && !_partitions.ContainsKey(batch.Partition)))
        {
            return false;
        }

        ref var progress = ref CollectionsMarshal.GetValueRefOrAddDefault(_partitions, batch.Partition, out var isKnown);
        if (!isKnown || !progress.IsSameProducer(batch))
        {
            progress = new Progress(batch.ProducerId, batch.ProducerEpoch, batch.Sequence);
        }

        // Producers retry in order. If a later batch is retried first, the earlier ones were written through another node, or abandoned.
        if (progress.Unwritten is { } unwritten && batch.Sequence > unwritten && batch.Sequence > progress.Last)
        {
            progress = progress with { Last = batch.Sequence };
            return true;
        }

        progress = progress with { Unwritten = progress.Unwritten is null ? null : batch.Sequence, Last = batch.Sequence };
        return false;
    }

    /// <summary>Whether an earlier transactional batch of this epoch was refused for reusing sequence numbers.</summary>
    /// <remarks>A batch that was in flight behind the refused one may match the partition's next sequence number by chance, and be
    /// appended. It is still reported as failed: its transaction has to be aborted anyway, and librdkafka treats a success after a failed
    /// batch as a fatal inconsistency.</remarks>
    public bool NeedsEpochBump(in SentBatch batch) =>
        batch.IsTransactional && _partitions.TryGetValue(batch.Partition, out var progress) && progress.IsSameProducer(batch)
        && progress.HasReusedSequence;

    /// <summary>Records the outcome of a batch, and returns the error code for its producer.</summary>
    /// <remarks>A batch in flight behind one that failed with a retriable error is out of order through no fault of the producer. It gets
    /// a retriable error too.</remarks>
    /// <param name="mayOvertakeRetries">The earlier batch may have failed on another connection, unseen by this one.</param>
    public ErrorCode End(in SentBatch batch, ErrorCode error, bool mayOvertakeRetries = false)
    {
        ref var progress = ref CollectionsMarshal.GetValueRefOrNullRef(_partitions, batch.Partition);
        if (Unsafe.IsNullRef(ref progress) || !progress.IsSameProducer(batch))
        {
            return error;
        }

        int? unwritten = error == ErrorCode.None ? null : Math.Min(progress.Unwritten ?? int.MaxValue, batch.Sequence);
        var isReused = error == ClientWorkarounds.ReusedSequenceError && batch.IsTransactional;
        progress = progress with { Unwritten = unwritten, HasReusedSequence = progress.HasReusedSequence || isReused };
        if (error == ErrorCode.OutOfOrderSequenceNumber && progress.LaterBatchesInFlight > 0 && batch.Sequence > progress.Retriable)
        {
            progress = progress with { LaterBatchesInFlight = progress.LaterBatchesInFlight - 1 };
            return ClientWorkarounds.BehindRetriableError;
        }

        if (error == ErrorCode.OutOfOrderSequenceNumber && mayOvertakeRetries && progress.Overtaking < InFlightMax)
        {
            progress = progress with { Overtaking = progress.Overtaking + 1 };
            return ClientWorkarounds.BehindRetriableError;
        }

        if (error == ErrorCode.None) progress = progress with { Overtaking = 0 };
        if (error != ErrorCode.None && error.IsRetriable())
        {
            progress = progress with { Retriable = batch.Sequence, LaterBatchesInFlight = InFlightMax - 1 };
        }
        else if (batch.Sequence >= progress.Retriable)
        {
            progress = progress with { LaterBatchesInFlight = 0 };
        }

        return error;
    }

    /// <param name="Unwritten">The base sequence of the earliest batch not known to be written. Null if all are written, or if the
    /// partition knows the producer and so detects gaps.</param>
    private readonly record struct Progress(long ProducerId, short ProducerEpoch, int? Unwritten)
    {
        /// <summary>First sequence number of the batch that arrived last.</summary>
        public int Last { get; init; }

        /// <summary>First sequence number of the last batch that failed with a retriable error.</summary>
        public int Retriable { get; init; }

        /// <summary>How many more batches may have been sent before the producer saw the last retriable error.</summary>
        public int LaterBatchesInFlight { get; init; }

        /// <summary>How many batches since the last written one were taken to have overtaken a retry.</summary>
        public int Overtaking { get; init; }

        public bool HasReusedSequence { get; init; }

        public bool IsSameProducer(in SentBatch batch) => batch.ProducerId == ProducerId && batch.ProducerEpoch == ProducerEpoch;
    }
}

/// <summary>A batch on its way to a partition.</summary>
/// <param name="ProducerId">−1 if the producer is not idempotent.</param>
internal readonly record struct SentBatch(TopicPartition Partition, long ProducerId, short ProducerEpoch, int Sequence)
{
    public bool IsTransactional { get; init; }

    /// <param name="records">Not checked yet.</param>
    public static SentBatch Of(TopicPartition partition, ReadOnlySpan<byte> records) =>
        BatchView.ReadHeader(records, records.Length, out var batch) == BatchError.None
        ? new SentBatch(partition, batch.ProducerId, batch.ProducerEpoch, batch.BaseSequence) { IsTransactional = batch.IsTransactional }
        : new SentBatch(partition, -1, -1, -1);
}
