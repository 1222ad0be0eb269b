using System.Collections.Immutable;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Client.Producing;

/// <summary>The requests of one transactional ID to the transaction and group coordinators. Retriable errors are retried for up to
/// delivery-timeout.</summary>
/// <remarks>Source: KIP-98, KIP-360 and KIP-447; where the broker has it, KIP-890.</remarks>
internal sealed class TransactionRequests(AdminRequestClient brokers, ClusterAccess cluster, string id, ProducerSettings settings)
{
    private readonly Coordinator _coordinator = new(end => brokers.ConnectToTransactionCoordinatorAsync(id, end));
    private (string Group, Coordinator Coordinator)? _group;    // of the last offset commit

    /// <summary>Sends InitProducerId, which fences earlier producers and aborts their open transaction.</summary>
    /// <param name="former">This producer's previous ID and epoch, or null.</param>
    public Task<ProducerIdentity> BeginAsync(ProducerIdentity? former, CancellationToken ct)
    {
        var failure = $"Transactional id '{id}' cannot be used";
        var request = new InitProducerIdRequest
        {
            TransactionalId = id,
            TransactionTimeoutMs = (int)settings.TransactionTimeout.TotalMilliseconds,
            ProducerId = former?.Id ?? -1,
            ProducerEpoch = former?.Epoch ?? -1,
        };
        return TryAsync(failure, end => _coordinator.AskAsync(async broker =>
        {
            var response = await brokers.RequestAsync<InitProducerIdResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, failure, (ErrorCode)response.ErrorCode == ErrorCode.InvalidTransactionTimeout
                ? $"TransactionTimeout is {settings.TransactionTimeout}, and the broker allows less (its transaction.max.timeout.ms: 15 "
                    + "minutes, unless it was changed)"
                : null);
            return new ProducerIdentity(response.ProducerId, response.ProducerEpoch);
        }, end), ct);
    }

    /// <summary>Makes partitions part of the transaction, before they are written to.</summary>
    public Task AddToTransactionAsync(ProducerIdentity producer, IReadOnlyCollection<TopicPartition> partitions, CancellationToken ct)
    {
        var failure = $"{partitions.First()} cannot become part of the transaction of '{id}'";
        var request = new AddPartitionsToTxnRequest
        {
            V3AndBelowTransactionalId = id,
            V3AndBelowProducerId = producer.Id,
            V3AndBelowProducerEpoch = producer.Epoch,
            V3AndBelowTopics = partitions.ByTopic(
                partition => partition,
                partition => partition.Partition,
                (topic, numbers) => new AddPartitionsToTxnRequest.AddPartitionsToTxnTopic { Name = topic, Partitions = numbers }),
        };
        return TryAsync(failure, end => _coordinator.AskAsync(async broker =>
        {
            var response = await brokers.RequestAsync<AddPartitionsToTxnResponse>(broker, request, end).ConfigureAwait(false);
            var codes = response.ResultsByTopicV3AndBelow.SelectMany(topic => topic.ResultsByPartition)
                .Select(partition => partition.PartitionErrorCode);
            // OPERATION_NOT_ATTEMPTED marks the partitions that did not cause the failure, so it comes last.
            var error = codes.Where(code => code != 0).OrderBy(code => code == (short)ErrorCode.OperationNotAttempted).FirstOrDefault();
            KafkaErrors.ThrowIf(error, failure);
            return true;
        }, end), ct);
    }

    /// <summary>Adds a group's offsets to the transaction.</summary>
    /// <exception cref="GroupException">The member has been removed from the group.</exception>
    public Task CommitAsync(ProducerIdentity producer, GroupProgress progress, CancellationToken ct)
    {
        var (group, offsets) = (progress.GroupId, progress.Positions.OfCurrentTopics(cluster.View));
        var failure = $"Group '{group}' rejected the offsets of the transaction of '{id}'";
        var request = new TxnOffsetCommitRequest
        {
            TransactionalId = id,
            GroupId = group,
            ProducerId = producer.Id,
            ProducerEpoch = producer.Epoch,
            GenerationId = progress.Member.Generation,
            MemberId = progress.Member.MemberId,
            GroupInstanceId = progress.InstanceId.Length == 0 ? null : progress.InstanceId,
            Topics = TopicsOf(offsets),
        };
        var coordinator = _group is { } last && last.Group == group
            ? last.Coordinator
            : new Coordinator(end => brokers.ConnectToCoordinatorAsync(group, end));
        _group = (group, coordinator);
        return TryAsync(failure, end => coordinator.AskAsync(async broker =>
        {
            if (!broker.Versions.UsesTransactionV2(ApiKey.TxnOffsetCommit))
            {
                await AddToTransactionAsync(producer, group, end).ConfigureAwait(false);
            }

            var response = await brokers.RequestAsync<TxnOffsetCommitResponse>(broker, request, end).ConfigureAwait(false);
            var outcomes = response.Topics.ByPartition(topic => topic.Name, topic => topic.Partitions, each => each.PartitionIndex);
            short CodeOf(int index) => outcomes.GetValueOrDefault(offsets[index].Partition)?.ErrorCode ?? 0;
            if (await offsets.FindRefusedAsync(index => CodeOf(index).ToSessionError(), cluster, end).ConfigureAwait(false) is { } refused)
            {
                KafkaErrors.ThrowIf(CodeOf(refused), failure);
            }

            return true;
        }, end), ct);
    }

    /// <summary>Commits or aborts the transaction. Repeating the same outcome is harmless.</summary>
    /// <param name="isRepeated">Whether an earlier request was sent, and its response lost.</param>
    /// <returns>The producer's new ID and epoch; null if unchanged.</returns>
    /// <exception cref="ProducerFencedException">A newer producer has taken over, or a repeated commit was rejected although the first may
    /// have succeeded.</exception>
    public Task<ProducerIdentity?> EndAsync(ProducerIdentity producer, bool isCommitted, bool isRepeated, CancellationToken ct)
    {
        var failure = $"The transaction of '{id}' is not {(isCommitted ? "committed" : "aborted")}";
        var request =
            new EndTxnRequest { TransactionalId = id, ProducerId = producer.Id, ProducerEpoch = producer.Epoch, Committed = isCommitted };
        return TryAsync(failure, end => _coordinator.AskAsync(async broker =>
        {
            var wasSent = isRepeated;
            isRepeated = true;
            var response = await brokers.RequestAsync<EndTxnResponse>(broker, request, end).ConfigureAwait(false);
            if (wasSent && isCommitted
                && response.ErrorCode.ToSessionError() is SessionError.ProducerFenced or SessionError.InvalidProducerEpoch
                or SessionError.InvalidTransactionState or SessionError.TransactionAbortable or SessionError.UnknownTransactionalId)
            {
                throw new ProducerFencedException(
                    $"Whether the transaction was committed before is not known: a response was lost, and the next one was "
                        + $"{(ErrorCode)response.ErrorCode}.")
                { MayBeCommitted = true };
            }

            KafkaErrors.ThrowIf(response.ErrorCode, failure);
            return response.ProducerId < 0 ? null : new ProducerIdentity(response.ProducerId, response.ProducerEpoch);
        }, end), ct);
    }

    private static List<TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic> TopicsOf(ImmutableArray<GroupOffset> offsets)
    {
        var ids = offsets.TopicIds();
        return offsets.ByTopic(
            each => each.Partition,
            each => new TxnOffsetCommitRequest.TxnOffsetCommitRequestPartition
            {
                PartitionIndex = each.Partition.Partition,
                CommittedOffset = each.Offset.Value,
                CommittedMetadata = each.Metadata,
            },
            (topic, parts) =>
                new TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic { Name = topic, ReadTopicId = ids[topic], Partitions = parts });
    }

    private Task<bool> AddToTransactionAsync(ProducerIdentity producer, string group, CancellationToken end)
    {
        var request =
            new AddOffsetsToTxnRequest { TransactionalId = id, ProducerId = producer.Id, ProducerEpoch = producer.Epoch, GroupId = group };
        return _coordinator.AskAsync(async broker =>
        {
            var response = await brokers.RequestAsync<AddOffsetsToTxnResponse>(broker, request, end).ConfigureAwait(false);
            KafkaErrors.ThrowIf(response.ErrorCode, $"Group '{group}' cannot become part of the transaction of '{id}'");
            return true;
        }, end);
    }

    private Task<T> TryAsync<T>(string failure, Func<CancellationToken, Task<T>> steps, CancellationToken ct) =>
        brokers.RetryAsync(failure, steps, settings.DeliveryTimeout, ct);

    /// <summary>Caches the connection to a coordinator until a request fails.</summary>
    private sealed class Coordinator(Func<CancellationToken, Task<KafkaConnection>> find)
    {
        private KafkaConnection? _known;

        public async Task<T> AskAsync<T>(Func<KafkaConnection, Task<T>> request, CancellationToken end)
        {
            var broker = _known is { Ended.IsCompleted: false } known ? known : await find(end).ConfigureAwait(false);
            try
            {
                var response = await request(broker).ConfigureAwait(false);
                _known = broker;
                return response;
            }
            catch (BrokerException refused) when (refused.Error is not SessionError.ConcurrentTransactions)
            {
                _known = null;
                throw;
            }
        }
    }
}
