using System.Collections.Immutable;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Repair;
using ActorBroker.Replication;
using Akka.Actor;
using Akka.Dispatch.SysMsg;

namespace ActorBroker.Partitions;

/// <summary>A stable reference to a partition on this node, whether its <see cref="PartitionActor"/> is running or it is
/// passivated.</summary>
/// <remarks>
/// Any thread may send to it; only <see cref="PartitionHostActor"/> opens, closes and ends it. While open, it forwards messages.
/// Otherwise it buffers them, requests activation, and delivers them before any later message. No message is lost, and each sender's
/// order is kept:
/// <list type="bullet">
/// <item>The buffer and the routing state are one reference, swapped atomically. A message is either among those that
/// <see cref="Open"/> delivers, or follows them.</item>
/// <item>Senders are counted while they forward. <see cref="TryClose"/> succeeds only when every forwarded message is in the actor's
/// mailbox.</item>
/// </list>
/// Watchers see it terminate when the node no longer hosts the partition.
/// </remarks>
internal sealed class PartitionRef(TopicPartition name, IActorRef owner, long uid, int waitingMax) : MinimalActorRef
{
    /// <summary>More fetches than this activate the partition, because removing one here takes linear time.</summary>
    private const int ParkedFetchesMax = 16;

    private static readonly Waiting Closed = new(null, null, null, null);
    private RouteState _state = Closed;
    private int _forwarding;
    private bool _isUsed;
    private volatile bool _hostRunsRaft;
    private int _idleTicks;
    private ImmutableList<IInternalActorRef>? _watchers;

    /// <summary>See <see cref="Cluster.TopicImage.StoredName"/>.</summary>
    public TopicPartition Name => name;

    /// <summary>The partition's metrics, which survive passivation.</summary>
    public PartitionMetrics Metrics { get; init; } = new(new TopicTraffic());

    /// <summary>Not cached: it is rarely needed, and a node may have very many partitions.</summary>
    public override ActorPath Path => (owner.Path / name.ToString()).WithUid(uid);

    public override IActorRefProvider Provider => ((IInternalActorRef)owner).Provider;

    /// <summary>The partition has no actor, and no request needs one.</summary>
    public bool IsPassivated => Volatile.Read(ref _state) is Waiting { Passivated: not null };

    /// <summary>Messages go to an actor.</summary>
    public bool IsOpen => Volatile.Read(ref _state) is Active;

    /// <summary>Whether a message that keeps the partition active has arrived since the last <see cref="CountIdleTicks"/>.</summary>
    public bool IsUsed => Volatile.Read(ref _isUsed);

    /// <summary>Raft messages without records go to the host, and do not activate the replica.</summary>
    public bool HostRunsRaft
    {
        get => _hostRunsRaft;
        set => _hostRunsRaft = value;
    }

    /// <summary>Counts a tick, and returns the number of consecutive idle ticks.</summary>
    public int CountIdleTicks()
    {
        _idleTicks = IsUsed ? 0 : _idleTicks + 1;
        Volatile.Write(ref _isUsed, false);
        return _idleTicks;
    }

    /// <summary>Delivers the buffered messages to the actor, and forwards all later ones.</summary>
    public void Open(IActorRef actor)
    {
        _idleTicks = 0;
        var open = new Active(actor);
        while (Volatile.Read(ref _state) is Waiting waiting)
        {
            if (waiting.Count == 0)
            {
                Interlocked.CompareExchange(ref _state, open, waiting);
            }
            else if (Interlocked.CompareExchange(ref _state, Closed, waiting) == waiting)
            {
                foreach (var (message, sender) in waiting.InOrder())
                {
                    actor.Tell(message, sender);
                }
            }
        }
    }

    /// <summary>Starts buffering; all earlier messages are then in the actor's mailbox. Returns false, and stays open, if a message is
    /// being forwarded.</summary>
    public bool TryClose()
    {
        var active = Volatile.Read(ref _state) as Active;
        Check.That(active is not null);
        Interlocked.Exchange(ref _state, Closed);
        if (Volatile.Read(ref _forwarding) == 0)
        {
            return true;
        }

        Open(active.Actor);
        return false;
    }

