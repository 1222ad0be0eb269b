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
        if (Mistake(body) is { } mistake)
        {
            request.TellRefusal(mistake);
            request.Refuse(body, ErrorCode.InvalidRequest, mistake);
        }
        else if (body.MemberEpoch != ShareHeartbeat.Join || !ShareGroupErrors.RefuseDuringUpgrade(request, body))
        {
            var topics = body.SubscribedTopicNames?.Where(name => name.Length <= TopicNames.LengthMax).Distinct();
            new GroupCall<ShareHeartbeatAnswered>(request, answered => Response(body, answered), Refusal).Send(new ShareHeartbeat(
                request.Part(0), body.GroupId, body.MemberId, body.MemberEpoch, request.Header.ClientId ?? "", request.Client, body.RackId,
                topics is null ? null : [.. topics.Order(StringComparer.Ordinal)]));
        }
    }

    private static string? Mistake(ShareGroupHeartbeatRequest body) => body switch
    {
        { GroupId: "" } => "the group id is empty",
        { RackId: "" } => "the rack id is empty",
        { MemberId.Length: 0 or > ShareCall.MemberIdLengthMax } => $"the member id must have 1 to {ShareCall.MemberIdLengthMax} characters",
        { MemberEpoch: < ShareHeartbeat.Leave } => $"there is no member epoch {body.MemberEpoch}",
        { MemberEpoch: ShareHeartbeat.Join, SubscribedTopicNames: null or [] } => "a joining member must subscribe to a topic",
        { SubscribedTopicNames.Count: > TopicsMax and var count } => $"the member subscribes to {count} topics; the limit is {TopicsMax}",
        _ => null,
    };

    private static ShareGroupHeartbeatResponse Refusal(GroupError error) =>
        new() { ErrorCode = (short)error.ToErrorCode(), ErrorMessage = ShareGroupErrors.MessageOf(error) };

    private static ShareGroupHeartbeatResponse Response(ShareGroupHeartbeatRequest body, ShareHeartbeatAnswered answered) => new()
    {
        MemberId = body.MemberId,
        MemberEpoch = answered.Epoch,
        HeartbeatIntervalMs = answered.IntervalMs,
        Assignment = answered.Assigned is not { } assigned ? null : new()
        {
            TopicPartitions =
            [
                .. assigned.ByTopic().Select(topic =>
                    new ShareGroupHeartbeatResponse.TopicPartitionsData { TopicId = topic.TopicId, Partitions = topic.Numbers }),
            ],
        },
    };
}
