using ActorBroker.Controller;
using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Repair;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Scrubbing;

/// <summary>Runs a node's scrub passes, one replica at a time and at a bounded rate, on an I/O thread.</summary>
/// <remarks>Recovery: after a restart, it continues at the segment that <see cref="ScrubSchedule.FileName"/> names.</remarks>
#pragma warning disable CA1001 // PostStop disposes
internal sealed class ScrubberActor : ReceiveActor, IWithTimers
#pragma warning restore CA1001
{
    /// <summary>The bytes charged to the throttle for each request, so that the rate also bounds a pass over many empty replicas.</summary>
    private const int RequestBytes = 16 * ByteSizes.KiB;
    private const string TimerKey = "next";

    private static readonly TimeSpan FirstDelay = TimeSpan.FromMinutes(10), IdleMax = TimeSpan.FromHours(1);
    private static readonly TimeSpan SaveInterval = TimeSpan.FromSeconds(30), RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MetadataTimeout = TimeSpan.FromMinutes(1), MetadataResendInterval = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly ScrubContext _node;
    private readonly ScrubSchedule _schedule;
    private readonly ScrubThrottle _throttle = new();
    private readonly DigestServer _digests;
    private readonly long _createdAt;

    /// <summary>The replicas that the current pass has yet to begin; null until it has listed them.</summary>
    private Queue<TopicPartition>? _remainingReplicas;
    private ReplicaScrub? _replica;
    private CancellationTokenSource? _work;
    private RequestId? _awaited;
    private long _requests;
    private TimeSpan _savedAt;
    private bool _isResumed;

    public ScrubberActor(ScrubContext node)
    {
        (_node, _createdAt) = (node, node.Storage.Clock.GetTimestamp());
        _requests = _createdAt;    // a reply to the previous incarnation matches no request
        (_schedule, _digests) = (Load(), new DigestServer(node, Self));
        node.Readings.LastEndedMs = _schedule.LastEndedMs;
        Receive<ResumeScrubbing>(_ => Resume());
        Receive<Tick>(_ => OnTick());
        Receive<StartScrub>(OnStart);
        Receive<DescribeScrub>(request => Sender.Tell(new ScrubDescribed(request.Id, _schedule.Find(request.Pass))));
        Receive<CancelScrubs>(OnCancel);
        Receive<MetadataScrubbed>(OnMetadataScrubbed);
        Receive<ResendMetadataScrub>(resend => ResendMetadataScrubIfAwaited(resend.Id));
        Receive<TimedOut>(timeout => OnReply(timeout.Id, null));
        Receive<DigestRequest>(_digests.OnRequest);
        Receive<DigestServer.Job>(_digests.Advance);
        Receive<IReply>(DigestServer.IsReplyToIt, _digests.OnReply);
        Receive<IReply>(reply => OnReply(reply.Id, reply));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private string FilePath => Path.Combine(_node.Storage.DataFolder, ScrubSchedule.FileName);

    private TimeSpan Now => _node.Storage.Clock.GetElapsedTime(_createdAt);

    private long NowMs => RetentionTime.Of(_node.Storage.Clock).NowMs;

    private ScrubPass Pass => _schedule.Current!;

    public static Props Props(ScrubContext node) =>
        Akka.Actor.Props.Create(() => new ScrubberActor(node)).WithDispatcher("broker.io-dispatcher");

    protected override void PostRestart(Exception reason) => Self.Tell(new ResumeScrubbing());

    protected override void PostStop()
    {
        _digests.Dispose();
        Interrupt();
        if (_schedule.Current is not null)
        {
            Save();
        }
    }

    private void Resume()
    {
        _isResumed = true;
        // The background pass has the empty ID.
        if (_node.Settings.Interval is null && _schedule.Find(Guid.Empty) is { } background)
        {
            _schedule.End(background, ScrubState.Cancelled, NowMs);
        }

        Self.Tell(new Tick());
    }

    private void OnStart(StartScrub command)
    {
        if (_schedule.Find(command.Pass) is null && _schedule.Requested.Count() < ScrubSchedule.PassesMax)
        {
            var isNext = !_schedule.Requested.Any();
            _schedule.Put(Begin(command.Pass, command.Topic, command.BytesPerSecond) with { DecodesRecords = command.DecodesRecords });
            Save();
            if (isNext)
            {
                SwitchPass();
            }
        }

        var pass = _schedule.Find(command.Pass);
        Sender.Tell(new ScrubDescribed(command.Id, pass, pass is not null ? null
            : $"{ScrubSchedule.PassesMax} scrubs are queued on node {_node.Node}, which is the limit: wait for them, or cancel them"));
    }

    private void OnCancel(CancelScrubs command)
    {
        var cancelled = _schedule.Requested.ToList();
        cancelled.ForEach(pass => _schedule.End(pass, ScrubState.Cancelled, NowMs));
        if (cancelled.Count > 0)
        {
            Save();
            SwitchPass();
        }

        Sender.Tell(new ScrubDescribed(command.Id, cancelled is [var first, ..] ? first with { State = ScrubState.Cancelled } : null));
    }

    private ScrubPass Begin(Guid id, string? topic, long bytesPerSecond) => new(
        id, topic, bytesPerSecond, NowMs,
        _node.Partitions.AllRoutes.Where(each => topic is null || each.Key.Topic == topic).Sum(each => each.Value.Metrics?.Bytes ?? 0))
    {
        RepairedBefore = _node.Storage.Damage.Repaired,
    };

    private void SwitchPass()
    {
        Interrupt();
        (_remainingReplicas, _throttle.NextStepAt) = (null, Now);
        Timers.Cancel(TimerKey);
        Self.Tell(new Tick());
    }

    private void Interrupt()
    {
        _replica?.Dispose();
        _work?.Cancel();
        _work?.Dispose();
        (_replica, _work, _awaited) = (null, null, null);
    }

    private void OnTick()
    {
        if (!_isResumed || _awaited is not null || !HasWork())
        {
            return;
        }

        if (_throttle.NextStepAt - Now is var wait && wait > TimeSpan.Zero)
        {
            Timers.StartSingleTimer(TimerKey, new Tick(), wait);
            return;
        }

        _remainingReplicas ??= new(_node.Replicas
            .Where(name => Pass.Covers(name) && PartitionOrder.ByName.Compare(name, Pass.Partition) >= 0)
            .Order(PartitionOrder.ByName));
        if (_replica is null && _remainingReplicas.TryDequeue(out var next))
        {
            _schedule.Put(Pass with { Partition = next, Offset = next == Pass.Partition ? Pass.Offset : 0 });
            _replica = new ReplicaScrub(_node, next, new Offset(Pass.Offset), Pass.DecodesRecords, compares: !Pass.IsBackground);
        }

        if (_replica is not null)
        {
            RunStep(_replica.Next());
        }
        else if (Pass.Topic is null)
        {
            RunStep(new ScrubStep.Ask(_node.Controller, _ => new ScrubMetadata(), MetadataTimeout));
            ScheduleResend(_awaited!.Value);
        }
        else
        {
            Finish(Pass);
        }
    }

    /// <summary>Begins a background pass if it is due, and otherwise waits for it.</summary>
    private bool HasWork()
    {
        if (_node.Settings.Interval is not { } interval)
        {
            return _schedule.Current is not null;
        }

        var firstMs = NowMs + (long)((interval < FirstDelay ? interval : FirstDelay) - Now).TotalMilliseconds;
        var dueMs = _schedule.DueMs(interval, firstMs, NowMs);
        _node.Readings.DueMs = (_schedule.Find(Guid.Empty)?.StartedMs ?? Math.Max(dueMs, firstMs)) + (long)interval.TotalMilliseconds;
        if (_schedule.Current is null && dueMs <= NowMs)
        {
            _schedule.Put(Begin(Guid.Empty, topic: null, _node.Settings.BytesPerSecond));
        }
        else if (_schedule.Current is null)
        {
            Timers.StartSingleTimer(TimerKey, new Tick(), TimeSpan.FromMilliseconds(Math.Min(dueMs - NowMs, IdleMax.TotalMilliseconds)));
        }

        return _schedule.Current is not null;
    }

    private void OnReply(RequestId id, IReply? reply)
    {
        if (id != _awaited)
        {
            (reply as ScrubTarget)?.Check?.Dispose();
            return;
        }

        EndWait();
        if (_replica is null)
        {
            Finish(Pass.Skipping("the metadata log: the controller did not respond"));
            return;
        }

        if (reply is DamageRepaired damage)
        {
            _schedule.Put(_replica.Count(Pass, damage));
        }

        RunStep(_replica.OnReply(reply));
    }

    /// <summary>A controller drops the request while it restarts, as it does after the previous pass has found damage.</summary>
    private void ResendMetadataScrubIfAwaited(RequestId id)
    {
        if (id == _awaited)
        {
            _node.Controller.Tell(new ScrubMetadata());
            ScheduleResend(id);
        }
    }

    private void ScheduleResend(RequestId id) =>
        Timers.StartSingleTimer(nameof(ResendMetadataScrub), new ResendMetadataScrub(id), MetadataResendInterval);

    private void OnMetadataScrubbed(MetadataScrubbed reply)
    {
        if (_awaited is not null && _replica is null)
        {
            EndWait();
            _node.Readings.Checked(reply.Bytes);
            var open = _node.Storage.Damage.Open.Count(each => each.Partition.Topic == InternalNames.ClusterMetadata);
            Finish(Pass with { Found = Pass.Found + reply.Damaged, Repaired = Pass.Repaired + Math.Max(0, reply.Damaged - open) });
        }
    }

    private void RunStep(ScrubStep step)
    {
        Execute(step);
        if (Now - _savedAt >= SaveInterval)
        {
            Save();
        }
    }

    private void Execute(ScrubStep step)
    {
        Exception missingCase;    // assigned only if the switch is exhaustive
        switch (step)
        {
            case ScrubStep.Continue { Difference: { } difference }:
                _schedule.Put(Pass with { Found = Pass.Found + 1, Lost = Pass.Lost + 1, FirstLost = Pass.FirstLost ?? difference });
                Self.Tell(new Tick());
                return;
            case ScrubStep.AskPeer ask:
                BeginWait(ask.Timeout);
                _node.Peers.Send(ask.Node.Value, ask.Request with { CorrelationId = _requests });
                return;
            case ScrubStep.Continue(var bytes) { Rebuilt: var rebuilt }:
                _schedule.Put(Pass with { Found = Pass.Found + rebuilt, Repaired = Pass.Repaired + rebuilt });
                _node.Readings.Checked(bytes);
                _schedule.Put(Pass with { BytesChecked = Pass.BytesChecked + bytes, Offset = _replica!.Checked.Value });
                ChargeThrottle(bytes);
                Self.Tell(new Tick());
                return;
            case ScrubStep.Ask ask:
                ask.Target.Tell(ask.Request(BeginWait(ask.Timeout)), Self);
                return;
            case ScrubStep.Await work:
                _work = new CancellationTokenSource();
                _ = work.Work(BeginWait(work.Timeout), _work.Token).PipeTo(Self);
                return;
            case ScrubStep.Retry:
                _throttle.NextStepAt = Now + RetryPause;
                Self.Tell(new Tick());
                return;
            case ScrubStep.Done done:
                Interrupt();
                var pass = done.SkipReason is { } reason ? Pass.Skipping($"{Pass.Partition}: {reason}") : Pass;
                _schedule.Put(pass with { Partition = pass.Partition with { Partition = pass.Partition.Partition + 1 }, Offset = 0 });
                Self.Tell(new Tick());
                return;
            case null:
                missingCase = new ArgumentNullException(nameof(step));
                break;
        }

        throw missingCase;
    }

    private RequestId BeginWait(TimeSpan timeout)
    {
        var id = new RequestId(++_requests, 0);
        _awaited = id;
        ChargeThrottle(RequestBytes);
        Timers.StartSingleTimer(TimerKey, new TimedOut(id), timeout);
        return id;
    }

    private void EndWait()
    {
        Timers.Cancel(TimerKey);
        _work?.Cancel();
        _work?.Dispose();
        (_awaited, _work) = (null, null);
    }

    /// <summary>A background pass uses the current setting, and not the one from before a restart.</summary>
    private void ChargeThrottle(long bytes) =>
        _throttle.Charge(bytes, Pass.IsBackground ? _node.Settings.RateFor(Pass.BytesTotal) : Pass.BytesPerSecond, Now);

    private void Finish(ScrubPass pass)
    {
        _schedule.End(pass, ScrubState.Done, NowMs);
        _node.Readings.LastEndedMs = _schedule.LastEndedMs;
        if (pass is { Topic: null, Found: 0, Skipped: 0 }) _node.Storage.Damage.OnCleanScrub(pass.RepairedBefore);
        Save();
        DamageEvents.ReportPass(_node, pass, _log);
        SwitchPass();
    }

    private ScrubSchedule Load()
    {
        try
        {
            return ScrubSchedule.Decode(_node.Storage.Files.ReadAll(FilePath));
        }
        catch (LogIOException cause)
        {
            _log.Warning("Could not read {0}, so scrubbing starts from the beginning: {1}", FilePath, cause.Message);
            return new ScrubSchedule();
        }
    }

    private void Save()
    {
        _savedAt = Now;
        try
        {
            _node.Storage.Files.Replace(FilePath, _schedule.Encode());
        }
        catch (LogIOException cause)
        {
            _log.Warning("Could not write {0}, so a restart would repeat part of the scrub: {1}", FilePath, cause.Message);
        }
    }

    private sealed record Tick : IDeadLetterSuppression;

    private sealed record ResendMetadataScrub(RequestId Id) : IDeadLetterSuppression;

    private sealed record TimedOut(RequestId Id) : IDeadLetterSuppression;
}
