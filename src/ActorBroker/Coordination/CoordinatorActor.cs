using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Coordination;

/// <summary>Keeps state in one partition of an internal topic. Loads it at startup, and writes each change before acknowledging
/// it.</summary>
/// <remarks>Bound to one leader epoch. When the epoch changes, <see cref="Resign"/> stops it and a new coordinator loads the log.</remarks>
internal abstract class CoordinatorActor : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    /// <summary>Small, because the buffer pool keeps a buffer of this size for every thread that has loaded a coordinator.</summary>
    private const int LoadBytes = 256 * ByteSizes.KiB;
    private const int StashMax = 10_000;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    private Offset _loadFrom;

    /// <summary>Changes when a load times out, so that its late replies are not applied to the next one.</summary>
    private RequestId _loadId;
    private bool _isReading;
    private StateReplay _replay = new();
    private int _stashed;

    /// <param name="leader">The local partition actor and the leader epoch that this coordinator serves.</param>
    protected CoordinatorActor(TopicPartition partition, PartitionRoute leader, PartitionDirectory directory, TimeProvider clock)
    {
        (Partition, Clock) = (partition, clock);
        Records = new StateLog(partition, leader, directory, clock, Self);
        Become(Loading);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public IStash Stash { get; set; } = null!;

    protected TopicPartition Partition { get; }

    protected StateLog Records { get; }

    protected TimeProvider Clock { get; }

    protected ILoggingAdapter Log { get; } = Context.GetLogger();

    /// <summary>The state is loaded, and the coordinator has not resigned.</summary>
    protected bool IsServing { get; private set; }

    /// <summary>Wall-clock time for stored timestamps, in milliseconds since 1970, UTC.</summary>
    protected long WallNow => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PreStart() => Self.Tell(new LoadTick());

    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor();

    /// <summary>Discards the loaded state and fails pending requests with a retriable error.</summary>
    protected abstract void Clear();

    /// <summary>Replays a stored batch.</summary>
    protected abstract void Apply(BatchView batch, StateReplay replay);

    /// <summary>Called when loading is complete.</summary>
    protected abstract void Begin();

    /// <summary>Registers the message handlers for the loaded state.</summary>
    protected abstract void Serve();

    /// <summary>Fails all pending requests on resignation.</summary>
    protected abstract void End();

    /// <summary>The error response for a command, or null if the message is not a command.</summary>
    protected abstract object? RefusalOf(object message, CoordinatorRefusal reason);

    /// <summary>If a handler throws, fails the request permanently, since a retry would fail too, and reloads the state.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception failure)
        {
            Log.Error(failure, "{0}: {1} failed; reloading the coordinator state", Partition, message.GetType().Name);
            Refuse(message, CoordinatorRefusal.Failed);
            Reload();    // before Clear: it fails the writes in flight, whose callbacks use the old state
            Clear();
            return true;
        }
    }

    /// <summary>Loads the state again, once the writes in flight have been answered. Call it when the state in memory may differ from the
    /// log.</summary>
    protected void Reload()
    {
        if (!IsServing)
        {
            return;
        }

        IsServing = false;
        Become(Loading);
        Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), ReadTimeout);
        Records.Abandon();
        if (!Records.HasAbandonedWrites)
        {
            Self.Tell(new LoadTick());
        }
    }

    private void Loading()
    {
        Receive<LoadTick>(_ => LoadFromStart());
        Receive<Fetched>(fetched => fetched.Id == _loadId, OnLoaded);
        Receive<FetchRefused>(refused => refused.Id == _loadId, OnLoadRefused);
        Receive<OffsetFound>(found => found.Id == _loadId, found => ReadFrom(found.Offset));
        Receive<IReply>(reply => reply is Appended or AppendRefused && Records.HasAbandonedWrites, OnAbandonedWriteResponded);
        Receive<Resign>(_ => OnResign());
        DropLateReads();
        ReceiveAny(HoldCommand);
    }

    private void OnAbandonedWriteResponded(IReply reply)
    {
        Records.OnWritten(reply.Id.Call, new StateWritten(Offset.None));
        if (!Records.HasAbandonedWrites)
        {
            LoadFromStart();
        }
    }

    private void DropLateReads()
    {
        Receive<Fetched>(late => late.Batches?.Dispose());
        Receive<IReply>(late => late is FetchRefused or OffsetFound, _ => { });
    }

    /// <summary>The state after a record could not be read. Serving without it could abort a committed transaction or rewind a group, so
    /// every request is refused.</summary>
    private void Unreadable()
    {
        Receive<LoadTick>(_ =>
        {
            Become(Loading);
            LoadFromStart();
        });
        Receive<Resign>(_ => OnResign());
        DropLateReads();
        ReceiveAny(message => Refuse(message, CoordinatorRefusal.Unreadable));
    }

    private void Ready()
    {
        Serve();
        Receive<Appended>(stored =>
            Records.OnWritten(stored.Id.Call, new StateWritten(stored.BaseOffset) { IsDuplicate = stored.IsDuplicate }));
        Receive<AppendRefused>(refused =>
        {
            // These errors are expected: clients retry after a leader change, and producer errors are returned to the producer.
            if (refused.Error is not (AppendError.NotLeader or AppendError.TooFewInSync or AppendError.CoordinatorBusy
                or AppendError.InvalidProducerEpoch or AppendError.InvalidTransaction or AppendError.UnknownTransactionalId))
            {
                Log.Warning(
                    "{0}: a change was not stored: {1}", Partition,
                    refused.Error == AppendError.DiskFailed ? "the disk is full or has failed" : $"{refused.Error}");
            }

            Records.OnWritten(refused.Id.Call, new StateWritten(Offset.None, refused.Error));
        });
        DropLateReads();
        Receive<LoadTick>(_ => { });
        Receive<Resign>(_ => OnResign());
    }

    /// <summary>Redirects the requests that are still in the mailbox.</summary>
    private void Resigned()
    {
        Receive<Resign>(_ => Context.Stop(Self));
        DropLateReads();
        ReceiveAny(message => Refuse(message, CoordinatorRefusal.NotCoordinator));
    }

    private void OnResign()
    {
        Become(Resigned);
        IsServing = false;
        Records.Abandon();
        End();
        Stash.UnstashAll();
        Self.Tell(new Resign());
    }

    private void HoldCommand(object message)
    {
        if (_stashed >= StashMax)
        {
            Refuse(message, CoordinatorRefusal.Loading);
        }
        else if (RefusalOf(message, CoordinatorRefusal.Loading) is not null)
        {
            _stashed++;
            Stash.Stash();
        }
    }

    private void Refuse(object message, CoordinatorRefusal reason)
    {
        if (RefusalOf(message, reason) is { } refusal)
        {
            Sender.Tell(refusal);
        }
    }

    private void LoadFromStart()
    {
        Clear();
        _replay = new StateReplay();
        _loadId = _isReading ? new RequestId(_loadId.Call + 1, 0) : _loadId;
        _isReading = Records.IsOpen;
        if (_isReading)
        {
            Records.Tell(new FindOffset(_loadId, OffsetQuery.Earliest, 0, Records.Epoch));
        }

        // The timer also retries a request that gets no response.
        Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), _isReading ? ResponseTimeout : RetryInterval);
    }

    private void ReadFrom(Offset from)
    {
        _loadFrom = from;
        Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), ReadTimeout);
        Records.Tell(new Fetch(_loadId, from, LoadBytes, 0, Records.Epoch));
    }

    private void OnLoadRefused(FetchRefused refused)
    {
        // NotLeader is expected after a leader change: this coordinator is about to resign.
        if (refused.Error != FetchError.NotLeader)
        {
            Log.Warning("{0}: the stored state cannot be read: {1}", Partition, refused.Error);
        }

        Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), RetryInterval);
    }

    private void OnLoaded(Fetched fetched)
    {
        if (fetched.Batches is { } lease)
        {
            using var given = lease;
            var next = _loadFrom;
            var batches = new BatchSequence(lease.Bytes.Span, int.MaxValue);
            while (batches.MoveNext())
            {
                next = batches.Current.NextOffset;
                Apply(batches.Current, _replay);
            }

            _replay.RecordError(batches.Error, next);
            if (batches.Error == BatchError.None && next < fetched.HighWatermark)
            {
                Check.That(next > _loadFrom);
                ReadFrom(next);
                return;
            }
        }

        FinishLoading();
    }

    private void FinishLoading()
    {
        (_stashed, _isReading) = (0, false);
        Stash.UnstashAll();
        if (_replay.Problem is { } problem)
        {
            Log.Error(
                "{0}: the coordinator is unavailable because {1}. Upgrade this node, or move leadership to another replica.",
                Partition,
                problem);
            Clear();
            Become(Unreadable);
            Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), ReadTimeout);
            return;
        }

        Timers.Cancel(nameof(LoadTick));
        IsServing = true;
        Records.Resume();
        Become(Ready);
        Begin();
    }

    private sealed record LoadTick;
}
