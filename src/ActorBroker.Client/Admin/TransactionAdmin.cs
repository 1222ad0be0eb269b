using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>Transaction operations of <see cref="BrokerAdmin"/> (KIP-664).</summary>
public static class TransactionAdmin
{
    /// <summary>Lists all transactional IDs by name. Fails if any broker does not respond, because the list would be incomplete.</summary>
    /// <param name="openFor">Only those whose transaction is open for longer; null: all.</param>
    public static Task<IReadOnlyList<TransactionSummary>> ListTransactionsAsync(
        this BrokerAdmin admin, TimeSpan? openFor = null, TimeSpan? timeout = null, CancellationToken ct = default) =>
        admin.Brokers.RetryAsync<IReadOnlyList<TransactionSummary>>("Could not list transactions", async end =>
    {
        var request = new ListTransactionsRequest { DurationFilter = openFor is { } time ? (long)time.TotalMilliseconds : -1 };
        var nodes = (await admin.Brokers.MetadataAsync([], end).ConfigureAwait(false)).Brokers;
        var found = await Task.WhenAll(nodes.Select(async node =>
        {
            var broker = await admin.Brokers.ConnectToNodeAsync(new NodeId(node.NodeId), end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<ListTransactionsResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, $"Could not list the transactions of node {node.NodeId}");
            return response.TransactionStates;
        })).ConfigureAwait(false);

        // Kafka also lists the finished transactions that began that long ago.
        return [.. found.SelectMany(transactions => transactions)
            .Where(transaction => openFor is null || transaction.TransactionState is not ("Empty" or "CompleteCommit" or "CompleteAbort"))
            .OrderBy(transaction => transaction.TransactionalId, StringComparer.Ordinal)
            .Select(
                transaction => new TransactionSummary(transaction.TransactionalId, transaction.ProducerId, transaction.TransactionState))];
    }, timeout, ct);

    /// <summary>Describes a transactional ID; null if it is unknown.</summary>
    public static Task<TransactionDescription?> DescribeTransactionAsync(
        this BrokerAdmin admin, string transactionalId, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var failure = $"Could not describe transactional id '{transactionalId}'";
        return admin.Brokers.RetryAsync(failure, async end =>
        {
            var broker = await admin.Brokers.ConnectToTransactionCoordinatorAsync(transactionalId, end).ConfigureAwait(false);
            var response = await admin.Brokers.RequestAsync<DescribeTransactionsResponse>(
                broker, new DescribeTransactionsRequest { TransactionalIds = [transactionalId] }, end).ConfigureAwait(false);
            var state = response.TransactionStates[0];
            if (state.ErrorCode == (short)ErrorCode.TransactionalIdNotFound) return null;
            KafkaErrors.ThrowIf(state.ErrorCode, failure);
            return new TransactionDescription(
                transactionalId,
                state.TransactionState,
                state.ProducerId,
                state.ProducerEpoch,
                TimeOf(state.TransactionStartTimeMs),
                TimeSpan.FromMilliseconds(state.TransactionTimeoutMs),
                [.. state.Topics.SelectMany(topic => topic.Partitions, (topic, partition) => new TopicPartition(topic.Topic, partition))]);
        }, timeout, ct);
    }

    /// <summary>Aborts any open transaction of a transactional ID, and fences its producer.</summary>
    public static Task AbortTransactionAsync(
        this BrokerAdmin admin, string transactionalId, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var failure = $"Could not abort the transaction of '{transactionalId}'";
        return admin.Brokers.RetryAsync(failure, async end =>
        {
            var broker = await admin.Brokers.ConnectToTransactionCoordinatorAsync(transactionalId, end).ConfigureAwait(false);
            var request = new InitProducerIdRequest { TransactionalId = transactionalId, TransactionTimeoutMs = 60_000 };
            var response = await admin.Brokers.RequestAsync<InitProducerIdResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure);
            return response;
        }, timeout, ct, isChange: true);
    }

    /// <summary>The idempotent and transactional producers that partitions know.</summary>
    public static async Task<IReadOnlyList<ActiveProducer>> ActiveProducersAsync(
        this BrokerAdmin admin, IReadOnlyCollection<TopicPartition> partitions, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        var found = await admin.AskLeadersAsync<IReadOnlyList<ActiveProducer>>(
            "Could not describe producers", partitions, async (broker, asked, end) =>
        {
            var request = new DescribeProducersRequest
            {
                Topics = asked.ByTopic(
                    partition => partition, partition => partition.Partition,
                    (topic, numbers) => new DescribeProducersRequest.TopicRequest { Name = topic, PartitionIndexes = numbers }),
            };
            var response = await admin.Brokers.RequestAsync<DescribeProducersResponse>(broker, request, end).ConfigureAwait(false);
            return response.Topics.SelectMany(
                topic => topic.Partitions, (topic, partition) => (new TopicPartition(topic.Name, partition.PartitionIndex), partition))
                .Select(each => (each.Item1, each.partition.ErrorCode, ProducersOf(each.Item1, each.partition)));
        }, timeout, ct).ConfigureAwait(false);
        return [.. found.Values.SelectMany(producers => producers).OrderBy(producer => producer.Partition.Topic, StringComparer.Ordinal)
            .ThenBy(producer => producer.Partition.Partition).ThenBy(producer => producer.ProducerId)];
    }

    /// <summary>Aborts a hanging transaction in one partition, bypassing the coordinator.</summary>
    public static Task AbortInPartitionAsync(
        this BrokerAdmin admin, ActiveProducer producer, TimeSpan? timeout = null, CancellationToken ct = default)
    {
        ArgumentNullException.ThrowIfNull(producer);
        var request = new WriteTxnMarkersRequest
        {
            Markers =
            [
                new()
                {
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = (short)producer.ProducerEpoch,
                    CoordinatorEpoch = -1,
                    Topics = [new() { Name = producer.Partition.Topic, PartitionIndexes = [producer.Partition.Partition] }],
                },
            ],
        };
        return admin.AskLeadersAsync<bool>(
            $"Could not abort the transaction of producer {producer.ProducerId}", [producer.Partition], async (broker, _, end) =>
        {
            var response = await admin.Brokers.RequestAsync<WriteTxnMarkersResponse>(broker, request, end).ConfigureAwait(false);
            return [(producer.Partition, response.Markers[0].Topics[0].Partitions[0].ErrorCode, true)];
        }, timeout, ct);
    }

    private static IReadOnlyList<ActiveProducer> ProducersOf(
        TopicPartition partition, DescribeProducersResponse.PartitionResponse response) =>
        [.. response.ActiveProducers.Select(producer => new ActiveProducer(
            partition, producer.ProducerId, producer.ProducerEpoch, TimeOf(producer.LastTimestamp),
            new Offset(producer.CurrentTxnStartOffset)))];

    private static DateTimeOffset? TimeOf(long milliseconds) =>
        milliseconds < 0 ? null : DateTimeOffset.FromUnixTimeMilliseconds(milliseconds);
}
