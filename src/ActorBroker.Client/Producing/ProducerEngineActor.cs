using ActorBroker.Client.Cluster;
using ActorBroker.Client.Wire;
using ActorBroker.Messages;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Producing;

/// <summary>The sending half of a producer: takes batches from the buffers and sends them to their partitions' leaders, with retries, in
/// the order that <see cref="PartitionQueue"/> allows.</summary>
/// <remarks>One per producer. Its children hold the sessions. It does not restart: a failure closes the producer. A link is its state for
/// one node, and a view is a snapshot of the cluster's metadata.</remarks>
internal sealed class ProducerEngineActor : ReceiveActor, IWithTimers
{
    private static readonly TimeSpan CheckIntervalMax = TimeSpan.FromSeconds(1);

    private readonly ProducerShared _shared;
    private readonly ProducerSettings _settings;
    private readonly Accumulator _accumulator;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly Dictionary<NodeId, NodeLink> _nodes = [];
    private readonly Dictionary<IActorRef, NodeLink> _links = [];
    private readonly List<PartitionSendState> _sendStates = [];
    private readonly List<ProducerBatch> _closed = [];     // empty between calls
    private readonly List<QueuedBatch> _failed = [];       // empty between messages
    private readonly TransactionGate? _transactions;       // null: the producer has none
    private readonly ResponseWatchdog _watchdog;
    private readonly WarningThrottle _warnings = new();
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
            ? new TransactionGate(transactions, _nodes.Values, _sendStates, Drop, SendReady, Self)
            : null;
        Receive<BatchStored>(OnStored);
        Receive<BuffersChanged>(_ => OnBuffersChanged());
        Receive<BatchRefused>(OnRefused);
        Receive<ProducerOpened>(OnOpened);
        Receive<LinkLost>(OnLinkLost);
        Receive<Terminated>(terminated => LoseLink(terminated.ActorRef, SessionError.None, "the link ended"));
        Receive<LeaderRefreshed>(OnLeaderRefreshed);
        Receive<BackoffElapsed>(OnBackoffElapsed);
        Receive<Reroute>(reroute => OnReroute(reroute.SendState));
        Receive<LingerTick>(tick => SendReady(tick.SendState));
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