    /// <summary>From now on, the first message that needs the log activates the partition.</summary>
    /// <remarks>Called again when the replica's role changes, which fails the fetches that are parked here.</remarks>
    /// <returns>False if such a message is already waiting.</returns>
    public bool TryPassivate(PassivatedLog log)
    {
        Metrics.Update(log.End, log.End, log.Bytes);    // all of it is committed
        Metrics.Start = log.TieredLogStart.Value;
        while (Volatile.Read(ref _state) is Waiting waiting && (waiting.Count == 0 || waiting.Passivated is not null))
        {
            if (Interlocked.CompareExchange(ref _state, new Waiting(log, null, null, null), waiting) == waiting)
            {
                foreach (var (fetch, consumer) in waiting.InOrder())
                {
                    Refusals.Refuse(fetch, consumer, this, AppendError.NotLeader, FetchError.NotLeader);
                }

                return true;
            }
        }

        return false;
    }

    /// <summary>Fails the fetches that wait at the end of a passivated log.</summary>
    public void RefuseParkedFetches()
    {
        if (Volatile.Read(ref _state) is Waiting { Passivated: { } log })
        {
            _ = TryPassivate(log);
        }
    }

    /// <summary>The partition has left this node or has failed: buffered and future messages are refused.</summary>
    public void End(AppendError append = AppendError.NotLeader, FetchError fetch = FetchError.NotLeader)
    {
        var before = Interlocked.Exchange(ref _state, Ended.With(append, fetch));
        if (before is Waiting waiting)
        {
            foreach (var (message, sender) in waiting.InOrder())
            {
                Refusals.Refuse(message, sender, this, append, fetch);
            }
        }

        foreach (var watcher in Interlocked.Exchange(ref _watchers, null) ?? [])
        {
            TellTerminated(watcher);
        }
    }

    public override void SendSystemMessage(ISystemMessage message)
    {
        if (message is Watch watch)
        {
            ImmutableInterlocked.Update(ref _watchers, (watchers, added) => (watchers ?? []).Add(added), watch.Watcher);
            if (Volatile.Read(ref _state) is Ended)
            {
                TellTerminated(watch.Watcher);    // a duplicate notification is harmless
            }
        }
        else if (message is Unwatch unwatch)
        {
            ImmutableInterlocked.Update(ref _watchers, (watchers, removed) => watchers?.Remove(removed), unwatch.Watcher);
        }
    }

    protected override void TellInternal(object message, IActorRef sender)
    {
        if (_hostRunsRaft && message is ReplicaEnvelope { Records: null })
        {
            owner.Tell(message, this);
        }
        else
        {
            TellActor(message, sender);
        }
    }

    /// <summary>Sends a message regardless of <see cref="HostRunsRaft"/>.</summary>
    public void TellActor(object message, IActorRef? sender = null)
    {
        // Monitoring, scrubbing, retention checks and heartbeats do not keep a partition active.
        if (!_isUsed && message is not (FindOffset or MeasureLog or FindScrubTarget or ApplyRetention or ReplicaEnvelope { Records: null }))
        {
            Volatile.Write(ref _isUsed, true);
        }

        Interlocked.Increment(ref _forwarding);
        if (Volatile.Read(ref _state) is Active active)
        {
            try
            {
                active.Actor.Tell(message, sender);
            }
            finally
            {
                Interlocked.Decrement(ref _forwarding);
            }
        }
        else
        {
            Interlocked.Decrement(ref _forwarding);
            BufferOrServe(message, sender);
        }
    }

    private void BufferOrServe(object message, IActorRef? sender)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            if (state is not Waiting waiting)
            {
                if (state is Ended ended)
                {
                    Refusals.Refuse(message, sender, this, ended.Append, ended.Fetch);
                }
                else
                {
                    TellActor(message, sender);
                }

                return;
            }

            if (waiting.Passivated is { } log && log.Respond(message) is { } response)
            {
                sender?.Tell(response, this);
                return;
            }

