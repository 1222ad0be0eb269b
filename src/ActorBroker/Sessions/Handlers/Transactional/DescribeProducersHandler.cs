using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Lists each partition's active producers and their open transactions (KIP-664).</summary>
internal sealed class DescribeProducersHandler() : RequestHandler<DescribeProducersRequest>(ApiKey.DescribeProducers)
{
    protected override void Handle(PendingRequest request, DescribeProducersRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request) : ScatterGatherOperation(request)
    {
        private readonly List<DescribeProducersResponse.PartitionResponse> _responses = [];
        private readonly DescribeProducersResponse _response = new();

        protected override IResponse Response => _response;

        public void Start(DescribeProducersRequest body)
        {
            foreach (var topic in body.Topics)
            {
                var topicResponse = new DescribeProducersResponse.TopicResponse { Name = topic.Name };
                _response.Topics.Add(topicResponse);
                foreach (var index in topic.PartitionIndexes)
                {
                    var response = new DescribeProducersResponse.PartitionResponse { PartitionIndex = index };
                    topicResponse.Partitions.Add(response);
                    _responses.Add(response);
                    var name = new TopicPartition(topic.Name, index);
                    if (Request.Node.Partitions.Find(name) is { ServesReaders: true } route)
                    {
                        SendSubRequest(_responses.Count - 1, route.Actor, new ListProducers(Request.SubRequestId(_responses.Count - 1)));
                    }
                    else
                    {
                        response.ErrorCode = (short)MissingRoute.ErrorFor(Request.Node, name);
                    }
                }
            }

            RespondWhenAllReplied();
        }

        protected override void ApplyReply(int subRequest, IReply reply)
        {
            if (reply is FetchRefused refused)
            {
                _responses[subRequest].ErrorCode = (short)refused.Error.ToErrorCode();
            }
            else if (reply is ProducersListed listed)
            {
                var needsWriteTime = ClientWorkarounds.NeedsProducerWriteTime(Request.ClientSoftware);
                _responses[subRequest].ActiveProducers = [.. listed.Producers.Select(producer => new DescribeProducersResponse.ProducerState
                {
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.Epoch,
                    LastSequence = producer.LastSequence,
                    LastTimestamp = needsWriteTime ? producer.LastWriteMs : producer.LastTimestamp,
                    CoordinatorEpoch = producer.HasMarker ? 0 : -1,    // tools pass it on to WriteTxnMarkers, which accepts any
                    CurrentTxnStartOffset = producer.TransactionStart.Value,
                })];
            }
        }

        protected override void ApplyTimeout(int subRequest) => _responses[subRequest].ErrorCode = (short)ErrorCode.RequestTimedOut;
    }
}
