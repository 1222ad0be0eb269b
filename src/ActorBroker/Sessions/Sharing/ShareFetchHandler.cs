using ActorBroker.Cluster;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Shares;

namespace ActorBroker.Sessions.Sharing;

/// <summary>Acknowledges and acquires records for a member of a share group (KIP-932, KIP-1206, KIP-1222).</summary>
internal sealed class ShareFetchHandler() : RequestHandler<ShareFetchRequest>(ApiKey.ShareFetch)
{
    private const sbyte RecordLimitMode = 1;

    protected override void Handle(PendingRequest request, ShareFetchRequest body)
    {
        var operation = new ShareOperation(
            request, body.GroupId, body.MemberId, body.ShareSessionEpoch, (error, parts) => Response(request.Node, body, error, parts))
        {
            IsRenewal = body.IsRenewAck,
            BacksOff = body.BacksOff,
            Budget = BudgetOf(request, body),
            Wait = TimeSpan.FromMilliseconds(Math.Clamp(body.MaxWaitMs, 0, request.Node.Settings.FetchWaitMax.TotalMilliseconds)),
            BytesMin = body.MinBytes,
            WaitsWithoutMemory = body is { MaxBytes: <= 0, MaxRecords: > 0, MinBytes: > 0 },
        };
        foreach (var topic in body.Topics)
        {
            topic.Partitions.ForEach(
                partition => operation.ForPartition(new(topic.TopicId, partition.PartitionIndex)).Acknowledged.AddRange(
                partition.AcknowledgementBatches.Select(
                    b => new AcknowledgedRange(b.FirstOffset, b.LastOffset, b.AcknowledgeTypes) { IsUnread = b.IsUnread })));
        }

        operation.Start(
            [.. body.ForgottenTopicsData.SelectMany(topic => topic.Partitions, (topic, n) => new GroupPartition(topic.TopicId, n))],
            body.IsRenewAck && (body.MaxWaitMs | body.MinBytes | body.MaxBytes | body.MaxRecords) != 0
                ? "with IsRenewAck, MaxWaitMs, MinBytes, MaxBytes and MaxRecords must be 0"
                : body.ShareAcquireMode is not (0 or RecordLimitMode) ? $"acquire mode {body.ShareAcquireMode} must be 0 or 1" : null);
    }

    /// <summary>A throttled client can still acknowledge, and acquires nothing.</summary>
    private static AcquireBudget? BudgetOf(PendingRequest request, ShareFetchRequest body)
    {
        if (body.MaxRecords <= 0 || body.MaxBytes <= 0 || request.Quotas.DebtOf(QuotaKey.ConsumerByteRate) > TimeSpan.Zero)
        {
            return null;
        }

        var allowed = request.Quotas.BurstOf(QuotaKey.ConsumerByteRate, request.Node.Settings.FetchBytesMax);
        var bytesMax = request.Replies.Limit.IsFull ? 1 : Math.Clamp(body.MaxBytes, 1, allowed);

        // Reserving all of MaxBytes could stop the connection from reading the acknowledgements that this fetch waits for.
        request.Reserve(Math.Min(bytesMax, request.Node.Settings.ReplyBytesMax / 2));
        return new AcquireBudget(body.MaxRecords, bytesMax, body.BatchSize, body.ShareAcquireMode == RecordLimitMode);
    }

    private static ShareFetchResponse Response(
        NodeServices node, ShareFetchRequest body, ShareError? error, IReadOnlyList<SharePartitionRequest> parts)
    {
        var reported = parts.Where(part => body.ShareSessionEpoch == AdvanceShareSession.Open
            || part.Acknowledged.Count > 0 || part.Result.Error is not null || part.Result.Batches is not null);
        return new ShareFetchResponse
        {
            ErrorCode = (short)(error?.Code ?? ErrorCode.None),
            ErrorMessage = error?.Message,
            AcquisitionLockTimeoutMs = error is null ? ShareOperation.LockMsOf(node, body.GroupId) : 0,
            TakesBackUnread = body.BacksOff && error is null,
            Responses =
            [
                .. reported.GroupBy(part => part.Partition.TopicId, DataOf)
                    .Select(topic => new ShareFetchResponse.ShareFetchableTopicResponse { TopicId = topic.Key, Partitions = [.. topic] }),
            ],
            NodeEndpoints =
            [
                .. parts.Select(part => part.Leader?.Node).OfType<NodeImage>().DistinctBy(at => at.Id).Select(at =>
                    new ShareFetchResponse.NodeEndpoint { NodeId = at.Id.Value, Host = at.Host, Port = at.Port, Rack = at.Rack }),
            ],
        };
    }

    private static ShareFetchResponse.PartitionData DataOf(SharePartitionRequest part) => new()
    {
        PartitionIndex = part.Partition.Number,
        ErrorCode = (short)(part.Result.Error?.Code ?? ErrorCode.None),
        ErrorMessage = part.Result.Error?.Message,
        AcknowledgeErrorCode = (short)(part.Result.AcknowledgeError?.Code ?? ErrorCode.None),
        AcknowledgeErrorMessage = part.Result.AcknowledgeError?.Message,
        CurrentLeader = new() { LeaderId = part.Leader?.Node.Id.Value ?? -1, LeaderEpoch = part.Leader?.Epoch ?? -1 },
        Records = part.Result.Batches?.Bytes ?? default,
        AcquiredRecords =
        [
            .. part.Result.Acquired.Select(range => new ShareFetchResponse.AcquiredRecordsData
            {
                FirstOffset = range.First,
                LastOffset = range.Last,
                DeliveryCount = range.Deliveries,
            }),
        ],
    };
}
