using ActorBroker.Coordination;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using CoordinatorResult = ActorBroker.Kafka.Messages.FindCoordinatorResponse.Coordinator;

namespace ActorBroker.Sessions.Handlers.ClusterInfo;

/// <summary>Finds the coordinator of a group or transactional ID. The first request creates the internal topic.</summary>
internal sealed class FindCoordinatorHandler() : RequestHandler<FindCoordinatorRequest>(ApiKey.FindCoordinator)
{
    private const short FirstVersionWithManyKeys = 4;
    private const sbyte Group = 0;
    private const sbyte Transaction = 1;

    /// <summary>Kafka's message for success up to version 3.</summary>
    private const string NoError = "NONE";

    protected override void Handle(PendingRequest request, FindCoordinatorRequest body) => new Call(request, body).Start();

    private sealed class Call(PendingRequest request, FindCoordinatorRequest body) : GatherCall(request)
    {
        private readonly FindCoordinatorResponse _response = new();

        /// <summary>One for each key.</summary>
        private readonly List<CoordinatorResult> _responses = [];

        protected override IResponse Response => _response;

        private bool HasManyKeys => Request.Header.Version >= FirstVersionWithManyKeys;

        public void Start()
        {
            foreach (var key in HasManyKeys ? body.CoordinatorKeys : [body.Key])
            {
                var part = _responses.Count;
                _responses.Add(new CoordinatorResult { Key = key, Host = "" });
                if (body.KeyType is not (Group or Transaction))
                {
                    Request.LogRejection($"{key}: there are no coordinators of kind {body.KeyType}");
                    Refuse(part, ErrorCode.InvalidRequest, "this broker coordinates groups and transactions");
                }
                else if (key.Length == 0 && body.KeyType == Transaction)
                {
                    Refuse(part, ErrorCode.InvalidRequest, "the transactional id is empty");
                }
                else
                {
                    Ask(part, body.KeyType == Group
                        ? Request.Node.Groups
                        : Request.Node.Transactions, new PrepareCoordinator(Request.Part(part), key));
                }
            }

            RespondWhenAllReplied();
        }

        protected override void Take(int part, IReply reply)
        {
            if (reply is CoordinatorReady ready
                && Request.Node.Metadata.Current.Nodes.GetValueOrDefault(ready.Coordinator) is { IsOnline: true } node)
            {
                (_responses[part].NodeId, _responses[part].Host, _responses[part].Port) = (node.Id.Value, node.Host, node.Port);
            }
            else
            {
                Refuse(
                    part, ErrorCode.CoordinatorNotAvailable,
                    reply is CoordinatorMissing missing ? missing.Reason : "the coordinator's node has just gone");
            }
        }

        protected override void TimedOut(int part) => Refuse(part, ErrorCode.CoordinatorNotAvailable, "the offsets topic is not ready yet");

        protected override void Finish()
        {
            if (HasManyKeys)
            {
                _response.Coordinators = _responses;
            }
            else
            {
                var only = _responses[0];
                (_response.ErrorCode, _response.ErrorMessage) = (only.ErrorCode, only.ErrorCode == 0 ? NoError : only.ErrorMessage);
                (_response.NodeId, _response.Host, _response.Port) = (only.NodeId, only.Host, only.Port);
            }

            base.Finish();
        }

        private void Refuse(int part, ErrorCode error, string message)
        {
            var response = _responses[part];
            (response.ErrorCode, response.ErrorMessage) = ((short)error, message);
            (response.NodeId, response.Host, response.Port) = (NodeId.None.Value, "", -1);
        }
    }
}
