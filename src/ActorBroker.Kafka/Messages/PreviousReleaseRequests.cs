namespace ActorBroker.Kafka.Messages;

/// <summary>Translates between the extension requests and their form in release 1.5.0, which is a tagged field of DescribeCluster. So the
/// tools and nodes of both releases work together during a rolling upgrade.</summary>
/// <remarks>It is needed, like those fields, only while 1.5.0 is the previous release.</remarks>
internal static class PreviousReleaseRequests
{
    private const sbyte DescribeScrub = 0, StartScrub = 1, CancelScrubs = 2, StartDecodingScrub = 3;
    private const sbyte NoRebalance = 0, PlanRebalance = 1, StartRebalance = 2;
    private const sbyte List = 0, Open = 1, Read = 2, Purge = 3, Undelete = 4, UndeleteWithLoss = 5, AcceptAlarm = 6;

    /// <summary>How many extension requests a DescribeCluster request carries.</summary>
    public static int CountIn(DescribeClusterRequest old) =>
        new[] { old.IncludeMetrics, old.IncludeClients, old.Scrub is not null, old.Rebalance != NoRebalance, old.Trash is not null }
            .Count(isSet => isSet);

    /// <returns>Null unless it carries exactly one request, with a known action.</returns>
    public static IRequest? Unwrap(DescribeClusterRequest old) => CountIn(old) != 1 ? null : old switch
    {
        { IncludeMetrics: true } => new DescribeNodeMetricsRequest(),
        { IncludeClients: true } => new DescribeNodeClientsRequest(),
        { Rebalance: PlanRebalance or StartRebalance } => new RebalanceClusterRequest { IsDryRun = old.Rebalance == PlanRebalance },
        { Scrub: { } scrub } => Unwrap(scrub),
        { Trash: { } trash } => Unwrap(trash),
        _ => null,
    };

    /// <returns>Null for a request that release 1.5.0 has in no other form.</returns>
    public static DescribeClusterRequest? Wrap(IRequest request) => request switch
    {
        DescribeNodeMetricsRequest => new() { IncludeMetrics = true },
        DescribeNodeClientsRequest => new() { IncludeClients = true },
        RebalanceClusterRequest body => new() { Rebalance = body.IsDryRun ? PlanRebalance : StartRebalance },
        StartScrubRequest body => new()
        {
            Scrub = new()
            {
                Action = body.DecodesRecords ? StartDecodingScrub : StartScrub,
                ScrubId = body.ScrubId,
                Topic = body.Topic,
                BytesPerSecond = body.BytesPerSecond,
            },
        },
        DescribeScrubRequest body => new() { Scrub = new() { Action = DescribeScrub, ScrubId = body.ScrubId } },
        CancelScrubsRequest => new() { Scrub = new() { Action = CancelScrubs } },
        ListTrashRequest body => new() { Trash = new() { Action = List, Topic = body.Topic, IncludeSizes = body.IncludeSizes } },
        OpenTrashEntryRequest body => ForEntry(Open, body.EntryId, body.Topic),
        ReadTrashEntryRequest body => ForEntry(Read, body.EntryId, body.Topic, body.PartitionIndex, body.Offset),
        PurgeTrashEntryRequest body => ForEntry(Purge, body.EntryId, body.Topic),
        UndeleteTopicRequest body => ForEntry(body.AcceptsLoss ? UndeleteWithLoss : Undelete, body.EntryId, body.Topic),
        AcceptAlarmRequest body => ForEntry(AcceptAlarm, body.EntryId, body.Topic),
        _ => null,
    };

    /// <summary>The response to an unwrapped request, for the client that sent it.</summary>
    public static DescribeClusterResponse Wrap(IResponseWithError response)
    {
        DescribeClusterResponse old = response switch
        {
            { ErrorCode: not 0 } => new(),
            DescribeNodeMetricsResponse body => new() { Metrics = body.Metrics },
            DescribeNodeClientsResponse body => new() { Clients = body.Clients },
            RebalanceClusterResponse body => new() { Rebalance = body.Plan },
            StartScrubResponse body => new() { Scrub = body.Scrub },
            DescribeScrubResponse body => new() { Scrub = body.Scrub },
            CancelScrubsResponse body => new() { Scrub = body.Scrub },
            ListTrashResponse body => new() { Trash = body.Trash },
            OpenTrashEntryResponse body => new() { Trash = body.Trash },
            ReadTrashEntryResponse body => new() { Trash = new() { Records = body.Records } },
            PurgeTrashEntryResponse or UndeleteTopicResponse or AcceptAlarmResponse => new() { Trash = new() },
            _ => throw new ArgumentException($"Release 1.5.0 has no {response.Api}.", nameof(response)),
        };
        return WithOutcomeOf(response, old);
    }

