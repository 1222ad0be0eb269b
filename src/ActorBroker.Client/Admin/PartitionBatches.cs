using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Reads and writes a partition's raw record batches, for bulk copies. For records, use <see cref="Consumer{TKey, TValue}"/> and
/// <see cref="Producer{TKey, TValue}"/>.</summary>
/// <remarks>Not thread-safe. Calls follow leader changes and retry until their timeout, then throw <see cref="BrokerException"/>.</remarks>
/// <param name="admin">Provides the connections. The caller disposes it.</param>
/// <param name="partition">It need not have a leader yet.</param>
internal sealed class PartitionBatches(BrokerAdmin admin, TopicPartition partition)
{
    private NodeId _leader = NodeId.None;
    private bool _isProducerKnown;

    public TopicPartition Partition => partition;

    /// <summary>Lets a consumer re-read records at the isolation level at which it first read them.</summary>
    internal IsolationLevel IsolationLevel { get; init; } = IsolationLevel.ReadCommitted;

    /// <summary>Lets a consumer re-read records from the topic in which it first read them. Empty reads by name.</summary>
    internal Guid TopicId { get; init; }

    /// <summary>Reads what a read_committed consumer would see: no markers, and no records of aborted or open transactions.</summary>
    /// <param name="from">Records before it are cut off the first batch.</param>
    /// <param name="bytesMax">A soft limit: a single batch may be larger.</param>
    /// <exception cref="OffsetOutOfRangeException">The offset is outside the log.</exception>
    public async Task<BatchSlice> ReadAsync(Offset from, int bytesMax, TimeSpan? timeout = null, CancellationToken ct = default) =>
        Visible(await FetchAsync(from, bytesMax, timeout: timeout, ct: ct).ConfigureAwait(false), from);

    /// <summary>Reads the batches as the broker sends them.</summary>
    /// <param name="delayedRecords">0 for an ordinary fetch. <see cref="LinkNames.WithDelayed"/> also returns the control batches that
    /// store delayed records, and <see cref="LinkNames.FromPending"/> in addition skips the part of the log in which no delayed record is
    /// still waiting for delivery.</param>
    internal Task<FetchResponse.PartitionData> FetchAsync(
        Offset from, int bytesMax, sbyte delayedRecords = 0, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var failure = $"Could not read {partition} from offset {from}";
        return AskLeaderAsync(failure, async (leader, end) =>
        {
            var response = await admin.Brokers.RequestAsync<FetchResponse>(leader, new FetchRequest
            {
                MaxBytes = bytesMax,
                DelayedRecords = delayedRecords,
                IsolationLevel = (sbyte)IsolationLevel,
                Topics =
                [
                    new()
                    {
                        Topic = partition.Topic,
                        TopicId = TopicId,
                        Partitions =
                            [new()
                            {
                                Partition = partition.Partition,
                                CurrentLeaderEpoch = -1,
                                FetchOffset = from.Value,
                                PartitionMaxBytes = bytesMax,
                            }],
                    },
                ],
            }, end, mayTakeLong: true).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure);
            if (response.Responses.Count == 0)
            {
                // Brokers respond like this to a client that has exceeded its quota (KIP-219).
                await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(0, response.ThrottleTimeMs)), admin.Options.Clock, end)
                    .ConfigureAwait(false);
                throw new BrokerException(SessionError.Overloaded, $"{failure}: this client exceeds its quota (consumer_byte_rate)");
            }

