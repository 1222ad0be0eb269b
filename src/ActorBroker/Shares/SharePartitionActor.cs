using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Shares;

/// <summary>Delivers one partition's records to one share group, on the partition's leader and within one leader epoch.</summary>
/// <remarks>It works in rounds. A round looks up the log start, so that no deleted record is served from the cache; then it serves all
/// requests that have arrived, and stores their combined effect with one write. After any failure it drops its state and loads it again.
/// </remarks>
internal sealed class SharePartitionActor : ReceiveActor, IWithTimers
{
    private const int RequestsMax = 10_000;
    private const int TickMs = 1000;
    private const int TimeoutMs = 10_000;

    /// <summary>While fetches wait for records, the actor writes its state at this interval even if nothing has changed. The coordinator
    /// rejects the write if the group's offset was altered meanwhile.</summary>
    private const int RecheckMs = 30_000;

    private static readonly ShareError NotLeader = new(ErrorCode.NotLeaderOrFollower);

    private readonly ShareServices _node;
    private readonly string _group;
    private readonly TopicPartition _partition;
    private readonly ShareCounters _counters = new();
    private readonly ShareRequests _requests;
    private readonly ShareStateWriter _writer;
    private readonly ShareLogReader _reader;
    private readonly ShareHistory _history;
    private readonly BatchCache _cache;
    private ShareGroupConfig _config;
    private long _configVersion = -1;
    private Loaded? _loaded;

    /// <summary>The upper bound of the group's initial start offset, used while that offset is looked up. It ensures that no record written
    /// since the group began to read the topic is skipped.</summary>
    private long _startMax;
    private bool _isFindingStartMax;
    private bool _mustWrite;
    private long _tickAt = long.MaxValue;
    private long _exhausted;
    private long? _lateSince;
    private int _erasurePasses;
    /// <summary>The window's start offset and since when it has been stuck there, for reporting a stall.</summary>
    private (long Start, long Since) _stalledAt;

