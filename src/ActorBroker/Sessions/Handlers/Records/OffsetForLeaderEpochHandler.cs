using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Result = ActorBroker.Kafka.Messages.OffsetForLeaderEpochResponse.EpochEndOffset;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Tells consumers where an epoch ended, so that they notice a truncated log (KIP-320).</summary>
internal sealed class OffsetForLeaderEpochHandler() : RequestHandler<OffsetForLeaderEpochRequest>(ApiKey.OffsetForLeaderEpoch)
{
    protected override void Handle(PendingRequest request, OffsetForLeaderEpochRequest body) => new Operation(request).Start(body);

    private sealed class Operation(PendingRequest request)
        : PerPartitionOperation<Result>(request, static (result, error) => result.ErrorCode = error)
    {
        public void Start(OffsetForLeaderEpochRequest body) => Respond(new OffsetForLeaderEpochResponse
        {
            Topics = body.Topics.ConvertAll(topic => new OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult
            {
                Topic = topic.Topic,
                Partitions = topic.Partitions.ConvertAll(wanted => Find(new(topic.Topic, wanted.Partition), wanted)),
            }),
        });

        protected override void Fill(Result result, IReply reply)
        {
            if (reply is EpochEndFound found) (result.LeaderEpoch, result.EndOffset) = (found.End.Epoch.Value, found.End.EndOffset.Value);
        }

        private Result Find(TopicPartition name, OffsetForLeaderEpochRequest.OffsetForLeaderPartition wanted)
        {
            var result = new Result { Partition = name.Partition };
            if (Request.Node.Partitions.FindLeader(name) is not { ServesReaders: true } route) return NotServed(result, name);
            var (epoch, current) = (new LeaderEpoch(wanted.LeaderEpoch), new LeaderEpoch(wanted.CurrentLeaderEpoch));
            return Send(result, route.Actor, id => new FindEpochEnd(id, epoch, current));
        }
    }
}