            var reply = response.Responses[0].Partitions[0];
            ThrowIf(reply.ErrorCode, failure, RemedyFor(reply));
            return reply;
        }, timeout, ct);
    }

    /// <summary>Appends batches of one idempotent producer in order. The broker deduplicates batches that are resent after a lost
    /// response.</summary>
    /// <param name="batches">One to <see cref="BatchesMax"/> batches with consecutive sequence numbers; see
    /// <see cref="BatchView.StampProducer"/>. They are pipelined, and must not change until the task completes.</param>
    /// <returns>Completes when all in-sync replicas have the batches. After an exception, any prefix of them may have been
    /// written.</returns>
    public async Task AppendAsync(IReadOnlyList<ReadOnlyMemory<byte>> batches, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(batches);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(batches.Count, BatchesMax);

        // A broker accepts any sequence from an unknown producer, so it could reject the first batch and accept the second. Send the
        // first alone.
        var first = _isProducerKnown ? 0 : Math.Min(1, batches.Count);
        if (first > 0)
        {
            await AppendTogetherAsync([batches[0]], timeout, ct).ConfigureAwait(false);
            _isProducerKnown = true;
        }

        if (batches.Count > first)
        {
            await AppendTogetherAsync([.. batches.Skip(first)], timeout, ct).ConfigureAwait(false);
        }
    }

    /// <summary>Number of recent batches per producer that a broker deduplicates.</summary>
    public const int BatchesMax = 5;

    private Task<int> AppendTogetherAsync(ReadOnlyMemory<byte>[] batches, TimeSpan? timeout, CancellationToken ct)
    {
        var failure = $"Could not write batches to {partition}";
        return AskLeaderAsync(failure, async (leader, end) =>
        {
            var responses = await admin.Brokers.RequestAsync(
                leader,
                broker => Task.WhenAll(
                    batches.Select(batch => broker.RequestAsync<ProduceResponse>(Request(batch, admin.ServerTimeoutMs(timeout))))), end,
                        mayTakeLong: true).ConfigureAwait(false);
            foreach (var response in responses.Select(response => response.Responses[0].PartitionResponses[0])
                .Where(response => response.ErrorCode != (short)ErrorCode.DuplicateSequenceNumber))
            {
                // The first error is the cause; the batches after it fail as out of order.
                ThrowIf(response.ErrorCode, failure, response.ErrorMessage);
            }

            return responses.Length;
        }, timeout, ct);
    }

    private ProduceRequest Request(ReadOnlyMemory<byte> batch, int timeoutMs) => new()
    {
        Acks = -1,
        TimeoutMs = timeoutMs,
        TopicData = [new() { Name = partition.Topic, PartitionData = [new() { Index = partition.Partition, Records = batch }] }],
    };

    internal Task<T> AskLeaderAsync<T>(
        string failure, Func<KafkaConnection, CancellationToken, Task<T>> ask, TimeSpan? timeout, CancellationToken ct) =>
        admin.Brokers.RetryAsync(failure, async end =>
        {
            try
            {
                if (_leader == NodeId.None)
                {
                    _leader = await FindLeaderAsync(failure, end).ConfigureAwait(false);
                }

                return await ask(await admin.Brokers.ConnectToNodeAsync(_leader, end).ConfigureAwait(false), end).ConfigureAwait(false);
            }
            catch (BrokerException)
            {
                _leader = NodeId.None;    // the leader may have changed, so look it up again
                throw;
            }
        }, timeout, ct);

    private async Task<NodeId> FindLeaderAsync(string failure, CancellationToken end)
    {
        var metadata = await admin.Brokers.MetadataAsync([partition.Topic], end).ConfigureAwait(false);
        var known = metadata.Topics[0].Partitions.Find(each => each.PartitionIndex == partition.Partition)
            ?? throw new UnknownTopicOrPartitionException($"{failure}: there is no partition {partition}.");
        return known.LeaderId >= 0
            ? new NodeId(known.LeaderId)
            : throw new BrokerException(SessionError.LeaderNotAvailable, $"{failure}: it has no leader now");
    }

    /// <summary>The partition is known to exist, so UNKNOWN_TOPIC_OR_PARTITION means stale metadata and is retriable.</summary>
    internal static void ThrowIf(short code, string failure, string? message = null) =>
        KafkaErrors.ThrowIf(
            code == (short)ErrorCode.UnknownTopicOrPartition ? (short)ErrorCode.LeaderNotAvailable : code, failure, message);

    /// <summary>Supplies the error message for a fetch that is not authorized, because a fetch response carries only an error
    /// code.</summary>
    internal static string? RemedyFor(FetchResponse.PartitionData response) =>
        response.ErrorCode == (short)ErrorCode.ClusterAuthorizationFailed
        ? "a copy includes pending delayed records, which needs DescribeConfigs on that cluster"
        : null;

    private BatchSlice Visible(FetchResponse.PartitionData response, Offset from)
    {
        var records = response.Records ?? default;
        var aborted = new AbortedTransactions(response.AbortedTransactions ?? []);
        var pieces = new List<ReadOnlyMemory<byte>>();
        var (at, pieceAt, next, hasInternal) = (0, 0, from, false);
        BatchError error;
        while ((error = BatchView.Read(records.Span[at..], int.MaxValue, out var batch)) == BatchError.None)
        {
            var isVisible = !aborted.IsAborted(batch) && !batch.IsControl && batch.RecordCount > 0 && batch.LastOffset >= from;
            if (!isVisible || batch.BaseOffset < from)
            {
                Add(records[pieceAt..at]);
                Add(isVisible ? PartOf(batch, from) : default);
                pieceAt = at + batch.SizeInBytes;
            }

            at += batch.SizeInBytes;
            next = Offset.Max(next, batch.NextOffset);
            hasInternal |= batch.IsInternalControl;
        }

        if (error != BatchError.Incomplete)
        {
            throw Damaged(next, error);
        }

        Add(records[pieceAt..at]);
        return new BatchSlice(pieces, next) { HasInternalBatches = hasInternal };

        void Add(ReadOnlyMemory<byte> piece)
        {
            if (!piece.IsEmpty)
            {
                pieces.Add(piece);
            }
        }
    }

    /// <summary>Rewrites a batch without the records before an offset, such as those removed by DeleteRecords.</summary>
    private ReadOnlyMemory<byte> PartOf(BatchView batch, Offset from)
    {
        var part = BatchWriter.Like(batch);
        part.BaseOffset = from;
        part.LastOffsetDelta = (int)(batch.LastOffset - from);
        part.BaseSequence = batch.BaseSequence < 0
            ? batch.BaseSequence
            : (int)((batch.BaseSequence + (from - batch.BaseOffset)) & int.MaxValue);
        using var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            if (records.Current.Offset >= from)
            {
                part.Add(records.Current);
            }
        }

        return records.Error != BatchError.None ? throw Damaged(batch.BaseOffset, records.Error)
            : part.Count == 0 ? default(ReadOnlyMemory<byte>)
            : part.ToArray();
    }

    private BrokerException Damaged(Offset at, BatchError error) =>
        new(SessionError.InvalidBatch, false,
            $"The batch of {partition} at offset {at} is damaged in the cluster, or of a format before Kafka 0.11 ({error}).");
}
