using System.Collections.Immutable;
using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>Commits a group's offsets.</summary>
internal sealed class OffsetCommitHandler() : RequestHandler<OffsetCommitRequest>(ApiKey.OffsetCommit)
{
    private const short FirstVersionWithGroupNotFound = 9;
    private const short FirstVersionWithTopicIds = 10;

    protected override void Handle(PendingRequest request, OffsetCommitRequest body)
    {
        if (request.Header.Version >= FirstVersionWithTopicIds)
        {
            foreach (var topic in body.Topics)
            {
                topic.Name = request.Node.Metadata.Current.Topic(topic.TopicId)?.Name ?? "";    // a name that no topic has
            }
        }

        var now = request.Node.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        var retentionMs = body.RetentionTimeMs;
        var expiresAt = retentionMs < 0 ? -1 : retentionMs > long.MaxValue - now ? long.MaxValue : now + retentionMs;
        var isMember = body.GenerationIdOrMemberEpoch >= 0;
        var offsets = body.Topics.SelectMany(topic => topic.Partitions, (topic, partition) =>
        {
            var (name, epoch) = (new TopicPartition(topic.Name, partition.PartitionIndex), new LeaderEpoch(partition.CommittedLeaderEpoch));
            var kept = isMember || IsCurrentEpoch(request.Node, name, epoch) ? epoch : LeaderEpoch.None;
            var metadata = partition.CommittedMetadata ?? "";
            return (name, new CommittedOffset(new(partition.CommittedOffset), kept, metadata, now, expiresAt, topic.TopicId));
        }).ToImmutableArray();
        new GroupOperation<OffsetsCommitted>(
            request,
            committed =>
            {
                request.CountCommit(body.GroupId, ClientPath.Kafka, offsets, committed.Outcomes);
                return Respond(body, committed.Outcomes);
            },
            error => Respond(body, [.. offsets.Select(_ => error)]))
            .Send(
                new CommitOffsets(
                    request.SubRequestId(0), body.GroupId, body.GenerationIdOrMemberEpoch, body.MemberId, body.GroupInstanceId, offsets)
                {
                    UnknownGroupError =
                        request.Header.Version >= FirstVersionWithGroupNotFound ? GroupError.GroupNotFound : GroupError.IllegalGeneration,
                });
    }

    /// <summary>A commit without membership comes from a consumer that uses assign(), or from a tool that copies another cluster's offsets.
    /// Another cluster's leader epoch would look like log truncation and rewind the consumer, so such a commit keeps its epoch only if that
    /// is the partition's current one.</summary>
    private static bool IsCurrentEpoch(NodeServices node, TopicPartition partition, LeaderEpoch epoch) =>
        epoch == (node.Partitions.Find(partition)?.Epoch ?? node.Metadata.Current.Partition(partition)?.Epoch);

    private static OffsetCommitResponse Respond(OffsetCommitRequest body, ImmutableArray<GroupError> outcomes)
    {
        var response = new OffsetCommitResponse();
        var next = 0;
        foreach (var topic in body.Topics)
        {
            response.Topics.Add(new()
            {
                Name = topic.Name,
                TopicId = topic.TopicId,
                Partitions = [.. topic.Partitions.Select(partition => new OffsetCommitResponse.OffsetCommitResponsePartition
                {
                    PartitionIndex = partition.PartitionIndex,
                    ErrorCode = (short)(outcomes[next++] is var outcome && outcome == GroupError.UnknownPartition && topic.Name.Length == 0
                        ? ErrorCode.UnknownTopicId
                        : outcome.ToErrorCode()),
                })],
            });
        }

        return response;
    }
}
