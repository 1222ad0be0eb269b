using ActorBroker.Cluster;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Sessions.Authorization;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Workarounds;

namespace ActorBroker.Sessions.Handlers.Records;

/// <summary>Serves consumers.</summary>
/// <remarks>Batches are served as stored. Kafka refuses zstd batches below Fetch version 10, but this broker serves them, because
/// kafka-python uses version 4 and can read zstd. A client that cannot read them reports that itself.</remarks>
internal sealed class FetchHandler() : RequestHandler<FetchRequest>(ApiKey.Fetch)
{
    private const short FirstVersionWithTopicIds = 13;
    private const sbyte CommittedOnly = 1;

    protected override void Handle(PendingRequest request, FetchRequest body)
    {
        // A throttled client gets an empty response. The Java client ignores a new session in such a response, so none is created.
        var isThrottled = request.Quotas.DebtOf(QuotaKey.ConsumerByteRate) > TimeSpan.Zero;
        if (isThrottled && body.SessionEpoch == FetchSessions.InitialEpoch)
        {
            request.Reply(new FetchResponse());
            return;
        }

        var error = request.Node.FetchSessions.Open(
            body, request.Header.Version >= FirstVersionWithTopicIds, request.Node.Now(), request.Authentication.Permissions.User,
            out var session);
        if (error != ErrorCode.None)
        {
            request.Reply(new FetchResponse { ErrorCode = (short)error });
            return;
        }

        if (isThrottled)
        {
            request.Reply(new FetchResponse { SessionId = session is null ? 0 : request.Node.FetchSessions.IdOf(session) });
            session?.Leave(request.Node.Now());
            return;
        }

        new Operation(request, body, session).Start();
    }

    /// <summary>One fetch request in progress.</summary>
    /// <remarks>A single partition whose limit fits into the response replies as soon as it has enough data. If there are several,
    /// they first report their available bytes, and those with data are read in request order while space remains, so that empty partitions
    /// reserve no space. The fetches of unread partitions stay parked (waiting in their partition actors) for the next request.</remarks>
    /// <param name="session">Null for a sessionless fetch, which lists all its partitions.</param>
    private sealed class Operation(PendingRequest request, FetchRequest body, FetchSession? session) : IReplyTarget
    {
        private readonly List<PartitionFetch> _parts = [];
        private readonly FetchResponse _response = new();
        private PersistentFetches? _persistentFetches;
        private FetchBudget _budget;
        private bool _isFull;
        private long _bytesLeft;
        private long _bytesFound;
        private int _unfinishedParts;
        private int _awaitedReplies;
        private bool _fitsInResponse;
        private bool _mustRespond;
        private bool _isOverdue;
        private bool _hasLoggedDenial;

        public void Start()
        {
            var partitions = session?.Partitions ?? FetchedPartition.AllOf(body);
            var wanted = partitions.Sum(static partition => (long)Math.Max(0, partition.Wanted.PartitionMaxBytes));
            var allowed = request.Quotas.BurstOf(QuotaKey.ConsumerByteRate, request.Node.Settings.FetchBytesMax);
            var bytesMax = Math.Clamp(body.MaxBytes, 1, allowed);    // the first batch is returned whole even above this limit
            _budget = new FetchBudget(bytesMax);
            _fitsInResponse = wanted <= bytesMax && partitions.Count == 1;
            _bytesLeft = Math.Min(wanted, bytesMax);
            request.Reserve(_bytesLeft);
            foreach (var partition in partitions)
            {
                Add(partition);
            }

            var wait = TimeSpan.FromMilliseconds(Math.Clamp(body.MaxWaitMs, 0, request.Node.Settings.FetchWaitMax.TotalMilliseconds));
            _isOverdue = wait == TimeSpan.Zero;
            _mustRespond |= body.MinBytes <= 0 || _isOverdue || _parts.Exists(static part => part.IsDone);
            if (_unfinishedParts == 0)
            {
                Reply();
                return;
            }

            request.Await(this, _isOverdue ? request.Node.Settings.RequestTimeout : wait);
            SendFetches();
        }

