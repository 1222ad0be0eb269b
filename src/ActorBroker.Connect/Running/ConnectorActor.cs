using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using Akka.Actor;
using Akka.Event;
using Akka.Pattern;
using Backoff = Akka.Pattern.Backoff;

namespace ActorBroker.Connect.Running;

/// <summary>One task of one revision of a connector's settings: runs it under supervision, measures its lag even while paused, and reports
/// its status.</summary>
internal sealed class ConnectorActor : ReceiveActor, IWithTimers, IDisposable
{
    /// <summary>This many consecutive dead letters suggest a problem with the target or the settings, not with single records.</summary>
    private const int DeadLettersInRowMax = 100;
    private static readonly TimeSpan StatusIntervalMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StallTime = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan LastStatusTimeLimit = TimeSpan.FromSeconds(2);
    private readonly WorkerContext _workerContext;
    private readonly ConnectorDescription _description;
    private readonly ConnectorTask _task;
    private readonly ConnectorJobs _jobs;
    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, "connect");
    private readonly CancellationTokenSource _end = new();
    private readonly Producer<string, string> _producer;
    private readonly LastStatuses _lastStatuses;
    private StoredState? _stored;
    private ConnectorStatus _status;
    private ConnectorStatus? _published;
    private ConnectorStatus? _metered;
    private Task _run = Task.CompletedTask;
    private Task _publication = Task.CompletedTask;
    private long _publishedAt;
    private long _lastProgressAt;
    private long _deadLettersInRow;
    private long? _openedAt;
    private bool _isMeasuring;

    public ConnectorActor(WorkerContext workerContext, ConnectorDescription description, ConnectorTask task, LastStatuses last)
    {
        _lastStatuses = last;
        (_workerContext, _description, _task, _jobs) =
            (workerContext, description, task, new ConnectorJobs(workerContext, description, task));
        _producer = workerContext.Client.CreateProducer<string, string>(new() { CloseTimeout = TimeSpan.FromSeconds(1) });
        _status = new ConnectorStatus(
            description.Revision, workerContext.Options.Worker,
            description.Goal == ConnectorGoal.Pause ? ConnectorState.Paused : ConnectorState.Starting);
        Receive<RunStarted>(m => _run = m.Run);
        Receive<Progressed>(OnProgressed);
        Receive<RunFailed>(OnFailed);
        Receive<MeasureTick>(_ => OnTick());
        Receive<LagMeasured>(OnMeasured);
        Receive<EarlierRunsRead>(m => OnEarlierRunsRead(m.Runs));
        Receive<ReadEarlierRuns>(_ => OnReadEarlierRuns());
        Receive<EarlierRunsUnread>(_ =>
            Timers.StartSingleTimer(nameof(ReadEarlierRuns), new ReadEarlierRuns(), workerContext.Options.MeasureInterval));
        Receive<Status.Failure>(_ => _published = null);    // the status was not stored; publish it again on the next tick
        Receive<Stop>(_ => OnStop());
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeProvider Clock => _workerContext.Options.Clock;

    public void Dispose() => _end.Dispose();

    protected override void PreStart()
    {
        OnReadEarlierRuns();
        if (_description.Goal != ConnectorGoal.Delete)
        {
            Timers.StartPeriodicTimer(nameof(MeasureTick), new MeasureTick(), TimeSpan.Zero, _workerContext.Options.MeasureInterval);
        }

        if (_description.Goal == ConnectorGoal.Pause) return;
        var (self, end) = (Self, _end.Token);
        Context.ActorOf(BackoffSupervisor.Props(Backoff
            .OnStop(
                Props.Create(() => new RunActor(_jobs, self, end)), "run", _workerContext.Options.BackoffMin,
                _workerContext.Options.BackoffMax,
                randomFactor: 0.2, maxNrOfRetries: -1)
            .WithAutoReset(_workerContext.Options.BackoffMax)));
    }

    protected override void PostStop()
    {
        _end.Cancel();
        _workerContext.Meter.Forget(_description.Name, _task.Index, _metered ?? _status);
        _producer.DisposeAsync().AsTask().PipeTo(ActorRefs.Nobody);
    }

    private void OnReadEarlierRuns()
    {
        var description = _description;
        _lastStatuses.OfAsync(_task.NameIn(description), _end.Token)
            .PipeTo(Self, success: last => new EarlierRunsRead(EarlierRuns.Of(description, last)), failure: _ => new EarlierRunsUnread());
    }

    private void OnEarlierRunsRead(EarlierRuns earlier)
    {
        _status = _status with { Earlier = earlier };
        if (_description.Goal != ConnectorGoal.Delete || _status.State == ConnectorState.Failing) PublishStatus();
    }

    private void OnProgressed(Progressed progressed)
    {
        // A batch that stored nothing reports the same state object, and does not count as progress. OnMeasured decides from the lag
        // whether the connector is stalled.
        var isEmpty = progressed is { Records: 0, DeadLetters: 0 } && ReferenceEquals(progressed.State, _stored);
        if (isEmpty && _openedAt is not null) return;
        (_stored, _lastProgressAt) = (progressed.State, Clock.GetTimestamp());
        _openedAt ??= _lastProgressAt;
        _deadLettersInRow = progressed.Records > 0 ? 0 : _deadLettersInRow + progressed.DeadLetters;
        Count(progressed);

        // A restart does not prove recovery: a failing connector must process a record first.
        if (_status.State != ConnectorState.Failing || progressed.Records + progressed.DeadLetters > 0) Enter(ConnectorState.Running);
    }

    private void Count(Progressed progressed) => _status = _status with
    {
        Records = _status.Records + progressed.Records,
        DeadLetters = _status.DeadLetters + progressed.DeadLetters,
    };

    private void OnFailed(RunFailed failed)
    {
        if (failed.Reason != _status.Error) _log.Warning("Connector {0} failed; restarting: {1}", _description.Name, failed.Reason);
        (_status, _openedAt) =
            (_status with { State = ConnectorState.Failing, Error = failed.Reason, Failures = _status.Failures + 1 }, null);
        PublishStatus();
    }

    private void OnTick()
    {
        PublishStatus();
        if (_isMeasuring) return;
        _isMeasuring = true;
        var isIdle = _openedAt is null && _status.State != ConnectorState.Starting;

        // A measurement that ignores its cancellation would otherwise freeze the state.
        _jobs.MeasureAsync(_stored, isIdle, _end.Token).WaitAsync(StallTime, Clock)
            .PipeTo(Self, failure: cause => new LagMeasured(null, Error: cause.Message));
    }

    private void OnMeasured(LagMeasured measured)
    {
        _isMeasuring = false;
        if (_stored is null || measured.State?.Has(KnownLosses.Stop) == true) _stored = measured.State;
        if (_deadLettersInRow >= DeadLettersInRowMax && measured.Lag is { Alarm: null } lag)
        {
            var rejected =
                $"the last {DeadLettersInRowMax} records were all rejected: see {_description.Name}{InternalNames.DeadLettersSuffix}";
            measured = measured with { Lag = lag with { Alarm = rejected } };
        }

        measured = measured.WithAlarm(measured.Losses, KnownLosses.UnknownLag);
        if (measured.Lag?.Alarm is { } alarm && alarm != _status.Lag?.Alarm) _log.Warning("Connector {0}: {1}", _description.Name, alarm);
        _status = _status with { Lag = measured.Lag };
        if (measured is { Error: null, Lag: null or { Amount: 0 } }) _lastProgressAt = Clock.GetTimestamp();
        if (_openedAt is { } opened
            && (_status.State != ConnectorState.Failing
                || Clock.GetElapsedTime(opened, _lastProgressAt) > _workerContext.Options.MeasureInterval))
        {
            var isStalled = Clock.GetElapsedTime(_lastProgressAt) > StallTime + measured.Linger;
            Enter(measured.IsDisabled ? ConnectorState.Paused : isStalled ? ConnectorState.Stalled : ConnectorState.Running);
        }

        if (_status.State is not (ConnectorState.Failing or ConnectorState.Starting)) _status = _status with { Error = measured.Error };
        PublishStatus();
    }

    private void Enter(ConnectorState state)
    {
        if (state == _status.State) return;
        _log.Info("Connector {0} is {1}", _description.Name, state.ToString().ToLowerInvariant());
        _status = _status with { State = state, Error = null };
        PublishStatus();
    }

    private void PublishStatus()
    {
        _workerContext.Meter.SetStatus(_description.Name, _task.Index, _metered = _status);

        // A status without the earlier counts would overwrite their only copy.
        if (_status.Earlier is not { } earlier) return;
        var hasRun = _description.Goal != ConnectorGoal.Pause && _status.State != ConnectorState.Starting;
        if (hasRun && earlier.Error is not null) _status = _status with { Earlier = earlier with { Error = null } };
        if (_status == _published && Clock.GetElapsedTime(_publishedAt) < StatusIntervalMax) return;
        (_published, _publishedAt) = (_status, Clock.GetTimestamp());
        var lag = _status.Lag is { } measured && measured.Alarm == _status.Error ? measured with { Alarm = null } : _status.Lag;
        var record = _workerContext.Catalog.RecordOf(
            _task.NameIn(_description), _status with { Time = Clock.GetUtcNow(), Tasks = _task.Count, Lag = lag });
        _publication = _producer.SendAsync(record);
        _publication.PipeTo(Self);
    }

    private void OnStop()
    {
        Become(() =>
        {
            Receive<Progressed>(Count);
            Receive<RunEnded>(_ => OnRunEnded());
            ReceiveAny(_ => { });
        });
        Task.WhenAll(_end.CancelAsync(), _run).WaitAsync(Stop.TimeLimit, Clock)
            .PipeTo(Self, success: () => new RunEnded(), failure: _ => new RunEnded());
    }

    /// <summary>The task's next run continues from the counts that this one has stored.</summary>
    private void OnRunEnded()
    {
        if ((_status.Records, _status.DeadLetters) != (_published?.Records ?? 0, _published?.DeadLetters ?? 0)) PublishStatus();
        _publication.WaitAsync(LastStatusTimeLimit, Clock)
            .PipeTo(Self, success: () => PoisonPill.Instance, failure: _ => PoisonPill.Instance);
    }

    private sealed record MeasureTick;

    private sealed record ReadEarlierRuns;

    private sealed record EarlierRunsRead(EarlierRuns Runs) : IDeadLetterSuppression;

    private sealed record EarlierRunsUnread : IDeadLetterSuppression;

    private sealed record RunEnded;
}
