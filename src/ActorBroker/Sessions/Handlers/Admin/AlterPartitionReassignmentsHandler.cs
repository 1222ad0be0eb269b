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
    protected override void Handle(PendingRequest request, AlterPartitionReassignmentsRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly AlterPartitionReassignmentsResponse _response = new();

        /// <summary>The result of each partition in the <c>MovePartitions</c> command, in the command's order.</summary>
        private readonly List<PartitionResult> _submitted = [];

        protected override IResponse Response => _response;

        /// <summary>One command for all partitions: the controller decides on them together.</summary>
        public void Start(AlterPartitionReassignmentsRequest body)
        {
            UseTimeout(body.TimeoutMs);
            _response.AllowReplicationFactorChange = body.AllowReplicationFactorChange;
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
                        // Only a null list cancels a reassignment. An empty list is invalid.
                        Refuse(
                            response, ErrorCode.InvalidReplicaAssignment, $"{name}: a partition needs at least one replica",
                            isClientError: true);
                    }
                    else if (!body.AllowReplicationFactorChange && partition.Replicas is { } replicas
                        && CheckReplicationFactor(name, replicas.Count) is var (error, message))
                    {
                        Refuse(response, error, message, isClientError: true);
                    }
                    else if (!targets.TryAdd(
                        name, new PartitionTarget(name, [.. (partition.Replicas ?? []).Select(node => new NodeId(node))])))
                    {
                        Refuse(response, ErrorCode.InvalidRequest, $"{name} is named twice", isClientError: true);
                    }
                    else
                    {
                        _submitted.Add(response);
                    }
                }
            }

            if (_submitted.Count > 0)
            {
                SendSubRequest(0, Request.Node.Metadata.Controller, new MovePartitions(Request.SubRequestId(0), [.. targets.Values]));
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply is MovesPlanned planned)
            {
                Check.That(planned.Refusals.Length == _submitted.Count);
                for (var i = 0; i < _submitted.Count; i++)
                {
                    if (planned.Refusals[i] is { } refusal)
                    {
                        Refuse(_submitted[i], refusal.Error.ToErrorCode(), refusal.Message, refusal.Error.IsClientError());
                    }
                }
            }
            else if (reply is ControllerRefused refused)
            {
                RefuseAll(refused.Error.ToErrorCode(), refused.Message);
            }
        }

        protected override void ApplyTimeout(int subRequest) => RefuseAll(ErrorCode.RequestTimedOut, ControllerOperation.NoResponse);

        /// <summary>KIP-860. During a reassignment, its target counts.</summary>
        private (ErrorCode Error, string Message)? CheckReplicationFactor(TopicPartition name, int wanted)
        {
            if (Request.Node.Metadata.Current.WithHidden.Partition(name) is not { } partition)
            {
                return (ErrorCode.UnknownTopicOrPartition, $"There is no partition {name}.");
            }

            var factor = partition.TargetReplicaCount;
            return factor == wanted ? null : (ErrorCode.InvalidReplicationFactor,
                $"{name}: the replication factor would change from {factor} to {wanted}; keep it, or allow the change in the request");
        }

        private void RefuseAll(ErrorCode error, string message)
        {
            _response.ErrorCode = (short)error;
            _response.ErrorMessage = message;
            // The base class logs the controller's refusal, so it is not logged again for each partition.
            _submitted.ForEach(response => Refuse(response, error, message, isClientError: false));
        }

        private void Refuse(PartitionResult response, ErrorCode error, string message, bool isClientError)
        {
            if (isClientError)
            {
                Request.LogRejection(message);
            }

            response.ErrorCode = (short)error;
            response.ErrorMessage = message;
        }
    }
}