        public void OnReply(IReply reply)
        {
            if (FindPart(reply.Id) is not { Sent: { } sent } part)
            {
                OrphanedReplies.Release(reply, request.Replies);
                return;
            }

            if (part.IsDone)
            {
                request.PersistentFetches.OnReply(reply);    // keep the update for the next request
                OrphanedReplies.Release(reply, request.Replies);
                return;
            }

            _awaitedReplies -= sent.State == FetchState.InFlight ? 1 : 0;
            switch (reply)
            {
                case FetchParked parked:
                    sent.OnParked(parked);
                    break;
                case Fetched fetched:
                    Forget(sent);
                    OnFetched(part, fetched);
                    break;
                case FetchRefused refused:
                    Forget(sent);
                    Finish(
                        part, refused.Error.ToErrorCode().OrNotLeader(request.Node, part.Name), refused.HighWatermark,
                        refused.HighWatermark, refused.LogStart);
                    _mustRespond = true;
                    break;
                default:
                    return;
            }

            Proceed();
        }

        public void OnTimeout()
        {
            if (_isOverdue)
            {
                // Some partitions did not reply in time. The client fetches them again.
                TimeOutRemaining();
                return;
            }

            _isOverdue = true;
            _mustRespond = true;
            request.Await(this, request.Node.Settings.RequestTimeout);
            Proceed();
        }

        public void OnAbandoned()
        {
            foreach (var part in _parts)
            {
                if (part is { IsDone: false, Sent: { } sent } && !PersistentFetches.IsPersistent(sent.Id))
                {
                    sent.Abandon(request.Session);
                }
            }

            session?.Leave(request.Node.Now());
        }

        private void Add(FetchedPartition partition)
        {
            var (topic, error) = (partition.Key.Topic, ErrorCode.None);
            var hasTopicId = request.Header.Version >= FirstVersionWithTopicIds;
            if (hasTopicId)
            {
                var image = request.Node.Metadata.Current.Topic(partition.Key.TopicId);
                topic = image?.Name ?? "";
                error = image is null ? ErrorCode.UnknownTopicId : ErrorCode.None;
            }

            // Authorized here instead of in RequestRules: the partitions may come from the fetch session, and topic IDs are
            // resolved only now.
            if (error == ErrorCode.None && !MayRead(topic))
            {
                error = ErrorCode.TopicAuthorizationFailed;
            }

            // Records must not be null, which some clients treat as a corrupt response.
            var response = new FetchResponse.PartitionData
            {
                PartitionIndex = partition.Key.Partition,
                HighWatermark = -1,
                Records = ReadOnlyMemory<byte>.Empty,
                AbortedTransactions = body.IsolationLevel == CommittedOnly ? [] : null,
            };
            var name = new TopicPartition(topic, partition.Key.Partition);
            var route = error == ErrorCode.None
                ? FindLeader(name) ?? RackAwareReplicaSelector.FindFollower(request.Node, name, body.RackId)
                : null;
            if (hasTopicId && route?.TopicId != partition.Key.TopicId)
            {
                route = null;    // the route still belongs to a deleted topic
            }

            var part = new PartitionFetch(partition, name, response, route);
            _parts.Add(part);
            _unfinishedParts++;
            if (route is not { ServesReaders: true })
            {
                Finish(
                    part, error == ErrorCode.None ? MissingRoute.ErrorFor(request.Node, name) : error, Offset.None, Offset.None,
                    Offset.None);
            }
        }

        /// <summary>A table's writer also reads the erasures of a topic in the trash, with the fetch of a copy.</summary>
        private PartitionRoute? FindLeader(TopicPartition name) =>
            body.DelayedRecords == 0 ? request.Node.Partitions.FindLeader(name) : request.Node.Partitions.FindAnyLeader(name);

