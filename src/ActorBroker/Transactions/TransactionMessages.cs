using System.Collections.Immutable;
using ActorBroker.Messages;

namespace ActorBroker.Transactions;

/// <summary>Command about one transactional id, for the coordinator whose partition of <c>__transaction_state</c> holds it.</summary>
internal interface ITransactionCommand
{
    RequestId Id { get; }

    string TransactionalId { get; }
}

/// <summary>Command: InitProducerId for a transactional producer. Answered by <see cref="ProducerBegun"/>.</summary>
/// <param name="ProducerId">The producer's current ID, or −1.</param>
/// <param name="FreshProducerId">A newly allocated producer ID, or −1.</param>
internal sealed record BeginProducer(
    RequestId Id, string TransactionalId, TimeSpan Timeout, long ProducerId, short ProducerEpoch, long FreshProducerId = -1)
        : ITransactionCommand
{
    /// <summary>The requesting client, for the cluster's event history.</summary>
    public string ClientId { get; init; } = "";

    /// <summary>The requesting client's address and port.</summary>
    public string ClientHost { get; init; } = "";
}

/// <summary>Reply to <see cref="BeginProducer"/> and <see cref="FinishTransaction"/>: the producer ID and epoch to use next.</summary>
internal sealed record ProducerBegun(RequestId Id, TransactionError Error, long ProducerId = -1, short ProducerEpoch = -1) : IReply;

/// <summary>Command: the producer is about to write to these partitions. Answered by <see cref="TransactionResponded"/> once that is
/// stored.</summary>
internal sealed record AddToTransaction(
    RequestId Id, string TransactionalId, long ProducerId, short ProducerEpoch, ImmutableArray<TopicPartition> Partitions)
        : ITransactionCommand;

/// <summary>A reply that has only an error code.</summary>
internal sealed record TransactionResponded(RequestId Id, TransactionError Error) : IReply;

/// <summary>Command: commit or abort. Answered by <see cref="ProducerBegun"/> once the markers are written, or after a short
/// wait.</summary>
/// <param name="BumpsEpoch">Bumps the producer epoch (transaction protocol version 2).</param>
/// <param name="FreshProducerId">As for <see cref="BeginProducer"/>.</param>
internal sealed record FinishTransaction(
    RequestId Id, string TransactionalId, long ProducerId, short ProducerEpoch, bool IsCommitted, bool BumpsEpoch,
    long FreshProducerId = -1)
        : ITransactionCommand;

/// <summary>Command: describe a transactional ID. Answered by <see cref="TransactionDescribed"/>.</summary>
internal sealed record DescribeTransaction(RequestId Id, string TransactionalId) : ITransactionCommand;

/// <summary>Reply to <see cref="DescribeTransaction"/>.</summary>
/// <param name="StartedAt">Milliseconds since 1970, UTC; −1: none is open.</param>
internal sealed record TransactionDescribed(
    RequestId Id, TransactionError Error, TransactionStatus Status, TimeSpan Timeout, long StartedAt, long ProducerId, short ProducerEpoch,
    ImmutableArray<TopicPartition> Partitions) : IReply;

/// <summary>Command to <see cref="TransactionsActor"/>: list the transactional IDs on this node. Answered by
/// <see cref="TransactionsListed"/>.</summary>
internal sealed record ListTransactions(RequestId Id);

/// <summary>A transactional id in a list.</summary>
/// <param name="StartedAt">Milliseconds since 1970, UTC; −1: none is open.</param>
internal sealed record ListedTransaction(string TransactionalId, long ProducerId, TransactionStatus Status, long StartedAt);

/// <summary>Reply to <see cref="ListTransactions"/>.</summary>
internal sealed record TransactionsListed(RequestId Id, TransactionError Error, ImmutableArray<ListedTransaction> Transactions) : IReply;
