using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Shares;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Acknowledges a share consumer's records, or renews their acquisition locks, without fetching.</summary>
internal sealed class ShareAcknowledgeHandler() : RequestHandler<ShareAcknowledgeRequest>(ApiKey.ShareAcknowledge)
{
    protected override void Handle(PendingRequest request, ShareAcknowledgeRequest body)
    {
        HashSet<SharePartitionRequest> named = [];
        var operation = new ShareOperation(
            request, body.GroupId, body.MemberId, body.ShareSessionEpoch, Respond)
        { IsRenewal = body.IsRenewAck };
        foreach (var topic in body.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                var part = operation.ForPartition(new(topic.TopicId, partition.PartitionIndex));
                named.Add(part);
                part.Acknowledged.AddRange(partition.AcknowledgementBatches.Select(
                    b => new AcknowledgedRange(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes) { IsUnread = b.IsUnread }));
            }
        }

        operation.Start(forgotten: null);

        ShareAcknowledgeResponse Respond(ShareError? error, IReadOnlyList<SharePartitionRequest> parts) => new()
        {
            ErrorCode = (short)(error?.Code ?? ErrorCode.None),
            ErrorMessage = error?.Message,
            AcquisitionLockTimeoutMs = error is null ? ShareOperation.LockMsOf(request.Node, body.GroupId) : 0,
            Responses =
            [
                .. parts.Where(named.Contains).GroupBy(part => part.Partition.TopicId, DataOf).Select(topic =>
                    new ShareAcknowledgeResponse.ShareAcknowledgeTopicResponse { TopicId = topic.Key, Partitions = [.. topic] }),
            ],
            NodeEndpoints =
            [
                .. parts.Select(part => part.Leader?.Node).OfType<NodeImage>().DistinctBy(at => at.Id).Select(at =>
                    new ShareAcknowledgeResponse.NodeEndpoint { NodeId = at.Id.Value, Host = at.Host, Port = at.Port, Rack = at.Rack }),
            ],
        };
    }

    private static ShareAcknowledgeResponse.PartitionData DataOf(SharePartitionRequest part) => new()
    {
        PartitionIndex = part.Partition.Number,
        ErrorCode = (short)((part.Result.AcknowledgeError ?? part.Result.Error)?.Code ?? ErrorCode.None),
        ErrorMessage = (part.Result.AcknowledgeError ?? part.Result.Error)?.Message,
        CurrentLeader = new() { LeaderId = part.Leader?.Node.Id.Value ?? -1, LeaderEpoch = part.Leader?.Epoch ?? -1 },
    };
}
