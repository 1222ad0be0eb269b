using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Result = ActorBroker.Kafka.Messages.ListOffsetsResponse.ListOffsetsPartitionResponse;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Looks up offsets: earliest, latest or by timestamp.</summary>
internal sealed class ListOffsetsHandler() : RequestHandler<ListOffsetsRequest>(ApiKey.ListOffsets)
{
    private const long Latest = -1;
    private const long Earliest = -2;
    private const long MaxTimestamp = -3;
    private const long EarliestLocal = -4;
    private const long LastTiered = -5;
    private const long EarliestPendingUpload = -6;

    protected override void Handle(PendingRequest request, ListOffsetsRequest body)
    {
        if (body.Topics.Exists(KeyReadOperation.HasLookups))
        {
            new KeyReadOperation(request).Start(body);
        }
        else
        {
            new Operation(request).Start(body);
        }
    }

    private static OffsetQuery? LookupFor(long timestamp) => timestamp switch
    {
        >= 0 => OffsetQuery.AtTimestamp,
        Latest => OffsetQuery.Latest,
        Earliest => OffsetQuery.Earliest,
        MaxTimestamp => OffsetQuery.MaxTimestamp,
        EarliestLocal => OffsetQuery.EarliestLocal,
        LastTiered => OffsetQuery.LastTiered,
        EarliestPendingUpload => OffsetQuery.EarliestPendingUpload,
        KeyNames.ErasuresEndTimestamp => OffsetQuery.ErasuresEnd,
        _ => null,
    };

    private sealed class Operation(PendingRequest request)
        : PerPartitionOperation<Result>(request, static (result, error) => result.ErrorCode = error)
    {
        public void Start(ListOffsetsRequest body) => Respond(new ListOffsetsResponse
        {
            Topics = body.Topics.ConvertAll(topic => new ListOffsetsResponse.ListOffsetsTopicResponse
            {
                Name = topic.Name,
                Partitions = topic.Partitions.ConvertAll(wanted => Find(new(topic.Name, wanted.PartitionIndex), wanted, body)),
            }),
        });

        protected override void Fill(Result result, IReply reply)
        {
            if (reply is not OffsetFound found) return;
            (result.Offset, result.Timestamp, result.LeaderEpoch) = (found.Offset.Value, found.Timestamp, found.Epoch.Value);
        }

        private Result Find(TopicPartition name, ListOffsetsRequest.ListOffsetsPartition wanted, ListOffsetsRequest body)
        {
            var result = new Result { PartitionIndex = name.Partition };
            if (Request.Node.Partitions.FindAnyLeader(name) is not { ServesReaders: true } route) return NotServed(result, name);
            if (LookupFor(wanted.Timestamp) is not { } lookup) return Invalid(result, $"{name}: unsupported timestamp {wanted.Timestamp}");
            return Send(result, route.Actor, id => new FindOffset(id, lookup, wanted.Timestamp, new LeaderEpoch(wanted.CurrentLeaderEpoch))
            {
                IsCommittedOnly = body.IsolationLevel == 1,
                ConfirmsLeader = body.ConfirmsLeader,
            });
        }
    }
}
