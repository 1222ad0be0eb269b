using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Lets an operator end a hanging transaction in individual partitions (KIP-664). Coordinators use peer RPCs instead.</summary>
internal sealed class WriteTxnMarkersHandler() : RequestHandler<WriteTxnMarkersRequest>(ApiKey.WriteTxnMarkers)
{
    protected override void Handle(PendingRequest request, WriteTxnMarkersRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly List<WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult> _responses = [];
        private readonly WriteTxnMarkersResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(WriteTxnMarkersRequest body)
        {
            foreach (var marker in body.Markers)
            {
                var markerResponse = new WriteTxnMarkersResponse.WritableTxnMarkerResult { ProducerId = marker.ProducerId };
                _response.Markers.Add(markerResponse);
                foreach (var topic in marker.Topics)
                {
                    var topicResponse = new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult { Name = topic.Name };
                    markerResponse.Topics.Add(topicResponse);
                    foreach (var index in topic.PartitionIndexes)
                    {
                        var response = new WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult { PartitionIndex = index };
                        topicResponse.Partitions.Add(response);
                        _responses.Add(response);
                        End(marker, new TopicPartition(topic.Name, index), response);
                    }
                }
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply is AppendRefused refused)
            {
                _responses[subRequest].ErrorCode = (short)refused.Error.ToErrorCode();
            }
        }

        protected override void ApplyTimeout(int subRequest) => _responses[subRequest].ErrorCode = (short)ErrorCode.RequestTimedOut;

        private void End(
            WriteTxnMarkersRequest.WritableTxnMarker marker, TopicPartition partition,
            WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult response)
        {
            if (marker.ProducerId < 0 || marker.ProducerEpoch < 0)
            {
                response.ErrorCode = (short)ErrorCode.InvalidRequest;
                Request.LogRejection($"{partition}: no producer has id {marker.ProducerId} and epoch {marker.ProducerEpoch}");
                return;
            }

            if (Request.Node.Partitions.FindLeader(partition) is not { IsOffline: false } route)
            {
                response.ErrorCode = (short)MissingRoute.ErrorFor(Request.Node, partition);
                return;
            }

            var now = Request.Node.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            var type = marker.TransactionResult ? ControlType.Commit : ControlType.Abort;
            var bytes = ControlRecord.EndMarker(type, marker.ProducerId, marker.ProducerEpoch, marker.CoordinatorEpoch, now);
            var subRequest = _responses.Count - 1;
            if (partition.Topic == TopicNames.ConsumerOffsets)
            {
                SendSubRequest(subRequest, Request.Node.Groups,
                    new EndGroupTransaction(
                        Request.SubRequestId(subRequest), partition.Partition, marker.ProducerId, marker.TransactionResult, bytes));
            }
            else
            {
                SendSubRequest(
                    subRequest, route.Actor,
                    new EndTransaction(Request.SubRequestId(subRequest), marker.ProducerId, bytes, LeaderEpoch.None));
            }
        }
    }
}
