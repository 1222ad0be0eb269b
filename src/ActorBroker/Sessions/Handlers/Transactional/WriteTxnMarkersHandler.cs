using ActorBroker.Groups;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Topics;
using Result = ActorBroker.Kafka.Messages.WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Lets an operator end a hanging transaction in individual partitions (KIP-664). Coordinators use peer RPCs instead.</summary>
internal sealed class WriteTxnMarkersHandler() : RequestHandler<WriteTxnMarkersRequest>(ApiKey.WriteTxnMarkers)
{
    protected override void Handle(PendingRequest request, WriteTxnMarkersRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request)
        : PerPartitionOperation<Result>(request, static (result, error) => result.ErrorCode = error)
    {
        public void Start(WriteTxnMarkersRequest body) => Respond(new WriteTxnMarkersResponse
        {
            Markers = body.Markers.ConvertAll(marker => new WriteTxnMarkersResponse.WritableTxnMarkerResult
            {
                ProducerId = marker.ProducerId,
                Topics = marker.Topics.ConvertAll(topic => new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult
                {
                    Name = topic.Name,
                    Partitions = topic.PartitionIndexes.ConvertAll(index => End(marker, new(topic.Name, index))),
                }),
            }),
        });

        private Result End(WriteTxnMarkersRequest.WritableTxnMarker marker, TopicPartition name)
        {
            var result = new Result { PartitionIndex = name.Partition };
            if (marker.ProducerId < 0 || marker.ProducerEpoch < 0)
            {
                return Invalid(result, $"{name}: no producer has id {marker.ProducerId} and epoch {marker.ProducerEpoch}");
            }

            if (Request.Node.Partitions.FindLeader(name) is not { IsOffline: false } route) return NotServed(result, name);

            var now = Request.Node.Clock.GetUtcNow().ToUnixTimeMilliseconds();
            var type = marker.TransactionResult ? ControlType.Commit : ControlType.Abort;
            var bytes = ControlRecord.EndMarker(type, marker.ProducerId, marker.ProducerEpoch, marker.CoordinatorEpoch, now);
            return name.Topic == TopicNames.ConsumerOffsets
                ? Send(result, Request.Node.Groups,
                    id => new EndGroupTransaction(id, name.Partition, marker.ProducerId, marker.TransactionResult, bytes))
                : Send(result, route.Actor, id => new EndTransaction(id, marker.ProducerId, bytes, LeaderEpoch.None));
        }
    }
}
