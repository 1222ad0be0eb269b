using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>A consumer-protocol heartbeat: the member reports its subscription and owned partitions, and receives its assignment
/// (KIP-848).</summary>
internal sealed class ConsumerGroupHeartbeatHandler() : RequestHandler<ConsumerGroupHeartbeatRequest>(ApiKey.ConsumerGroupHeartbeat)
{
    private const short FirstVersionWithOwnMemberId = 1;

    protected override void Handle(PendingRequest request, ConsumerGroupHeartbeatRequest body)
    {
        var software = request.ClientSoftware;
        if (FindProblem(body, request.Header.Version) is { } clientError)
        {
            var isIncomplete = body is { MemberEpoch: ConsumerHeartbeat.Join, RebalanceTimeoutMs: < 0 };
            Refuse(request, isIncomplete ? ClientWorkarounds.IncompleteJoinError(software) : ErrorCode.InvalidRequest, clientError);
            return;
        }

        if (body.SubscribedTopicRegex is { Length: > 0 } pattern && Re2Pattern.Read(pattern, out var error) is null)
        {
            Refuse(request, ErrorCode.InvalidRegularExpression, error!);
            return;
        }

        new GroupOperation<ConsumerHeartbeatResponded>(request, Respond, Refusal) { DelayOf = DelayOf }
            .Send(new ConsumerHeartbeat(
                request.SubRequestId(0),
                body.GroupId,
                body.MemberId,
                body.MemberEpoch,
                body.InstanceId,
                body.RackId,
                request.Header.ClientId ?? "",
                request.Client,
                body.RebalanceTimeoutMs >= 0 ? TimeSpan.FromMilliseconds(body.RebalanceTimeoutMs) : null,
                body.SubscribedTopicNames is { } names ? [.. names] : null,
                body.SubscribedTopicRegex,
                body.ServerAssignor,
                body.TopicPartitions is { } owned
                    ? PartitionSet.Of(
                        owned.SelectMany(topic => topic.Partitions.Select(partition => new GroupPartition(topic.TopicId, partition))))
                    : null)
            {
                EndsWithConnection = body.EndsWithConnection,
                Reader = request.Authentication.Permissions.Subject,
                MayTimeOutAtInterval = ClientWorkarounds.MayTimeOutAtHeartbeatInterval(software),
            });

        TimeSpan DelayOf(ConsumerHeartbeatResponded responded) =>
            responded.RevokesForSubscription ? ClientWorkarounds.RevocationDelay(software, responded.Interval) : TimeSpan.Zero;
    }

    private static ConsumerGroupHeartbeatResponse Refusal(GroupError error) => new() { ErrorCode = (short)error.ToErrorCode() };

    /// <returns>Why the request is invalid, or null.</returns>
    private static string? FindProblem(ConsumerGroupHeartbeatRequest body, short version) =>
        body.GroupId.Length == 0 ? "the group id is empty"
        : body.InstanceId?.Length == 0 ? "the instance id is empty"
        : body.RackId?.Length == 0 ? "the rack id is empty"
        : body.MemberId.Length == 0 && (version >= FirstVersionWithOwnMemberId || body.MemberEpoch != ConsumerHeartbeat.Join)
        ? "the member id is empty"
        : body.MemberEpoch switch
        {
            < ConsumerHeartbeat.LeaveTemporarily => $"there is no member epoch {body.MemberEpoch}",
            ConsumerHeartbeat.LeaveTemporarily when body.InstanceId is null =>
                "only a member with an instance id can leave for a while (member epoch -2)",
            ConsumerHeartbeat.Join when body.RebalanceTimeoutMs < 0 => "a joining member must send its rebalance timeout",
            ConsumerHeartbeat.Join when body.TopicPartitions is not { Count: 0 } => "a joining member must send an empty partition list",
            ConsumerHeartbeat.Join when body is { SubscribedTopicNames: null, SubscribedTopicRegex: null } =>
                "a joining member must send topic names or a pattern; either may be empty",
            _ => null,
        };

    private static void Refuse(PendingRequest request, ErrorCode code, string message)
    {
        request.LogRejection(message);
        request.Reply(new ConsumerGroupHeartbeatResponse { ErrorCode = (short)code, ErrorMessage = message });
    }

    private static ConsumerGroupHeartbeatResponse Respond(ConsumerHeartbeatResponded responded) => new()
    {
        ErrorCode = (short)responded.Error.ToErrorCode(),
        ErrorMessage = responded.Message,
        MemberId = responded.MemberId.Length > 0 ? responded.MemberId : null,
        MemberEpoch = responded.Epoch,
        HeartbeatIntervalMs = (int)responded.Interval.TotalMilliseconds,
        Assignment = responded.Assigned is not { } assigned ? null : new()
        {
            TopicPartitions =
            [
                .. assigned.ByTopic().Select(
                    topic =>
                        new ConsumerGroupHeartbeatResponse.TopicPartitionsData { TopicId = topic.TopicId, Partitions = topic.Numbers }),
            ],
        },
    };
}
