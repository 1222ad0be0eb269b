using ActorBroker.Cluster;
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

/// <summary>This node's part in the cluster's metadata: keeps a replica of the metadata log, publishes the <see cref="ClusterImage"/> that it
/// gives, has this node's partitions follow it, and takes commands to the replica that leads.</summary>
/// <remarks>A disk error stops it: the node goes on with the image that it has.</remarks>
internal sealed class ControllerActor : ReceivePersistentActor, IWithTimers, IMetadataLogHost
{
    /// <summary>Partitions that come up together are reported together.</summary>
    private static readonly TimeSpan ReportDelay = TimeSpan.FromMilliseconds(10);

    private readonly ControllerSettings _settings;
    private readonly PublishedImage _published;
    private readonly IActorRef _broker;
    private readonly IActorRef _partitions;
    private readonly NodeStorage _storage;
    private readonly ClusterPeers _peers;
    private readonly PeerLinks _links;
    private readonly NodeAdmission _admission;
    private readonly CommandRouter _router;
    private readonly LeaderReports _reports;
    private readonly InSyncReports _inSync;
    private readonly ImageHosting _hosting;
    private readonly SnapshotFetcher _fetcher;
    private readonly SnapshotServer _snapshots = new();
    private readonly PreferredElections _elections;
    private readonly Isolation _isolation;
    private readonly IActorRef _flusher;
    private readonly IActorRef _snapshotWriter;
    private readonly long _started;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private ReplicaState? _recovered;
    private Guid _clusterId;
    private int _incarnation;
    private MetadataStore? _store;
    private MetadataLog? _metadata;
    private MetadataLeader? _leadership;
    private ReplicaId? _leader;
    private int _leaderEpoch;
    private TimeSpan _leaderHeard;
    private NodeDeparture? _departure;
    private TimeSpan _nextReports;
    private bool _hasFailed;

    public ControllerActor(ControllerSettings settings, LocalNode local)
    {
        var (published, partitions, storage) = (local.Published, local.Partitions, local.Storage);
        _broker = local.Broker;
        (_settings, _published, _partitions, _storage) = (settings, published, partitions, storage);
        _started = storage.Clock.GetTimestamp();
        _peers = new ClusterPeers(Address.Parse(settings.Node.AkkaAddress));
        _links = new PeerLinks(Context.System, Self, local.Transport, _peers);
        _isolation = new Isolation(settings.Node.Id, _peers, _links, settings.Timing.MetadataLeaderAbsence);
        _admission = new NodeAdmission(_peers, () => Now);
        _hosting = new ImageHosting(partitions, Self);
        _router = new CommandRouter(
            _settings.NewId(), Self, FindLeader, (client, reply) => _hosting.Deliver(_published.Current, client, reply));
        _elections = new PreferredElections((node, prefer) => (node == settings.Node.Id ? Self : _links.Find(node.Value)?.Actor)?.Tell(prefer, Self), (client, reply) => client.Tell(reply, Self));
        _reports = new LeaderReports(settings.Node.Id);
        _inSync = new InSyncReports(settings.Node.Id);
        _fetcher = new SnapshotFetcher((leader, ask) => TellReplica(leader, ask), () => Now, (end, snapshot) => _metadata!.SnapshotFetched(end, snapshot));
        _flusher = Context.ActorOf(Props.Create(() => new FlushActor()).WithDispatcher("broker.metadata-io-dispatcher"), "flush");
        _snapshotWriter = Context.ActorOf(Props.Create(() => new SnapshotWriterActor()).WithDispatcher("broker.metadata-io-dispatcher"), "snapshots");

        Recover<ReplicaState>(state => _recovered = state);
        Recover<RecoveryCompleted>(_ => OnRecovered());
        ReceiveFromNode();
        ReceiveFromPeers();
    }

    public override string PersistenceId => NodeStorage.MetadataId;

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _storage.Clock.GetElapsedTime(_started);

    private bool IsLeading => _leadership is not null;

    protected override void PreStart()
    {
        base.PreStart();
        Timers.StartPeriodicTimer(nameof(ControllerTick), new ControllerTick(), ControllerSettings.Tick);
    }

    protected override void PreRestart(Exception reason, object message)
    {
        _hasFailed = true;
        base.PreRestart(reason, message);
    }

    protected override void PostStop()
    {
        try
        {
            if (!_hasFailed)
            {
                _metadata?.Close();
            }
        }
        catch (LogIOException cause)
        {
            _log.Warning("The metadata log was not closed cleanly: {0}", cause.Message);
        }

        _store?.Dispose();
        _metadata?.Abandon();
        _leadership?.Abandon();
        _router.Abandon();
        base.PostStop();
    }

