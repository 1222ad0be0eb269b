using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;
using Described = ActorBroker.Kafka.Messages.DescribeTopicPartitionsResponse;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Describes topics in pages, ordered by name, so that responses stay small (KIP-966).</summary>
internal sealed class DescribeTopicPartitionsHandler() : RequestHandler<DescribeTopicPartitionsRequest>(ApiKey.DescribeTopicPartitions)
{
    /// <summary>The maximum page size, like Kafka's <c>max.request.partition.size.limit</c>.</summary>
    private const int PartitionsMax = 2000;

    protected override void Handle(PendingRequest request, DescribeTopicPartitionsRequest body)
    {
        var image = request.Node.Metadata.Current;
        var replicas = new ReplicaLists(image);
        var response = new Described();
        var room = Math.Clamp(body.ResponsePartitionLimit, 1, PartitionsMax);
        var first = body.Cursor is { } cursor
            ? (Topic: cursor.TopicName, Partition: Math.Max(0, cursor.PartitionIndex))
            : (Topic: "", Partition: 0);
        var names = body.Topics.Count == 0
            ? image.Topics.Keys.Where(name => request.Authentication.Permissions.Allows(AccessOperation.Describe, ResourceKind.Topic, name))
            : body.Topics.Select(topic => topic.Name).Distinct();
        foreach (var name in names.Where(name => string.CompareOrdinal(name, first.Topic) >= 0).Order(StringComparer.Ordinal))
        {
            if (room == 0)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = 0 };
                break;
            }

            if (image.Topic(name) is not { } topic)
            {
                var error = TopicNames.Validate(name) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.InvalidTopicException;
                response.Topics.Add(new() { Name = name, ErrorCode = (short)error });
                continue;
            }

            // A topic that was recreated meanwhile may have fewer partitions.
            var from = name == first.Topic ? Math.Min(first.Partition, topic.Partitions.Length) : 0;
            var end = Math.Min(topic.Partitions.Length, from + room);
            room -= end - from;
            response.Topics.Add(new()
            {
                Name = name,
                TopicId = topic.Id,
                IsInternal = topic.IsInternal,
                TopicAuthorizedOperations = request.Authentication.Permissions.OperationsOn(ResourceKind.Topic, name),
                Partitions =
                    [.. topic.Partitions[from..end].Select(partition => Describe(request.Node, image, topic, partition, replicas))],
            });
            if (end < topic.Partitions.Length)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = end };
                break;
            }
        }

        request.Reply(response);
    }

    private static Described.DescribeTopicPartitionsResponsePartition Describe(
        NodeServices node, ClusterImage image, TopicImage topic, PartitionImage partition, ReplicaLists replicas)
    {
        var (leader, epoch) = CurrentLeaders.Of(node, image, topic, partition);
        var lists = replicas.Of(partition);
        return new()
        {
            ErrorCode = (short)(leader != NodeId.None ? ErrorCode.None : ErrorCode.LeaderNotAvailable),
            PartitionIndex = partition.Number,
            LeaderId = leader.Value,
            LeaderEpoch = epoch.Value,
            ReplicaNodes = Reassignment.Of(image, partition) is { } reassignment
                ? [.. lists.All.Union(reassignment.Adding.Select(adding => adding.Value))]
                : lists.All,
            IsrNodes = lists.InSync,
            OfflineReplicas = lists.Offline,
            EligibleLeaderReplicas = [],    // Raft can elect any replica with all committed records, so no list is kept
            LastKnownElr = [],
        };
    }
}
