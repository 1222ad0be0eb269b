using ActorBroker.Log;
using ActorBroker.Messages;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.States;

/// <summary>The replica is offline after a storage error, until the node restarts or an unclean election chooses it.
/// After a write to a full disk it recovers by itself, as soon as there is room to delete data.</summary>
/// <remarks>A leader that only failed to append, as on a full disk, still serves its committed records. A replica with peers redirects
/// clients once it hears from a new leader, or after an election timeout: it may be isolated from the replica that leads by then.</remarks>
internal sealed class FailedState : IPartitionState
{
    private readonly PartitionActor _actor;
    private readonly int _epoch;
    private readonly bool _wasCompacting;

    /// <summary>Null unless every failure so far was a full disk.</summary>
    private readonly SpaceTick? _spaceTick;
    private bool _awaitsAssignment;
    private LeaderState? _readable;
    private ClientsRedirected? _redirect;
    private int _ticks;

    private FailedState(LogIOException cause, PartitionActor actor, int epoch)
    {
        (_actor, _epoch) = (actor, epoch);
        _wasCompacting = actor.State is IActiveState { Replica.Upkeep.IsCompacting: true } or FailedState { _wasCompacting: true };
        if (DiskErrors.IsDiskFull(cause) && actor.State is not FailedState { _spaceTick: null })
        {
            _spaceTick = new SpaceTick();
            actor.SpaceRetry.OnFailure();
            AwaitSpace();
        }
    }

    private string Remedy =>
        _spaceTick is null ? "Fix the disk, and restart the node" : "Free disk space: the replica then recovers without a restart";

    /// <summary>Ends the actor's current state and reports the failure.</summary>
    public static FailedState After(LogIOException cause, PartitionActor actor)
    {
        var name = actor.Identity.Name;
        var failed = new FailedState(cause, actor, actor.State switch
        {
            IActiveState active => active.Replica.Raft.Epoch,
            FailedState before => before._epoch,
            _ => 0,
        });
        if (actor.State is LeaderState { Replica.Log.HasFailedToAppend: true } leader)
        {
            actor.Logger.Error("{0}: fenced, takes no more records; what it has can be read. {1}. {2}", name, cause.Message, failed.Remedy);
            leader.Role.RefuseAppends(AppendError.DiskFailed);
            leader.Replica.Upkeep.Stop();
            leader.Role.StopTiering();
            failed._readable = leader;
        }
        else
        {
            actor.Logger.Error("{0}: fenced, its clients get storage errors. {1}. {2}", name, cause.Message, failed.Remedy);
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
            case FlushFailed failed when _readable is not null || _spaceTick is not null:
                _actor.Fail(failed.Cause);
                return true;
            case SpaceTick tick when tick == _spaceTick:
                OnSpaceTick();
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
            _actor.Identity.Metrics.Show(leader.Replica.Log);
        }
    }

    public void Abandon(AppendError append, FetchError fetch)
    {
        _readable?.Abandon(append, fetch);
        _readable = null;
    }

    private bool ReadOrRefuse(object message, IActorRef sender) =>
        (_readable is { } leader && (leader.HandleRead(message, sender) || leader.Replica.Describe(message, sender)))
        || Refusals.Refuse(message, sender, _actor.ActorContext.Self, AppendError.DiskFailed, FetchError.DiskFailed);

    private void AwaitSpace() => _actor.ActorContext.System.Scheduler.ScheduleTellOnce(
        _actor.SpaceRetry.Delay, _actor.ActorContext.Self, _spaceTick, ActorRefs.NoSender);

    private void OnSpaceTick()
    {
        if (_actor.SpaceRetry.TryBegin())
        {
            _actor.Logger.Info("{0}: the disk has free space again, reopening the log", _actor.Identity.Name);
            _awaitsAssignment = true;
            _actor.TellHost(new PartitionRecovered());
        }
        else
        {
            AwaitSpace();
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
        if (++_ticks == _actor.Identity.Settings.Timing.Partitions.ElectionTicksMax)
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

/// <summary>Tick: a <see cref="FailedState"/> checks the free disk space. Each failure has its own instance.</summary>
internal sealed class SpaceTick : IDeadLetterSuppression;