    /// <summary>The response to a wrapped request. Another kind of broker ignores the tagged field, so its response has no data. A
    /// response that never has data would then look like a success, and gets an error instead.</summary>
    public static IResponseWithError Unwrap(ApiKey api, DescribeClusterResponse old)
    {
        var response = WithOutcomeOf<IResponseWithError>(old, api switch
        {
            ApiKey.DescribeNodeMetrics => new DescribeNodeMetricsResponse { Metrics = old.Metrics },
            ApiKey.DescribeNodeClients => new DescribeNodeClientsResponse { Clients = old.Clients },
            ApiKey.RebalanceCluster => new RebalanceClusterResponse { Plan = old.Rebalance },
            ApiKey.StartScrub => new StartScrubResponse { Scrub = old.Scrub },
            ApiKey.DescribeScrub => new DescribeScrubResponse { Scrub = old.Scrub },
            ApiKey.CancelScrubs => new CancelScrubsResponse { Scrub = old.Scrub },
            ApiKey.ListTrash => new ListTrashResponse { Trash = old.Trash },
            ApiKey.OpenTrashEntry => new OpenTrashEntryResponse { Trash = old.Trash },
            ApiKey.ReadTrashEntry => new ReadTrashEntryResponse { Records = old.Trash?.Records },
            ApiKey.PurgeTrashEntry => new PurgeTrashEntryResponse(),
            ApiKey.UndeleteTopic => new UndeleteTopicResponse(),
            ApiKey.AcceptAlarm => new AcceptAlarmResponse(),
            _ => throw new ArgumentException($"Release 1.5.0 has no {api}.", nameof(api)),
        });
        var wasIgnored = old is { ErrorCode: 0, Trash: null };
        if (wasIgnored && api is ApiKey.PurgeTrashEntry or ApiKey.UndeleteTopic or ApiKey.AcceptAlarm)
        {
            response.Fail(ErrorCode.UnsupportedVersion, $"the broker does not serve {api}: connect to an ActorBroker node");
        }

        return response;
    }

    private static IRequest? Unwrap(DescribeClusterRequest.ScrubCommand old) => old.Action switch
    {
        StartScrub or StartDecodingScrub => new StartScrubRequest
        {
            ScrubId = old.ScrubId,
            Topic = old.Topic,
            BytesPerSecond = old.BytesPerSecond,
            DecodesRecords = old.Action == StartDecodingScrub,
        },
        DescribeScrub => new DescribeScrubRequest { ScrubId = old.ScrubId },
        CancelScrubs => new CancelScrubsRequest(),
        _ => null,
    };

    private static IRequest? Unwrap(DescribeClusterRequest.TrashCommand old) => old.Action switch
    {
        List => new ListTrashRequest { Topic = old.Topic, IncludeSizes = old.IncludeSizes },
        Open => new OpenTrashEntryRequest { EntryId = old.EntryId, Topic = old.Topic },
        Read => new ReadTrashEntryRequest
        {
            EntryId = old.EntryId,
            Topic = old.Topic,
            PartitionIndex = old.PartitionIndex,
            Offset = old.Offset,
        },
        Purge => new PurgeTrashEntryRequest { EntryId = old.EntryId, Topic = old.Topic },
        Undelete or UndeleteWithLoss =>
            new UndeleteTopicRequest { EntryId = old.EntryId, Topic = old.Topic, AcceptsLoss = old.Action == UndeleteWithLoss },
        AcceptAlarm => new AcceptAlarmRequest { EntryId = old.EntryId, Topic = old.Topic },
        _ => null,
    };

    private static DescribeClusterRequest ForEntry(sbyte action, string entryId, string topic, int partition = 0, long offset = 0) =>
        new() { Trash = new() { Action = action, EntryId = entryId, Topic = topic, PartitionIndex = partition, Offset = offset } };

    private static T WithOutcomeOf<T>(IResponseWithError from, T to)
        where T : IResponseWithError
    {
        (to.ThrottleTimeMs, to.ErrorCode, to.ErrorMessage) = (from.ThrottleTimeMs, from.ErrorCode, from.ErrorMessage);
        return to;
    }
}
