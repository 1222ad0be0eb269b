using ActorBroker.Groups;
using ActorBroker.History;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>Describes groups and their members.</summary>
internal sealed class DescribeGroupsHandler() : RequestHandler<DescribeGroupsRequest>(ApiKey.DescribeGroups)
{
    private const short FirstVersionWithNotFound = 6;

    /// <summary>A member's host in Kafka's form, which tools parse: <c>/10.0.0.7</c>.</summary>
    public static string HostOf(string endPoint) => endPoint.StartsWith('/') ? endPoint : $"/{EventTrail.AddressOf(endPoint)}";

    protected override void Handle(PendingRequest request, DescribeGroupsRequest body) => new Call(request).Start(body);

    private sealed class Call(PendingRequest request) : GatherCall(request)
    {
        private readonly DescribeGroupsResponse _response = new();

        protected override IResponse Response => _response;

        private bool _tellsOperations;

        public void Start(DescribeGroupsRequest body)
        {
            _tellsOperations = body.IncludeAuthorizedOperations;
            foreach (var group in body.Groups)
            {
                var part = _response.Groups.Count;
                _response.Groups.Add(new() { GroupId = group });
                Ask(part, Request.Node.Groups, new DescribeGroup(Request.Part(part), group));
            }

            AnswerWhenAllReplied();
        }

        protected override void Take(int part, IReply reply)
        {
            var answer = _response.Groups[part];
            if (reply is not GroupDescribed described)
            {
                answer.ErrorCode = (short)((reply as GroupRefused)?.Error ?? GroupError.CoordinatorNotAvailable).ToErrorCode();
                return;
            }

            if (_tellsOperations)
            {
                answer.AuthorizedOperations = Request.Login.Rights.OperationsOn(ResourceKind.Group, answer.GroupId);
            }

            if (described.State == nameof(GroupState.Dead) && Request.Header.Version >= FirstVersionWithNotFound)
            {
                (answer.ErrorCode, answer.ErrorMessage) = ((short)ErrorCode.GroupIdNotFound, $"group {answer.GroupId} does not exist");
            }

            answer.GroupState = described.State;
            answer.ProtocolType = described.ProtocolType;
            answer.ProtocolData = described.ProtocolName;
            foreach (var member in described.Members)
            {
                answer.Members.Add(new()
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.InstanceId,
                    ClientId = member.ClientId,
                    ClientHost = HostOf(member.ClientHost),
                    MemberMetadata = member.Metadata,
                    MemberAssignment = member.Assignment,
                });
            }
        }

        protected override void TimedOut(int part) => _response.Groups[part].ErrorCode = (short)ErrorCode.CoordinatorNotAvailable;
    }
}