        private bool MayRead(string topic)
        {
            var need = new RequiredPermission(AccessOperation.Read, ResourceKind.Topic, topic);
            var isSatisfied = need.IsSatisfied(request.Authentication.Permissions);
            if (!isSatisfied && !_hasLoggedDenial)
            {
                _hasLoggedDenial = true;
                RequestAccess.LogDenial(request, need);
            }

            return isSatisfied;
        }

        private void SendFetches()
        {
            // A fetch that does not wait needs the current state, so it cannot use persistent fetches.
            _persistentFetches = !_fitsInResponse && !_isOverdue && request.PersistentFetches.TryUse(request.RequestNumber)
                ? request.PersistentFetches
                : null;
            var bytesMin = _persistentFetches is not null ? Math.Max(1, body.MinBytes) : _mustRespond ? 0 : Math.Max(0, body.MinBytes);
            for (var i = 0; i < _parts.Count; i++)
            {
                var part = _parts[i];
                if (part.IsDone)
                {
                    continue;
                }

                var wanted = part.Requested.Wanted;
                var fetch = new Fetch(
                    request.SubRequestId(i), new Offset(wanted.FetchOffset), part.BytesMax, bytesMin,
                    new LeaderEpoch(wanted.CurrentLeaderEpoch))
                {
                    Memory = request.Replies,
                    WaitsForCompletion = !_fitsInResponse,
                    IsCommittedOnly = body.IsolationLevel == CommittedOnly,
                    NeedsRecords = ClientWorkarounds.FailsOnEmptyBatches(request.ClientSoftware, request.Header.Version),
                    ReadReplica = PreferredReplicaOf(part),
                    PrefersEmptyToWaiting = body.MaxWaitMs > 0 || _parts.Count > 1,
                    DelayedRecords = body.DelayedRecords,
                };
                part.Sent = _persistentFetches?.SendOrReuse(part.Name, part.Route!, fetch, i);
                if (part.Sent is null)
                {
                    part.Sent = new SentFetch(part.Name, part.Route!, fetch);
                    part.Sent.Send(request.Session);
                }

                _awaitedReplies += part.Sent.State == FetchState.InFlight ? 1 : 0;
            }

            _persistentFetches?.AbandonUnused();
            Proceed();
        }

        private NodeId PreferredReplicaOf(PartitionFetch part) =>
            part.Route!.Role == PartitionRole.Follower ? request.Node.Node
            : body.RackId.Length > 0 && request.PersistentFetches.ReplicaRedirects.MayRedirect(part.Name, request.Node.Now())
            ? RackAwareReplicaSelector.Find(request.Node, part.Name, body.RackId)
            : NodeId.None;

        private PartitionFetch? FindPart(RequestId id) =>
            !PersistentFetches.IsPersistent(id) ? _parts[id.Part]
            : _persistentFetches?.Find(id) is { PartIndex: not SentFetch.Unused } sent ? _parts[sent.PartIndex]
            : null;

        private void Forget(SentFetch sent)
        {
            if (PersistentFetches.IsPersistent(sent.Id))
            {
                _persistentFetches!.Remove(sent);
            }
        }

        private void OnFetched(PartitionFetch part, Fetched fetched)
        {
            _bytesLeft += part.Reserved;

            // If this partition's next batch did not fit into the remaining space, treat the response as full. Offering the few remaining
            // bytes to each later partition would cost a round trip each.
            _isFull |= part.Reserved > 0 && part.Reserved < part.BytesMax && part.IsLimitHard && fetched.Batches is null;
            if (!MayRead(part.Name.Topic))
            {
                // The ACL was revoked while the request waited.
                OrphanedReplies.Release(fetched, request.Replies);
                Finish(part, ErrorCode.TopicAuthorizationFailed, Offset.None, Offset.None, Offset.None);
                _mustRespond = true;
                return;
            }

            Finish(part, ErrorCode.None, fetched.HighWatermark, fetched.LastStable, fetched.LogStart);
            if (fetched.ReadAt != NodeId.None)
            {
                request.PersistentFetches.ReplicaRedirects.Sent(part.Name, request.Node.Now());
                part.Response.PreferredReadReplica = fetched.ReadAt.Value;
                _mustRespond = true;    // redirect the consumer now, because the follower may have records
            }

            if (fetched.Batches is { } batches)
            {
                request.TakeOwnership(batches, fetched.BytesTaken);
                part.Response.Records = batches.Bytes;
                foreach (var aborted in fetched.Aborted)
                {
                    part.Response.AbortedTransactions!.Add(new() { ProducerId = aborted.ProducerId, FirstOffset = aborted.First.Value });
                }

                part.Records = Math.Max(0, fetched.Next.Value - part.Requested.Wanted.FetchOffset);
                _bytesFound += batches.Length;
                _bytesLeft = Math.Max(0, _bytesLeft - batches.Length);
            }
        }

