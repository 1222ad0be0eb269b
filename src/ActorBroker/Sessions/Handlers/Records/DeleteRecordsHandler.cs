using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Deletes the records before an offset (KIP-107).</summary>
internal sealed class DeleteRecordsHandler() : RequestHandler<DeleteRecordsRequest>(ApiKey.DeleteRecords)
{
    protected override void Handle(PendingRequest request, DeleteRecordsRequest body)
    {
        // An extension field that turns the request into a repair of damaged records.
        if (body.Repair >= 0)
        {
            new RepairOperation(request).Start(body);
        }
        else if (body.Erase is not null || body.CheckErasure is not null)
        {
            new ErasureOperation(request).Start(body);
        }
        else
        {
            new Operation(request).Start(body);
        }
    }

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly List<DeleteRecordsResponse.DeleteRecordsPartitionResult> _responses = [];
        private readonly Dictionary<int, (Guid TopicId, long Offset)> _requested = [];
        private readonly DeleteRecordsResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(DeleteRecordsRequest body)
        {
            foreach (var topic in body.Topics)
            {
                var topicResponse = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = topic.Name };
                _response.Topics.Add(topicResponse);
                foreach (var partition in topic.Partitions)
                {
                    var response = new DeleteRecordsResponse.DeleteRecordsPartitionResult
                    {
                        PartitionIndex = partition.PartitionIndex,
                        LowWatermark = -1,
                    };
                    topicResponse.Partitions.Add(response);
                    _responses.Add(response);
                    var name = new TopicPartition(topic.Name, partition.PartitionIndex);
                    if (TopicNames.IsInternal(topic.Name))
                    {
                        response.ErrorCode = (short)ErrorCode.InvalidTopicException;
                        Request.LogRejection($"{topic.Name} is an internal topic");
                    }
                    else if (Request.Node.Partitions.FindLeader(name) is { IsOffline: false } route)
                    {
                        if (route.Settings.Link.WhyReadOnly(topic.Name) is { } readOnly)
                        {
                            response.ErrorCode = (short)route.Settings.Link.WriteError;
                            Request.LogRejection(readOnly);
                            continue;
                        }

                        if (route.Settings.CleanupPolicy == CleanupPolicy.Compact)
                        {
                            response.ErrorCode = (short)ErrorCode.PolicyViolation;
                            Request.LogRejection($"{topic.Name} keeps the last record of each key: its cleanup.policy has no delete");
                            continue;
                        }

                        var subRequest = _responses.Count - 1;
                        _requested[subRequest] = (route.TopicId, partition.Offset);
                        SendSubRequest(
                            subRequest, route.Actor, new DeleteRecords(Request.SubRequestId(subRequest), new Offset(partition.Offset)));
                    }
                    else
                    {
                        response.ErrorCode = (short)MissingRoute.ErrorFor(Request.Node, name);
                    }
                }
            }

            var limitMs = Request.Node.Settings.RequestTimeout.TotalMilliseconds;
            RespondWhenAllReplied(TimeSpan.FromMilliseconds(body.TimeoutMs > 0 ? Math.Min(body.TimeoutMs, limitMs) : limitMs));
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            subRequest %= _responses.Count;
            if (reply is ControllerRefused)
            {
                ApplyTimeout(subRequest);    // the client repeats the request
            }
            else if (reply is RecordsDeleted deleted)
            {
                _responses[subRequest].LowWatermark = deleted.LogStart.Value;
                TrimTrash(subRequest);
            }
            else if (reply is FetchRefused refused)
            {
                _responses[subRequest].ErrorCode = (short)refused.Error.ToErrorCode();
            }
        }

        protected override void ApplyTimeout(int subRequest) =>
            _responses[subRequest % _responses.Count].ErrorCode = (short)ErrorCode.RequestTimedOut;

        /// <summary>A deleted record never returns, not even from the trash. These sub-requests are numbered after the others.</summary>
        private void TrimTrash(int index)
        {
            var ((topicId, offset), response, subRequest) = (_requested[index], _responses[index], _responses.Count + index);
            if (Request.Node.Metadata.Current.Trash.ContainsKey(topicId))
            {
                var start = offset < 0 ? response.LowWatermark : Math.Min(offset, response.LowWatermark);
                var command = new ChangeTrash(Request.SubRequestId(subRequest), Trimmed: new(topicId, response.PartitionIndex, start));
                SendSubRequest(subRequest, Request.Node.Metadata.Controller, command);
            }
        }
    }
}
