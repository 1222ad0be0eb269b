using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.States;

/// <summary>The replica is offline after a storage error. It reopens its log with backoff, and recovers as after a crash; on a full disk,
/// as soon as there is room to delete data.</summary>
/// <remarks>A leader that only failed to append, as on a full disk, still serves its committed records. A replica with peers redirects
/// clients once a new leader contacts it, or after an election timeout: it may be isolated from the replica that leads by then.</remarks>
internal sealed class FailedState : IPartitionState
{
    private const string ProbeName = "write.probe" + DiskFiles.TemporarySuffix;

    private readonly PartitionActor _actor;
    private readonly int _epoch;
    private readonly bool _wasCompacting;

    /// <summary>Null if the replica conflicts with committed data, which another attempt could only hide.</summary>
    private readonly RetryTick? _retryTick;
    private bool _awaitsAssignment;
    private bool _probesDisk;
    private LeaderState? _readable;
    private ClientsRedirected? _redirect;
    private int _ticks;

    private FailedState(LogIOException cause, PartitionActor actor, int epoch)
    {
        (_actor, _epoch) = (actor, epoch);
        _wasCompacting = actor.State is IActiveState { Replica.Maintenance.IsCompacting: true } or FailedState { _wasCompacting: true };
        if (cause is not ReplicaConflictException && actor.State is not FailedState { _retryTick: null })
        {
            _retryTick = new RetryTick();
            actor.Backoff.OnFailure(cause);
            ScheduleRetry();
        }
    }

    /// <summary>Ends the actor's current state and reports the failure.</summary>
    public static FailedState After(LogIOException cause, PartitionActor actor)
    {
        var name = actor.PartitionContext.Name;
        var failed = new FailedState(cause, actor, actor.State switch
        {
            IActiveState active => active.Replica.Raft.Epoch,
            FailedState before => before._epoch,
            _ => 0,
        });
        var remedy = failed._retryTick is null ? "It stays offline, so that its data can be inspected"
            : DiskErrors.IsDiskFull(cause) ? "Free disk space: the replica then recovers without a restart"
            : $"It recovers by itself once the disk works. Next attempt in {actor.Backoff.Seconds} s";
        if (actor.State is LeaderState { Replica.Log.HasFailedToAppend: true } leader)
        {
            actor.Logger.Error("{0}: fenced, takes no more records; what it has can be read. {1}. {2}", name, cause.Message, remedy);
            leader.RefuseAppends(AppendError.DiskFailed);
            leader.Deletions.RefuseAll(FetchError.DiskFailed);
            leader.Replica.Maintenance.Stop();
            leader.StopTiering();
            (failed._readable, failed._probesDisk) = (leader, true);
        }
        else
        {
            actor.Logger.Error("{0}: fenced, its clients get storage errors. {1}. {2}", name, cause.Message, remedy);
            actor.State.Abandon(AppendError.DiskFailed, FetchError.DiskFailed);
        }

        actor.TellHost(new PartitionFenced(name, cause.Message, IsReadable: failed._readable is not null));
        if (actor.HasPeers)
        {
            actor.TellHost(ReplicaUnquiesced.Instance);
        }

        return failed;
    }

    public bool Handle(object message, IActorRef sender)
    {
        switch (message)
        {
            case FlushFailed failed when _readable is not null || _retryTick is not null:
                _actor.Fail(failed.Cause);
                return true;
            case RetryTick tick when tick == _retryTick:
                OnRetryTick();
                return true;
            case ActorIdentity flusher when flusher.MessageId == _retryTick:
                _actor.Logger.Info("{0}: reopening the log", _actor.PartitionContext.Name);
                _awaitsAssignment = true;
                _actor.TellHost(new PartitionRecovered());
                return true;
            case ReplicaAssignment assignment when _awaitsAssignment:
                _actor.RecoverAgain(assignment, _wasCompacting);
                return true;
            case ReplicaTick when _actor.HasPeers:
                OnTick();
                return true;
            case ReplicaEnvelope received when _actor.HasPeers:
                received.Records?.Dispose();
                OnPeerMessage(received.Message);
                return true;
            default:
                return _redirect is null && ReadOrRefuse(message, sender);
        }
    }

    public void AfterMessage(object message)
    {
        if (_readable is { } leader)
        {
            _actor.PartitionContext.Metrics.Update(leader.Replica.Log);
        }
    }

    public void Abandon(AppendError append, FetchError fetch)
    {
        _readable?.Abandon(append, fetch);
        _readable = null;
    }

    private bool ReadOrRefuse(object message, IActorRef sender) =>
        (_readable is { } leader && (leader.Reads.Handle(message, sender) || leader.Replica.Describe(message, sender)))
        || Refusals.Refuse(message, sender, _actor.ActorContext.Self, AppendError.DiskFailed, FetchError.DiskFailed);

    private void ScheduleRetry() => _actor.ActorContext.System.Scheduler.ScheduleTellOnce(
        _actor.Backoff.Delay, _actor.ActorContext.Self, _retryTick, ActorRefs.NoSender);

    private void OnRetryTick()
    {
        if (_actor.Backoff.TryBegin() && (!_probesDisk || CanWrite()))
        {
            // Recovery must know the outcome of a flush that is still running.
            _actor.Flushers.NotifyWhenIdle(_retryTick!);
        }
        else
        {
            ScheduleRetry();
        }
    }

    /// <summary>Tests the disk with a small file. Recovery needs to write, so on a read-only disk it would fail, and would also stop the
    /// reads that still work, or the redirect of clients to the new leader.</summary>
    private bool CanWrite()
    {
        var (files, path) = (_actor.PartitionContext.Storage.Files, Path.Combine(_actor.PartitionContext.Folder, ProbeName));
        try
        {
            if (_readable is null && !files.FolderExists(_actor.PartitionContext.Folder))
            {
                return true;    // recovery deals with a lost folder
            }

            using (var probe = files.Open(path))
            {
                probe.Write([0], 0);
                probe.Flush();
            }

            files.DeleteFile(path);
            return true;
        }
        catch (LogIOException cause)
        {
            _actor.Backoff.OnFailure(cause);
            _actor.Logger.Warning(
                "{0}: still cannot write. {1}. Next attempt in {2} s", _actor.PartitionContext.Name, cause.Message, _actor.Backoff.Seconds);
            return false;
        }
    }

    private void OnPeerMessage(RaftMessage message)
    {
        if (message is AppendRequest or InstallRequest && message.Epoch >= (_redirect?.Epoch.Value ?? _epoch))
        {
            Redirect(new ClientsRedirected(new LeaderEpoch(message.Epoch), new NodeId(message.From.Node)));
        }
    }

    private void OnTick()
    {
        if (++_ticks == _actor.PartitionContext.Settings.Timing.Partitions.ElectionTicksMax)
        {
            _actor.TellHost(ReplicaQuiesced.Instance);
            Redirect(_redirect ?? new ClientsRedirected(new LeaderEpoch(_epoch), NodeId.None));
        }
    }

    private void Redirect(ClientsRedirected redirect)
    {
        if (redirect != _redirect)
        {
            _redirect = redirect;
            _actor.TellHost(redirect);
            Abandon(AppendError.NotLeader, FetchError.NotLeader);
        }
    }
}

/// <summary>Tick: the owner of a failed log tries to reopen it. Each failure has its own instance.</summary>
internal sealed class RetryTick : IDeadLetterSuppression;

/// <summary>A replica's log contradicts what it knows to be committed.</summary>
internal sealed class ReplicaConflictException(string message, string folder) : LogIOException(message, folder);