        private void Proceed()
        {
            if (_unfinishedParts > 0 && _awaitedReplies == 0)
            {
                long parkedBytes = 0;
                foreach (var part in _parts)
                {
                    parkedBytes += part.IsParked ? part.Sent!.Available : 0;
                }

                if (_mustRespond || _bytesFound + parkedBytes >= body.MinBytes)
                {
                    _mustRespond = true;
                    CompleteParked();
                }

                if (_bytesFound > 0)
                {
                    // The records already read hold memory that other requests need, so do not wait for more.
                    CompleteEarly();
                }
            }

            if (_unfinishedParts == 0)
            {
                Reply();
            }
        }

        /// <summary>Reads parked partitions while their limits fit into the response. The rest wait until the actual sizes are
        /// known.</summary>
        private void CompleteParked()
        {
            var isRead = false;
            var hasRecords = _bytesFound > 0;
            foreach (var part in _parts)
            {
                if (!part.IsParked)
                {
                    continue;
                }

                var sent = part.Sent!;
                if (!_fitsInResponse && sent.Available > 0 && part.Reserved == 0)
                {
                    if (_bytesLeft < part.BytesMax && isRead && !_isFull)
                    {
                        return;
                    }

                    part.Reserved = _isFull ? 0 : (int)Math.Min(part.BytesMax, _bytesLeft);
                    part.IsLimitHard = hasRecords;
                    hasRecords |= part.Reserved > 0;
                    _bytesLeft -= part.Reserved;
                    isRead |= part.Reserved > 0 || _persistentFetches is null;
                }

                if (PersistentFetches.IsPersistent(sent.Id) && part.Reserved == 0)
                {
                    Finish(part, ErrorCode.None, sent.HighWatermark, sent.LastStable, sent.LogStart);    // the fetch stays parked
                }
                else
                {
                    Complete(part, _fitsInResponse ? part.BytesMax : part.Reserved);
                }
            }
        }

        private void CompleteEarly()
        {
            foreach (var part in _parts)
            {
                if (part is { IsDone: false, Sent.State: FetchState.AwaitingMemory })
                {
                    Complete(part, 0);
                }
            }
        }

        private void Complete(PartitionFetch part, int bytesMax)
        {
            part.Sent!.Complete(bytesMax, part.IsLimitHard, request.Session);
            _awaitedReplies++;
        }

        private void TimeOutRemaining()
        {
            foreach (var part in _parts)
            {
                if (!part.IsDone)
                {
                    Forget(part.Sent!);
                    part.Sent!.Abandon(request.Session);
                    Finish(part, ErrorCode.RequestTimedOut, Offset.None, Offset.None, Offset.None);
                }
            }

            Reply();
        }

