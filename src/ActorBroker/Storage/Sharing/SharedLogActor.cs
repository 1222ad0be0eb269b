using System.Runtime.InteropServices;
using ActorBroker.Log;
using ActorBroker.Scheduling;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Storage.Sharing;

/// <summary>Command: empty the shared log, because all logs are closed. Answered by <see cref="SharedLogClosed"/>.</summary>
internal sealed record CloseSharedLog;

/// <summary>Reply: the shared log is empty, unless the disk has failed. The next start then replays it.</summary>
internal sealed record SharedLogClosed;

/// <summary>Owns the node's <see cref="SharedLogWriter"/>. It writes whatever waits as soon as its last flush has returned, so the disk's
/// speed alone decides how much one flush takes.</summary>
internal sealed class SharedLogActor : ReceiveActor, IWithTimers
{
    private const string Dispatcher = "broker.shared-log-dispatcher";

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMinutes(1), RetryPause = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly List<(SharedFlushEnded Reply, IActorRef Replica)> _taken = [];
    private readonly List<SharedFlush> _flushes = [];
    private readonly NodeStorage _storage;
    private readonly SharedLogWriter _writer;
    private IActorRef? _worker;
    private IActorRef? _closer;
    private string? _reported;
    private bool _isPaused;
    private bool _isSweepPlanned;

    public SharedLogActor(NodeStorage storage, long bytes, int process)
    {
        (_storage, _writer, var self) = (storage, new SharedLogWriter(storage.SharedLog, bytes), Self);
        storage.SharedFlushes.Writer = self;
        storage.SharedLog.Connect(process, _writer.OwnFlushesBeforeCreation, () => self.Tell(new JobMayBeDue(), ActorRefs.NoSender));

        Receive<FlushesWait>(_ => WriteAll());
        Receive<JobMayBeDue>(_ => BeginJob());
        Receive<JobEnded>(ended => OnJobEnded(ended.Job));
        Receive<SweepTick>(_ => OnSweepTick());
        Receive<RetryTick>(_ =>
        {
            _isPaused = false;
            BeginJob();
        });
        Receive<CloseSharedLog>(_ =>
        {
            (_closer, _isPaused) = (Sender, false);
            _writer.BeginClose();
            BeginJob();
        });
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <param name="bytes">The size of the shared log; 0 if the node is to have none.</param>
    /// <param name="process">Differs between the node's starts.</param>
    public static Props Props(NodeStorage storage, long bytes, int process) =>
        Akka.Actor.Props.Create(() => new SharedLogActor(storage, bytes, process)).WithDispatcher(Dispatcher);

    protected override void PreStart()
    {
        if (_storage.Replay is { Logs: > 0 } replay) Report(replay);
        BeginJob();
    }

    /// <summary>The worker has stopped before this actor does.</summary>
    protected override void PostStop() => _writer.Dispose();

    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor();

    private void WriteAll()
    {
        _storage.SharedFlushes.TakeAll(_taken);
        foreach (var (reply, _) in _taken) _flushes.Add(reply.Flush);
        for (var done = 0; done < _taken.Count;)
        {
            var count = Write(CollectionsMarshal.AsSpan(_flushes)[done..]);
            EventLoop.PostTogether((Actor: this, done, count), static group => group.Actor.Reply(group.done, group.count));
            done += count;
        }

        _taken.Clear();
        _flushes.Clear();
        BeginJob();
    }

    private void Reply(int first, int count)
    {
        foreach (var (reply, replica) in CollectionsMarshal.AsSpan(_taken).Slice(first, count)) replica.Tell(reply, ActorRefs.NoSender);
    }

    private int Write(ReadOnlySpan<SharedFlush> flushes)
    {
        try
        {
            return _writer.Write(flushes);
        }
        catch (LogIOException failure)
        {
            Report(failure);
            return flushes.Length;
        }
    }

    private void BeginJob()
    {
        if (!_isSweepPlanned && _writer.HasRecords)
        {
            _isSweepPlanned = true;
            Timers.StartSingleTimer(nameof(SweepTick), new SweepTick(), SweepInterval);
        }

        if (!_isPaused && _writer.NextJob(mayCreate: _storage.MayShareLog) is { } job)
        {
            (_worker ??= Context.ActorOf(Akka.Actor.Props.Create<SharedLogJobActor>().WithDispatcher(Dispatcher), "jobs")).Tell(job);
        }

        if (!_writer.IsBusy) _closer?.Tell(new SharedLogClosed());
    }

    private void OnJobEnded(SharedLogJob job)
    {
        if (job.Failure is { } failure) Report(failure);

        // A file that has failed is not replaced at once, because the disk may fail the next one too.
        _isPaused = !_writer.Complete(job) || job is SharedLogJob.Retirement;
        if (_isPaused) Timers.StartSingleTimer(nameof(RetryTick), new RetryTick(), RetryPause);
        BeginJob();
    }

    private void OnSweepTick()
    {
        _isSweepPlanned = false;
        _writer.Sweep();
        BeginJob();
    }

    private void Report(SharedLogReplay replay)
    {
        var replicas = MessageFormat.Count(replay.Logs, "replica");
        if (replay.IsDamaged)
        {
            _log.Warning(
                "{0} is damaged or missing, so the last records of {1} on this node may be lost. See docs/repair.md",
                _storage.SharedLog.FilePath, replicas);
        }
        else
        {
            _log.Info("Replayed {0} bytes of the shared log into {1}", replay.Bytes, replicas);
        }
    }

    private void Report(LogIOException failure)
    {
        if (failure.Message == _reported) return;
        _reported = failure.Message;
        _log.Warning("Each partition flushes its own files, which is slower, until the shared log works again: {0}", failure.Message);
    }

    private sealed record JobMayBeDue : IDeadLetterSuppression;

    private sealed record JobEnded(SharedLogJob Job) : IDeadLetterSuppression;

    private sealed record SweepTick : IDeadLetterSuppression;

    private sealed record RetryTick : IDeadLetterSuppression;

    private sealed class SharedLogJobActor : ReceiveActor
    {
        public SharedLogJobActor() => Receive<SharedLogJob>(job =>
        {
            job.Run();
            Sender.Tell(new JobEnded(job));
        });
    }
}
