using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using Akka.Actor;

namespace ActorBroker.Client.Sharing;

/// <summary>
/// A consumer's share session with one broker, on its own connection. After an error it is replaced, and its locks are lost.
/// </summary>
/// <remarks>At most one fetch and one acknowledgement are in flight. ActorBroker ends a waiting fetch when the next request arrives, so
/// acknowledgements do not wait for it.</remarks>
internal sealed class ShareLink(string group, string member, IActorRef engine, Action onFailed)
{
    private const int WaitMs = 500;
    private const int BytesMax = 4 * ByteSizes.MiB;
    private const sbyte RecordLimitMode = 1;
    private const int CloseEpoch = -1;

    private readonly Dictionary<SharePartition, PartitionLocks> _locks = [];
    private readonly Queue<Sent> _inFlight = new();
    private HashSet<SharePartition> _inSession = [];
    private TimeSpan _lockDuration = TimeSpan.MaxValue;
    private int _epoch;
    private bool _isFlushDue;

    public KafkaConnection? Connection { get; set; }

    /// <summary>The assigned partitions that this broker leads.</summary>
    public HashSet<SharePartition> Partitions { get; set; } = [];

    public TimeSpan PausedUntil { get; set; }

    /// <summary>The broker does not count the delivery of a record that is released unread. Kafka's brokers do.</summary>
    public bool TakesBackUnread { get; set; }

    /// <summary>How long a prefetched record may wait for the application: until its lock would have to be renewed.</summary>
    public TimeSpan PrefetchAgeMax => TakesBackUnread ? _lockDuration / 3 : TimeSpan.MaxValue;

    public bool IsEnded { get; private set; }

    public bool IsClosed => IsEnded || (_epoch is 0 or CloseEpoch && _inFlight.Count == 0);

    /// <summary>Since when a response is awaited, not counting throttle time.</summary>
    public TimeSpan? WaitingSince => _inFlight.TryPeek(out var sent) ? (sent.At > PausedUntil ? sent.At : PausedUntil) : null;

    public IEnumerable<RecordLock> Unconfirmed => _locks.Values.SelectMany(locks => locks.Unconfirmed);

    public PartitionLocks LocksOf(SharePartition partition) =>
        _locks.TryGetValue(partition, out var locks) ? locks : _locks[partition] = new PartitionLocks(onFailed);

    /// <summary>Queues the renewals that are due, and ends the wait of lingering acknowledgements.</summary>
    public void OnTick(TimeSpan now, TimeSpan renewFor)
    {
        var canRenew = Connection?.Versions.Choose(ApiKey.ShareAcknowledge) >= 2;
        foreach (var locks in _locks.Values)
        {
            locks.QueueRenewals(now, _lockDuration, canRenew ? renewFor : TimeSpan.Zero);
            _isFlushDue |= locks.HasUnsent;
        }
    }

    /// <param name="room">How many records may be fetched.</param>
    /// <param name="mayLinger">Acknowledgements may wait for the next fetch or tick.</param>
    /// <param name="isAwaited">A commit waits, so the outcome of acknowledgements must not wait for a fetch.</param>
    public void Send(int room, bool mayLinger, bool isAwaited, bool isClosing, TimeSpan now)
    {
        if (Connection is null || IsEnded || _epoch == CloseEpoch)
        {
            return;
        }

        var fetch = _inFlight.FirstOrDefault(sent => sent.IsFetch);
        var fetches = fetch is null && room > 0 && Partitions.Count > 0 && now >= PausedUntil;
        if (_epoch != 0 && (!mayLinger || isAwaited || _isFlushDue) && _inFlight.All(sent => sent.IsFetch))
        {
            if (Take(renewals: true) is { Count: > 0 } renewals)
            {
                Acknowledge(new Sent(false, true, renewals, now), NextEpoch());
            }
            else if ((isAwaited || !fetches) && Take(renewals: false) is var outcomes
                && (outcomes.Count > 0 || ((isAwaited || isClosing) && fetch?.Locks.Count > 0)))
            {
                Acknowledge(new Sent(false, false, outcomes, now), NextEpoch());
            }
            else if (isClosing)
            {
                Acknowledge(new Sent(false, false, [], now), _epoch = CloseEpoch);
            }
        }

        if (fetches)
        {
            Fetch(new Sent(true, false, Take(renewals: false), now), room);
        }

        _isFlushDue = _isFlushDue && _locks.Values.Any(locks => locks.HasUnsent);
    }