        private void Reply()
        {
            _persistentFetches?.Leave();
            if (request.Authentication.WhyExpired() is { } why)
            {
                // Clients authenticate again after a disconnect, but hand an authorization error to the application.
                session?.Leave(request.Node.Now());
                request.CloseConnection(why);
                return;
            }

            foreach (var part in _parts)
            {
                LimitRecords(part);

                // An incremental response contains only the partitions that changed.
                if (part.Requested.Update(part.Response) || session is null)
                {
                    AddTo(_response.Responses, part);
                }
            }

            CountReads();
            if (session is not null)
            {
                session.Rotate();
                _response.SessionId = request.Node.FetchSessions.IdOf(session);
                session.Leave(request.Node.Now());
            }

            CurrentLeaders.AddTo(_response, request.Header.Version, request.Node);
            request.Quotas.Spend(QuotaKey.ConsumerByteRate, _budget.BytesTaken);
            request.Reply(_response);
        }

        /// <summary>Reports each run of one topic's partitions once, so that a fetch of many partitions stays cheap.</summary>
        private void CountReads()
        {
            var (topicId, records, bytes) = (Guid.Empty, 0L, 0L);
            foreach (var part in _parts)
            {
                if (part is not { Route: { } route, Response.ErrorCode: 0 })
                {
                    continue;
                }

                if (route.TopicId != topicId && topicId != Guid.Empty)
                {
                    request.CountFetch(topicId, records, bytes);
                    (records, bytes) = (0, 0);
                }

                var sent = part.Response.Records?.Length ?? 0;
                (topicId, records, bytes) = (route.TopicId, records + (sent > 0 ? part.Records : 0), bytes + sent);
            }

            if (topicId != Guid.Empty)
            {
                request.CountFetch(topicId, records, bytes);
            }
        }

        private void LimitRecords(PartitionFetch part)
        {
            var records = _budget.Take(part.Response.Records ?? default, part.BytesMax);
            part.Response.Records = records;
            if (records.IsEmpty)
            {
                part.Response.AbortedTransactions?.Clear();
            }
            else if (RecordTraces.IsOn)
            {
                var from = new Offset(part.Requested.Wanted.FetchOffset);
                RecordTraces.Delivered(request.Node.Node, part.Name, records.Span, from, request.Header.ClientId);
            }
        }

        private static void AddTo(List<FetchResponse.FetchableTopicResponse> topics, PartitionFetch part)
        {
            var key = part.Requested.Key;
            if (topics.Count == 0 || topics[^1].TopicId != key.TopicId || topics[^1].Topic != part.Name.Topic)
            {
                topics.Add(new FetchResponse.FetchableTopicResponse { TopicId = key.TopicId, Topic = part.Name.Topic });
            }

            topics[^1].Partitions.Add(part.Response);
        }

        private void Finish(PartitionFetch part, ErrorCode error, Offset highWatermark, Offset lastStable, Offset logStart)
        {
            part.IsDone = true;
            _unfinishedParts--;
            part.Response.ErrorCode = (short)error;
            part.Response.HighWatermark = highWatermark.Value;
            part.Response.LastStableOffset = lastStable.Value;
            part.Response.LogStartOffset = logStart.Value;
        }
    }

    /// <summary>One partition of the request.</summary>
    private sealed class PartitionFetch(
        FetchedPartition requested, TopicPartition name, FetchResponse.PartitionData response, PartitionRoute? route)
    {
        public FetchedPartition Requested { get; } = requested;

        public TopicPartition Name { get; } = name;

        public FetchResponse.PartitionData Response { get; } = response;

        public PartitionRoute? Route { get; } = route;

        public int BytesMax { get; } = Math.Max(0, requested.Wanted.PartitionMaxBytes);

        /// <summary>The fetch sent to the partition, or null. It can stay parked after this partition is done.</summary>
        public SentFetch? Sent { get; set; }

        public bool IsDone { get; set; }

        /// <summary>The number of offsets that the partition has returned.</summary>
        public long Records { get; set; }

        public bool IsParked => !IsDone && Sent!.State == FetchState.Parked;

        /// <summary>The response bytes reserved for this partition while it is read.</summary>
        public int Reserved { get; set; }

        /// <inheritdoc cref="Fetch.IsLimitHard"/>
        public bool IsLimitHard { get; set; }
    }
}
