using ActorBroker.Groups;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>Describes groups that use the consumer protocol (KIP-848).</summary>
internal sealed class ConsumerGroupDescribeHandler() : RequestHandler<ConsumerGroupDescribeRequest>(ApiKey.ConsumerGroupDescribe)
{
    private const sbyte ClassicMemberType = 0;
    private const sbyte ConsumerMemberType = 1;

    protected override void Handle(PendingRequest request, ConsumerGroupDescribeRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly ConsumerGroupDescribeResponse _response = new();

        protected override IResponse Response => _response;

        private bool _includesOperations;

        public void Start(ConsumerGroupDescribeRequest body)
        {
            _includesOperations = body.IncludeAuthorizedOperations;
            foreach (var group in body.GroupIds)
            {
                var subRequest = _response.Groups.Count;
                _response.Groups.Add(new() { GroupId = group });
                SendSubRequest(subRequest, Request.Node.Groups, new DescribeConsumerGroup(Request.SubRequestId(subRequest), group));
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            var response = _response.Groups[subRequest];
            if (reply is not ConsumerGroupDescribed { Error: GroupError.None } described)
            {
                var error = (reply as ConsumerGroupDescribed)?.Error ?? (reply as GroupRefused)?.Error;
                response.ErrorCode = (short)(error ?? GroupError.CoordinatorNotAvailable).ToErrorCode();
                response.ErrorMessage = reply is ConsumerGroupDescribed
                    ? $"there is no group {response.GroupId} of the consumer protocol"
                    : null;
                return;
            }

            if (_includesOperations)
            {
                response.AuthorizedOperations = Request.Authentication.Permissions.OperationsOn(ResourceKind.Group, response.GroupId);
            }

            response.GroupState = described.State;
            response.GroupEpoch = described.Epoch;
            response.AssignmentEpoch = described.TargetEpoch;
            response.AssignorName = described.Assignor;
            response.Members.AddRange(described.Members.Select(member => new ConsumerGroupDescribeResponse.Member
            {
                MemberId = member.MemberId,
                InstanceId = member.Profile.InstanceId,
                RackId = member.Profile.RackId,
                MemberEpoch = member.Epoch,
                ClientId = member.Profile.ClientId,
                ClientHost = DescribeGroupsHandler.HostOf(member.Profile.ClientHost),
                MemberType = member.Profile.Classic is null ? ConsumerMemberType : ClassicMemberType,
                SubscribedTopicNames = [.. member.Profile.Subscription.Names],
                SubscribedTopicRegex = member.Profile.Subscription.Pattern ?? "",
                Assignment = ToAssignment(member.Assigned),
                TargetAssignment = ToAssignment(member.Target),
            }));
        }

        protected override void ApplyTimeout(int subRequest) =>
            _response.Groups[subRequest].ErrorCode = (short)ErrorCode.CoordinatorNotAvailable;

        /// <summary>Deleted topics have an empty name.</summary>
        private ConsumerGroupDescribeResponse.AssignmentData ToAssignment(PartitionSet partitions) => new()
        {
            TopicPartitions =
            [
                .. partitions.ByTopic().Select(topic => new ConsumerGroupDescribeResponse.TopicPartitionsData
                {
                    TopicId = topic.TopicId,
                    TopicName = Request.Node.Metadata.Current.Topic(topic.TopicId)?.Name ?? "",
                    Partitions = topic.Numbers,
                }),
            ],
        };
    }
}
