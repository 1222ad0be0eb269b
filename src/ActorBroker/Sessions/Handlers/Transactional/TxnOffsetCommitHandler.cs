using System.Collections.Immutable;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Handlers.ConsumerGroups;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Commits a group's offsets in a transaction. They take effect when it commits.</summary>
internal sealed class TxnOffsetCommitHandler() : RequestHandler<TxnOffsetCommitRequest>(ApiKey.TxnOffsetCommit)
{
    /// <summary>From this version on, the commit itself adds the group's offsets partition to the transaction (KIP-890).</summary>
    private const short FirstVersionWithImplicitPartitionAdd = 5;

    protected override void Handle(PendingRequest request, TxnOffsetCommitRequest body)
    {
        var now = request.Node.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var offsets = body.Topics.SelectMany(topic => topic.Partitions.Select(partition => (
            new TopicPartition(topic.Name, partition.PartitionIndex),
            new CommittedOffset(
                new Offset(partition.CommittedOffset), new LeaderEpoch(partition.CommittedLeaderEpoch), partition.CommittedMetadata ?? "",
                now, TopicId: topic.ReadTopicId)))).ToImmutableArray();
        new GroupOperation<OffsetsCommitted>(
            request,
            committed =>
            {
                request.CountCommit(body.GroupId, ClientPath.Transaction, offsets, committed.Outcomes);
                return Respond(body, committed.Outcomes);
            },
            error => Respond(body, [.. offsets.Select(_ => error)]))
            .Send(new CommitOffsets(request.SubRequestId(0), body.GroupId, body.GenerationId, body.MemberId, body.GroupInstanceId, offsets)
            {
                Transaction = new BatchTransaction(
                    body.TransactionalId, body.ProducerId, body.ProducerEpoch,
                    request.Header.Version >= FirstVersionWithImplicitPartitionAdd),
            });
    }

    private static TxnOffsetCommitResponse Respond(TxnOffsetCommitRequest body, ImmutableArray<GroupError> outcomes)
    {
        var next = 0;
        return new TxnOffsetCommitResponse
        {
            Topics =
            [
                .. body.Topics.Select(topic => new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic
                {
                    Name = topic.Name,
                    Partitions =
                    [
                        .. topic.Partitions.Select(partition => new TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition
                        {
                            PartitionIndex = partition.PartitionIndex,
                            ErrorCode = (short)outcomes[next++].ToErrorCode(),
                        }),
                    ],
                }),
            ],
        };
    }
}
