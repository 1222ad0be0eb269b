using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions.Disk;
using ActorBroker.Partitions.Passivation;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Partitions.Hosting;

/// <summary>Supervises a part of the node's partitions, and publishes their roles in the <see cref="PartitionDirectory"/>.</summary>
/// <remarks><see cref="PartitionRegistry"/> decides which partitions the shard holds, and <see cref="PartitionActivator"/> starts their
/// actors. A child that throws has a bug. It is restarted at most three times a minute; after that its clients get storage errors until
/// the next attempt. A child handles storage errors itself.</remarks>
internal sealed class PartitionShardActor : ReceiveActor, IWithTimers
{
    private readonly HostedNode _node;
    private readonly ShardId _id;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly RoutePublisher _routes;
    private readonly StartupLogSummaries _startupSummaries;
    private readonly PartitionActivator _activator;
    private readonly IdlePartitions _idle;
    private readonly WatchedPeers _peers;
    private readonly ActiveReplicaTicker _replicaTicker;
    private readonly LeadershipTransfers _transfers;
    private readonly SummaryJournal _journal;
    private readonly PassivatedRaft _raft;
    private readonly PassivatedReplicaScheduler _passivated;
    private readonly PartitionRegistry _registry;
    private readonly FailedDeletions _failedDeletions;
    private readonly PassivatedSizeCheck _sizeCheck;
    private bool _isCloseReplyPending;

