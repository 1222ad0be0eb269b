using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Coordination;

/// <summary>Keeps state in one partition of an internal topic: reads it from there when it starts, and writes each change there before it is confirmed.</summary>
/// <remarks>Bound to one term of its partition: it neither reads nor writes in another, when <see cref="Resign"/> ends it and a new coordinator reads the
/// log.</remarks>
internal abstract class CoordinatorActor : ReceiveActor, IWithTimers, IWithUnboundedStash
{
    private const int LoadBytes = 4 * ByteSizes.MiB;
    private const int StashMax = 10_000;
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    private Offset _loadFrom;
    private bool _isLoading = true;
    private int _stashed;

    /// <param name="leader">Of the partition, in the term that the coordinator is for.</param>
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

    /// <summary>Nothing is done any more.</summary>
    protected bool HasResigned { get; private set; }

    /// <summary>What is stored carries this time, since it outlives the node: milliseconds since 1970, UTC.</summary>
    protected long WallNow => Clock.GetUtcNow().ToUnixTimeMilliseconds();

    protected override void PreStart() => Self.Tell(new LoadTick());

    /// <summary>Forgets all that was read. Who waits for something of it is told to ask again.</summary>
    protected abstract void Clear();

    /// <summary>Takes over a batch that is stored.</summary>
    protected abstract void Apply(BatchView batch);

    /// <summary>All is read.</summary>
    protected abstract void Begin();

    /// <summary>What it receives from then on.</summary>
    protected abstract void Serve();

    /// <summary>Tells all who wait that they wait in vain.</summary>
    protected abstract void End();

    /// <summary>The answer to a command that comes to nothing; null: the message is no command.</summary>
    protected abstract object? RefusalOf(object message, CoordinatorRefusal reason);

    /// <summary>What has failed would fail again: who asked is told so for good. What was half done is forgotten.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (Exception failure)
        {
            Log.Error(failure, "{0}: {1} failed; what is stored is read anew", Partition, message.GetType().Name);
            Refuse(message, CoordinatorRefusal.Failed);
            Clear();
            Reload();
            return true;
        }
    }

    /// <summary>What was confirmed is in the log, and nobody knows what else is: reads it anew.</summary>
    protected void Reload()
    {
        if (_isLoading || HasResigned)
        {
            return;
        }

        _isLoading = true;
        Records.Abandon();
        Become(Loading);
        Self.Tell(new LoadTick());
    }

    private void Loading()
    {
        Receive<LoadTick>(_ => LoadFromStart());
        Receive<Fetched>(OnLoaded);
        Receive<FetchRefused>(OnLoadRefused);
        Receive<OffsetFound>(found => ReadOn(found.Offset));
        Receive<Resign>(_ => OnResign());
        ReceiveAny(HoldCommand);
    }

    private void Ready()
    {
        Serve();
        Receive<Appended>(stored => Records.OnWritten(stored.Id.Call, new StateWritten(stored.BaseOffset)));
        Receive<AppendRefused>(refused =>
        {
            // Nodes come and go, and whoever asked asks again; a producer that may not hears of it.
            if (refused.Error is not (AppendError.NotLeader or AppendError.TooFewInSync or AppendError.CoordinatorBusy
                or AppendError.InvalidProducerEpoch or AppendError.InvalidTransaction or AppendError.UnknownTransactionalId))
            {
                Log.Warning("{0}: a change was not stored: {1}", Partition, refused.Error == AppendError.DiskFailed ? "the disk is full or has failed" : $"{refused.Error}");
            }

            Records.OnWritten(refused.Id.Call, new StateWritten(Offset.None, refused.Error));
        });
        Receive<FetchRefused>(_ => { });
        Receive<LoadTick>(_ => { });
        Receive<Resign>(_ => OnResign());
    }

    /// <summary>What was sent before is sent elsewhere.</summary>
    private void Resigned()
    {
        Receive<Resign>(_ => Context.Stop(Self));
        ReceiveAny(message => Refuse(message, CoordinatorRefusal.Elsewhere));
    }

    private void OnResign()
    {
        Become(Resigned);
        HasResigned = true;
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
        var isOpen = Records.IsOpen;
        if (isOpen)
        {
            Records.Tell(new FindOffset(default, OffsetQuestion.Earliest, 0, Records.Epoch));
        }

        // Also when the question goes unanswered: asked again until it is.
        Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), isOpen ? AnswerTimeout : RetryInterval);
    }

    private void ReadOn(Offset from)
    {
        _loadFrom = from;
        Timers.StartSingleTimer(nameof(LoadTick), new LoadTick(), ReadTimeout);
        Records.Tell(new Fetch(default, from, LoadBytes, 0, Records.Epoch));
    }

    private void OnLoadRefused(FetchRefused refused)
    {
        // Who has lost the lead while it loads is about to be told so, and the next leader loads.
        if (refused.Error != FetchError.NotLeader)
        {
            Log.Warning("{0}: what is stored cannot be read: {1}", Partition, refused.Error);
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
                Apply(batches.Current);
            }

            Check.That(next > _loadFrom);
            if (next < fetched.HighWatermark)
            {
                ReadOn(next);
                return;
            }
        }

        Timers.Cancel(nameof(LoadTick));
        (_stashed, _isLoading) = (0, false);
        Become(Ready);
        Stash.UnstashAll();
        Begin();
    }

    /// <summary>Calls back with each record of a batch, copied.</summary>
    /// <param name="take">Gets key, value and offset; returns false when it cannot read them.</param>
    protected void Each(BatchView batch, Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>?, Offset, bool> take)
    {
        var records = new RecordReader(batch);
        while (records.MoveNext())
        {
            var record = records.Current;
            var value = record.Value.IsNull ? (ReadOnlyMemory<byte>?)null : record.Value.Span.ToArray();
            if (!take(record.Key.Span.ToArray(), value, record.Offset))
            {
                Log.Warning("{0}: the record at offset {1} cannot be read and is passed over", Partition, record.Offset);
            }
        }

        records.Dispose();
        if (records.Error != BatchError.None)
        {
            Log.Error("{0}: the batch at offset {1} cannot be read: {2}", Partition, batch.BaseOffset, records.Error);
        }
    }

    private sealed record LoadTick;
}
