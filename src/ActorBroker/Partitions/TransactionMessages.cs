using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Partitions;

/// <summary>The transaction that a batch belongs to, as its producer says.</summary>
/// <param name="TransactionalId">Who coordinates it follows from this.</param>
/// <param name="MayJoin">The producer leaves it to the broker to add the partition to the transaction (version 2 of the protocol, KIP-890).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record BatchTransaction(string TransactionalId, long ProducerId, short ProducerEpoch, bool MayJoin);

/// <summary>Command of a coordinator: the producer's transaction is over in this partition. Answered by <see cref="Appended"/>, also when it has been before, or by
/// <see cref="AppendRefused"/>.</summary>
/// <param name="Marker">The control batch that says how it ended. Not changed.</param>
/// <param name="CurrentEpoch">The only epoch in which it may be written; <see cref="LeaderEpoch.None"/>: in any.</param>
internal sealed record EndTransaction(RequestId Id, long ProducerId, ReadOnlyMemory<byte> Marker, LeaderEpoch CurrentEpoch) : IPartitionMessage;

/// <summary>Question of a partition that has no open transaction of this producer: is there one, and does the partition belong to it? Answered by
/// <see cref="TransactionChecked"/>, in some seconds at the latest.</summary>
internal sealed record CheckTransaction(TopicPartition Partition, BatchTransaction Transaction, LeaderEpoch Epoch);

/// <summary>Reply: the batches may be written, or why not.</summary>
/// <param name="Error">Null: they may.</param>
/// <param name="Epoch">The request's leader epoch.</param>
internal sealed record TransactionChecked(long ProducerId, short ProducerEpoch, AppendError? Error, LeaderEpoch Epoch);
