using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Groups.Consumers;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Sessions.Handlers.Records;
using ActorBroker.Shares;
using Akka.Actor;

namespace ActorBroker.Sessions.Sharing;

/// <summary>One partition of a ShareFetch or ShareAcknowledge.</summary>
internal sealed class SharePartitionRequest(GroupPartition partition)
{
    public GroupPartition Partition => partition;

    public List<AcknowledgedRange> Acknowledged { get; } = [];

    public ShareServed Result { get; set; } = new(default(RequestId));

    /// <summary>The share partition whose reply is awaited.</summary>
    public IActorRef? Actor { get; set; }

    /// <summary>The current leader, for a client that sent its request to the wrong node.</summary>
    public (NodeImage Node, int Epoch)? Leader { get; set; }

    public void Fail(ShareError error) =>
        Result = new ShareServed(default(RequestId)) { Error = error, AcknowledgeError = Acknowledged.Count > 0 ? error : null };
}

/// <summary>A ShareFetch or ShareAcknowledge in progress: it advances the share session, then asks the share partitions.</summary>
/// <param name="respond">Builds the response from an error of the whole request, or from the partitions' results.</param>
internal sealed class ShareOperation(
    PendingRequest request, string? group, string? member, int epoch,
    Func<ShareError?, IReadOnlyList<SharePartitionRequest>, IResponse> respond)
    : IReplyTarget
{
    public const int MemberIdLengthMax = 36;

    private readonly OrderedDictionary<GroupPartition, SharePartitionRequest> _parts = [];
    private ShareError? _delayedError;
    private int _awaited;
    private long _bytes;
    private bool _isWaiting;
    private bool _isIdle;
    private bool _hasLoggedDenial;

    public bool IsRenewal { get; init; }

    /// <inheritdoc cref="ServeShare.BacksOff"/>
    public bool BacksOff { get; init; }

    /// <summary>Null if nothing is to be acquired.</summary>
    public AcquireBudget? Budget { get; init; }

    public TimeSpan Wait { get; init; }

    /// <summary>The fetch asks for records, but its MaxBytes leaves no room for any. It still waits, because its client would otherwise
    /// fetch in a tight loop.</summary>
    public bool WaitsWithoutMemory { get; init; }

    public int BytesMin { get; init; }

    public static int LockMsOf(NodeServices node, string? group) =>
        node.Settings.Groups?.Shares.Of(group ?? "", node.Metadata.Current).LockMs ?? 0;

    public SharePartitionRequest ForPartition(GroupPartition partition) =>
        _parts.TryGetValue(partition, out var part) ? part : _parts[partition] = new SharePartitionRequest(partition);

    /// <param name="forgotten">Null for ShareAcknowledge.</param>
    /// <param name="clientError">Why the request is invalid, if its handler found a reason.</param>
    public void Start(ImmutableArray<GroupPartition>? forgotten, string? clientError = null)
    {
        clientError ??= string.IsNullOrEmpty(group) ? "the group id is empty"
            : member is not { Length: > 0 and <= MemberIdLengthMax } ? $"the member id must have 1 to {MemberIdLengthMax} characters"
            : forgotten is not null && epoch == AdvanceShareSession.Open && _parts.Values.Any(part => part.Acknowledged.Count > 0)
                ? "a request that opens a share session cannot acknowledge records"
            : null;
        if (clientError is not null)
        {
            request.LogRejection(clientError);
            request.Reply(respond(new ShareError(ErrorCode.InvalidRequest, clientError), []));
            return;
        }

        // Unknown and forbidden partitions join the session too: a client names a partition once, and this node's metadata may lag.
        request.Await(this, request.Node.Settings.RequestTimeout);
        request.Node.Shares.Tell(
            new AdvanceShareSession(request.SubRequestId(0), group!, member!, epoch, [.. _parts.Keys], forgotten), request.Session);
    }

    public void OnReply(IReply reply)
    {
        switch (reply)
        {
            case ShareSessionAdvanced { Error: { Code: ErrorCode.ShareSessionLimitReached } full }:
                request.LogRejection(full.Message!);
                _delayedError = full;    // clients retry at once
                request.Await(this, Wait);
                break;
            case ShareSessionAdvanced { Error: { } error }:
                request.Reply(respond(error, []));
                break;
            case ShareSessionAdvanced advanced:
                Ask(advanced.Routes);
                break;
            case ShareServed served:
                OnServed(_parts.GetAt(served.Id.Part).Value, served);
                break;
            case ShareFetchSuperseded:
                StopWaiting();
                break;
            default:
                break;
        }
    }

    public void OnTimeout()
    {
        if (_isWaiting)
        {
            StopWaiting();
        }
        else if (_isIdle)
        {
            Respond();
        }
        else if (_awaited == 0)
        {
            request.Reply(respond(_delayedError ?? new ShareError(ErrorCode.RequestTimedOut), []));
        }
        else
        {
            Budget?.Close();
            foreach (var part in _parts.Values.Where(part => part.Actor is not null && part.Acknowledged.Count > 0))
            {
                part.Result = part.Result with { AcknowledgeError = new ShareError(ErrorCode.RequestTimedOut) };
            }

            Respond();
        }
    }

    public void OnAbandoned()
    {
        Budget?.Close();
        StopAcquiring();
    }

    private void Ask(ImmutableArray<ShareRoute> routes)
    {
        var isClosing = epoch == AdvanceShareSession.Close;
        for (var i = 0; i < routes.Length; i++)
        {
            // Each request starts at another partition, so that a busy one cannot starve the rest.
            var route = routes[(int)(((long)i + Math.Max(0, epoch)) % routes.Length)];
            var part = ForPartition(route.Partition);
            var error = ErrorOf(route.Partition, route.Actor is not null);
            if (error is not null)
            {
                part.Fail(error);
            }
            else if (FindProblem(part.Acknowledged) is { } clientError)
            {
                part.Result = part.Result with { AcknowledgeError = new ShareError(ErrorCode.InvalidRequest, clientError) };
            }

            ImmutableArray<AcknowledgedRange> ranges = part.Result.AcknowledgeError is null ? [.. part.Acknowledged] : [];
            var budget = route.IsFetched && error is null && !isClosing ? Budget : null;
            if (route.Actor is not null && (isClosing || budget is not null || !ranges.IsEmpty))
            {
                (part.Actor, _awaited) = (route.Actor, _awaited + 1);
                var id = request.SubRequestId(_parts.IndexOf(route.Partition));
                var serve = new ServeShare(id, member!, ranges, budget, isClosing) { Fetchers = route.Fetchers, BacksOff = BacksOff };
                route.Actor.Tell(serve, request.Session);
            }
        }

        if (_awaited == 0 && WaitsWithoutMemory && !isClosing && Wait > TimeSpan.Zero)
        {
            _isIdle = true;
            request.Await(this, Wait);
        }
        else if (_awaited == 0)
        {
            Respond();
        }
        else if (Budget is not null)
        {
            _isWaiting = true;
            if (Wait > TimeSpan.Zero)
            {
                request.Await(this, Wait);
            }
            else
            {
                StopWaiting();
            }
        }
    }

    private ShareError? ErrorOf(GroupPartition partition, bool isLed)
    {
        if (request.Node.Metadata.Current.Topic(partition.TopicId) is not { } topic)
        {
            return new ShareError(ErrorCode.UnknownTopicId);
        }

        var need = new RequiredPermission(AccessOperation.Read, ResourceKind.Topic, topic.Name) { TopicId = topic.Id };
        if (need.IsSatisfied(request.Authentication.Permissions))
        {
            return isLed ? null : new ShareError(MissingRoute.ErrorFor(request.Node, new TopicPartition(topic.Name, partition.Number)));
        }

        if (!_hasLoggedDenial)
        {
            _hasLoggedDenial = true;
            RequestAccess.LogDenial(request, need);
        }

        return new ShareError(need.Error, need.Refusal);
    }

    private string? FindProblem(List<AcknowledgedRange> ranges)
    {
        var (previous, typeMax) = (-1L, (sbyte)(IsRenewal ? AcknowledgeType.Renew : AcknowledgeType.Reject));
        foreach (var (first, last, types) in ranges)
        {
            if (first <= previous || first > last)
            {
                return $"offsets {first} to {last}: acknowledged ranges must ascend and must not overlap";
            }

            if (types.Count != 1 && types.Count - 1 != last - first)
            {
                return $"offsets {first} to {last} have {types.Count} acknowledge types: send one, or one per offset";
            }

            if (types.Any(type => type < 0 || type > typeMax))
            {
                return $"offsets {first} to {last}: acknowledge types are 0 to 3, and 4 with IsRenewAck";
            }

            previous = last;
        }

        return null;
    }

    private void OnServed(SharePartitionRequest part, ShareServed served)
    {
        part.Actor = null;
        part.Result = served with
        {
            Error = part.Result.Error ?? served.Error,
            AcknowledgeError = part.Result.AcknowledgeError ?? served.AcknowledgeError,
        };
        if (served.Batches is { } batches)
        {
            request.TakeOwnership(batches, 0);
            request.ChargeMemory(batches.Length);
            _bytes += batches.Length;

            // The ACL may have been revoked while the request waited.
            if (ErrorOf(part.Partition, isLed: true) is { } error)
            {
                part.Result = part.Result with { Error = error, Batches = null, Acquired = [] };
            }
        }

        if (--_awaited == 0)
        {
            Respond();
        }
        else if (_bytes >= Math.Max(1, BytesMin) || Budget?.RecordsLeft == 0 || served.Error is not null)
        {
            StopWaiting();
        }
    }

    private void StopWaiting()
    {
        if (_isWaiting)
        {
            _isWaiting = false;
            request.Await(this, request.Node.Settings.RequestTimeout);
            StopAcquiring();
        }
    }

    private void StopAcquiring()
    {
        for (var i = 0; i < _parts.Count; i++)
        {
            _parts.GetAt(i).Value.Actor?.Tell(new StopAcquiring(request.SubRequestId(i)), request.Session);
        }
    }

    private void Respond()
    {
        if (request.Authentication.WhyExpired() is { } why)
        {
            request.CloseConnection(why);
            return;
        }

        var image = request.Node.Metadata.Current;
        foreach (var part in _parts.Values)
        {
            if (part.Result.Error?.Code == ErrorCode.NotLeaderOrFollower && image.Topic(part.Partition.TopicId) is { } topic
                && CurrentLeaders.Find(request.Node, new TopicPartition(topic.Name, part.Partition.Number)) is { } leader)
            {
                part.Leader = (leader.Node, leader.Epoch.Value);
            }

            if (part.Result.Error is null && Budget is not null)
            {
                request.CountShareFetch(part.Partition.TopicId, group!, part.Result);
            }
        }

        request.Quotas.Spend(QuotaKey.ConsumerByteRate, _bytes);
        request.Reply(respond(null, _parts.Values));
    }
}