    /// <summary>Fails the remaining batches.</summary>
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
            SendReady(SendStateOf(buffer));
        }

        StartChecking();
        StopWhenDrained();
    }

    private PartitionSendState SendStateOf(PartitionBuffer buffer)
    {
        if (buffer.SendState is { } known)
        {
            return known;
        }

        var sendState = new PartitionSendState(buffer, new PartitionQueue(_settings.MaxInFlight, _settings.IsIdempotent));
        buffer.SendState = sendState;
        _transactions?.RestartSequence(sendState);
        _sendStates.Add(sendState);
        return sendState;
    }

    /// <summary>Includes partitions whose first record is accepted, but whose notification has not arrived yet.</summary>
    private IEnumerable<PartitionSendState> AllSendStates() => _accumulator.Buffers.Select(SendStateOf);

    /// <summary>Sends the batches that are ready.</summary>
    private void SendReady(PartitionSendState sendState)
    {
        if (sendState is { Misplaced: not null, IsBlocked: false, Queue.InFlight: 0 })
        {
            sendState.IsBlocked = true;
            Self.Tell(new Reroute(sendState));    // not now, because it adds to the partitions that a caller may be enumerating
        }

        if (sendState is { AwaitsSplit: true, Queue.InFlight: 0 })
        {
            sendState.AwaitsSplit = false;
            sendState.Queue.SplitRefused(batch => Rerouting.Halve((ProducerBatch)batch));
        }

        while (sendState is { IsBlocked: false, Misplaced: null, AwaitsSplit: false })
        {
            Gather(sendState);
            if (sendState.Queue.Count == sendState.Queue.InFlight || LinkFor(sendState) is not { } link)
            {
                return;
            }

            if (sendState.Queue.Next(_producerId) is not ProducerBatch batch)
            {
                RenewProducerId(sendState);
                return;
            }

            if (_transactions?.MaySend(sendState, link) == false)
            {
                return;
            }

            var bytes = batch.Sealed.IsEmpty ? batch.SizeInBytes : batch.Sealed.Length;
            if (!link.HasCreditFor(bytes))
            {
                WaitForLink(link, sendState);
                return;
            }

            if (sendState.Queue.MarkInFlight(batch, _producerId))
            {
                batch.Seal(_settings.Compression, _transactions is not null);
            }

            sendState.SentAt = Now;
            var sent = link.Send(sendState, batch, sendState.SentAt);
            link.Actor.Tell(new StoreBatch(sent.Number, sendState.Partition, (sbyte)_settings.Acks, batch.Sealed), Self);
        }
    }

    /// <summary>Moves batches from the buffer to the queue: the closed ones, and the open one once its linger time has elapsed.</summary>
    private void Gather(PartitionSendState sendState)
    {
        var openedAt = sendState.Buffer.Take(_closed);
        if (openedAt is { } since && IsDue(sendState, since))
        {
            sendState.Buffer.TakeAll(_closed);
            openedAt = null;
        }

        sendState.HasOpen = openedAt is not null;
        Enqueue(sendState);
    }

    private void Enqueue(PartitionSendState sendState)
    {
        foreach (var batch in _closed)
        {
            sendState.Queue.Add(batch);
        }

        _closed.Clear();
    }

    private bool IsDue(PartitionSendState sendState, TimeSpan openedAt)
    {
        if (_isClosing)
        {
            return true;
        }

        if (_settings.Linger == TimeSpan.Zero)
        {
            return sendState.Queue.Count == 0 && _closed.Count == 0;
        }

        var left = openedAt + _settings.Linger - Now;
        if (left > TimeSpan.Zero && sendState.LingersSince != openedAt)
        {
            sendState.LingersSince = openedAt;
            Timers.StartSingleTimer((sendState, nameof(LingerTick)), new LingerTick(sendState), left);
        }

        return left <= TimeSpan.Zero;
    }

    /// <summary>The session for the next batch; null: the partition waits for one.</summary>
    private NodeLink? LinkFor(PartitionSendState sendState)
    {
        if (sendState.Queue.InFlight > 0 && sendState.Link is { State: NodeLinkState.Open } current)
        {
            return current;    // never split a partition's in-flight batches across two connections
        }

        var view = _shared.Cluster.View;
        var leader = view.LeaderOf(sendState.Partition);
        sendState.TopicId = leader == NodeId.None ? sendState.TopicId : view.IdOf(sendState.Partition.Topic);
        if (leader == NodeId.None || _shared.Cluster.AddressOf(leader) is not { } address)
        {
            sendState.ViewNumber = Math.Max(sendState.ViewNumber, view.Number);
            RefreshLeader(sendState);
            return null;
        }

        if (!_nodes.TryGetValue(leader, out var link))
        {
            link = _nodes[leader] = new NodeLink(leader);
        }

        if (link.State == NodeLinkState.Open && link.Address == address)
        {
            (sendState.Link, sendState.ViewNumber) = (link, view.Number);
            return link;
        }

        sendState.ViewNumber = view.Number;
        WaitForLink(link, sendState);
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

    private static void WaitForLink(NodeLink link, PartitionSendState sendState)
    {
        if (!sendState.IsWaitingForLink)
        {
            sendState.IsWaitingForLink = true;
            link.WaitingPartitions.Enqueue(sendState);
        }
    }

    /// <summary>Sends the ready batches of each waiting partition, in one pass.</summary>
    private void SendWaiting(NodeLink link)
    {
        for (var left = link.WaitingPartitions.Count; left > 0 && (link.State != NodeLinkState.Open || link.HasCreditFor(1)); left--)
        {
            var sendState = link.WaitingPartitions.Dequeue();
            sendState.IsWaitingForLink = false;
            SendReady(sendState);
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
        SendWaiting(link);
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
        var sendStates = new HashSet<PartitionSendState>(link.WaitingPartitions);
        link.WaitingPartitions.Clear();
        foreach (var sent in link.Disconnect())
        {
            sent.SendState.Queue.OnResponseLost(sent.Batch, error, message, _failed);
            sendStates.Add(sent.SendState);
        }

        link.Pause = _shared.Cluster.Settings.MetadataBackoff.After(link.Pause);
        Timers.StartSingleTimer(link, new NodeTick(link), link.Pause);
        foreach (var sendState in sendStates)
        {
            sendState.IsWaitingForLink = false;
            if (error == SessionError.NotAllowed)
            {
                sendState.Queue.RefuseAll(error, message, _failed);
            }

            RefreshLeader(sendState);
        }

        CompleteFailed();
    }

    private void OnNodeTick(NodeLink link)
    {
        link.Resume();
        SendWaiting(link);
    }

    private void OnStored(BatchStored stored)
    {
        if (!_links.TryGetValue(Sender, out var link) || link.Complete(stored.Number) is not { } sent)
        {
            return;
        }

        sent.SendState.Pause = TimeSpan.Zero;
        if (sent.SendState.Queue.OnStored(sent.Batch, _failed))
        {
            sent.Batch.Succeed(stored.BaseOffset, stored.LogAppendTime);
            Complete(sent.Batch, null);
        }

        AfterResponse(link, sent.SendState);
    }

    private void OnRefused(BatchRefused refused)
    {
        if (!_links.TryGetValue(Sender, out var link) || link.Complete(refused.Number) is not { } sent)
        {
            return;
        }

        var sendState = sent.SendState;
        if (Rerouting.MayHelp(sendState.Queue, sent.Batch, refused))
        {
            sendState.Queue.OnMisplaced(sent.Batch, sendState.Misplaced = refused.Message, _failed);
            RefreshLeader(sendState);
        }
        else if (_settings.SplitsRefusedBatches && Rerouting.HalvingMayHelp(sendState.Queue, sent.Batch, refused.Error))
        {
            sendState.AwaitsSplit = true;
            sendState.Queue.OnRefusedAsWhole(sent.Batch, refused.Error, refused.Message, _failed);
        }
        else if (sendState.Queue.OnRefused(sent.Batch, refused.Error, refused.Message, _failed) && sent.Batch.State == BatchState.Waiting)
        {
            if (SessionErrors.NeedsNewView(refused.Error))
            {
                RefreshLeader(sendState);
            }
            else if (refused.Error != SessionError.OutOfOrderSequence)
            {
                BackOff(sendState);
            }
        }

        AfterResponse(link, sendState);
    }

    /// <summary>Moves all of the partition's records, so that those of a key stay in order. With metadata that is still too old, the
    /// batches are sent as they are, and their refusal causes another refresh.</summary>
    private void OnReroute(PartitionSendState sendState)
    {
        var (routing, refusal) = (KeyRouting.Of(_shared.Cluster.View, sendState.Partition.Topic), sendState.Misplaced!);
        (sendState.IsBlocked, sendState.Misplaced) = (false, null);
        if (Rerouting.Explains(routing, refusal))
        {
            Move(sendState, routing.PartitionOf, isLogDeleted: false);
        }
        else
        {
            SendReady(sendState);
        }
    }

    private void Move(PartitionSendState sendState, PartitionOfKey partitionOf, bool isLogDeleted)
    {
        HashSet<PartitionSendState> targets = [sendState];
        sendState.Buffer.TakeAll(_closed);
        Enqueue(sendState);
        foreach (var part in sendState.Queue.Withdraw(isLogDeleted).SelectMany(batch => Rerouting.Split((ProducerBatch)batch, partitionOf)))
        {
            var target = SendStateOf(_accumulator.BufferOf(part.Partition));
            target.Queue.Add(part);
            targets.Add(target);
        }

        foreach (var target in targets)
        {
            SendReady(target);
        }
    }

    private void AfterResponse(NodeLink link, PartitionSendState sendState)
    {
        CompleteFailed();
        SendReady(sendState);
        SendWaiting(link);
        StopWhenDrained();
    }

    /// <summary>Blocks the partition until there is newer metadata than the view that failed.</summary>
    private void RefreshLeader(PartitionSendState sendState)
    {
        if (sendState.IsBlocked)
        {
            return;
        }

        sendState.IsBlocked = true;
        _shared.Cluster.RefreshAsync([sendState.Partition.Topic], createMissing: false, sendState.ViewNumber, _shared.Aborted)
            .PipeTo(Self, success: _ => new LeaderRefreshed(sendState, null), failure: error => new LeaderRefreshed(sendState, error));
    }

    private void OnLeaderRefreshed(LeaderRefreshed refreshed)
    {
        var sendState = refreshed.SendState;
        sendState.IsBlocked = false;
        var (view, topic) = (_shared.Cluster.View, sendState.Partition.Topic);
        if (sendState.Queue.InFlight == 0 && Rerouting.IsRemoved(sendState, view))
        {
            sendState.TopicId = view.IdOf(topic);
            Move(sendState, Rerouting.Choose(topic, view, _accumulator.Partitioner), isLogDeleted: true);
            return;
        }

        var leader = view.LeaderOf(sendState.Partition);
        if (refreshed.Error is not null || leader == NodeId.None || leader == sendState.Link?.Node)
        {
            _shared.Cluster.Deprioritize(leader);

            // There is no new leader to try. Refreshes back off too, so the time since the last attempt counts.
            BackOff(sendState, waited: refreshed.Error is null ? Now - sendState.SentAt : TimeSpan.Zero);
            return;
        }

        SendReady(sendState);
    }

    private void BackOff(PartitionSendState sendState, TimeSpan waited = default)
    {
        if (sendState.IsBlocked)
        {
            return;
        }

        sendState.IsBlocked = true;
        var backoff = _shared.Cluster.Settings.MetadataBackoff;
        sendState.Pause = backoff.After(sendState.Pause);
        var left = sendState.Pause - waited > backoff.Min ? sendState.Pause - waited : backoff.Min;
        Timers.StartSingleTimer((sendState, nameof(BackoffElapsed)), new BackoffElapsed(sendState), left);
    }

    private void OnBackoffElapsed(BackoffElapsed tick)
    {
        tick.SendState.IsBlocked = false;
        SendReady(tick.SendState);
    }

    /// <summary>If a partition has exhausted the producer ID's epochs, closes all sessions so that the next one allocates a new
    /// ID.</summary>
    private void RenewProducerId(PartitionSendState sendState)
    {
        if (!sendState.Queue.NeedsNewProducerId)
        {
            return;
        }

        _producerId = -1;
        foreach (var actor in new List<IActorRef>(_links.Keys))
        {
            LoseLink(actor, SessionError.None, "the producer needs a new id");
        }

        RefreshLeader(sendState);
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
        foreach (var sendState in _sendStates)
        {
            if (sendState.Buffer.Take(_closed) is { } openedAt && openedAt + _settings.DeliveryTimeout <= now)
            {
                sendState.Buffer.TakeAll(_closed);
            }

            Enqueue(sendState);
            Expire(sendState, now);
            CompleteFailed();
            SendReady(sendState);
            isBusy |= sendState.Queue.Count > 0 || sendState.HasOpen;
        }

        if (DropStalledLinks(now) || isBusy)
        {
            StartChecking();
        }

        StopWhenDrained();
    }

    private void Expire(PartitionSendState sendState, TimeSpan now)
    {
        // No wait brings back a partition that the brokers say does not exist.
        var view = _shared.Cluster.View;
        if (!_settings.WaitsThroughOutages || view.Lacks(sendState.Partition))
        {
            sendState.Queue.Expire(now, _failed);
        }
        else if (sendState.Queue.Batches is [ProducerBatch oldest, ..] && oldest.Deadline <= now && _warnings.IsDue(now))
        {
            _log.Warning("A stream keeps waiting to write: {0}", oldest.ErrorAt(now, _settings.DeliveryTimeout).Message);
        }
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
        foreach (var sendState in AllSendStates().Where(each => flush.Topic is null || each.Partition.Topic == flush.Topic))
        {
            sendState.Buffer.TakeAll(_closed);
            Enqueue(sendState);
            foreach (var batch in sendState.Queue.Batches)
            {
                count.Add();
                (((ProducerBatch)batch).Flushes ??= []).Add(count);
            }

            SendReady(sendState);
        }

        count.Remove();
    }

    private void OnClose(CloseProducer close)
    {
        _isClosing = true;
        Timers.StartSingleTimer(new CloseTick(), new CloseTick(), close.Timeout);
        OnBuffersChanged();
        foreach (var sendState in AllSendStates())
        {
            SendReady(sendState);
        }

        StopWhenDrained();
    }

    private void StopWhenDrained()
    {
        if (!_isClosing || _shared.Waiting > 0)
        {
            return;
        }

        foreach (var sendState in AllSendStates())
        {
            Gather(sendState);
            if (sendState.Queue.Count > 0)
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
        foreach (var sendState in _sendStates)
        {
            sendState.Queue.Clear(_failed);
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