    public SharePartitionActor(ShareServices node, ShareKey key, TopicPartition partition, PartitionRoute route)
    {
        (_node, _group, _partition, _config) = (node, key.Group, partition, node.Settings.Shares.Defaults);
        _cache = new BatchCache(node.CacheMemory);
        _requests = new ShareRequests(Self);
        _writer = new ShareStateWriter(node, key, route.Epoch.Value, Self);
        _reader = new ShareLogReader(node, route, _cache, Self);
        _history = new ShareHistory(node, key.Group, partition, Context.GetLogger());
        node.Settings.OffsetCache.ShareCounters[(_group, partition)] = _counters;

        Receive<ServeShare>(OnServe);
        Receive<StopAcquiring>(stop => _requests.StopAcquiring(stop.Id, Sender));
        Receive<OffsetFound>(found => _reader.EndsLookup(found.Id), found => OnOffsetFound(found.Offset));
        Receive<ShareStateStored>(OnStored);
        Receive<Fetched>(OnFetched);
        Receive<FetchRefused>(OnRefused);
        Receive<DeadLettersWritten>(OnDeadLettersWritten);
        Receive<ShareTick>(_ => OnTick());
        Receive<VerifyClaim>(_ => { _mustWrite = true; });
        Receive<RetireSharePartition>(_ => OnRetire());
        Receive<ControllerRefused>(refused => _loaded?.DeadLetters.OnTopicRefused(refused));
        Receive<TopicReady>(_ => BeginRound());
        Receive<IReply>(_ => { });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsIdle => _requests.Count == 0 && !_writer.IsBusy && _reader.LookupStartedAt is null && _counters.Acquired == 0
        && _loaded?.Window.DeadLetters(1) is null or [];

    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception failure)
        {
            _history.Failed(failure);
            Unload(new ShareError(failure is InvalidDataException ? ErrorCode.CorruptMessage : ErrorCode.UnknownServerError));
            return true;
        }
    }

    protected override void PostStop()
    {
        Unload(NotLeader);
        _node.Settings.OffsetCache.ShareCounters.TryRemove(new((_group, _partition), _counters));
    }

    private void OnServe(ServeShare command)
    {
        // Without a window no locks are held, and loading one would recreate deleted offsets.
        if (_loaded is null && _requests.Count == 0 && command is { Budget: null, Acknowledged.IsEmpty: true })
        {
            Sender.Tell(new ShareServed(command.Id));
        }
        else if (_requests.Count >= RequestsMax)
        {
            Refuse(command);
        }
        else
        {
            _requests.Add(command, Sender);
            if (_loaded is not null && command.Budget is { } budget)
            {
                _reader.RefreshTail(_loaded.Window, budget.RecordsLeft);
            }

            BeginRound();
        }
    }

    private void Refuse(ServeShare command) =>
        Sender.Tell(new ShareServed(command.Id) { Error = NotLeader, AcknowledgeError = command.Acknowledged.IsEmpty ? null : NotLeader });

    private void BeginRound()
    {
        if (_reader.LookupStartedAt is null && _loaded is not null)
        {
            _reader.FindLogStart();
        }
        else if (_reader.LookupStartedAt is null && !_writer.IsBusy && _requests.HasArrivals)
        {
            _writer.Claim();
        }

        ArmTimer();
    }

    private void OnOffsetFound(Offset offset)
    {
        if (_loaded is not null)
        {
            Serve(_loaded, offset.Value);
        }
        else if (_isFindingStartMax)
        {
            (_startMax, _isFindingStartMax) = (offset == Offset.None ? long.MaxValue : offset.Value, false);
            _reader.FindResetOffset(_config);
        }
        else if (offset == Offset.None)
        {
            // No record is recent enough for by_duration.
            _reader.FindLogEnd(_config);
        }
        else
        {
            Load(new ShareState(Math.Min(offset.Value, _startMax), []));
        }
    }

    private void Load(ShareState state)
    {
        var window = new LockWindow(state, _config, _counters, _node.WallOffset);
        var deadLetters = new ShareDeadLetters(_node, _group, _partition, window, _cache, _history, Self);
        (_loaded, _mustWrite) = (new Loaded(window, new RecordAcquirer(window, _cache), deadLetters), true);
        _stalledAt = (window.Start, _node.Now);
        WriteIfNeeded(_loaded);
    }

    private void Serve(Loaded loaded, long logStart)
    {
        var (window, now) = (loaded.Window, _node.Now);
        FollowConfig();
        if (_node.Disposal.ErasurePasses is var passes && passes != _erasurePasses)
        {
            _erasurePasses = passes;
            _reader.CancelRead();
            _cache.Clear();
        }

        if (window.Expire(now) is { } member)
        {
            _history.LocksExpired(member, _config);
        }

        _requests.Acknowledge(window, now);
        _history.ReportDeleted(window, logStart);
        window.FollowLogStart(logStart);
        var forDeadLetters = loaded.DeadLetters.Send(logStart);
        var forFetches = _requests.Acquire(loaded.Acquirer, now);
        if ((forDeadLetters ?? forFetches) is { } wanted)
        {
            _reader.Read(wanted, _config.IsCommittedOnly);
        }

        _cache.Trim(window.Start);
        WriteIfNeeded(loaded);
        Report(window, now);
        ArmTimer();
    }

    private void Report(LockWindow window, long now)
    {
        if (_exhausted != _counters.Exhausted)
        {
            _exhausted = _counters.Exhausted;
            _history.Exhausted(_config);
        }

        if (_stalledAt.Start != window.Start || window.CanScan)
        {
            _stalledAt = (window.Start, now);
        }
        else if (now - _stalledAt.Since >= TimeoutMs && _requests.IsAcquiring)
        {
            _stalledAt.Since = now;
            _history.Stalled(window);
        }
    }

    private void FollowConfig()
    {
        var image = _node.Metadata.Current;
        if (image.Version == _configVersion)
        {
            return;
        }

        var config = _node.Settings.Shares.WithDeadLetterTopic(_node.Settings.Shares.Of(_group, image), _group);
        if (config.IsCommittedOnly != _config.IsCommittedOnly)
        {
            _reader.CancelRead();
            _cache.Clear();
        }

        (_config, _configVersion) = (config, image.Version);
        _loaded?.Window.Config = config;
    }

    private void WriteIfNeeded(Loaded loaded)
    {
        if (!_writer.IsBusy && (_mustWrite || _requests.NeedsWrite || loaded.Window.IsChanged))
        {
            _mustWrite = false;
            _requests.OnWriting();
            loaded.DeadLetters.OnStoring();
            _writer.Write(loaded.Window.Snapshot(_node.WallOffset).ToBytes());
        }
    }

    private void OnStored(ShareStateStored stored)
    {
        if (!_writer.Completes(stored))
        {
            ArmTimer();
        }
        else if (stored.Outcome == ShareStoreOutcome.UnknownGroup)
        {
            Unload(new ShareError(ErrorCode.UnknownTopicOrPartition, "the share group does not exist: join it before fetching"));
        }
        else if (stored.Outcome != ShareStoreOutcome.Stored)
        {
            Unload(NotLeader, retriesFetches: _loaded is not null);
            BeginRound();
        }
        else if (_loaded is null)
        {
            OnClaimed(stored);
        }
        else
        {
            _requests.OnWritten();
            var hasDeadLetters = _loaded.DeadLetters.OnStored();
            WriteIfNeeded(_loaded);
            if (hasDeadLetters || _requests.HasArrivals)
            {
                BeginRound();
            }
        }
    }

    private void OnClaimed(ShareStateStored claimed)
    {
        var state = ShareState.Read(claimed.State) ?? throw new InvalidDataException("the share state is damaged or has a newer format");
        FollowConfig();
        (_startMax, _isFindingStartMax) = (claimed.StartMax ?? long.MaxValue, claimed.StartedAtMs > TopicStart.Earliest);
        if (state.Start >= 0)
        {
            Load(state);
        }
        else if (claimed.StartedAtMs == TopicStart.Earliest)
        {
            _reader.FindLogStart();
        }
        else if (claimed.StartedAtMs is { } since)
        {
            _reader.FindFirstSince(since);
        }
        else
        {
            _reader.FindResetOffset(_config);
        }
    }

    private void OnFetched(Fetched fetched)
    {
        _reader.OnFetched(fetched);
        BeginRound();
    }

    private void OnRefused(FetchRefused refused)
    {
        var isUnreadable = refused.Error is FetchError.RemoteDataLost or FetchError.Damaged;
        if (isUnreadable && _loaded is { } loaded && _reader.EndUnreadable(refused.Id) is { } from)
        {
            // The locks must survive, and the error ends a consumer. So it waits until all earlier records are done.
            if (from <= loaded.Window.Start)
            {
                _requests.FailFetches(new ShareError(ErrorCode.CorruptMessage, $"the records at offset {from} are damaged or lost"));
            }
        }
        else if (_reader.IsFatal(refused))
        {
            Unload(refused.Error == FetchError.DiskFailed ? new ShareError(ErrorCode.KafkaStorageError)
                : isUnreadable ? new ShareError(ErrorCode.CorruptMessage)
                : NotLeader);
        }

        BeginRound();
    }

    private void OnDeadLettersWritten(DeadLettersWritten written)
    {
        _loaded?.DeadLetters.OnWritten(written);
        BeginRound();
    }

    private void OnTick()
    {
        var now = _node.Now;
        _tickAt = long.MaxValue;
        if (IsIdle)
        {
            // A round or a pending read would keep the log's partition active. The next request starts both again.
            _lateSince = null;
            _reader.CancelRead();
            return;
        }

        var isLate = (_writer.IsBusy && now - _writer.StartedAt >= TimeoutMs) || now - _reader.LookupStartedAt >= TimeoutMs;

        // The tick after a pause or a clock jump may overtake a reply that is on time.
        _lateSince = isLate ? _lateSince ?? now : null;
        if (now - _lateSince >= TimeoutMs / 2)
        {
            Unload(NotLeader with { Message = "the group's coordinator or the partition did not respond in time" });
        }

        _writer.RetryIfDue();
        _mustWrite |= _requests.IsAcquiring && now - _writer.StartedAt >= RecheckMs;
        BeginRound();
    }

    private void ArmTimer()
    {
        var now = _node.Now;
        var due = _loaded?.Window.NextDue is { } next && (next > now || _reader.LookupStartedAt is null) ? next : long.MaxValue;
        var at = Math.Min(now + TickMs, Math.Min(_writer.RetryAt, due));
        if (at < _tickAt && (_loaded is not null || _requests.Count > 0))
        {
            _tickAt = at;
            Timers.StartSingleTimer(nameof(ShareTick), ShareTick.Instance, TimeSpan.FromMilliseconds(Math.Max(1, at - now)));
        }
    }

    private void Unload(ShareError error, bool retriesFetches = false)
    {
        (_loaded, _counters.Acquired) = (null, 0);
        _writer.Cancel();
        _reader.Cancel();
        _cache.Clear();
        _requests.Fail(error, retriesFetches);
    }

    /// <summary>Stops after a delay, to refuse the requests of sessions that were routed to this actor just before.</summary>
    private void OnRetire()
    {
        Unload(NotLeader);
        Timers.StartSingleTimer(nameof(ShareTick), new RetireSharePartition(), TimeSpan.FromMilliseconds(TimeoutMs));
        Become(() =>
        {
            Receive<ServeShare>(Refuse);
            Receive<RetireSharePartition>(_ => Context.Stop(Self));
            ReceiveAny(late => (late as Fetched)?.Batches?.Dispose());
        });
    }

    private sealed record Loaded(LockWindow Window, RecordAcquirer Acquirer, ShareDeadLetters DeadLetters);
}