            if (waiting.Passivated is { } idle && (message is CompleteFetch or AbandonFetch
                || (message is Fetch fetch && idle.IsCaughtUp(fetch) && waiting.Count < Math.Min(ParkedFetchesMax, waitingMax / 2))))
            {
                if (TryServeCaughtUp(waiting, idle, message, sender))
                {
                    return;
                }

                continue;
            }

            if (waiting.Count >= waitingMax)
            {
                Refusals.Refuse(message, sender, this, AppendError.Overloaded, FetchError.Overloaded);
                return;
            }

            if (Interlocked.CompareExchange(ref _state, new Waiting(null, waiting, message, sender), waiting) == waiting)
            {
                if (waiting.Passivated is not null)
                {
                    owner.Tell(new ActivatePartition(this, IsForAppend: message is Append), ActorRefs.NoSender);
                }

                return;
            }
        }
    }

    /// <summary>Parks, completes or drops a fetch at the log's end. Parked fetches are the first messages of the next actor.</summary>
    /// <returns>False if another thread has changed the route meanwhile.</returns>
    private bool TryServeCaughtUp(Waiting waiting, PassivatedLog log, object message, IActorRef? consumer)
    {
        var id = (message as Fetch)?.Id ?? (message as CompleteFetch)?.Id ?? ((AbandonFetch)message).Id;
        var next = new Waiting(log, null, null, null);
        foreach (var (parked, other) in waiting.InOrder())
        {
            next = ((Fetch)parked).Id == id && Equals(other, consumer) ? next : new Waiting(log, next, parked, other);
        }

        var parks = message is Fetch { BytesMax: > 0 } and ({ BytesMin: > 0 } or { WaitsForCompletion: true });
        if (parks)
        {
            // Sent first, so that it cannot overtake the response of an actor that is activated meanwhile.
            consumer?.Tell(new FetchParked(id, 0, log.End, log.TieredLogStart) { LastStable = log.End }, this);
            next = new Waiting(log, next, (Fetch)message with { WasParked = true }, consumer);
        }

        if (Interlocked.CompareExchange(ref _state, next, waiting) != waiting)
        {
            return false;
        }

        if (message is Fetch ? !parks : message is CompleteFetch && next.Count < waiting.Count)
        {
            consumer?.Tell(new Fetched(id, null, log.End, log.End, log.TieredLogStart) { LastStable = log.End }, this);
        }

        return true;
    }

    private void TellTerminated(IInternalActorRef watcher) =>
        watcher.SendSystemMessage(new DeathWatchNotification(this, existenceConfirmed: true, addressTerminated: false));

    /// <summary>The routing state, which decides what happens to a message.</summary>
    private abstract class RouteState;

    private sealed class Active(IActorRef actor) : RouteState
    {
        public IActorRef Actor => actor;
    }

    private sealed class Ended(AppendError append, FetchError fetch) : RouteState
    {
        private static readonly Ended Gone = new(AppendError.NotLeader, FetchError.NotLeader);

        public AppendError Append => append;

        public FetchError Fetch => fetch;

        public static Ended With(AppendError append, FetchError fetch) => append == AppendError.NotLeader ? Gone : new Ended(append, fetch);
    }

    /// <summary>An immutable linked list of the buffered messages, newest first.</summary>
    /// <param name="passivated">The log while the partition is passivated and only parked fetches wait; otherwise null.</param>
    /// <param name="before">Null, like <paramref name="message"/>, for the empty list.</param>
    private sealed class Waiting(PassivatedLog? passivated, Waiting? before, object? message, IActorRef? sender) : RouteState
    {
        public PassivatedLog? Passivated => passivated;

        public int Count { get; } = before is null ? 0 : before.Count + 1;

        public (object Message, IActorRef? Sender)[] InOrder()
        {
            var all = new (object, IActorRef?)[Count];
            var at = this;
            for (var i = Count - 1; i >= 0; i--)
            {
                all[i] = at.Message;
                at = at.Before!;
            }

            return all;
        }

        private (object, IActorRef?) Message => (message!, sender);

        private Waiting? Before => before;
    }
}
