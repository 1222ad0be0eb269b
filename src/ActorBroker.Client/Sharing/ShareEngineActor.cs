using System.Threading.Channels;
using ActorBroker.Client.Cluster;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Wire;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Messages;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Sharing;

/// <summary>
/// Runs a share consumer: follows its assignment and the partitions' leaders, and keeps a share session, a <see cref="ShareLink"/>, with
/// each leader. A view is a snapshot of the cluster's metadata.
/// </summary>
internal sealed class ShareEngineActor<TKey, TValue> : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(200);

    private readonly BrokerClient _client;
    private readonly ShareConsumerOptions<TKey, TValue> _options;
    private readonly Channel<ShareRecord<TKey, TValue>> _records;
    private readonly Prefetch _prefetch;
    private readonly TaskCompletionSource<BrokerException?> _ended;
    private readonly TaskCompletionSource _leave = new();
    private readonly AcknowledgedLockQueue _acknowledged = new(Context.Self);
    private readonly AcquiredReader<TKey, TValue> _reader;
    private readonly string _member;
    private readonly Dictionary<string, ShareLink> _links = [];
    private readonly Dictionary<Guid, string> _topicNames = [];
    private readonly MissingTopics _missingTopics = new();
    private readonly List<(List<RecordLock> Locks, long FailuresBefore, TaskCompletionSource<bool> Done)> _commits = [];
    private readonly List<TaskCompletionSource> _drains = [];
    private IReadOnlyList<SharePartition> _assigned = [];
    private int _unacked;
    private long _failures;
    private long _failuresReported;

    /// <summary>The failures before the last successful fetch. Their records have been available again since then.</summary>
    private long _failuresRecovered;
    private bool _isFetching = true;
    private bool _isViewStale;
    private bool _isRefreshing;
    private bool _hasLeft;
    private TimeSpan? _closeBy;

    public ShareEngineActor(
        BrokerClient client, ShareConsumerOptions<TKey, TValue> options, Channel<ShareRecord<TKey, TValue>> records,
        AcquiredReader<TKey, TValue> reader, Prefetch prefetch, TaskCompletionSource<BrokerException?> end)
    {
        (_client, _options, _records, _ended) = (client, options, records, end);
        _member = ClientSetup.Of(Context.System).NewId().ToString();
        (_reader, _prefetch) = (reader, prefetch);
        Receive<AcknowledgedLockQueue>(_ => { });
        Receive<Prefetch>(_ => { });
        Receive<LinkResponded>(OnResponded);
        Receive<LinkChanged>(OnLinkChanged);
        Receive<ShareAssigned>(OnAssigned);
        Receive<ViewRefreshed>(OnRefreshed);
        Receive<ShareTick>(_ => OnTick());
        Receive<TopicCheckTick>(_ => _missingTopics.Check(
            client.Cluster, options.GroupId, options.Topics,
            _assigned.Select(each => _topicNames.GetValueOrDefault(each.TopicId, "")), Context.GetLogger()));
        Receive<CommitShare>(commit => _commits.Add(([.. _links.Values.SelectMany(l => l.Unconfirmed)], _failuresReported, commit.Done)));
        Receive<DrainShare>(OnDrain);
        Receive<CloseShare>(_ => Close(null));
        Receive<MembershipEnded>(OnMembershipEnded);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        var self = Self;
        Timers.StartPeriodicTimer(nameof(ShareTick), new ShareTick(), TickInterval);
        Timers.StartPeriodicTimer(nameof(TopicCheckTick), new TopicCheckTick(), MissingTopics.CheckInterval);
        new ShareMembership(_client.Admin, _options.GroupId, _member, _options.Topics)
            .RunAsync(assigned => self.Tell(assigned, ActorRefs.NoSender), _leave.Task)
            .PipeTo(self, self, () => new MembershipEnded(null), failure => new MembershipEnded(failure));
    }

    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            TakeAcknowledged();
            var isHandled = base.AroundReceive(receive, message);
            Proceed();
            return isHandled;
        }
        catch (Exception failure)
        {
            // Close instead of throwing, because a restarted actor would forget the locks that the application holds.
            Close(failure);
            return true;
        }
    }

    protected override void PostStop()
    {
        _records.Writer.TryComplete(new ClientClosedException("The share consumer has ended with its actor system."));
        TakeAcknowledged();
        _links.Values.ToList().ForEach(link => link.End());
        _leave.TrySetResult();
        BrokerException? error = null;
        if (_failures > Math.Max(_failuresRecovered, _failuresReported))
        {
            error = new BrokerException(SessionError.None, false, $"Share group {_options.GroupId} may deliver records again: "
                + "the consumer closed before a broker confirmed their acknowledgements.");
            Context.GetLogger().Warning("{0}", error.Message);
        }

        _ended.TrySetResult(error);
    }

    private void TakeAcknowledged()
    {
        foreach (var held in _acknowledged.TakeAll())
        {
            _unacked--;
            _prefetch.OnAcknowledged(held);
            held.Acquisition.Link.LocksOf(held.Acquisition.Partition).Queue(held);
        }
    }

    private void Proceed()
    {
        while (_commits is [var commit, ..] && commit.Locks.TrueForAll(held => held.IsConfirmed || held.IsLost))
        {
            _commits.RemoveAt(0);
            _failuresReported = _failures;
            commit.Done.TrySetResult(_failures == commit.FailuresBefore);
        }

        var room = _isFetching && _prefetch.WantsRecords ? Math.Min(_options.MaxUnacked - _unacked, _prefetch.FetchMax) : 0;
        foreach (var link in _links.Values)
        {
            link.Send(room, _isFetching && _prefetch.MayLinger, _commits.Count > 0, _closeBy is not null, Now);
        }

        if (_unacked == 0)
        {
            _drains.ForEach(drain => drain.TrySetResult());
        }

        if (_closeBy is not null && _links.Values.All(link => link.IsClosed))
        {
            _leave.TrySetResult();
        }

        if (Now >= _closeBy || (_leave.Task.IsCompleted && _hasLeft))
        {
            Context.Stop(Self);
        }
    }

    private void OnAssigned(ShareAssigned assigned)
    {
        _assigned = assigned.Partitions;
        Route(_client.Cluster.View);
        RefreshIfStale();
    }

    private void OnRefreshed(ViewRefreshed refreshed)
    {
        (_isRefreshing, _isViewStale) = (false, _isViewStale || refreshed.View is null);
        Route(_client.Cluster.View);
    }

    private void RefreshIfStale()
    {
        if (_isViewStale && !_isRefreshing && _isFetching)
        {
            (_isViewStale, _isRefreshing) = (false, true);
            _client.Cluster.RefreshAsync(_options.Topics, createMissing: false, _client.Cluster.View.Number, CancellationToken.None)
                .PipeTo(Self, Self, view => new ViewRefreshed(view), _ => new ViewRefreshed(null));
        }
    }

    private void Route(ClusterView view)
    {
        foreach (var topic in _options.Topics.Select(name => view.Topics.GetValueOrDefault(name)).OfType<ClusterTopic>())
        {
            _topicNames[topic.Id] = topic.Name;
        }

        var led = _assigned.ToLookup(partition => _topicNames.TryGetValue(partition.TopicId, out var name)
            ? view.Nodes.GetValueOrDefault(view.LeaderOf(new TopicPartition(name, partition.Number)))?.Address
            : null);
        _isViewStale |= led.Contains(null);
        foreach (var address in led.Select(each => each.Key).OfType<string>().Where(at => _isFetching && !_links.ContainsKey(at)))
        {
            _links[address] = new ShareLink(_options.GroupId, _member, Self, () => _failures++);
            var link = _links[address];
            ConnectAsync(link, address, Self).PipeTo(Self, Self, () => new LinkChanged(link, null), _ => new LinkChanged(link, null));
        }

        foreach (var (address, link) in _links)
        {
            link.Partitions = [.. led[address]];
        }
    }

    /// <summary>Owns the connection, so that one which opens after the actor has stopped is closed too.</summary>
    private async Task ConnectAsync(ShareLink link, string address, IActorRef self)
    {
        using var connection = await _client.Cluster.Router.Factory.OpenAsync(address).ConfigureAwait(false);
        self.Tell(new LinkChanged(link, connection), ActorRefs.NoSender);
        await Task.WhenAny(connection.Ended, _ended.Task).ConfigureAwait(false);
    }

    private void OnLinkChanged(LinkChanged changed)
    {
        if (changed.Connection is null)
        {
            Drop(changed.Link);
        }
        else
        {
            changed.Link.Connection = changed.Connection;
        }
    }

    private void Drop(ShareLink link)
    {
        if (!link.IsEnded)
        {
            link.End();
            _links.Remove(_links.First(each => each.Value == link).Key);
            _isViewStale = true;
        }
    }

    private void OnResponded(LinkResponded responded)
    {
        var link = responded.Link;
        switch (link.IsEnded ? null : responded.Response)
        {
            case ShareFetchResponse { ErrorCode: 0 } fetched:
                OnFetched(link, fetched);
                break;
            case ShareAcknowledgeResponse { ErrorCode: 0 } acknowledged:
                link.OnResponse(acknowledged.AcquisitionLockTimeoutMs, acknowledged.Responses.SelectMany(
                    topic => topic.Partitions, (topic, data) => (new SharePartition(topic.TopicId, data.PartitionIndex), data.ErrorCode)));
                break;
            case ShareFetchResponse refused:
                Drop(link);
                ThrowIfFatal(refused.ErrorCode, "its topics", refused.ErrorMessage);
                break;
            default:
                Drop(link);
                var code = responded.Failure is NotSupportedException ? ErrorCode.UnsupportedVersion : ErrorCode.None;
                ThrowIfFatal((short)code, "its topics", responded.Failure?.Message);
                break;
        }
    }

    private void OnFetched(ShareLink link, ShareFetchResponse response)
    {
        var parts = response.Responses
            .SelectMany(topic => topic.Partitions, (topic, data) => (Id: new SharePartition(topic.TopicId, data.PartitionIndex), data));
        _failuresRecovered = _isFetching ? _failures : _failuresRecovered;
        link.OnResponse(response.AcquisitionLockTimeoutMs, parts.Select(part => (part.Id, part.data.AcknowledgeErrorCode)));
        link.TakesBackUnread = response.TakesBackUnread;
        link.PausedUntil = Now + TimeSpan.FromMilliseconds(Math.Max(0, response.ThrottleTimeMs));
        var (records, suspects) = (0, 0);
        foreach (var (partition, data) in parts)
        {
            var name = new TopicPartition(_topicNames[partition.TopicId], partition.Number);
            if (data.ErrorCode == 0)
            {
                var isSuspect = data.AcquiredRecords.Exists(range => range.DeliveryCount >= Prefetch.SuspectDelivery);
                var (locks, passed) = _reader.Read(
                    name, data, new Acquisition(link, partition, _acknowledged, Now) { IsSuspect = isSuspect });
                _unacked += locks;
                records += passed;
                suspects += isSuspect ? locks : 0;
                continue;
            }

            ThrowIfFatal(data.ErrorCode, $"{name}", data.ErrorMessage);
            if ((ErrorCode)data.ErrorCode == ErrorCode.NotLeaderOrFollower)
            {
                link.LocksOf(partition).LoseAll();
            }

            // Fetch this partition again after the next refresh. The others continue.
            link.Partitions = [.. link.Partitions.Where(other => other != partition)];
            _isViewStale = true;
        }

        _prefetch.OnFetched(records, suspects, Now);
    }

    private void ThrowIfFatal(short code, string what, string? message)
    {
        if ((ErrorCode)code == ErrorCode.CorruptMessage || !(((ErrorCode)code).IsRetriable() || code < 0))
        {
            KafkaErrors.ThrowIf(code, $"Share group '{_options.GroupId}' cannot fetch {what}", message);
        }
    }

    private void OnTick()
    {
        ReleaseStalePrefetch();
        foreach (var link in _links.Values.ToArray())
        {
            link.OnTick(Now, _options.RenewFor);
            _isViewStale |= Now - link.WaitingSince >= _client.Settings.ConnectTimeout;
            if (Now - link.WaitingSince >= _client.Settings.RequestTimeout)
            {
                Drop(link);
            }
        }

        RefreshIfStale();
    }

    /// <summary>Gives other members the records that this one is too slow for. They would otherwise wait here until their locks expire,
    /// and reach the delivery limit without ever being tried.</summary>
    private void ReleaseStalePrefetch()
    {
        // If a reader takes the oldest record in between, the next one is released early, which does no harm.
        while (_records.Reader.TryPeek(out var oldest) && Now - oldest.Lock.Acquisition.At >= oldest.Lock.Acquisition.Link.PrefetchAgeMax
            && _records.Reader.TryRead(out var stale))
        {
            stale.ReleaseUnread();
            _prefetch.OnStale();
        }

        TakeAcknowledged();
    }

    private void OnDrain(DrainShare drain)
    {
        _drains.Add(drain.Done);
        StopFetching(null);
    }

    private void OnMembershipEnded(MembershipEnded ended)
    {
        _hasLeft = true;
        Close(ended.Failure);
    }

    private void Close(Exception? failure)
    {
        _closeBy ??= Now + _client.Settings.RequestTimeout;
        StopFetching(failure);
    }

    private void StopFetching(Exception? failure)
    {
        _isFetching = false;
        _records.Writer.TryComplete(failure);
        while (_records.Reader.TryRead(out var prefetched))
        {
            prefetched.ReleaseUnread();
        }
    }

    private sealed record TopicCheckTick : IShareMessage;
}
