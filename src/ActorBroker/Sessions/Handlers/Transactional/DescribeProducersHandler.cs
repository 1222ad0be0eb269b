using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Workarounds;
using Result = ActorBroker.Kafka.Messages.DescribeProducersResponse.PartitionResponse;

namespace ActorBroker.Sessions.Handlers.Transactional;

/// <summary>Lists each partition's active producers and their open transactions (KIP-664).</summary>
internal sealed class DescribeProducersHandler() : RequestHandler<DescribeProducersRequest>(ApiKey.DescribeProducers)
{
    protected override void Handle(PendingRequest request, DescribeProducersRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request)
        : PerPartitionOperation<Result>(request, static (result, error) => result.ErrorCode = error)
    {
        public void Start(DescribeProducersRequest body) => Respond(new DescribeProducersResponse
        {
            Topics = body.Topics.ConvertAll(topic => new DescribeProducersResponse.TopicResponse
            {
                Name = topic.Name,
                Partitions = topic.PartitionIndexes.ConvertAll(index => Describe(new(topic.Name, index))),
            }),
        });

        protected override void Fill(Result result, IReply reply)
        {
            if (reply is not ProducersListed listed) return;
            var needsWriteTime = ClientWorkarounds.NeedsProducerWriteTime(Request.ClientSoftware);
            result.ActiveProducers = [.. listed.Producers.Select(producer => new DescribeProducersResponse.ProducerState
            {
                ProducerId = producer.ProducerId,
                ProducerEpoch = producer.Epoch,
                LastSequence = producer.LastSequence,
                LastTimestamp = needsWriteTime ? producer.LastWriteMs : producer.LastTimestamp,
                CoordinatorEpoch = producer.HasMarker ? 0 : -1,    // tools pass it on to WriteTxnMarkers, which accepts any
                CurrentTxnStartOffset = producer.TransactionStart.Value,
            })];
        }

        private Result Describe(TopicPartition name)
        {
            var result = new Result { PartitionIndex = name.Partition };
            if (Request.Node.Partitions.Find(name) is not { ServesReaders: true } route) return NotServed(result, name);
            return Send(result, route.Actor, id => new ListProducers(id));
        }
    }
}
