using System.Collections.Immutable;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Adds partitions to a producer's transaction. Kafka uses versions 4 and later only between brokers. This broker's nodes use
/// their own RPCs instead.</summary>
internal sealed class AddPartitionsToTxnHandler() : RequestHandler<AddPartitionsToTxnRequest>(ApiKey.AddPartitionsToTxn)
{
    private const short FirstVersionWithFenced = 2;

    protected override void Handle(PendingRequest request, AddPartitionsToTxnRequest body)
    {
        var image = request.Node.Metadata.Current;
        var partitions = body.V3AndBelowTopics.SelectMany(
            topic => topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition))).ToImmutableArray();
        if (partitions.Any(partition => image.Partition(partition) is null))
        {
            request.Reply(
                Respond(
                    body,
                    partition => image.Partition(partition) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.OperationNotAttempted));
            return;
        }

        new TransactionOperation<TransactionResponded>(
            request,
            _ => new AddToTransaction(
                request.SubRequestId(0), body.V3AndBelowTransactionalId, body.V3AndBelowProducerId, body.V3AndBelowProducerEpoch,
                partitions),
            _ => Respond(body, _ => ErrorCode.None),
            error => Respond(body, _ => error.ToErrorCode(request.Header.Version >= FirstVersionWithFenced))).Start();
    }

    private static AddPartitionsToTxnResponse Respond(AddPartitionsToTxnRequest body, Func<TopicPartition, ErrorCode> errorOf) => new()
    {
        ResultsByTopicV3AndBelow =
        [
            .. body.V3AndBelowTopics.Select(topic => new AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult
            {
                Name = topic.Name,
                ResultsByPartition =
                [
                    .. topic.Partitions.Select(partition => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult
                    {
                        PartitionIndex = partition,
                        PartitionErrorCode = (short)errorOf(new TopicPartition(topic.Name, partition)),
                    }),
                ],
            }),
        ],
    };
}