    protected override void OnPersistFailure(Exception cause, object @event, long sequenceNr)
    {
        _hasFailed = true;
        Context.Parent.Tell(new ControllerFailed(cause.Message));
        _log.Error(cause, "The metadata's hard state was not written: the controller stops, this node cannot change topics until it is restarted");
    }

    protected override void OnRecoveryFailure(Exception reason, object? message = null)
    {
        Context.Parent.Tell(new ControllerFailed(reason.Message));
        _log.Error(reason, "The metadata's hard state cannot be read: {0}", reason.Message);
    }

    private void ReceiveFromNode()
    {
        Command<ControllerTick>(_ => OnTick());
        Command<PeersChanged>(OnPeersChanged);
        Command<ControllerDetached>(_ => _links.Reattach());
        Command<SendReports>(_ => Report(_reports.TakeNew()));
        Command<IControllerCommand>(command => _router.Send(command, Sender, Now));
        Command<RetriedCommand>(retried => _router.Send(retried.Command, Sender, Now, retried.Timeout));
        Command<ElectPreferred>(elect => _elections.Begin(elect, Sender, _published.Current, Now));
        Command<LeaderElected>(OnLeaderElected);
        Command<FollowersLag>(_inSync.Add);
        Command<ReplicaLost>(lost => ToLeader(new ReportReplicaLost(lost.TopicId, lost.Partition.Partition, _settings.Node.Id.Value)));
        Command<GroupChanged>(done => ToLeader(new ReportMoveReady(new MoveFinished(done.TopicId, done.Partition, done.Move, done.Epoch, _settings.Node.Id.Value))));
        Command<TopicDropped>(dropped => _hosting.Dropped(dropped.TopicId));
        Command<LeaveCluster>(_ =>
        {
            _departure ??= new NodeDeparture(Sender, _settings.Node.Id, _settings.Cluster.LeaveTimeout, Now);
            Depart();
        });
        Command<Flushed>(flushed => _metadata?.Flushed(flushed.Ticket));
        Command<FlushFailed>(failed => throw failed.Cause);
        Command<SnapshotWritten>(OnSnapshotWritten);
    }

    private void ReceiveFromPeers()
    {
        Command<RaftEnvelope>(OnRaft);
        Command<RegisterNode>(OnRegister);
        Command<NodeAccepted>(OnAccepted);
        Command<NodeRejected>(rejected => _broker.Tell(rejected));
        Command<AskElsewhere>(answer => _admission.Answered(Sender.Path.Address, answer.HasMetadata));
        Command<ForwardedCommand>(OnForwarded);
        Command<CommandAnswered>(_router.Answered);
        Command<ReportLeaders>(report => _leadership?.OnLeaders(report.Leaders));
        Command<ReportInSync>(report => _leadership?.OnInSync(report.Change));
        Command<ReportMoveReady>(ready => _leadership?.OnMoveReady(ready));
        Command<PreferLeader>(prefer => _partitions.Tell(new HandOverPartition(prefer.TopicId, prefer.Partition, new NodeId(prefer.Node))));
        Command<ReportReplicaLost>(lost => _leadership?.OnReplicaLost(lost));
        Command<FetchSnapshotPart>(OnFetchSnapshot);
        Command<SnapshotPart>(_fetcher.OnPart);
        Command<LeaveNode>(command => _leadership?.Leave(command, Sender));
        Command<LeaveProgress>(OnLeaveProgress);
        Command<FindCluster>(OnFindCluster);
        Command<ClusterFound>(OnClusterFound);
    }

    private void OnPeersChanged(PeersChanged changed)
    {
        _links.Update(changed);
        _published.Versions = _peers.Versions;
        Admit();
    }

    private void OnRecovered()
    {
        _store = MetadataStore.Open(_storage);
        if (_recovered is { } state)
        {
            Follow(state.GroupId, state.Incarnation, state.ToHardState());
        }

        _links.Attach(_metadata?.State.Image ?? ClusterImage.Empty);
        Admit();
    }

