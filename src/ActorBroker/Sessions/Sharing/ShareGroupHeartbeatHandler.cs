using ActorBroker.Groups;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Sessions.Handlers.ConsumerGroups;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Keeps a member in its share group, and returns its assignment.</summary>
internal sealed class ShareGroupHeartbeatHandler() : RequestHandler<ShareGroupHeartbeatRequest>(ApiKey.ShareGroupHeartbeat)
{
    private const int TopicsMax = 2000;

    protected override void Handle(PendingRequest request, ShareGroupHeartbeatRequest body)
    {
        if (FindProblem(body) is { } clientError)
        {
            request.LogRejection(clientError);
            request.Refuse(body, ErrorCode.InvalidRequest, clientError);
        }
        else
        {
            var topics = body.SubscribedTopicNames?.Where(name => name.Length <= TopicNames.LengthMax).Distinct();
            var beat = new ShareHeartbeat(
                request.SubRequestId(0), body.GroupId, body.MemberId, body.MemberEpoch, request.Header.ClientId ?? "", request.Client,
                body.RackId,
                topics is null ? null : [.. topics.Order(StringComparer.Ordinal)]);
            new ShareHeartbeatOperation(request, beat, responded => Response(body, responded), Refusal)
            {
                StartsAtEarliest = body.StartsAtEarliest,
            }.Start();
        }
    }

    private static string? FindProblem(ShareGroupHeartbeatRequest body) => body switch
    {
        { GroupId: "" } => "the group id is empty",
        { RackId: "" } => "the rack id is empty",
        { MemberId.Length: 0 or > ShareOperation.MemberIdLengthMax } =>
            $"the member id must have 1 to {ShareOperation.MemberIdLengthMax} characters",
        { MemberEpoch: < ShareHeartbeat.Leave } => $"there is no member epoch {body.MemberEpoch}",
        { MemberEpoch: ShareHeartbeat.Join, SubscribedTopicNames: null or [] } => "a joining member must subscribe to a topic",
        { SubscribedTopicNames.Count: > TopicsMax and var count } => $"the member subscribes to {count} topics; the limit is {TopicsMax}",
        _ => null,
    };

    private static ShareGroupHeartbeatResponse Refusal(GroupError error) =>
        new() { ErrorCode = (short)error.ToErrorCode(), ErrorMessage = ShareGroupErrors.MessageOf(error) };

    private static ShareGroupHeartbeatResponse Response(ShareGroupHeartbeatRequest body, ShareHeartbeatResponded responded) => new()
    {
        MemberId = body.MemberId,
        MemberEpoch = responded.Epoch,
        HeartbeatIntervalMs = responded.IntervalMs,
        Assignment = responded.Assigned is not { } assigned ? null : new()
        {
            TopicPartitions =
            [
                .. assigned.ByTopic().Select(topic =>
                    new ShareGroupHeartbeatResponse.TopicPartitionsData { TopicId = topic.TopicId, Partitions = topic.Numbers }),
            ],
        },
    };
}
