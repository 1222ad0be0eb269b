using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Repair;
using ActorBroker.Storage;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Serves the <c>topics repair</c> command: this node's replicas, whether leaders or followers, immediately try to repair the
/// corrupt records that have been found in their logs.</summary>
/// <remarks>It is a DeleteRecords request with a tagged <see cref="LossPolicy"/>, because accepting a loss deletes records and needs the
/// same permission. Its offsets are 0, so a node that does not know the tag deletes nothing.</remarks>
internal sealed class RepairOperation(PendingRequest request) : ScatterGatherOperation(request)
{
    private readonly List<DeleteRecordsResponse.DeleteRecordsPartitionResult> _responses = [];
    private readonly DeleteRecordsResponse _response = new() { IsRepair = true };

    protected override IResponse Response => _response;

    public void Start(DeleteRecordsRequest body)
    {
        var loss = (LossPolicy)body.Repair;
        foreach (var topic in body.Topics)
        {
            var topicResponse = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = topic.Name };
            _response.Topics.Add(topicResponse);
            foreach (var partition in topic.Partitions)
            {
                var (subRequest, name) = (_responses.Count, new TopicPartition(topic.Name, partition.PartitionIndex));
                _responses.Add(new() { PartitionIndex = partition.PartitionIndex, LowWatermark = -1 });
                topicResponse.Partitions.Add(_responses[subRequest]);
                if (!Enum.IsDefined(loss))
                {
                    _responses[subRequest].ErrorCode = (short)ErrorCode.InvalidRequest;
                    Request.LogRejection($"there is no repair of type {body.Repair}");
                }
                else if (Request.Node.Partitions.FindAny(name) is { } route)
                {
                    SendSubRequest(subRequest, route.Actor, new RepairDamage(Request.SubRequestId(subRequest), []) { Loss = loss });
                }
                else
                {
                    _responses[subRequest].ErrorCode = (short)MissingRoute.ErrorFor(Request.Node, name);
                }
            }
        }

        var limitMs = Request.Node.Settings.RequestTimeout.TotalMilliseconds;
        RespondWhenAllReplied(TimeSpan.FromMilliseconds(body.TimeoutMs > 0 ? Math.Min(body.TimeoutMs, limitMs) : limitMs));
    }

    protected override void ApplyReply(int subRequest, IReply reply)
    {
        if (reply is DamageRepaired repaired)
        {
            _responses[subRequest].DamagedRanges = [.. repaired.Outcomes.Select(outcome => new DeleteRecordsResponse.DamagedRangeData
            {
                FirstOffset = outcome.Range.From.Value,
                LastOffset = outcome.Range.End.Value - 1,
                Result = outcome.Kind switch
                {
                    DamageEventKind.Repaired => "repaired",
                    DamageEventKind.LossAccepted => "lost",
                    _ => "damaged",
                },
                Detail = outcome.Detail,
            })];
        }
        else if (reply is FetchRefused refused)
        {
            _responses[subRequest].ErrorCode = (short)refused.Error.ToErrorCode();
        }
    }

    protected override void ApplyTimeout(int subRequest) => _responses[subRequest].ErrorCode = (short)ErrorCode.RequestTimedOut;
}