    /// <summary>Takes part in the metadata log with what is on the disk.</summary>
    private void Follow(Guid clusterId, int incarnation, HardState state)
    {
        (_clusterId, _incarnation) = (clusterId, incarnation);
        var self = new ReplicaId(_settings.Node.Id.Value, incarnation);
        _metadata = new MetadataLog(self, _settings.Timing.Metadata, state, _store!, this, _storage.Clock, _settings.Random, _settings.Cluster.RecordsPerSnapshot);
        _metadata.Begin();
        var membership = _metadata.Replica.Membership;
        if (membership.IsVoter(self) && membership.Voters.Length == 1)
        {
            // There is nobody to wait for.
            _metadata.Do(replica => replica.Stand());
        }
    }

    private void OnTick()
    {
        _router.OnTick(Now);
        _elections.OnTick(_published.Current, Now);
        LoseSilentLeader();
        if (_metadata is not null)
        {
            _metadata.Do(replica => replica.Tick());
            _fetcher.OnTick();
        }

        if (Now >= _nextReports)
        {
            _nextReports = Now + TimeSpan.FromSeconds(1);
            Report(_reports.TakeAll());
            if (_inSync.Take(_published.Current) is { } change)
            {
                ToLeader(new ReportInSync(change));
            }
        }

        _leadership?.OnTick();
        Admit();
        Depart();
        if (_metadata is { } metadata && _isolation.OnTick(_leader is not null, Now))
        {
            _isolation.AskAround(metadata.State.Image, _clusterId, Self);
        }
    }

    /// <summary>Of nodes that have all been alone for long, the one with the lowest address stays, and the others come to it.</summary>
    private void OnFindCluster(FindCluster find)
    {
        if (find.ClusterId == _clusterId && (_leader is not null || (_isolation.IsLong(Now) && string.CompareOrdinal(_peers.Self.ToString(), Sender.Path.Address.ToString()) < 0)))
        {
            Sender.Tell(new ClusterFound(_clusterId));
        }
    }

    /// <summary>Others of this cluster's nodes have a leader, or wait for those that are alone: this node has to start again to be with them.</summary>
    private void OnClusterFound(ClusterFound found)
    {
        if (_leader is null && _peers.IsUp && found.ClusterId == _clusterId && !_peers.Others.Contains(Sender.Path.Address))
        {
            _log.Warning("Node {0} was isolated from the cluster at {1}; restarting to rejoin", _settings.Node.Id, Sender.Path.Address);
            _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
        }
    }

    private void Admit()
    {
        if (_hosting.HasBegun)
        {
            return;
        }

        if (_admission.IsDue())
        {
            foreach (var other in _peers.Others)
            {
                _links.At(other).Tell(Registration(), Self);
            }

            _leadership?.Register(Registration(), Self);
        }

        if (_admission.IsReminderDue())
        {
            _log.Warning("No metadata leader has responded yet. A majority of the voters must be running, with their data: start them. If they or their data are lost for good, see `actorbroker-node go-on-without --help`");
        }

        if (_metadata is null && _admission.MayFound)
        {
            Found();
        }

        ServeIfAdmitted();
    }

    private void Found()
    {
        if (_storage.Files.ListFolders(_storage.PartitionsFolder) is { Count: > 0 and var count })
        {
            // In a new cluster no topic would have them.
            _broker.Tell(new NodeRejected(
                $"its data folder has {count} partitions and no metadata, and no other node knows of a cluster: restore "
                + $"{_storage.MetadataFolder}, start the other nodes, or move {_storage.PartitionsFolder} away to start empty"));
            return;
        }

        _log.Info("No existing cluster found: node {0} bootstraps a new one", _settings.Node.Id);
        Begin(_settings.NewId(), 0, HardState.New(new Raft.Membership([new ReplicaId(_settings.Node.Id.Value)])));
    }

    /// <summary>The folder belongs to the cluster from now on.</summary>
    private void Begin(Guid clusterId, int incarnation, HardState state) =>
        Persist(ReplicaState.Of(clusterId, incarnation, state), _ => Follow(clusterId, incarnation, state));

    private RegisterNode Registration()
    {
        var node = _settings.Node;
        return new RegisterNode(node.Id.Value, node.FolderId, _clusterId, _incarnation, node.Host, node.Port, node.Rack, node.AkkaAddress, node.Listeners);
    }

    private void OnRegister(RegisterNode command)
    {
        if (_leadership is { } leadership)
        {
            leadership.Register(command, Sender);
        }
        else if (_hosting.HasBegun && command.ClusterId != Guid.Empty && command.ClusterId != _clusterId)
        {
            Sender.Tell(new NodeRejected(NodeRegistry.OtherCluster(command.ClusterId, _published.Current)));
        }
        else
        {
            Sender.Tell(new AskElsewhere(_metadata is not null));
        }
    }

