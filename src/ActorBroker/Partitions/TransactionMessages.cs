using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>The transaction that a batch belongs to, according to its producer.</summary>
/// <param name="TransactionalId">Determines the coordinator.</param>
/// <param name="MayJoin">The broker adds the partition to the transaction implicitly (transaction protocol version 2, KIP-890).</param>
internal sealed record BatchTransaction(string TransactionalId, long ProducerId, short ProducerEpoch, bool MayJoin);

/// <summary>Command from a coordinator: write a transaction marker. Answered by <see cref="Appended"/>, also for a duplicate, or by
/// <see cref="AppendRefused"/>.</summary>
/// <param name="Marker">The commit or abort control batch. It is not modified.</param>
/// <param name="CurrentEpoch">The only epoch in which it may be written; <see cref="LeaderEpoch.None"/>: in any.</param>
internal sealed record EndTransaction(RequestId Id, long ProducerId, ReadOnlyMemory<byte> Marker, LeaderEpoch CurrentEpoch)
    : IPartitionMessage;

/// <summary>Request from a partition: verify that the producer's transaction is open and includes the partition. Answered by
/// <see cref="TransactionChecked"/> within a few seconds.</summary>
internal sealed record CheckTransaction(TopicPartition Partition, BatchTransaction Transaction, LeaderEpoch Epoch);

/// <summary>Reply: the result of the verification.</summary>
/// <param name="Error">Null if the batches may be written.</param>
/// <param name="Epoch">The request's leader epoch.</param>
internal sealed record TransactionChecked(long ProducerId, short ProducerEpoch, AppendError? Error, LeaderEpoch Epoch);
