using ActorBroker.Cluster;
using ActorBroker.Controller.Balancing.Load;
using ActorBroker.Controller.Commands;
using ActorBroker.Controller.Leaders;
using ActorBroker.Controller.Nodes;
using ActorBroker.Controller.Replication;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Partitions;
using ActorBroker.Raft;
using ActorBroker.Replication;
using ActorBroker.Storage;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;

namespace ActorBroker.Controller;

/// <summary>This node's part in the cluster's metadata. It persists the metadata replica's hard state, dispatches messages and ticks to
/// its components, and publishes each new <see cref="ClusterImage"/>.</summary>
internal sealed class ControllerActor : ReceivePersistentActor, IWithTimers, IMetadataReplicaOwner
{
    private readonly ControllerContext _context;
    private readonly LocalNode _node;
    private readonly MetadataReplica _replica;
    private readonly LeaderTracker _leader;
    private readonly NodeRegistration _registration;
    private readonly IsolationDetector _isolation;
    private readonly PartitionReporter _reporter;
    private readonly LoadReporter _load;
    private readonly PartitionAssignmentPublisher _assignments;
    private readonly CommandRouter _router;
    private readonly PreferredElections _elections;
    private ControlledShutdown? _shutdown;
    private TimeSpan _nextRaftTick;
    private bool _knowsMembers;
    private bool _hasFailed;
    private LogCorruptException? _damage;

    public ControllerActor(ControllerSettings settings, LocalNode node)
    {
        (_context, _node) = (new ControllerContext(settings, node, Context), node);
        _replica = new MetadataReplica(_context, Context, this);
        _leader = new LeaderTracker(_context, _replica, OnLeaderChanged);
        _registration = new NodeRegistration(_context, _replica, _leader, OnRegistered);
        var seeds = Context.System.Settings.Config.GetStringList("akka.cluster.seed-nodes");
        _isolation = new IsolationDetector(_context, _replica, _leader, seeds);
        _reporter = new PartitionReporter(_context, _leader);
        _load = new LoadReporter(_context, _leader);
        _assignments = new PartitionAssignmentPublisher(node.Partitions, Self);
        _router = new CommandRouter(
            settings.NewId(), Self, _leader.Find, (client, reply) => _assignments.Deliver(node.Published.Current, client, reply));
        _elections = new PreferredElections(
            (to, prefer) => (to == _context.Id ? Self : _context.Links.Find(to.Value)?.Actor)?.Tell(prefer, Self),
            (client, reply) => client.Tell(reply, Self));

        ReplicaState? recovered = null;
        Recover<ReplicaState>(state => recovered = state);
        Recover<RecoveryCompleted>(_ => OnRecovered(recovered));
        Command<ControllerTick>(_ => OnTick());
        ReceiveReplication();
        ReceiveCommands();
        ReceivePartitionReports();
        ReceiveMembership();
    }

    public override string PersistenceId => NodeStorage.MetadataId;

    public ITimerScheduler Timers { get; set; } = null!;

    void IMetadataReplicaOwner.Persist(ReplicaState state, Action then) => Persist(state, _ => then());

    void IMetadataReplicaOwner.OnApplied(MetadataState before, IReadOnlyList<IMetadataEvent>? events)
    {
        var image = _replica.Image;
        _context.Links.Attach(image);
        _registration.CompleteIfCaughtUp();
        if (_registration.IsComplete)
        {
            _replica.History.Record(_replica.Log!);
            _node.Published.Publish(image);
            _assignments.OnApplied(before.Image, image, events);
            _reporter.OnApplied(image);
            _load.OnApplied(image, events);
            _router.OnImagePublished(image.Version);
            _node.Broker.Tell(new ImagePublished(image));
            _isolation.OnApplied(image);
        }
    }

    void IMetadataReplicaOwner.RoleChanged(RaftRole role, ReplicaId? leader)
    {
        if (_leader.OnRoleChanged(role, leader))
        {
            _reporter.ResendElections();
            _registration.OnLeaderChanged();
        }
    }

