using System.Collections.Immutable;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A transactional id in a list.</summary>
/// <param name="State">Kafka's name: Empty, Ongoing, PrepareCommit, PrepareAbort, CompleteCommit, CompleteAbort.</param>
public sealed record TransactionSummary(string TransactionalId, long ProducerId, string State);

/// <summary>The state of a transactional ID.</summary>
/// <param name="StartedAt">Null: no transaction is open.</param>
/// <param name="Timeout">The time after which an open transaction is aborted.</param>
/// <param name="Partitions">The partitions of the open transaction.</param>
public sealed record TransactionDescription(
    string TransactionalId, string State, long ProducerId, int ProducerEpoch, DateTimeOffset? StartedAt, TimeSpan Timeout,
    ImmutableArray<TopicPartition> Partitions);

/// <summary>A producer as a partition knows it.</summary>
/// <param name="LastWrite">Null: unknown.</param>
/// <param name="TransactionStart">First offset of its open transaction there; <see cref="Offset.None"/>: none is open.</param>
public sealed record ActiveProducer(
    TopicPartition Partition, long ProducerId, int ProducerEpoch, DateTimeOffset? LastWrite, Offset TransactionStart);