    /// <summary>Applies the outcomes of the oldest request's acknowledgements.</summary>
    public void OnResponse(int lockMs, IEnumerable<(SharePartition Partition, short Error)> outcomes)
    {
        var sent = _inFlight.Dequeue();
        _lockDuration = lockMs > 0 ? TimeSpan.FromMilliseconds(lockMs) : _lockDuration;
        foreach (var (partition, error) in outcomes)
        {
            if (sent.Locks.Remove(partition, out var locks))
            {
                _locks[partition].OnResponse(locks, sent.IsRenewal, (ErrorCode)error);
            }
        }

        foreach (var (partition, unacknowledged) in sent.Locks)
        {
            _locks[partition].OnResponse(unacknowledged, sent.IsRenewal, ErrorCode.UnknownServerError);
        }
    }

    public void End()
    {
        IsEnded = true;
        Connection?.Dispose();
        _inFlight.Clear();
        foreach (var locks in _locks.Values)
        {
            locks.LoseAll();
        }
    }

    private Dictionary<SharePartition, List<RecordLock>> Take(bool renewals) => _locks.Where(each => each.Value.HasUnsent)
        .Select(each => (each.Key, Locks: each.Value.Take(renewals))).Where(each => each.Locks.Count > 0).ToDictionary();

    private int NextEpoch()
    {
        var epoch = _epoch;
        _epoch = epoch == int.MaxValue ? 1 : epoch + 1;
        return epoch;
    }

    private void Fetch(Sent sent, int room)
    {
        var request = new ShareFetchRequest
        {
            GroupId = group,
            MemberId = member,
            ShareSessionEpoch = NextEpoch(),
            MaxWaitMs = WaitMs,
            MinBytes = 1,
            MaxBytes = BytesMax,
            MaxRecords = room,
            BatchSize = room,
            ShareAcquireMode = RecordLimitMode,
            BacksOff = true,
        };
        foreach (var topic in Partitions.Except(_inSession).Union(sent.Locks.Keys).GroupBy(partition => partition.TopicId))
        {
            var partitions = topic.Select(partition => new ShareFetchRequest.FetchPartition
            {
                PartitionIndex = partition.Number,
                AcknowledgementBatches = Ranges(sent.Locks.GetValueOrDefault(partition) ?? [], (first, last, types, isUnread) =>
                    new ShareFetchRequest.AcknowledgementBatch
                    { FirstOffset = first, LastOffset = last, AcknowledgeTypes = types, IsUnread = isUnread }),
            });
            request.Topics.Add(new() { TopicId = topic.Key, Partitions = [.. partitions] });
        }

        // Naming a partition adds it to the session, so those that are named only for their acknowledgements are listed as forgotten, like
        // those that are no longer fetched here.
        foreach (var topic in _inSession.Union(sent.Locks.Keys).Except(Partitions).GroupBy(each => each.TopicId, each => each.Number))
        {
            request.ForgottenTopicsData.Add(new() { TopicId = topic.Key, Partitions = [.. topic] });
        }

        _inSession = Partitions;
        Send(request, sent);
    }

    private void Acknowledge(Sent sent, int epoch)
    {
        var request = new ShareAcknowledgeRequest { GroupId = group, MemberId = member, ShareSessionEpoch = epoch };
        request.IsRenewAck = sent.IsRenewal;
        foreach (var topic in sent.Locks.GroupBy(each => each.Key.TopicId))
        {
            var partitions = topic.Select(each => new ShareAcknowledgeRequest.AcknowledgePartition
            {
                PartitionIndex = each.Key.Number,
                AcknowledgementBatches = Ranges(each.Value, (first, last, types, isUnread) =>
                    new ShareAcknowledgeRequest.AcknowledgementBatch
                    { FirstOffset = first, LastOffset = last, AcknowledgeTypes = types, IsUnread = isUnread }),
            });
            request.Topics.Add(new() { TopicId = topic.Key, Partitions = [.. partitions] });
        }

        Send(request, sent);
    }

    private void Send(IRequest request, Sent sent)
    {
        _inFlight.Enqueue(sent);
        Connection!.Send(request, (response, failure) => engine.Tell(new LinkResponded(this, response, failure), ActorRefs.NoSender));
    }

    private static List<T> Ranges<T>(List<RecordLock> locks, Func<long, long, List<sbyte>, bool, T> range)
    {
        List<T> ranges = [];
        for (var (first, at) = (0, 0); at < locks.Count; at++)
        {
            if (at + 1 == locks.Count || locks[at + 1].Offset != locks[at].Offset + 1 || locks[at + 1].Type != locks[at].Type)
            {
                var isUnread = locks[at].Type == AcknowledgeType.Unread;
                var type = isUnread ? AcknowledgeType.Release : locks[at].Type;
                ranges.Add(range(locks[first].Offset, locks[at].Offset, [(sbyte)type], isUnread));
                first = at + 1;
            }
        }

        return ranges;
    }

    private sealed record Sent(bool IsFetch, bool IsRenewal, Dictionary<SharePartition, List<RecordLock>> Locks, TimeSpan At);
}
