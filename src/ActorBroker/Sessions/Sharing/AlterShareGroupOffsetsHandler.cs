using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Handlers.ConsumerGroups;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Sets the start offsets of a share group without members, and discards the group's delivery state for those
/// partitions.</summary>
internal sealed class AlterShareGroupOffsetsHandler() : RequestHandler<AlterShareGroupOffsetsRequest>(ApiKey.AlterShareGroupOffsets)
{
    protected override void Handle(PendingRequest request, AlterShareGroupOffsetsRequest body)
    {
        var response = new AlterShareGroupOffsetsResponse();
        Dictionary<GroupPartition, long> offsets = [];
        foreach (var wanted in body.Topics)
        {
            var topic = request.Node.Metadata.Current.Topic(wanted.TopicName);
            response.Responses.Add(new() { TopicName = wanted.TopicName, TopicId = topic?.Id ?? Guid.Empty });
            foreach (var partition in wanted.Partitions)
            {
                var error = topic?.Partition(partition.PartitionIndex) is null ? ErrorCode.UnknownTopicOrPartition
                    : partition.StartOffset is < -1 or > ShareState.StartMax ? ErrorCode.InvalidRequest
                    : ErrorCode.None;
                response.Responses[^1].Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = (short)error });
                if (error == ErrorCode.None)
                {
                    offsets[new GroupPartition(topic!.Id, partition.PartitionIndex)] = partition.StartOffset;
                }
            }
        }

        new GroupOperation<GroupResponded>(request, _ => response, Refusal)
            .Send(new AlterShareOffsets(request.SubRequestId(0), body.GroupId, [.. offsets.Select(each => (each.Key, each.Value))]));
    }

    private static AlterShareGroupOffsetsResponse Refusal(GroupError error) =>
        new() { ErrorCode = (short)error.ToErrorCode(), ErrorMessage = ShareGroupErrors.MessageOf(error) };
}