    private void OnAccepted(NodeAccepted accepted)
    {
        if (_metadata is not null && (accepted.ClusterId != _clusterId || accepted.Incarnation != _incarnation))
        {
            _broker.Tell(new NodeRejected(
                $"its data folder holds metadata of cluster {_clusterId}, incarnation {_incarnation}, and the cluster expects {accepted.ClusterId}, incarnation {accepted.Incarnation}: "
                + "start it with an empty data folder"));
            return;
        }

        _admission.Accepted(Sender.Path.Address.HasLocalScope ? _peers.Self : Sender.Path.Address, accepted.Version);
        if (_metadata is null)
        {
            _log.Info("Node {0} follows the metadata of cluster {1}", _settings.Node.Id, ClusterImage.TextOf(accepted.ClusterId));
            Begin(accepted.ClusterId, accepted.Incarnation, HardState.New(accepted.Membership.ToMembership().Membership));
        }

        ServeIfAdmitted();
    }

    private void ServeIfAdmitted()
    {
        if (!_hosting.HasBegun && _metadata is { } metadata && _admission.MayServe && metadata.State.Image.Version >= _admission.Version
            && metadata.State.Image.Nodes.ContainsKey(_settings.Node.Id))
        {
            _published.Publish(metadata.State.Image);
            _broker.Tell(new ControllerStarted(metadata.State.Image));    // before any partition can say that it leads
            _hosting.Begin(metadata.State.Image);
            _router.ImageMoved(metadata.State.Image.Version);
        }
    }

    private LeaderLink? FindLeader() => IsLeading ? new LeaderLink(Self, KeepsReceipts: true)
        : _leader is { } leader && _links.Find(leader.Node) is { } link ? new LeaderLink(link.Actor, link.KeepsReceipts)
        : null;

    private void OnForwarded(ForwardedCommand forwarded)
    {
        if (_leadership is null)
        {
            Refuse("The metadata leader has changed; nothing was done.");
        }
        else if (!Sender.Equals(Self) && !_links.IsReachable(Sender))
        {
            // It comes out of a network that was cut, and its client has given up long ago.
            Refuse("The node could not be reached by the metadata leader; nothing was done.");
        }
        else
        {
            _leadership.Handle(forwarded, Sender);
        }

        void Refuse(string reason) =>
            Sender.Tell(new CommandAnswered(forwarded.Call, 0, new ControllerRefused(forwarded.Command.Id, ControllerError.NotAvailable, reason)));
    }

    private void OnLeaderElected(LeaderElected elected)
    {
        _inSync.OnElected(elected);
        if (_reports.Add(elected, _published.Current))
        {
            Timers.StartSingleTimer(nameof(SendReports), new SendReports(), ReportDelay);
        }
    }

    private void Report(LeadersElected? leaders)
    {
        if (leaders is not null)
        {
            ToLeader(new ReportLeaders(leaders));
        }
    }

    private void ToLeader(IPeerMessage message) => (IsLeading ? Self : LeaderController)?.Tell(message, Self);

    private IActorRef? LeaderController => _leader is { } leader ? _links.Find(leader.Node)?.Actor : null;

    private void TellReplica(ReplicaId replica, IPeerMessage message) => _links.Find(replica.Node)?.Actor.Tell(message, Self);

    private void OnRaft(RaftEnvelope envelope)
    {
        if (_metadata is not { } metadata || envelope.ClusterId != _clusterId)
        {
            return;
        }

        metadata.Do(replica => replica.Step(envelope.Message, envelope.Bytes));
        if (metadata.Replica.Leader == envelope.Message.From)
        {
            _leaderHeard = Now;
            if (_leader is null)
            {
                FollowLeader(envelope.Message.From);    // it was given up, and is heard again
            }
        }
    }

    private void LoseSilentLeader()
    {
        if (_leader is { } leader && !IsLeading && Now - _leaderHeard > _settings.Timing.MetadataLeaderSilence)
        {
            _log.Warning("No contact with the metadata leader, node {0}, for {1}", leader.Node, _settings.Timing.MetadataLeaderSilence);
            FollowLeader(null);
        }
    }

    private void FollowLeader(ReplicaId? leader)
    {
        _leader = leader;
        _published.Leader = leader is { } known ? new NodeId(known.Node) : NodeId.None;
        _router.LeaderChanged(Now);
    }

