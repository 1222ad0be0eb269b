using System.Collections.Immutable;
using System.Runtime.ExceptionServices;
using ActorBroker.Client.Retrying;
using ActorBroker.Client.Telemetry;
using ActorBroker.Log;
using ActorBroker.Messages;
using Akka;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Consuming;

/// <summary>Implements <see cref="ConsumerActor"/>. It pulls one record at a time while the target has capacity.</summary>
internal sealed class DeliveryActor<TKey, TValue> : ReceiveActor, IWithTimers, IDisposable
{
    private static readonly TimeSpan RetryBackoff = TimeSpan.FromMilliseconds(200);

    /// <summary>Delays a fatal failure, because supervisors restart at once and the failure would repeat in a tight loop. The target may
    /// still acknowledge meanwhile.</summary>
    private static readonly TimeSpan FailAfter = TimeSpan.FromSeconds(1);

    private readonly ConsumerActorOptions<TKey, TValue> _options;
    private readonly Consumer<TKey, TValue> _consumer;
    private readonly ConsumerEnumerator<TKey, TValue> _records;
    private readonly UnackedRecords<TKey, TValue> _unacked;
    private readonly HashSet<long> _forwarding = [];
    private readonly ILoggingAdapter _logging = Context.GetLogger();
    private readonly TimeSpan _revokeTimeout;
    private readonly bool _hasGroup;
    private readonly TaskCompletionSource _finished = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ShutdownCommits _shutdownCommits;
    private TaskCompletionSource? _shutdown;
    private IActorRef? _target;
    private IActorRef? _revoker;
    private ImmutableArray<TopicPartition> _revoked = [];
    private bool _isPulling;
    private bool _isFailing;
    private bool _isCommitting;

