using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Messages;
using ActorBroker.Replication;

namespace ActorBroker.Partitions;

/// <summary>Question to the node that coordinates a transactional id: <see cref="CheckTransaction"/>. Answered by <see cref="TransactionCheckAnswered"/>.</summary>
internal sealed record AskTransactionCheck(
    [property: JsonPropertyName("Call")] long Call,
    [property: JsonPropertyName("Partition")] TopicPartition Partition,
    [property: JsonPropertyName("TransactionalId")] string TransactionalId,
    [property: JsonPropertyName("ProducerId")] long ProducerId,
    [property: JsonPropertyName("ProducerEpoch")] short ProducerEpoch,
    [property: JsonPropertyName("MayJoin")] bool MayJoin) : INodeLetter;

/// <summary>Reply to <see cref="AskTransactionCheck"/>.</summary>
/// <param name="Error">Of the coordinator; 0: none.</param>
internal sealed record TransactionCheckAnswered(
    [property: JsonPropertyName("Call")] long Call,
    [property: JsonPropertyName("Error")] int Error) : INodeLetter;

/// <summary>Command to the node that leads these partitions: a producer's transaction is over there. Answered by <see cref="PartitionsTold"/>, as they are told; repeated until
/// all are.</summary>
/// <param name="Number">Higher for each transaction of the id.</param>
/// <param name="Marker">The control batch that says how it ended.</param>
internal sealed record TellPartitions(
    [property: JsonPropertyName("TransactionalId")] string TransactionalId,
    [property: JsonPropertyName("Number")] long Number,
    [property: JsonPropertyName("ProducerId")] long ProducerId,
    [property: JsonPropertyName("IsCommitted")] bool IsCommitted,
    [property: JsonPropertyName("Marker")] byte[] Marker,
    [property: JsonPropertyName("Partitions")] ImmutableArray<TopicPartition> Partitions) : INodeLetter;

/// <summary>Reply: these partitions know how the transaction ended, or are no more.</summary>
internal sealed record PartitionsTold(
    [property: JsonPropertyName("TransactionalId")] string TransactionalId,
    [property: JsonPropertyName("Number")] long Number,
    [property: JsonPropertyName("Partitions")] ImmutableArray<TopicPartition> Partitions) : INodeLetter;
