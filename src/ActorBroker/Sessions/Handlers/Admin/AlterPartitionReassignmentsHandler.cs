using ActorBroker.Controller;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using PartitionResult = ActorBroker.Kafka.Messages.AlterPartitionReassignmentsResponse.ReassignablePartitionResponse;

namespace ActorBroker.Sessions.Handlers.Admin;

/// <summary>Starts or cancels partition reassignments (KIP-455). Responds once they are accepted, not when they complete.</summary>
internal sealed class AlterPartitionReassignmentsHandler()
    : RequestHandler<AlterPartitionReassignmentsRequest>(ApiKey.AlterPartitionReassignments)
{
    protected override void Handle(PendingRequest request, AlterPartitionReassignmentsRequest body) => new Call(request).Start(body);

    private sealed class Call(PendingRequest request) : GatherCall(request)
    {
        private readonly AlterPartitionReassignmentsResponse _response = new();

        /// <summary>One for each target of the command, in its order.</summary>
        private readonly List<PartitionResult> _submitted = [];

        protected override IResponse Response => _response;

        /// <summary>One command for all partitions: the controller decides on them together.</summary>
        public void Start(AlterPartitionReassignmentsRequest body)
        {
            UseTimeout(body.TimeoutMs);
            var targets = new Dictionary<TopicPartition, PartitionTarget>();
            foreach (var topic in body.Topics)
            {
                var responses = new AlterPartitionReassignmentsResponse.ReassignableTopicResponse { Name = topic.Name };
                _response.Responses.Add(responses);
                foreach (var partition in topic.Partitions)
                {
                    var response = new PartitionResult { PartitionIndex = partition.PartitionIndex };
                    responses.Partitions.Add(response);
                    var name = new TopicPartition(topic.Name, partition.PartitionIndex);
                    if (partition.Replicas is { Count: 0 })
                    {
                        // An empty list is not "cancel": that is null.
                        Refuse(
                            response, ErrorCode.InvalidReplicaAssignment, $"{name}: a partition needs at least one replica",
                            isMistake: true);
                    }
                    else if (!targets.TryAdd(
                        name, new PartitionTarget(name, [.. (partition.Replicas ?? []).Select(node => new NodeId(node))])))
                    {
                        Refuse(response, ErrorCode.InvalidRequest, $"{name} is named twice", isMistake: true);
                    }
                    else
                    {
                        _submitted.Add(response);
                    }
                }
            }

            if (_submitted.Count > 0)
            {
                Ask(0, Request.Node.Metadata.Controller, new MovePartitions(Request.Part(0), [.. targets.Values]));
            }

            RespondWhenAllReplied();
        }

        protected override void Take(int part, IReply reply)
        {
            if (reply is MovesPlanned planned)
            {
                Check.That(planned.Refusals.Length == _submitted.Count);
                for (var i = 0; i < _submitted.Count; i++)
                {
                    if (planned.Refusals[i] is { } refusal)
                    {
                        Refuse(_submitted[i], refusal.Error.ToErrorCode(), refusal.Message, refusal.Error.IsMistake());
                    }
                }
            }
            else if (reply is ControllerRefused refused)
            {
                RefuseAll(refused.Error.ToErrorCode(), refused.Message);
            }
        }

        protected override void TimedOut(int part) => RefuseAll(ErrorCode.RequestTimedOut, ControllerCall.NoResponse);

        private void RefuseAll(ErrorCode error, string message)
        {
            _response.ErrorCode = (short)error;
            _response.ErrorMessage = message;
            _submitted.ForEach(response => Refuse(response, error, message, isMistake: false));    // GatherCall has already logged it
        }

        private void Refuse(PartitionResult response, ErrorCode error, string message, bool isMistake)
        {
            if (isMistake)
            {
                Request.LogRejection(message);
            }

            response.ErrorCode = (short)error;
            response.ErrorMessage = message;
        }
    }
}