    public DeliveryActor(BrokerClient client, ConsumerActorOptions<TKey, TValue> options, DeliveryIds ids)
    {
        (_options, _shutdownCommits) = (options, client.ShutdownCommits);
        _unacked = new UnackedRecords<TKey, TValue>(ids);
        _hasGroup = !string.IsNullOrEmpty(options.Consumer.GroupId);
        var (self, actor) = (Self, this);
        var consumer = options.Consumer with
        {
            CommitMode = CommitMode.Manual,
            OnAssigned = null,
            OnRevoked = revoked => Task.WhenAny(self.Ask<Done>(new Revoke(actor, revoked), Timeout.InfiniteTimeSpan), actor._finished.Task),
        };
        var settings = ConsumerSettings.Read(
            client.System.Settings.Config, client.Settings.ClientId, consumer) with
        { WaitsForApplication = false };
        _revokeTimeout = settings.RebalanceTimeout / 2;
        _consumer = new Consumer<TKey, TValue>(client, settings, consumer);
        if (options.Topics.IsEmpty)
        {
            _consumer.Assign(options.Partitions);
        }
        else
        {
            _consumer.Subscribe(options.Topics);
        }

        _records = _consumer.Enumerate(default);
        Receive<Ack>(OnAck);
        Receive<Nack>(OnNack);
        Receive<Forwarded>(OnForwarded);
        Receive<RecordPulled>(OnPulled);
        Receive<PullFailed>(OnPullFailed);
        Receive<Ready>(_ => OnReady());
        Receive<ActorIdentity>(OnIdentity);
        Receive<Terminated>(OnTerminated);
        Receive<Revoke>(OnRevoke);
        Receive<RevokeTick>(_ => EndRevoke());
        Receive<Committed>(OnCommitted);
        Receive<ResolveTargetTick>(_ => ResolveTarget());
        Receive<PullTick>(_ => Pull());
        Receive<RedeliverTick>(_ => OnRedeliverTick());
        Receive<CommitTick>(_ => Commit());
        Receive<Shutdown>(OnShutdown);
        Receive<ShutdownTick>(_ => EndShutdown());
        Receive<FailTick>(tick => ExceptionDispatchInfo.Throw(tick.Error));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(new CommitTick(), new CommitTick(), _options.CommitInterval);
        Timers.StartPeriodicTimer(new RedeliverTick(), new RedeliverTick(), _options.RedeliverAfter / 4);
        ResolveTarget();
        var self = Self;
        _shutdownCommits.Add(this, () =>
        {
            var shutdown = new Shutdown(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            self.Tell(shutdown, ActorRefs.NoSender);
            return Task.WhenAny(shutdown.Done.Task, _finished.Task);
        });
    }

    /// <summary>The consumer handles its commands in order, so it commits before it closes.</summary>
    protected override void PostStop()
    {
        _revoker?.Tell(Done.Instance);
        _shutdownCommits.Remove(this);
        _ = CommitLastAsync();
        Dispose();
    }

    protected override void PreRestart(Exception reason, object message) => PostStop();

    public void Dispose()
    {
        _finished.TrySetResult();
        Ignore(_consumer.DisposeAsync().AsTask());
    }

    private static void Ignore(Task task) =>
        task.ContinueWith(
            static failed => failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);

    // ---- records

    private void Pull()
    {
        if (_isPulling || _isFailing || _shutdown is not null || _target is null || _unacked.Count >= _options.MaxUnacked)
        {
            return;
        }

        _isPulling = true;
        var next = _records.MoveNextAsync();
        if (next.IsCompletedSuccessfully)
        {
            Self.Tell(Outcome(next.Result), ActorRefs.NoSender);
        }
        else
        {
            next.AsTask().PipeTo(Self, ActorRefs.NoSender, Outcome, error => new PullFailed(this, error));
        }
    }

    private RecordPulled Outcome(bool hasRecord) =>
        hasRecord ? new RecordPulled(this, _records.Current, _records.CurrentOf) : new RecordPulled(this, null, null);

    private void OnPulled(RecordPulled pulled)
    {
        // The By property is the actor instance that began the operation. Results from before a restart are ignored, here and below.
        if (pulled.By != this)
        {
            return;
        }

        _isPulling = false;
        if (pulled.Record is null)
        {
            Context.Stop(Self);    // the consumer has ended with the client
            return;
        }

        if (pulled.Of is { IsRevoked: false } of && _shutdown is null)
        {
            ClientTelemetry.CountConsumed(pulled.Record, _consumer.GroupId);
            pulled.Record.Receipt?.Close();    // the target reports failure with a Nack message instead
            _target?.Tell(_unacked.Add(pulled.Record, of, Now));
        }

        Pull();
    }

    private void OnPullFailed(PullFailed failed)
    {
        if (failed.By != this)
        {
            return;
        }

        _isPulling = false;
        if (failed.Error is not BrokerException { IsRetriable: true })
        {
            FailSoon("Reading failed", failed.Error);
            return;
        }

        if (failed.Error is not BrokerUnavailableException)    // the client logs this error itself, once a minute
        {
            _logging.Warning("Reading is interrupted: {0}", failed.Error.Message);
        }

        Timers.StartSingleTimer(new PullTick(), new PullTick(), RetryBackoff);
    }

    private void OnAck(Ack ack)
    {
        _unacked.Acknowledge(ack.DeliveryId);
        if (_revoker is not null && !_unacked.HasAnyOf(_revoked))
        {
            EndRevoke();
        }

        if (_shutdown is not null && _unacked.Count == 0)
        {
            EndShutdown();
        }

        Pull();
    }

    /// <summary>The record stays unacknowledged until the broker has stored its retry.</summary>
    private void OnNack(Nack nack)
    {
        if (_consumer.Forwarder is not { } forwarder)
        {
            _logging.Warning(
                "{0} sent Nack, and the consumer has no Retry: the record is redelivered after {1}", _options.Target,
                _options.RedeliverAfter);
        }
        else if (_unacked.Find(nack.DeliveryId)?.Receipt is { } receipt && _forwarding.Add(nack.DeliveryId))
        {
            var failure = nack.Exception is null ? new RecordFailure("") : RecordFailure.Of(nack.Exception);
            forwarder.StoreAsync(
                receipt, string.IsNullOrEmpty(nack.Reason) ? failure : failure with { Reason = nack.Reason }, CancellationToken.None)
                .PipeTo(Self, Self, () => new Forwarded(this, nack.DeliveryId, null), error => new Forwarded(this, nack.DeliveryId, error));
        }
    }

    private void OnForwarded(Forwarded forwarded)
    {
        if (forwarded.By != this)
        {
            return;
        }

        if (forwarded.Error is { } error)
        {
            FailSoon("Could not schedule a record for retry", error);
            return;
        }

        _forwarding.Remove(forwarded.DeliveryId);
        OnAck(new Ack(forwarded.DeliveryId));
    }

    private void FailSoon(string what, Exception cause)
    {
        if (!_isFailing)
        {
            _isFailing = true;
            var error = cause as BrokerException ?? new BrokerException(SessionError.None, false, $"{what}: {cause.Message}", cause);
            Timers.StartSingleTimer(nameof(FailTick), new FailTick(error), FailAfter);
        }
    }

    // ---- the target

    private void ResolveTarget() => Context.ActorSelection(_options.Target).Tell(new Identify("target"), Self);

    private void OnIdentity(ActorIdentity identity)
    {
        if (_target is not null)
        {
            return;
        }

        if (identity.Subject is not { } found)
        {
            Timers.StartSingleTimer(new ResolveTargetTick(), new ResolveTargetTick(), RetryBackoff);
            return;
        }

        _target = Context.Watch(found);
        Redeliver();
        Pull();
    }

    private void OnTerminated(Terminated terminated)
    {
        if (terminated.ActorRef.Equals(_target))
        {
            _target = null;
            ResolveTarget();
        }
    }

    private void OnReady()
    {
        Redeliver();
        Pull();
    }

    private void OnRedeliverTick()
    {
        if (_target is not null && _unacked.OldestAt is { } oldest && Now - oldest >= _options.RedeliverAfter)
        {
            _logging.Warning(
                "{0} has not acknowledged a record for {1}: {2} are delivered again", _options.Target, _options.RedeliverAfter,
                _unacked.Count);
            Redeliver();
        }

        // Resolve the target again, because an Identify can be lost.
        if (_target is null)
        {
            ResolveTarget();
        }
    }

    private void Redeliver()
    {
        foreach (var delivery in _unacked.Redeliver(Now))
        {
            _target?.Tell(delivery);
        }
    }

    // ---- commits

    private void Commit()
    {
        if (!_isCommitting && _unacked.Uncommitted is [_, ..] offsets)
        {
            _isCommitting = true;
            CommitAsync(offsets).PipeTo(Self, Self, () => new Committed(this, offsets, null), error => new Committed(this, offsets, error));
        }
    }

    private Task CommitAsync((ProcessedOffsets Partition, Offset Next)[] offsets) => _hasGroup && offsets.Length > 0
        ? _consumer.CommitAssignedAsync([.. offsets.Select(each => each.Partition.Of.ToCommit(each.Next))])
        : Task.CompletedTask;

    private void OnCommitted(Committed committed)
    {
        if (committed.By != this)
        {
            return;
        }

        _isCommitting = false;
        if (committed.Error is null)
        {
            Array.ForEach(committed.Offsets, each => each.Partition.OnCommitted(each.Next));
        }
        else
        {
            _logging.Warning("Offsets were not committed: {0}", committed.Error.Message);
        }
    }

    /// <summary>Commits all that is acknowledged. An actor has no caller to fail, so a failure is logged as an error.</summary>
    private async Task CommitLastAsync()
    {
        var offsets = _unacked.Uncommitted;

        // No retry follows, and the actor's stop must not repeat the commit of a shutdown.
        Array.ForEach(offsets, each => each.Partition.OnCommitted(each.Next));
        try
        {
            await CommitAsync(offsets).ConfigureAwait(false);
        }
        catch (BrokerException error)
        {
            _logging.Error("Acknowledged records of group {0} will be delivered again: {1}", _consumer.GroupId, error.Message);
        }
    }

    /// <summary>Stops delivering, and gives the target a limited time to acknowledge its records.</summary>
    private void OnShutdown(Shutdown shutdown)
    {
        _shutdown = shutdown.Done;
        if (_unacked.Count == 0)
        {
            EndShutdown();
        }
        else
        {
            Timers.StartSingleTimer(new ShutdownTick(), new ShutdownTick(), ShutdownCommits.DrainTimeout);
        }
    }

    private void EndShutdown()
    {
        Timers.Cancel(new ShutdownTick());
        var done = _shutdown;
        CommitLastAsync().ConfigureAwait(false).GetAwaiter().OnCompleted(() => done?.TrySetResult());
    }

    // ---- rebalances

    /// <summary>Gives the target a limited time to acknowledge its records from the revoked partitions.</summary>
    private void OnRevoke(Revoke revoke)
    {
        if (revoke.By != this)
        {
            Sender.Tell(Done.Instance);
            return;
        }

        (_revoker, _revoked) = (Sender, revoke.Revoked.Partitions);
        if (revoke.Revoked.AreLost || !_unacked.HasAnyOf(_revoked))
        {
            EndRevoke();
        }
        else
        {
            Timers.StartSingleTimer(new RevokeTick(), new RevokeTick(), _revokeTimeout);
        }
    }

    private void EndRevoke()
    {
        Timers.Cancel(new RevokeTick());
        if (_revoker is not { } revoker)
        {
            return;
        }

        var committed = CommitAsync(_unacked.Uncommitted);
        _revoker = null;
        _unacked.Forget(_revoked);
        committed.PipeTo(revoker, Self, () => Done.Instance, _ => Done.Instance);    // a rejected commit means that the partitions are lost
        Pull();
    }

    // The By property identifies the incarnation that began the operation, so that results from before a restart are ignored.
    private sealed record RecordPulled(object By, ConsumeResult<TKey, TValue>? Record, AssignedPartition? Of);

    private sealed record PullFailed(object By, Exception Error);

    private sealed record Forwarded(object By, long DeliveryId, Exception? Error);

    private sealed record Revoke(object By, PartitionsRevoked Revoked);

    private sealed record Committed(object By, (ProcessedOffsets Partition, Offset Next)[] Offsets, Exception? Error);

    private sealed record FailTick(BrokerException Error);

    private sealed record ResolveTargetTick;

    private sealed record PullTick;

    private sealed record Shutdown(TaskCompletionSource Done) : IDeadLetterSuppression;

    private sealed record ShutdownTick;

    private sealed record RevokeTick;

    private sealed record RedeliverTick;

    private sealed record CommitTick;
}