    /// <summary>Asks again and again whether this node may end.</summary>
    private void Depart()
    {
        if (_departure is not { IsOver: false } departure)
        {
            return;
        }

        if (_metadata is null || !_hosting.HasBegun || !_peers.Others.Any() || (_leader is null && Now - _leaderHeard > _settings.Timing.MetadataLeaderAbsence))
        {
            departure.Skip();    // it has never been part of a cluster, or everybody else has gone, or too many have to agree on anything
        }
        else if (_leadership is { } leadership)
        {
            leadership.Leave(departure.Question, Self);
            leadership.HandOver();
        }
        else
        {
            ToLeader(departure.Question);
        }

        EndDeparture(departure);
    }

    private void OnLeaveProgress(LeaveProgress progress)
    {
        if (_departure is { IsOver: false } departure)
        {
            departure.OnProgress(progress);
            EndDeparture(departure);
        }
    }

    private void EndDeparture(NodeDeparture departure)
    {
        if (departure.TryEnd(Now, _log) && !IsLeading)
        {
            ToLeader(new LeaveNode(_settings.Node.Id.Value, IsGone: true));
        }
    }

    private void OnFetchSnapshot(FetchSnapshotPart ask) =>
        Sender.Tell(_snapshots.PartOf(ask.ClusterId == _clusterId ? _metadata?.Snapshot : null, ask));

    private void OnSnapshotWritten(SnapshotWritten written)
    {
        if (written.Failure is { } failure)
        {
            _log.Warning("Metadata snapshot was not written, the log stays longer than needed: {0}", failure);
            _metadata!.SnapshotNotStored();
        }
        else
        {
            _metadata!.SnapshotStored(written.Snapshot);
        }
    }

    void IMetadataLogHost.Persist(HardState state) => Persist(ReplicaState.Of(_clusterId, _incarnation, state), _ => _metadata!.Persisted());

    void IMetadataLogHost.Send(RaftMessage message, byte[] records) => TellReplica(message.To, new RaftEnvelope(_clusterId, message) { Bytes = records });

    void IMetadataLogHost.Flush(FlushTicket ticket) => _flusher.Tell(new RunFlush(ticket));

    void IMetadataLogHost.FetchSnapshot(ReplicaId leader, long endOffset) => _fetcher.Begin(_clusterId, leader, endOffset);

    void IMetadataLogHost.WriteSnapshot(MetadataSnapshot snapshot) => _snapshotWriter.Tell(new WriteSnapshot(_store!, snapshot));

    void IMetadataLogHost.Applied(MetadataState before, IReadOnlyList<IMetadataEvent>? events)
    {
        var image = _metadata!.State.Image;
        _links.Attach(image);
        ServeIfAdmitted();
        if (_hosting.HasBegun)
        {
            _published.Publish(image);
            _hosting.Applied(before.Image, image, events);
            _reports.Applied(image);
            _router.ImageMoved(image.Version);
            _broker.Tell(new ImagePublished(image));
            if (_isolation.NoteOthers(image) is { } others)
            {
                _snapshotWriter.Tell(new WritePeers(_storage, others));
            }
        }
    }

    void IMetadataLogHost.RoleChanged(RaftRole role, ReplicaId? leader)
    {
        var epoch = _metadata!.Replica.Epoch;
        if (!IsLeading && role != RaftRole.Leader && (leader, epoch) == (_leader, _leaderEpoch))
        {
            return;    // got or lost its vote: the leader is the same
        }

        _leaderEpoch = epoch;
        _leadership?.Abandon();
        _leadership = null;
        _leaderHeard = Now;
        if (role == RaftRole.Leader)
        {
            _leader = leader;
            _published.Leader = _settings.Node.Id;
            _log.Info("Node {0} is the metadata leader, epoch {1}", _settings.Node.Id, epoch);
            _leadership = new MetadataLeader(_metadata, _settings, _peers, _log, () => Now, Self);
            _leadership.Begin(_clusterId);
            _router.LeaderChanged(Now);
        }
        else
        {
            if (leader is { } other)
            {
                _log.Info("Node {0} is the metadata leader, epoch {1}", other.Node, epoch);
            }

            FollowLeader(leader);
        }

        Report(_reports.TakeAll());
        if (!_hosting.HasBegun && leader is not null)
        {
            (IsLeading ? Self : _links.Find(leader.Value.Node) is { } link ? _links.At(link.Address) : null)?.Tell(Registration(), Self);
        }
    }

    void IMetadataLogHost.SafetyViolated(string what) =>
        _log.Error("The metadata log of this node conflicts with committed data and has stopped replicating: {0}. Start the node with an empty data folder", what);
}