    /// <summary>A failed child is not restarted, because the metadata log would wait forever for the flush or snapshot that the child was
    /// working on.</summary>
    protected override SupervisorStrategy SupervisorStrategy() => new NodeSupervisor();

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer(nameof(ControllerTick), new ControllerTick(), ControllerSettings.Tick);
    }

    /// <summary>Stops the controller if the metadata on disk is corrupt. The state in memory may be the only good copy, so
    /// <see cref="PostStop"/> salvages it.</summary>
    protected override bool AroundReceive(Receive receive, object message)
    {
        try
        {
            return base.AroundReceive(receive, message);
        }
        catch (LogCorruptException damage)
        {
            _damage = damage;    // not rethrown, because its message would wrongly advise restoring a partition
            throw new LogIOException($"{damage.Path}: damaged at byte {damage.Position}: {damage.Reason}", damage.Path, damage);
        }
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _hasFailed = true;
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        _replica.Close(cleanly: !_hasFailed, _damage);
        _leader.Local?.Abandon();
        _router.Abandon();
        base.PostStop();
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _hasFailed = true;
        Context.Parent.Tell(new ControllerFailed(cause));
        _context.Log.Error(cause, "The metadata's hard state was not written: the controller stops, and is restarted");
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        Context.Parent.Tell(new ControllerFailed(reason));
        _context.Log.Error(reason, "The metadata's hard state cannot be read: {0}", reason.Message);
    }

    private void ReceiveReplication()
    {
        Command<RaftEnvelope>(envelope =>
        {
            if (_replica.Step(envelope))
            {
                _leader.OnContact(envelope.Message.From);
            }
        });
        Command<PeerDown>(down => _replica.OnPeerDown(down.Node));
        Command<Flushed>(flushed => _replica.Log?.Flushed(flushed.Ticket));
        Command<FlushFailed>(failed => throw failed.Cause);
        Command<SnapshotWritten>(_replica.OnSnapshotWritten);
        Command<FetchSnapshotPart>(request => Sender.Tell(_replica.ReadSnapshot(request)));
        Command<FetchMetadata>(request => Sender.Tell(_replica.ReadCommitted(request)));
        Command<SnapshotPart>(_replica.OnSnapshotPart);
        Command<FetchMetadataCopy>(request => _replica.ServeCopy(request, Sender));
        Command<MetadataCopyPart>(_replica.OnCopyPart);
        Command<ScrubMetadata>(_ => _replica.Scrub(Sender));
        Command<HardStatesScrubbed>(_replica.OnScrubbed);
        Command<SnapshotChecked>(_replica.OnScrubbed);
    }

    private void ReceiveCommands()
    {
        Command<IControllerCommand>(command => Route(command, timeout: null));
        Command<RetriedCommand>(retried => Route(retried.Command, retried.Timeout));
        Command<ForwardedCommand>(OnForwarded);
        Command<CommandResponded>(_router.Responded);
        Command<TopicDropped>(dropped => _assignments.Dropped(dropped.TopicId));
        Command<ElectPreferred>(elect => _elections.Begin(elect, Sender, _node.Published.Current, _context.Now));
        Command<PreferLeader>(prefer =>
            _node.Partitions.Tell(new TransferPartitionLeadership(prefer.TopicId, prefer.Partition, new NodeId(prefer.Node))));
    }

    private void ReceivePartitionReports()
    {
        Command<LeaderElected>(elected => _reporter.OnElected(elected, Timers));
        Command<SendReports>(_ => _reporter.SendNewElections());
        Command<FollowersLag>(_reporter.OnLag);
        Command<ReplicaLost>(_reporter.OnLost);
        Command<GroupChanged>(_reporter.OnReassigned);
        Command<ReportLeaders>(report => _leader.Local?.OnLeaders(report));
        Command<ReportInSync>(report => _leader.Local?.OnInSync(report));
        Command<ReportLoad>(report => _leader.Local?.OnLoad(report));
        Command<ReportLogLoss>(report => _leader.Local?.OnReplicaLogLost(report));
        Command<ReportReplicaLost>(lost => _leader.Local?.OnReplicaLost(lost));
        Command<ReportReassignmentReady>(ready => _leader.Local?.OnReassignmentReady(ready));
    }

    private void ReceiveMembership()
    {
        Command<PeersChanged>(OnPeersChanged);
        Command<ControllerDetached>(_ => _context.Links.Reattach());
        Command<RegisterNode>(request => _registration.OnRequest(request, Sender));
        Command<NodeAccepted>(accepted => _registration.OnAccepted(accepted, Sender.Path.Address));
        Command<NodeRejected>(rejected => _registration.OnRejected(rejected, Sender.Path.Address, Context.System));
        Command<RegistrationRedirected>(response => _registration.OnRedirected(response, Sender.Path.Address, Context.System.EventStream));
        Command<FindCluster>(probe => _isolation.OnProbe(probe, Sender, Context.System.EventStream));
        Command<ClusterFound>(found => _isolation.OnFound(found, Sender.Path.Address, Context.System));
        Command<LeaveCluster>(_ => (_shutdown ??= new ControlledShutdown(_context, _leader, _registration, Sender)).Advance());
        Command<LeaveNode>(request => _leader.Local?.Leave(request, Sender));
        Command<LeaveProgress>(progress => _shutdown?.OnProgress(progress));
    }

    private void OnRecovered(ReplicaState? state)
    {
        _replica.Open(state);
        _context.Links.Attach(_replica.Log is null ? _node.Published.Current : _replica.Image);
        _registration.Advance();
    }

    private void OnPeersChanged(PeersChanged changed)
    {
        _knowsMembers = true;
        _context.Links.Update(changed);
        _node.Published.Versions = _context.Peers.Versions;
        _registration.Advance();
    }

    private void OnRegistered(ClusterImage image)
    {
        var before = _node.Published.Current;
        _replica.History.Verify(_replica.Log!);
        _assignments.KeepAll(_node.Storage.Disposal.IsSuspended, image);
        _node.Published.Publish(image);
        _node.Broker.Tell(new ControllerStarted(image));    // before any partition can report that it leads
        if (before.Version == 0)
        {
            _assignments.Begin(image);
        }
        else
        {
            // The partitions have outlived an earlier controller, and may belong to topics that were deleted since.
            _assignments.Resume();
            _assignments.OnApplied(before, image, events: null);
        }

        _router.OnImagePublished(image.Version);
    }

    private void OnLeaderChanged() => _router.LeaderChanged(_context.Now);

    private void OnTick()
    {
        _router.OnTick(_context.Now);
        _elections.OnTick(_node.Published.Current, _context.Now);
        _leader.ForgetSilentLeader();
        TickRaft();
        _reporter.OnTick();
        _load.OnTick();
        _assignments.KeepAll(_node.Storage.Disposal.IsSuspended, _node.Published.Current);
        if (_knowsMembers)
        {
            _leader.Local?.OnTick();    // it would otherwise mark every other node offline
        }

        _node.Published.SpaceWait = _leader.Local?.SpaceWait;
        _registration.Advance();
        if (_shutdown is null)
        {
            _registration.RenewIfDeparted();
            _registration.VerifyIfUnconfirmed();
        }

        _shutdown?.Advance();
        _isolation.OnTick();
    }

    /// <summary>Ticks that piled up behind an fsync count once. A candidate would otherwise time out as soon as it has voted.</summary>
    private void TickRaft()
    {
        var now = Context.System.Scheduler.MonotonicClock;
        if (now >= _nextRaftTick)
        {
            _nextRaftTick = now + (ControllerSettings.Tick / 4);
            _replica.OnTick();
        }
    }

    private void Route(IControllerCommand command, TimeSpan? timeout)
    {
        Context.Parent.Tell(new CommandTaken());
        _router.Send(command, Sender, _context.Now, timeout);
    }

    private void OnForwarded(ForwardedCommand forwarded)
    {
        if (_leader.Local is not { } local)
        {
            Refuse("The metadata leader has changed; nothing was done.");
        }
        else if (!Sender.Equals(Self) && !_context.Links.IsReachable(Sender))
        {
            // A network partition has delayed it, and its client gave up long ago.
            Refuse("The node could not be reached by the metadata leader; nothing was done.");
        }
        else
        {
            local.Handle(forwarded, Sender);
        }

        void Refuse(string reason) => Sender.Tell(
            new CommandResponded(
                forwarded.CorrelationId, 0, new ControllerRefused(forwarded.Command.Id, ControllerError.NotAvailable, reason)));
    }
}
