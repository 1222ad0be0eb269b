using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Hosting;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Partitions.Replicas;
using ActorBroker.Partitions.Tiering;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions;

/// <summary>Supervises the node's active partitions, and publishes their roles in the <see cref="PartitionDirectory"/>.</summary>
/// <remarks><see cref="PartitionRegistry"/> decides which partitions the node holds, and <see cref="PartitionActivator"/> starts their
/// actors. A child that throws has a bug. It is restarted at most three times a minute; after that its clients get storage errors.
/// A child handles storage errors itself.</remarks>
internal sealed class PartitionHostActor : ReceiveActor, IWithTimers
{
    private readonly HostedNode _node;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RoutePublisher _routes;
    private readonly StartupLogSummaries _known;
    private readonly PartitionActivator _activator;
    private readonly IdlePartitions _idle;
    private readonly ActiveReplicaTicker _groups;
    private readonly SummaryJournal _journal;
    private readonly PassivatedRaft _raft;
    private readonly PassivatedReplicaScheduler _passivated;
    private readonly PartitionRegistry _registry;
    private IActorRef? _closeRequester;

    /// <param name="throttleOf">A node's replication throttle. Called from any thread.</param>
    /// <param name="watch">The node's <see cref="PeerLivenessActor"/>.</param>
    public PartitionHostActor(
        NodeId node, TopicSettings defaults, PartitionSettings settings, CleanerSettings cleaning, int flushThreads, NodeStorage storage,
        PartitionDirectory directory, Func<NodeId, NodeThrottle?> throttleOf, IReplicaPeers peers, IActorRef watch)
    {
        var workers = new DiskWorkers(Context, flushThreads, storage, cleaning);
        var tiering = new TierResources(settings.UploadsMax, cleaning, storage.Clock);
        _node = new HostedNode(node, defaults, settings, storage, directory, workers, tiering);
        _routes = new RoutePublisher(directory);
        _known = new StartupLogSummaries(storage, settings);
        _journal = new SummaryJournal(Context, storage);
        _activator = new PartitionActivator(Context, _node, new ReplicationThrottle(storage.Clock, throttleOf), peers, _journal);
        var roles = new PassivatedRoles(node, _routes, Context.Parent);
        _raft = new PassivatedRaft(Self, _node, peers, _journal, _activator, roles);
        _passivated = new PassivatedReplicaScheduler(_node, _raft, roles);
        _idle = new IdlePartitions(settings, _activator.Active);
        _groups = new ActiveReplicaTicker(node, _activator.Active, _activator.Turns, storage.Clock, watch, _passivated);
        _registry = new PartitionRegistry(Context, _node, _activator, _groups, _known, _routes, _passivated, _journal);

        ReceiveForGroups();
        Receive<HostPartitions>(_registry.OnTopic);
        Receive<NodesDrained>(_registry.OnNodesDrained);
        Receive<DropTopic>(command => _registry.Drop(command.Topic, Sender));
        Receive<SweepFolders>(OnSweepFolders);
        Receive<HostedAtStart>(_ =>
        {
            _known.OnStarted();
            _journal.OnStarted();
        });
        Receive<ApplyRetention>(OnApplyRetention);
        Receive<ClosePartitions>(_ => OnClose());
        Receive<IdleTick>(_ => _idle.OnTick());
        Receive<TransferPartitionLeadership>(OnTransferLeadership);
        Receive<ActivatePartition>(OnActivate);
        Receive<FolderDeleted>(OnFolderDeleted);
        Receive<MeasureDisk>(workers.Measure);
        Receive<Terminated>(OnTerminated);
        ReceiveFromPartitions();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A partition that keeps failing goes offline alone. A failed disk worker has lost requests of many.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor(
        mayRestart: child => !DiskWorkers.IsWorker(child),
        mayStop: child => !DiskWorkers.IsWorker(child),
        onFailure: cause => _log.Error(cause, "A partition failed: {0}", cause.Message));

    protected override void PreStart()
    {
        FolderSweep.DeleteLeftovers(_node.Storage.Files, _node.Storage.PartitionsFolder, _log);
        _known.Read(_log);
        _journal.Read(_log);
        Timers.StartPeriodicTimer(nameof(ReplicaTick), ReplicaTick.Instance, ActiveReplicaTicker.Tick);
        if (_node.Settings.IdleTimeout is { } timeout)
        {
            Timers.StartPeriodicTimer(nameof(IdleTick), new IdleTick(), timeout / IdlePartitions.TicksPerTimeout);
        }
    }

    private void ReceiveForGroups()
    {
        Receive<ReplicaEnvelope>(OnPeerMessage);
        Receive<FlushOutbox>(_ => _raft.FlushOutbox());
        Receive<FlushSummaries>(_ => _journal.Flush());
        Receive<PassivatedStatesWritten>(written =>
        {
            _journal.OnWritten(written);
            _passivated.StartDue();
        });
        Receive<ReplicaTick>(_ =>
        {
            _groups.OnTick(_registry.All);
            _passivated.OnTick();
            _idle.OnReplicaTick();
        });
        Receive<PeerLiveness>(seen =>
        {
            _node.Directory.Peers = seen;
            _groups.OnPeersSeen(seen);
            _passivated.OnPeersSeen(seen, _registry.All);
        });
        Receive<TransferAllLeaderships>(_ =>
        {
            _passivated.OnStopping(_registry.All);
            _groups.TransferLeaderships(Sender);
        });
    }

    /// <summary>The sender is the route of a replica that was passivated when the message arrived.</summary>
    private void OnPeerMessage(ReplicaEnvelope received)
    {
        var route = (PartitionRef)Sender;
        if (_registry.Find(route.Name) is { Replica: { } replica } partition && partition.Route == route)
        {
            _raft.OnPeerMessage(replica, received);
            _passivated.StartDue();
        }
        else
        {
            route.TellActor(received);
        }
    }

    private void ReceiveFromPartitions()
    {
        From<PartitionRecovered>((partition, _) => OnRecovered(partition));
        OnRole<LeaderElected>(OnLeaderElected);
        OnRole<FollowerBegun>(OnFollowerBegun);
        OnRole<PartitionFenced>(OnOffline);
        From<ReplicaQuiesced>((partition, _) => partition.IsQuiesced = true);
        From<ReplicaUnquiesced>((partition, _) => partition.IsQuiesced = false);
        From<FollowersLag>((_, lag) => Context.Parent.Tell(lag));
        From<ReplicaLost>(OnReplicaLost);
        From<GroupChanged>((_, changed) => Context.Parent.Tell(changed));
        From<ClientsRedirected>(_routes.SetRedirected);
        From<PassivationDeclined>((partition, _) => _idle.OnPassivationDeclined(partition));
        From<LogClosed>((partition, closed) => partition.Closed = closed.Log);
        From<ReplicaPassivated>((partition, passivated) => partition.Passivation = passivated);

        void From<T>(Action<HostedPartition, T> handle) => Receive<T>(message =>
        {
            if (_activator.Active.TryGetValue(Sender, out var partition))
            {
                handle(partition, message);
            }
        });

        // A partition that reports a role has finished opening its log.
        void OnRole<T>(Action<HostedPartition, T> handle) => From<T>((partition, message) =>
        {
            if (!partition.IsLeaving)
            {
                handle(partition, message);
                _registry.ReleaseDiskTurn(Sender);
            }
        });
    }

    private void OnRecovered(HostedPartition partition)
    {
        if (partition.IsLeaving)
        {
            _activator.Turns.Delete(partition);    // it may have crashed while deleting
            return;
        }

        _idle.OnDecided(partition);    // it may have crashed while passivating
        _groups.OnRecovered(partition);
        Sender.Tell(new Reconfigure(partition.Settings));    // a restarted actor has the settings of its first start
        partition.SendAssignment();
    }

    private void OnLeaderElected(HostedPartition partition, LeaderElected elected)
    {
        var isNewTerm = !_routes.IsLeader(partition, elected.Epoch);    // a resumed term is already published
        partition.Assigned = partition.Assigned with { Passivated = null, Suspended = null };
        (partition.IsLeading, partition.HasLostRecords) = (true, false);
        if (isNewTerm)
        {
            _routes.SetLeader(partition, elected.Epoch);
            Context.Parent.Tell(elected);
        }

        _idle.OnOpened(partition);
    }

    private void OnFollowerBegun(HostedPartition partition, FollowerBegun follower)
    {
        partition.IsLeading = false;
        _routes.SetFollower(partition, follower.Epoch, follower.Leader);
        _idle.OnOpened(partition);
        _groups.OnFollowerBegun();
    }

    private void OnReplicaLost(HostedPartition partition, ReplicaLost lost)
    {
        partition.HasLostRecords = !partition.IsGroup;
        var epoch = partition.Assigned.Suspended?.Epoch ?? partition.Assigned.Passivated?.Epoch.Value;
        if (partition is { IsLeaving: false, Route.IsOpen: false } && epoch is not null)
        {
            // Its folder vanished while it was passivated, and its peers may still count on it. The next report reaches the metadata,
            // when the leader's confirmation has ended with the session.
            OnFollowerBegun(partition, new FollowerBegun(new Log.LeaderEpoch(epoch.Value), NodeId.None));
            _groups.EndSessions();
        }
        else
        {
            Context.Parent.Tell(lost);
        }

        _registry.ReleaseDiskTurn(Sender);
    }

    private void OnOffline(HostedPartition partition, PartitionFenced failure)
    {
        partition.IsLeading = false;
        _idle.KeepActive(partition);
        Publish(partition, failure);
    }

    private void Publish(HostedPartition partition, PartitionFenced failure)
    {
        _routes.SetFailed(partition, failure);
        _groups.OnFailed(partition);
        Context.Parent.Tell(failure);
    }

    private void OnActivate(ActivatePartition command)
    {
        if (_registry.Find(command.Route.Name) is { IsPassivated: true } partition && partition.Route == command.Route)
        {
            _activator.Activate(partition);
        }
    }

    private void OnTransferLeadership(TransferPartitionLeadership command)
    {
        var partition = _registry.Find(command.TopicId, command.Partition);
        if (partition is { IsGroup: true, Actor: not null })
        {
            partition.Route.TellActor(new TransferLeadership(command.To));
        }
        else if (partition?.Replica is { } replica)
        {
            replica.TransferTo = command.To;
            _passivated.Schedule(replica);
        }
    }

    private void OnApplyRetention(ApplyRetention command)
    {
        var now = Log.UpkeepTime.Of(_node.Storage.Clock);
        foreach (var partition in _registry.All)
        {
            partition.Apply(command, now, Self);
        }
    }

    private void OnSweepFolders(SweepFolders sweep)
    {
        FolderSweep.Run(_node.Storage, sweep.Image, _node.Id, _log, _journal.IdsAtStart);
        _known.OnStart(sweep.Image);
        _journal.ReleaseOthers(sweep.Image, _node.Id);
    }

    private void OnFolderDeleted(FolderDeleted deleted)
    {
        if (_registry.Find(deleted.Partition) is { } partition)
        {
            _registry.Remove(partition);
            RespondIfClosed();
        }
    }

    private void OnTerminated(Terminated terminated)
    {
        if (_activator.OnTerminated(terminated.ActorRef) is not { } partition)
        {
            return;
        }

        _idle.OnDecided(partition);
        if (partition.IsLeaving)
        {
            _node.Workers.DeleteFolder(partition.Name);    // it still exists if the actor closed its log instead, or crashed
        }
        else if (partition.Passivation is var (summary, role))
        {
            var replica = partition.Passivate(summary, summary.Encode(), role);
            _journal.Write(partition, replica.Summary);
            _passivated.Schedule(replica);
            _activator.CompletePassivation(partition, partition.Closed!);
        }
        else if (partition.Closed is { } log)
        {
            partition.IsGroup = false;
            _activator.CompletePassivation(partition, log);
        }
        else if (_activator.IsClosing)
        {
            partition.Route.End();
            _registry.Remove(partition);
        }
        else
        {
            _log.Error("{0}: stopped after a failure, its clients get storage errors until the node restarts", partition.Name);
            partition.Route.End(AppendError.DiskFailed, FetchError.DiskFailed);
            Publish(partition, new PartitionFenced(partition.Name, "it failed; see the log", IsReadable: false));
            _registry.Remove(partition);
        }

        _registry.ReleaseDiskTurn(terminated.ActorRef);
        _idle.PassivateNext();
        RespondIfClosed();
    }

    private void OnClose()
    {
        _closeRequester = Sender;
        _activator.Close(_registry.All);
        RespondIfClosed();
    }

    private void RespondIfClosed()
    {
        if (_closeRequester is not null && _activator.Active.Count == 0 && _registry.All.All(partition => partition.IsPassivated))
        {
            if (_node.Settings.IdleTimeout is not null)
            {
                PassivatedLogsFile.Write(_node.Storage, _registry.All.Where(partition => !partition.IsGroup), _log);
            }

            _journal.Flush();
            _closeRequester.Tell(new PartitionsClosed());
        }
    }
}
