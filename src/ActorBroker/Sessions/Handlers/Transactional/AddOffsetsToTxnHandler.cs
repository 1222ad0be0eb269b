using ActorBroker.Coordination;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Topics;
using ActorBroker.Transactions;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Adds a group's partition of the offsets topic to a transaction, before the producer commits offsets in it.</summary>
internal sealed class AddOffsetsToTxnHandler() : RequestHandler<AddOffsetsToTxnRequest>(ApiKey.AddOffsetsToTxn)
{
    private const short FirstVersionWithFenced = 2;

    protected override void Handle(PendingRequest request, AddOffsetsToTxnRequest body)
    {
        if (request.Node.Metadata.Current.Topic(TopicNames.ConsumerOffsets) is not { } topic)
        {
            request.Reply(Respond(ErrorCode.CoordinatorNotAvailable));    // FindCoordinator creates the topic
            return;
        }

        var partition = new TopicPartition(topic.Name, CoordinatorsActor.PartitionFor(body.GroupId, topic.Partitions.Length));
        new TransactionOperation<TransactionResponded>(
            request,
            _ => new AddToTransaction(request.SubRequestId(0), body.TransactionalId, body.ProducerId, body.ProducerEpoch, [partition]),
            _ => Respond(ErrorCode.None),
            error => Respond(error.ToErrorCode(request.Header.Version >= FirstVersionWithFenced))).Start();
    }

    private static AddOffsetsToTxnResponse Respond(ErrorCode error) => new() { ErrorCode = (short)error };
}