    /// <param name="generation">How many actors have run this shard before this one.</param>
    public PartitionShardActor(HostedNode node, ShardId id, int generation)
    {
        (_node, _id) = (node, id);
        node.ActiveReplicas.Set(id, 0);
        _routes = new RoutePublisher(node.Directory);
        _journal = new SummaryJournal(Context);
        _startupSummaries = new StartupLogSummaries(node.Storage, node.Settings, _journal);
        _activator = new PartitionActivator(Context, node, id, _journal);
        var roles = new PassivatedRoles(node.Id, _routes, node.Broker);
        _raft = new PassivatedRaft(Self, node, node.Peers, _journal, _activator, roles);
        _passivated = new PassivatedReplicaScheduler(node, id, _raft, roles);
        _idle = new IdlePartitions(node.Settings, id, _activator.Active, node.ActiveReplicas);
        _peers = new WatchedPeers(node.Id, _activator.Active, Context.Parent);
        _replicaTicker = new ActiveReplicaTicker(_activator.Active, _activator.OpenLimiter, _peers);
        _transfers = new LeadershipTransfers(_activator.Active, _passivated, node.Storage.Clock);
        _registry = new PartitionRegistry(
            Context, node, id, generation, _activator, _peers, _startupSummaries, _routes, _passivated, _journal);
        _failedDeletions = new FailedDeletions(_registry, node.Workers, _log);
        _sizeCheck = new PassivatedSizeCheck(node.Workers, _activator, _log);

        ReceiveReplication();
        Receive<StartShard>(OnStart);
        Receive<PartitionsAtStart>(_startupSummaries.OnPartitionsAtStart);
        Receive<HostPartitions>(OnTopic);
        Receive<HostedAtStart>(_ => OnStarted());
        Receive<ShardBarrier>(barrier => Sender.Tell(barrier));
        Receive<NodesDrained>(_registry.OnNodesDrained);
        Receive<DropTopic>(command => _registry.Drop(command.Topic, Sender));
        Receive<ApplyRetention>(OnApplyRetention);
        Receive<ClosePartitions>(_ => OnClose());
        Receive<IdleTick>(_ => _idle.OnTick());
        Receive<TransferPartitionLeadership>(OnTransferLeadership);
        Receive<ActivatePartition>(OnActivate);
        Receive<RetryPartition>(retry => _registry.Retry(retry.Partition));
        Receive<FolderDeleted>(OnFolderDeleted);
        Receive<SegmentsMeasured>(OnMeasured);
        Receive<RetryDeletions>(_ => _failedDeletions.Retry());
        Receive<Terminated>(OnTerminated);
        ReceiveFromPartitions();
    }

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>A partition that keeps failing goes offline, and the shard's other partitions keep running.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor(
        mayRestart: _ => true, mayStop: _ => true, onFailure: cause => _log.Error(cause, "A partition failed: {0}", cause.Message));

    private void OnStart(StartShard start)
    {
        _journal.OnStart(start.Stored);
        _startupSummaries.OnStart(start);
        if (start.Predecessor is { } predecessor)
        {
            _peers.TakeOver(predecessor);
        }
    }

    private void OnTopic(HostPartitions command)
    {
        _registry.OnTopic(command);
        if (command.Topic.IsHidden) _idle.OnTopicHidden();
    }

    private void OnStarted()
    {
        _startupSummaries.OnStarted();
        _journal.OnStarted();
        _passivated.SetSlack(_registry.All.Count);
        _passivated.StartDue();
        _sizeCheck.Start(_registry.All);
    }

    private void OnMeasured(SegmentsMeasured measured)
    {
        var partition = _registry.Find(measured.Partition);
        if (_sizeCheck.OnMeasured(measured, partition) && partition?.Replica is { } replica)
        {
            _raft.OnSizeChecked(replica);
            _passivated.StartDue();
        }
    }

    private void ReceiveReplication()
    {
        Receive<ReplicaEnvelope>(OnPeerMessage);
        Receive<FlushOutbox>(_ => _raft.FlushOutbox());
        Receive<FlushSummaries>(_ => _journal.Flush());
        Receive<PassivatedStatesWritten>(written =>
        {
            _journal.OnWritten(written);
            _passivated.StartDue();
            RespondIfClosed();
        });
        Receive<ReplicaTick>(_ =>
        {
            _replicaTicker.OnTick();
            _peers.OnTick(_registry.All);
            _transfers.OnTick();
            _passivated.OnTick();
            _idle.OnReplicaTick();
        });
        Receive<PeerLiveness>(seen =>
        {
            _peers.OnPeersSeen(seen);
            _passivated.OnPeersSeen(seen, _registry.All);
        });
        Receive<RanksChanged>(changed =>
        {
            _transfers.TellLeaders(changed);
            _passivated.ScheduleAll(_registry.All);
        });
        Receive<TransferAllLeaderships>(_ =>
        {
            _node.Storage.Ranks.OnStopping();
            _passivated.ScheduleAll(_registry.All);
            _transfers.TransferAll(Sender);
        });
    }

    /// <summary>The sender is the route (<c>PartitionRef</c>) of a replica that was passivated when the message arrived.</summary>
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
        OnRole<BecameFollower>(OnBecameFollower);

        OnRole<PartitionFenced>(OnOffline);
        From<ReplicaQuiesced>((partition, _) => partition.IsQuiesced = true);
        From<ReplicaUnquiesced>((partition, _) => partition.IsQuiesced = false);
        From<FollowersLag>((_, lag) => _node.Broker.Tell(lag));
        From<ReplicaLost>(OnReplicaLost);
        From<GroupChanged>((_, changed) => _node.Broker.Tell(changed));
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
            if (!partition.IsDeleting)
            {
                handle(partition, message);
                _registry.ReleaseOpenSlot(Sender);
            }
        });
    }

    private void OnRecovered(HostedPartition partition)
    {
        _idle.OnPassivationEnded(partition);    // it may have crashed while passivating or deleting
        if (!partition.IsDeleting)
        {
            partition.Enter(HostedState.Activating);
            _peers.OnRecovered(partition);
            Sender.Tell(new Reconfigure(partition.Settings));    // a restarted actor has the settings of its first start
        }

        _activator.OpenLimiter.Start(partition);
    }

    private void OnLeaderElected(HostedPartition partition, LeaderElected elected)
    {
        var isNewTerm = !_routes.IsLeader(partition, elected.Epoch);    // a resumed term is already published
        partition.Assigned = partition.Assigned with { Passivated = null, Suspended = null };
        partition.Role = ReportedRole.Leader;
        if (isNewTerm)
        {
            _routes.SetLeader(partition, elected.Epoch);
            _node.Broker.Tell(elected);
        }

        _idle.OnOpened(partition);
    }

    private void OnBecameFollower(HostedPartition partition, BecameFollower follower)
    {
        partition.Role = partition.Role == ReportedRole.Leader ? ReportedRole.NotLeader : partition.Role;
        _routes.SetFollower(partition, follower.Epoch, follower.Leader);
        _idle.OnOpened(partition);
        _transfers.RespondIfDone();
    }

    private void OnReplicaLost(HostedPartition partition, ReplicaLost lost)
    {
        partition.Role = partition.HasPeers ? ReportedRole.NotLeader : ReportedRole.LostRecords;
        var epoch = partition.Assigned.Suspended?.Epoch ?? partition.Assigned.Passivated?.Epoch.Value;
        if (partition is { IsDeleting: false, Route.IsOpen: false } && epoch is not null)
        {
            // Its folder vanished while it was passivated, and its peers may still count it as in sync. Ending the peer sessions makes the
            // leader check its followers again. The replica's next report of the loss goes to the metadata.
            OnBecameFollower(partition, new BecameFollower(new Log.LeaderEpoch(epoch.Value), NodeId.None));
            _peers.EndSessions();
        }
        else
        {
            _node.Broker.Tell(lost);
        }

        _registry.ReleaseOpenSlot(Sender);
    }

    private void OnOffline(HostedPartition partition, PartitionFenced failure)
    {
        _idle.KeepOpen(partition, HostedState.Failed);
        Publish(partition, failure);
    }

    /// <summary>Publishes a failure. A failed retry does not end the peer sessions again, and adds an event only if its reason is
    /// new.</summary>
    private void Publish(HostedPartition partition, PartitionFenced failure)
    {
        var before = _node.Directory.FindAny(partition.RouteName);
        (partition.Role, partition.IsQuiesced) = (ReportedRole.NotLeader, true);
        _routes.SetFailed(partition, failure);
        if (partition.HasPeers && before is not { IsOffline: true })
        {
            _peers.EndSessions();
        }

        if ((before?.OfflineReason, before?.IsReadable) != (failure.Reason, failure.IsReadable))
        {
            _node.Broker.Tell(failure);
        }
    }

    private void OnActivate(ActivatePartition command)
    {
        if (_registry.Find(command.Route.Name) is { State: HostedState.Passivated } partition && partition.Route == command.Route)
        {
            if (command.IsForAppend)
            {
                _activator.ActivateFollowers(partition);
            }

            _activator.Activate(partition);
        }
    }

    private void OnTransferLeadership(TransferPartitionLeadership command)
    {
        var partition = _registry.Find(command.TopicId, command.Partition);
        if (partition is { HasPeers: true, Actor: not null })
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
        var now = Log.RetentionTime.Of(_node.Storage.Clock);
        foreach (var partition in _registry.All)
        {
            partition.Apply(command, now, _node.Storage.SinkHolds, Self);
        }
    }

    private void OnFolderDeleted(FolderDeleted deleted)
    {
        _failedDeletions.OnResult(deleted, Timers);
        if (!deleted.OnlyRenamed && _registry.Find(deleted.Partition) is { } partition)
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

        _idle.OnPassivationEnded(partition);
        if (partition.IsDeleting)
        {
            _node.Workers.DeleteFolder(partition.StoredName);    // it still exists if the actor closed its log instead, or crashed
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
            OnSingleReplicaClosed(partition, log);
        }
        else if (_activator.IsClosing)
        {
            partition.Route.End();
            _registry.Remove(partition);
        }
        else
        {
            OnStoppedUnexpectedly(partition);
        }

        _registry.ReleaseOpenSlot(terminated.ActorRef);
        _idle.PassivateNext();
        RespondIfClosed();
    }

    /// <summary>Stores the summary of a single replica's log. A replica whose last peer has just been removed gets no such summary: the
    /// journal keeps its Raft state until its actor has run as a single replica.</summary>
    private void OnSingleReplicaClosed(HostedPartition partition, PassivatedLog log)
    {
        if (partition is { HasPeers: false, Assigned.HasPeers: false } && SingleReplicaSummary.CanStore(log)
            && _node.Settings.IdleTimeout is not null && !TopicNames.IsInternal(partition.Name.Topic))
        {
            _journal.Write(partition, SingleReplicaSummary.Encode(log));
        }

        partition.HasPeers = false;
        _activator.CompletePassivation(partition, log);
    }

    private void OnStoppedUnexpectedly(HostedPartition partition)
    {
        var retry = partition.Retry ??= new ReopenBackoff(_node.Storage);
        retry.OnFailure(cause: null);
        _log.Error("{0}: stopped after a failure, its clients get storage errors. Next attempt in {1} s", partition.Name, retry.Seconds);
        partition.Enter(HostedState.Failed);
        partition.Route.End(AppendError.DiskFailed, FetchError.DiskFailed);
        Publish(partition, new PartitionFenced(partition.Name, "it failed; see the log", IsReadable: false));
        Timers.StartSingleTimer(partition.StoredName, new RetryPartition(partition), retry.Delay);
    }

    private void OnClose()
    {
        _isCloseReplyPending = true;
        _activator.Close(_registry.All);
        if (_node.Settings.IdleTimeout is not null && UnusedPartitions.Encode(_registry.All) is { } unused)
        {
            _journal.Write(UnusedPartitions.IdOf(_id), unused);
        }

        RespondIfClosed();
    }

    private void RespondIfClosed()
    {
        if (_isCloseReplyPending && _activator.Active.Count == 0 && _journal.IsIdle
            && !_registry.All.Any(partition => partition.IsDeleting))
        {
            _isCloseReplyPending = false;
            Context.Parent.Tell(new PartitionsClosed());
        }
    }
}
