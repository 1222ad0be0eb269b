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

    protected override void Handle(PendingRequest request, ConsumerGroupDescribeRequest body) => new Call(request).Start(body);

    private sealed class Call(PendingRequest request) : GatherCall(request)
    {
        private readonly ConsumerGroupDescribeResponse _response = new();

        protected override IResponse Response => _response;

        private bool _tellsOperations;

        public void Start(ConsumerGroupDescribeRequest body)
        {
            _tellsOperations = body.IncludeAuthorizedOperations;
            foreach (var group in body.GroupIds)
            {
                var part = _response.Groups.Count;
                _response.Groups.Add(new() { GroupId = group });
                Ask(part, Request.Node.Groups, new DescribeConsumerGroup(Request.Part(part), group));
            }

            AnswerWhenAllReplied();
        }

        protected override void Take(int part, IReply reply)
        {
            var answer = _response.Groups[part];
            if (reply is not ConsumerGroupDescribed { Error: GroupError.None } described)
            {
                var error = (reply as ConsumerGroupDescribed)?.Error ?? (reply as GroupRefused)?.Error;
                answer.ErrorCode = (short)(error ?? GroupError.CoordinatorNotAvailable).ToErrorCode();
                answer.ErrorMessage = reply is ConsumerGroupDescribed ? $"there is no group {answer.GroupId} of the consumer protocol" : null;
                return;
            }

            if (_tellsOperations)
            {
                answer.AuthorizedOperations = Request.Login.Rights.OperationsOn(ResourceKind.Group, answer.GroupId);
            }

            answer.GroupState = described.State;
            answer.GroupEpoch = described.Epoch;
            answer.AssignmentEpoch = described.TargetEpoch;
            answer.AssignorName = described.Assignor;
            answer.Members.AddRange(described.Members.Select(member => new ConsumerGroupDescribeResponse.Member
            {
                MemberId = member.MemberId,
                InstanceId = member.Profile.InstanceId,
                RackId = member.Profile.RackId,
                MemberEpoch = member.Epoch,
                ClientId = member.Profile.ClientId,
                ClientHost = DescribeGroupsHandler.HostOf(member.Profile.ClientHost),
                MemberType = member.Profile.Classic is null ? ConsumerMemberType : ClassicMemberType,
                SubscribedTopicNames = [.. member.Profile.Subscription.Names],
                SubscribedTopicRegex = member.Profile.Subscription.Pattern,
                Assignment = Told(member.Assigned),
                TargetAssignment = Told(member.Target),
            }));
        }

        protected override void TimedOut(int part) => _response.Groups[part].ErrorCode = (short)ErrorCode.CoordinatorNotAvailable;

        /// <summary>Deleted topics have an empty name.</summary>
        private ConsumerGroupDescribeResponse.AssignmentData Told(PartitionSet partitions) => new()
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
