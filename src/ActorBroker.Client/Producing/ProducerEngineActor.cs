using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Producing;

/// <summary>The sending half of a producer: takes batches from the buffers and sends them to their partitions' leaders, with retries, in
/// the order that <see cref="PartitionQueue"/> allows.</summary>
/// <remarks>One per producer. Its children hold the sessions. It does not restart: a failure closes the producer.</remarks>
internal sealed class ProducerEngineActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckIntervalMax = TimeSpan.FromSeconds(1);

    private readonly ProducerShared _shared;
    private readonly ProducerSettings _settings;
    private readonly Accumulator _accumulator;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<NodeId, NodeLink> _nodes = [];
    private readonly Dictionary<IActorRef, NodeLink> _links = [];
    private readonly List<PartitionLane> _lanes = [];
    private readonly List<ProducerBatch> _closed = [];     // empty between calls
    private readonly List<QueuedBatch> _failed = [];       // empty between messages
    private readonly TransactionGate? _transactions;       // null: the producer has none
    private readonly ResponseWatchdog _watchdog;
    private readonly TimeSpan _checkInterval;
    private long _producerId = -1;
    private bool _isChecking;
    private bool _isClosing;

    public ProducerEngineActor(ProducerShared shared)
    {
        _shared = shared;
        _settings = shared.Settings;
        _accumulator = shared.Accumulator;
        _watchdog = new ResponseWatchdog(shared);
        _checkInterval = _settings.DeliveryTimeout / 10 < CheckIntervalMax ? _settings.DeliveryTimeout / 10 : CheckIntervalMax;
        _transactions = shared.Transactions is { } transactions
            ? new TransactionGate(transactions, _nodes.Values, _lanes, Drop, Pump, Self)
            : null;
        Receive<BatchStored>(OnStored);
        Receive<BuffersChanged>(_ => OnBuffersChanged());
        Receive<BatchRefused>(OnRefused);
        Receive<ProducerOpened>(OnOpened);
        Receive<LinkLost>(OnLinkLost);
        Receive<Terminated>(terminated => LoseLink(terminated.ActorRef, SessionError.None, "the link ended"));
        Receive<LeaderRefreshed>(OnLeaderRefreshed);
        Receive<LaneTick>(OnLaneTick);
        Receive<LingerTick>(tick => Pump(tick.Lane));
        Receive<NodeTick>(tick => OnNodeTick(tick.Node));
        Receive<CheckTick>(_ => OnCheck());
        Receive<FlushProducer>(OnFlush);
        Receive<CloseProducer>(OnClose);
        Receive<CloseTick>(_ => Context.Stop(Self));
        Receive<BeginTransaction>(begin => _producerId = _transactions!.Begin(begin));
        Receive<CloseTransaction>(close => _transactions!.Close(close));
        Receive<PartitionsAddedToTransaction>(joined => _transactions!.OnPartitionsAdded(joined));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _accumulator.Now();

    /// <summary>Fails what is left.</summary>
    protected override void PostStop()
    {
        _shared.Dispose();
        Drop(ProducerShared.Closed());
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _log.Error(reason, "A producer has failed and is closed");
        PostStop();
    }

    protected override void PostRestart(Exception reason) => Context.Stop(Self);

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    private void OnBuffersChanged()
    {
        _accumulator.RearmNotification();
        while (_accumulator.TryTakeChanged(out var buffer))
        {
            Pump(LaneOf(buffer));
        }

        StartChecking();
        StopWhenDrained();
    }

    private PartitionLane LaneOf(PartitionBuffer buffer)
    {
        if (buffer.Lane is { } known)
        {
            return known;
        }

        var lane = new PartitionLane(buffer, new PartitionQueue(_settings.MaxInFlight, _settings.IsIdempotent));
        buffer.Lane = lane;
        _transactions?.Number(lane);
        _lanes.Add(lane);
        return lane;
    }

    /// <summary>Includes partitions whose first record is accepted, but whose notification has not arrived yet.</summary>
    private IEnumerable<PartitionLane> AllLanes() => _accumulator.Buffers.Select(LaneOf);

    /// <summary>Sends what may be sent.</summary>
    private void Pump(PartitionLane lane)
    {
        while (!lane.IsBlocked)
        {
            Gather(lane);
            if (lane.Queue.Count == lane.Queue.InFlight || LinkFor(lane) is not { } link)
            {
                return;
            }

            if (lane.Queue.Next(_producerId) is not ProducerBatch batch)
            {
                RenewProducerId(lane);
                return;
            }

            if (_transactions?.MaySend(lane, link) == false)
            {
                return;
            }

            var bytes = batch.Sealed.IsEmpty ? batch.SizeInBytes : batch.Sealed.Length;
            if (!link.HasCreditFor(bytes))
            {
                WaitForLink(link, lane);
                return;
            }

            if (lane.Queue.Sending(batch, _producerId))
            {
                batch.Seal(_settings.Compression, _transactions is not null);
            }

            var sent = link.Send(lane, batch, Now);
            link.Actor.Tell(new StoreBatch(sent.Number, lane.Partition, (sbyte)_settings.Acks, batch.Sealed), Self);
        }
    }

    /// <summary>Moves batches from the buffer to the queue: closed ones, and the open one when its time has come.</summary>
    private void Gather(PartitionLane lane)
    {
        var openedAt = lane.Buffer.Take(_closed);
        if (openedAt is { } since && IsDue(lane, since))
        {
            lane.Buffer.TakeAll(_closed);
            openedAt = null;
        }

        lane.HasOpen = openedAt is not null;
        Enqueue(lane);
    }

    private void Enqueue(PartitionLane lane)
    {
        foreach (var batch in _closed)
        {
            lane.Queue.Add(batch);
        }

        _closed.Clear();
    }

    private bool IsDue(PartitionLane lane, TimeSpan openedAt)
    {
        if (_isClosing)
        {
            return true;
        }

        if (_settings.Linger == TimeSpan.Zero)
        {
            return lane.Queue.Count == 0 && _closed.Count == 0;
        }

        var left = openedAt + _settings.Linger - Now;
        if (left > TimeSpan.Zero && lane.LingersSince != openedAt)
        {
            lane.LingersSince = openedAt;
            Timers.StartSingleTimer((lane, nameof(LingerTick)), new LingerTick(lane), left);
        }

        return left <= TimeSpan.Zero;
    }

    /// <summary>The session for the next batch; null: the partition waits for one.</summary>
    private NodeLink? LinkFor(PartitionLane lane)
    {
        if (lane.Queue.InFlight > 0 && lane.Link is { State: NodeLinkState.Open } current)
        {
            return current;    // never split a partition's in-flight batches across two connections
        }

        var view = _shared.Cluster.View;
        var leader = view.LeaderOf(lane.Partition);
        if (leader == NodeId.None || _shared.Cluster.AddressOf(leader) is not { } address)
        {
            lane.ViewNumber = Math.Max(lane.ViewNumber, view.Number);
            RefreshLeader(lane);
            return null;
        }

        if (!_nodes.TryGetValue(leader, out var link))
        {
            link = _nodes[leader] = new NodeLink(leader);
        }

        if (link.State == NodeLinkState.Open && link.Address == address)
        {
            (lane.Link, lane.ViewNumber) = (link, view.Number);
            return link;
        }

        lane.ViewNumber = view.Number;
        WaitForLink(link, lane);
        if (link.State == NodeLinkState.Idle)
        {
            OpenLink(link, address);
        }
        else if (link.State == NodeLinkState.Open)
        {
            // Another node may have the old address, and would keep the session open while it refuses every batch.
            Self.Tell(new LinkLost(SessionError.None, $"the node has moved to {address}"), link.Actor);
        }

        return null;
    }

    private static void WaitForLink(NodeLink link, PartitionLane lane)
    {
        if (!lane.IsWaitingForLink)
        {
            lane.IsWaitingForLink = true;
            link.WaitingLanes.Enqueue(lane);
        }
    }

    /// <summary>Pumps each waiting partition once.</summary>
    private void PumpWaiting(NodeLink link)
    {
        for (var left = link.WaitingLanes.Count; left > 0 && (link.State != NodeLinkState.Open || link.HasCreditFor(1)); left--)
        {
            var lane = link.WaitingLanes.Dequeue();
            lane.IsWaitingForLink = false;
            Pump(lane);
        }
    }

    private void OpenLink(NodeLink link, string address)
    {
        var request = new OpenProducer(_settings.IsIdempotent, _producerId, 0) { TransactionalId = _settings.TransactionalId };
        var node = _shared.Cluster.RouteTo(address);
        var timeout = _shared.Cluster.Settings.ConnectTimeout;
        var actor = Context.Watch(Context.ActorOf(Props.Create(() => new SessionLinkActor(node, request, timeout))));
        link.Opening(actor, address);
        _links.Add(actor, link);
    }

    private void OnOpened(ProducerOpened opened)
    {
        if (!_links.TryGetValue(Sender, out var link))
        {
            return;
        }

        if (_producerId < 0)
        {
            _producerId = opened.ProducerId;
        }

        link.Pause = TimeSpan.Zero;
        link.Opened(opened);
        PumpWaiting(link);
    }

    private void OnLinkLost(LinkLost lost) => LoseLink(Sender, lost.Error, lost.Message);

    private void LoseLink(IActorRef actor, SessionError error, string message)
    {
        if (!_links.Remove(actor, out var link))
        {
            return;
        }

        _log.Info("The producer's session with node {0} ended: {1}{2}", link.Node, error == SessionError.None ? "" : $"{error}, ", message);
        Context.Unwatch(actor);
        Context.Stop(actor);
        var lanes = new HashSet<PartitionLane>(link.WaitingLanes);
        link.WaitingLanes.Clear();
        foreach (var sent in link.Lose())
        {
            sent.Lane.Queue.Lost(sent.Batch, error, message, _failed);
            lanes.Add(sent.Lane);
        }

        link.Pause = _shared.Cluster.Settings.MetadataBackoff.After(link.Pause);
        Timers.StartSingleTimer(link, new NodeTick(link), link.Pause);
        foreach (var lane in lanes)
        {
            lane.IsWaitingForLink = false;
            if (error == SessionError.NotAllowed)
            {
                lane.Queue.RefuseAll(error, message, _failed);
            }

            RefreshLeader(lane);
        }

        CompleteFailed();
    }

    private void OnNodeTick(NodeLink link)
    {
        link.Resume();
        PumpWaiting(link);
    }

    private void OnStored(BatchStored stored)
    {
        if (!_links.TryGetValue(Sender, out var link) || link.Complete(stored.Number) is not { } sent)
        {
            return;
        }

        sent.Lane.Pause = TimeSpan.Zero;
        if (sent.Lane.Queue.Stored(sent.Batch, _failed))
        {
            sent.Batch.Succeed(stored.BaseOffset, stored.LogAppendTime);
            Complete(sent.Batch, null);
        }

        AfterResponse(link, sent.Lane);
    }

    private void OnRefused(BatchRefused refused)
    {
        if (!_links.TryGetValue(Sender, out var link) || link.Complete(refused.Number) is not { } sent)
        {
            return;
        }

        var lane = sent.Lane;
        if (lane.Queue.Refused(sent.Batch, refused.Error, refused.Message, _failed) && sent.Batch.State == BatchState.Waiting)
        {
            if (SessionErrors.NeedsNewView(refused.Error))
            {
                RefreshLeader(lane);
            }
            else if (refused.Error != SessionError.OutOfOrderSequence)
            {
                PauseLane(lane);
            }
        }

        AfterResponse(link, lane);
    }

    private void AfterResponse(NodeLink link, PartitionLane lane)
    {
        CompleteFailed();
        Pump(lane);
        PumpWaiting(link);
        StopWhenDrained();
    }

    /// <summary>Blocks the partition until there is newer metadata than the view that failed.</summary>
    private void RefreshLeader(PartitionLane lane)
    {
        if (lane.IsBlocked)
        {
            return;
        }

        lane.IsBlocked = true;
        _shared.Cluster.RefreshAsync([lane.Partition.Topic], createMissing: false, lane.ViewNumber, _shared.Aborted)
            .PipeTo(Self, success: _ => new LeaderRefreshed(lane, null), failure: error => new LeaderRefreshed(lane, error));
    }

    private void OnLeaderRefreshed(LeaderRefreshed refreshed)
    {
        var lane = refreshed.Lane;
        lane.IsBlocked = false;
        var leader = _shared.Cluster.View.LeaderOf(lane.Partition);
        if (refreshed.Error is not null || leader == NodeId.None || leader == lane.Link?.Node)
        {
            _shared.Cluster.Deprioritize(leader);
            PauseLane(lane);    // the leader is unchanged, so back off
            return;
        }

        Pump(lane);
    }

    private void PauseLane(PartitionLane lane)
    {
        if (lane.IsBlocked)
        {
            return;
        }

        lane.IsBlocked = true;
        lane.Pause = _shared.Cluster.Settings.MetadataBackoff.After(lane.Pause);
        Timers.StartSingleTimer((lane, nameof(LaneTick)), new LaneTick(lane), lane.Pause);
    }

    private void OnLaneTick(LaneTick tick)
    {
        tick.Lane.IsBlocked = false;
        Pump(tick.Lane);
    }

    /// <summary>If a partition has exhausted the producer ID's epochs, closes all sessions so that the next one allocates a new
    /// ID.</summary>
    private void RenewProducerId(PartitionLane lane)
    {
        if (!lane.Queue.NeedsNewProducerId)
        {
            return;
        }

        _producerId = -1;
        foreach (var actor in new List<IActorRef>(_links.Keys))
        {
            LoseLink(actor, SessionError.None, "the producer needs a new id");
        }

        RefreshLeader(lane);
    }

    private void StartChecking()
    {
        if (!_isChecking)
        {
            _isChecking = true;
            Timers.StartSingleTimer(new CheckTick(), new CheckTick(), _checkInterval);
        }
    }

    /// <summary>Expires batches, and drops stalled sessions.</summary>
    private void OnCheck()
    {
        _isChecking = false;
        var now = Now;
        var isBusy = false;
        foreach (var lane in _lanes)
        {
            if (lane.Buffer.Take(_closed) is { } openedAt && openedAt + _settings.DeliveryTimeout <= now)
            {
                lane.Buffer.TakeAll(_closed);
            }

            Enqueue(lane);
            lane.Queue.Expire(now, _failed);
            CompleteFailed();
            Pump(lane);
            isBusy |= lane.Queue.Count > 0 || lane.HasOpen;
        }

        if (DropStalledLinks(now) || isBusy)
        {
            StartChecking();
        }

        StopWhenDrained();
    }

    /// <returns>True if any batch is in flight.</returns>
    private bool DropStalledLinks(TimeSpan now)
    {
        var isBusy = false;
        foreach (var (actor, link) in new List<KeyValuePair<IActorRef, NodeLink>>(_links))
        {
            foreach (var sent in link.InFlight)
            {
                isBusy = true;
                if (_watchdog.FindStall(link.Node, sent, now) is { } reason)
                {
                    LoseLink(actor, SessionError.TimedOut, reason);
                    break;
                }
            }
        }

        return isBusy;
    }

    private void OnFlush(FlushProducer flush)
    {
        var count = new FlushCount(flush.Done);
        OnBuffersChanged();
        foreach (var lane in AllLanes())
        {
            lane.Buffer.TakeAll(_closed);
            Enqueue(lane);
            foreach (var batch in lane.Queue.Batches)
            {
                count.Add();
                (((ProducerBatch)batch).Flushes ??= []).Add(count);
            }

            Pump(lane);
        }

        count.Remove();
    }

    private void OnClose(CloseProducer close)
    {
        _isClosing = true;
        Timers.StartSingleTimer(new CloseTick(), new CloseTick(), close.Timeout);
        OnBuffersChanged();
        foreach (var lane in AllLanes())
        {
            Pump(lane);
        }

        StopWhenDrained();
    }

    private void StopWhenDrained()
    {
        if (!_isClosing || _shared.Waiting > 0)
        {
            return;
        }

        foreach (var lane in AllLanes())
        {
            Gather(lane);
            if (lane.Queue.Count > 0)
            {
                return;
            }
        }

        Context.Stop(Self);
    }

    private void CompleteFailed()
    {
        _transactions?.CheckDrained();
        if (_failed.Count == 0)
        {
            return;
        }

        ProduceException? error = null;
        foreach (var failed in _failed)
        {
            var batch = (ProducerBatch)failed;
            error = batch.ErrorAt(Now, _settings.DeliveryTimeout);
            Complete(batch, (Exception?)_transactions?.Fenced(error) ?? error);
        }

        _failed.Clear();
        _transactions?.Fail(error!);
    }

    /// <summary>Fails all buffered and in-flight batches.</summary>
    private void Drop(Exception why)
    {
        foreach (var lane in _lanes)
        {
            lane.Queue.Clear(_failed);
        }

        foreach (var buffer in _accumulator.Buffers)
        {
            buffer.TakeAll(_closed);
        }

        _failed.AddRange(_closed);
        foreach (var batch in _failed)
        {
            Complete((ProducerBatch)batch, why);
        }

        _closed.Clear();
        _failed.Clear();
    }

    private void Complete(ProducerBatch batch, Exception? error)
    {
        if (error is not null)
        {
            batch.Fail(error);
        }

        _accumulator.Budget.Release(batch.BytesTaken);
        batch.Release(_accumulator.Pool);
        if (batch.Flushes is { } flushes)
        {
            foreach (var flush in flushes)
            {
                flush.Remove();
            }
        }
    }
}
