using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;

namespace ActorBroker.Sessions.Handlers.ConsumerGroups;

/// <summary>Deletes empty groups and their committed offsets.</summary>
internal sealed class DeleteGroupsHandler() : RequestHandler<DeleteGroupsRequest>(ApiKey.DeleteGroups)
{
    protected override void Handle(PendingRequest request, DeleteGroupsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly DeleteGroupsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(DeleteGroupsRequest body)
        {
            foreach (var group in body.GroupsNames)
            {
                var subRequest = _response.Results.Count;
                _response.Results.Add(new() { GroupId = group });
                SendSubRequest(subRequest, Request.Node.Groups, new DeleteGroup(Request.SubRequestId(subRequest), group));
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply) => _response.Results[subRequest].ErrorCode = (short)(reply switch
        {
            GroupResponded responded => responded.Error,
            GroupRefused refused => refused.Error,
            _ => GroupError.CoordinatorNotAvailable,
        }).ToErrorCode();

        protected override void ApplyTimeout(int subRequest) =>
            _response.Results[subRequest].ErrorCode = (short)ErrorCode.CoordinatorNotAvailable;
    }
}
