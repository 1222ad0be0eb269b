using ActorBroker.Alarms;
using ActorBroker.Cluster;
using ActorBroker.Controller;
using ActorBroker.Controller.Commands;
using ActorBroker.Delays;
using ActorBroker.Gateway;
using ActorBroker.Groups;
using ActorBroker.History;
using ActorBroker.Holds;
using ActorBroker.Log;
using ActorBroker.Membership;
using ActorBroker.Membership.SlowDisks;
using ActorBroker.Messages;
using ActorBroker.Messages.Door;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Partitions.Keys;
using ActorBroker.Replication;
using ActorBroker.Restore;
using ActorBroker.Scrubbing;
using ActorBroker.Security.Audit;
using ActorBroker.Sessions;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Sessions.Transport;
using ActorBroker.Shares;
using ActorBroker.Storage;
using ActorBroker.Storage.Sharing;
using ActorBroker.Testing;
using ActorBroker.Topics;
using ActorBroker.Transactions;
using ActorBroker.Undo;
using ActorBroker.Validation;
using ActorBroker.Versions;
using Akka.Actor;
using Akka.Event;

namespace ActorBroker;

/// <summary>Command: reply with <see cref="BrokerReady"/> when the node serves clients.</summary>
internal sealed record AwaitReady;

/// <summary>Reply: the node serves clients, and its partitions have leaders, have failed, or were waited for long enough.</summary>
internal sealed record BrokerReady(IClusterMetadata Metadata, NodeServices Services);

/// <summary>Command: stop serving, flush and close everything. Answered by <see cref="BrokerStopped"/>.</summary>
internal sealed record StopBroker;

/// <summary>Reply: all data is flushed, all files are closed.</summary>
internal sealed record BrokerStopped;

/// <summary>Event: a test has advanced the clock, so periodic checks run now.</summary>
internal sealed record ClockMoved;

/// <summary>State shared between a node's actors and its owner.</summary>
/// <param name="Faults">Null if fault injection is off.</param>
/// <param name="Meter">Null if metrics are off.</param>
internal sealed record NodeViews(PublishedImage Image, PartitionDirectory Directory, NodeFaults? Faults, BrokerMeter? Meter = null);

/// <summary>A node's external dependencies other than disk, clock and clients. The simulation substitutes them.</summary>
/// <param name="Members">Creates the actor that sends <see cref="MembershipView"/> to the transport.</param>
/// <param name="Random">Used by the controller alone.</param>
/// <param name="NewId">Returns IDs that are unique across the cluster.</param>
internal sealed record NodeEnvironment(Props Members, PeerIdentity Identity, Random Random, Func<Guid> NewId)
{
    public ClientSecurity Security { get; init; } = ClientSecurity.Unsecured;

    public BrokerRelease Release { get; init; } = BrokerRelease.Current;
}

/// <summary>The node's root actor. Starts the controller, partitions, coordinators and listeners in order, and stops them in
/// reverse.</summary>
internal sealed class BrokerActor : ReceiveActor, IWithTimers
{
    /// <summary>How long readiness waits for leaders. One leaderless partition must not look like a failed start.</summary>
    private static readonly TimeSpan LeadersTimeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LeadershipsInterval = TimeSpan.FromSeconds(3);
    private readonly BrokerSettings _settings;
    private readonly int _process;
    private readonly NodeServices _services;
    private readonly PublishedImage _image;
    private readonly NodeFaults? _faults;
    private readonly NodeViews _views;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private readonly IActorRef _sharedLog;
    private readonly IActorRef _partitions;
    private readonly IActorRef _controller;
    private readonly IActorRef _clock;
    private readonly IActorRef _diskSpeed;
    private readonly IActorRef _groups;
    private readonly IActorRef _transactions;
    private readonly IActorRef _retention;
    private readonly List<IActorRef> _waitingForReady = [];
    private readonly Dictionary<TopicPartition, LeaderEpoch?> _missingLeaders = [];
    private readonly IActorRef _kafka;
    private readonly LeadershipChecks _leaderships;
    private readonly IActorRef? _audit;
    private readonly EventRecorder? _events;
    private readonly ScrubReadings _scrubReadings = new();
    private IActorRef? _internalGateway;
    private IActorRef? _bucket;
    private IActorRef? _eventWriter;
    private IActorRef? _stopClient;
    private bool _hasLeft;
    private bool _isControllerGone;
    private string? _rejectionReason;
    private ClusterImage? _started;
    private ClusterImage? _lastImage;

    public BrokerActor(
        BrokerSettings settings, NodeStorage storage, IReadOnlyList<IClientListener> listeners, NodeImage node, NodeViews views,
        NodeEnvironment environment)
    {
        var (image, directory, faults, meter) = views;
        (_settings, _process, _image, _faults, _views) = (settings, ProcessId.From(environment.NewId()), image, faults, views);
        GuardData(storage);
        var events = _events = settings.KeepsEvents ? new EventRecorder(Self, settings.NodeId, storage.Clock) : null;

        // Arguments are copied to locals, because Props.Create compiles any other expression, which would dominate the startup time.
        var (self, identity, disk, clock) = (settings.NodeId, environment.Identity, storage, storage.Clock);
        var (defaults, partitionSettings, cleaning, flushThreads) =
            (settings.TopicDefaults, settings.Partition, settings.Cleaning, settings.FlushThreads);
        Func<NodeId, NodeThrottle?> throttleOf = node => ThrottleOf(node, image);
        var peers = new ReplicaPeers(_image);
        _sharedLog = Context.ActorOf(SharedLogActor.Props(storage, settings.SharedLogBytes, _process), "shared-log");
        var watch = Context.ActorOf(PeerLivenessActor.Props(peers, _process, settings.Partition.Timing.MissedNodeHeartbeatsMax), "peers");
        var partitions = _partitions = Context.ActorOf(
            Props.Create(
                () => new PartitionHostActor(
                    self, defaults, partitionSettings, cleaning, flushThreads, disk, directory, throttleOf, peers, watch)), "partitions");
        var serializer = new ControllerSerializer((ExtendedActorSystem)Context.System) { IsForLinks = true };
        var transportSettings = new PeerTransportSettings(
            identity, Address.Parse(node.AkkaAddress), environment.Members, serializer, clock, watch, events, storage.PeerVersionMin);
        var transport = Context.ActorOf(PeerTransportActor.Props(transportSettings, peers), RemoteControllers.TransportName);
        _clock = Context.ActorOf(ClockActor.Props(self, storage, image, transport, events), "clock");
        _diskSpeed = Context.ActorOf(DiskSpeedActor.Props(self, storage, image, transport, events), "disk-speed");
        _controller = StartController(node, environment, new(Self, partitions, transport, image, directory, storage, peers));
        var (groups, metadata, served) =
            (settings.Groups with { NewId = environment.NewId, Events = events }, MetadataForClients(), faults?.Partitions ?? directory);
        _groups = Context.ActorOf(Props.Create(() => new GroupsActor(self, groups, metadata, served, clock)), "groups");
        var (groupCoordinators, transactions) = (_groups, settings.Transactions with { Events = events });
        _transactions = Context.ActorOf(
            Props.Create(() => new TransactionsActor(self, transactions, metadata, served, clock, groupCoordinators, transport)),
            "transactions");
        var alarms = Context.ActorOf(AlarmActor.Props(self, storage.Disposal), "alarms");
        var deadLetters = StartDeadLetters(metadata, served, environment.NewId, transport, alarms);
        var shares = StartShares(new(self, groups, defaults, metadata, served, clock, _groups, transport, deadLetters, storage.Disposal));
        _retention = StartRetention(new(self, storage, new ClusterMetadata(image, _controller), directory, partitions, transport));
        StartDiskWatch(storage, settings.Space, events);
        _audit = settings.Security.IsAudited ? StartAudit(storage, settings.Security.AuditTopic) : null;
        var security = _audit is null
            ? environment.Security
            : environment.Security with { Audit = new AuditTrail(_audit, settings.NodeId.Value, storage.Clock) };
        var services = new NodeServices(
            self, metadata, served, partitions, _groups, settings.Kafka, defaults, settings.AutoCreateTopics, storage,
            new PeerServices(identity, transport, new InboundReplicaRouter(image, directory, watch), peers))
        {
            Security = security,
            Transactions = _transactions,
            Shares = shares,
            Scrubber = StartScrubber(storage, peers),
            Scrubs = _scrubReadings,
            Trash = Context.ActorOf(TrashActor.Props(self, storage, image, directory, defaults, settings.Space), "trash"),
            Alarms = alarms,
            BuiltInDefaults = settings.BuiltInTopicDefaults,
            DefaultReplicas = settings.DefaultReplicas,
            DefaultPartitions = settings.DefaultPartitions,
            FetchSessions = new FetchSessions(settings.Kafka.FetchSessionsMax, environment.NewId),
            Times = meter?.Requests,
            CommittedOffsets = settings.Groups.OffsetCache,
            Events = events,
        };
        _services = services = services with { Validation = CreateValidation(services, environment.NewId) };
        var (clientListeners, table) = (listeners, faults?.Table ?? RequestTable.Default());
        _leaderships = new LeadershipChecks(self, image, directory, _log);
        _kafka = Context.ActorOf(Props.Create(() => new KafkaListenerActor(clientListeners, services, table)), "kafka");
        Context.Watch(transport);
        Serve(deadLetters);
    }

    /// <summary>Makes ranks, deletions and writes to the object store depend on the metadata. It precedes the start of any child.</summary>
    private void GuardData(NodeStorage storage)
    {
        storage.Ranks.Connect(
            _settings.NodeId, id => _image.Current.Nodes.TryGetValue(id, out var node) ? (node.IsDrained, node.IsLeaving) : default);
        storage.Disposal.Connect(_image, _settings.Cluster.TrashRetention, _log);
        storage.SinkHolds = ConnectorTopics.BeforeFirstReading(_image);
        BucketActor.Fence(storage.Bucket, _image, _settings.NodeId, Self);
        storage.Bucket.Ownership!.Admission = new BucketHistoryCheck(storage, _image, _settings.NodeId).RunAsync;
    }

    /// <summary>It reads the registry through the real routes, whatever faults a test injects for clients.</summary>
    private SchemaValidation CreateValidation(NodeServices node, Func<Guid> newId)
    {
        var context = new ValidationContext(
            node.Node, new ClusterMetadata(_image, _controller), _views.Directory, node.Peers!.Transport, node.Clock, newId,
            node.Settings.InFlightBytesMax, node.Settings.InFlightBytesTotalMax);
        return new(Context.System, context, node.Producers);
    }

    private IActorRef StartDeadLetters(
        IClusterMetadata metadata, PartitionDirectory directory, Func<Guid> newId, IActorRef transport, IActorRef alarms)
    {
        var (self, defaults) = (_settings.NodeId, _settings.TopicDefaults);
        return Context.ActorOf(
            Props.Create(() => new DeadLettersActor(self, defaults, metadata, directory, newId, transport, alarms)), "dead-letters");
    }

    private IActorRef StartRetention(HoldContext context)
    {
        var (node, interval) = (context, _settings.RetentionCheckInterval);
        return Context.ActorOf(Props.Create(() => new RetentionSchedulerActor(node, interval)), "janitor");
    }

    private void StartDiskWatch(NodeStorage disk, DiskSpaceSettings space, EventRecorder? events)
    {
        var (image, self) = (_image, _settings.NodeId);
        var (metadata, directory) = (new ClusterMetadata(image, _controller), _views.Directory);
        var restoring = () => image.RestoreSourcesOn(self);
        var hasCopies = () => image.Current.MovesOf(self).Any(move => move.To == self || move.Kind == MoveKind.Cleanup);
        var purger = Start(Props.Create(() => new PurgeRequesterActor(self, disk, metadata, directory)), "purges");
        Start(Props.Create(() => new DiskWatchActor(disk, space, events, restoring, hasCopies, purger)), "disk-watch");

        static IActorRef Start(Props props, string name) => Context.ActorOf(props.WithDispatcher("broker.io-dispatcher"), name);
    }

    private IActorRef StartController(NodeImage node, NodeEnvironment environment, LocalNode local)
    {
        var settings = new ControllerSettings(
            node, _settings.TopicDefaults, _settings.DefaultPartitions, _settings.DefaultReplicas, _settings.PartitionsMax,
            _settings.PartitionsTotalMax, _settings.Cluster, environment.NewId, environment.Random, _events)
        {
            Process = _process,
            Clock = local.Storage.Clock,
            Declared =
                AgreedSettings.ValuesOf(_settings.TopicDefaults, _settings.Groups.OffsetsRetention, _settings.Cluster.TrashRetention),
            AuditTopic = _settings.Security.AuditTopic,
            Release = environment.Release,
            PeerVersionMin = local.Storage.PeerVersionMin,
            Timing = _settings.Partition.Timing,
            HasSharedStore = local.Storage.Bucket.IsShared,
            Ranks = local.Storage.Ranks,
        };
        return Context.ActorOf(ControllerSupervisorActor.Props(settings, local), RemoteControllers.ActorName);
    }

    private void Serve(IActorRef deadLetters)
    {
        Receive<ControllerStarted>(OnControllerStarted);
        Receive<ImagePublished>(_ => OnImage(_image.Current));
        Receive<NodeRejected>(OnRejected);
        Receive<ControllerStopped>(stopped => OnControllerStopped(stopped.Reason, stopped.AwaitsSpace));
        Receive<Terminated>(ended => NodeFailure.Of(Context.System).StopNode(ended.ActorRef, cause: null));
        Receive<NodeFailed>(OnFailed);
        Receive<LeaderElected>(OnLeaderElected);
        Receive<FollowersLag>(lag =>
        {
            _leaderships.OnLag(lag);
            _controller.Forward(lag);
        });
        Receive<ReplicaLost>(lost => _controller.Forward(lost));
        Receive<KeyPlacementChecked>(report => _controller.Tell(new ReportKeyPlacement(default, report), ActorRefs.Nobody));

        Receive<PartitionFenced>(OnPartitionFailed);
        Receive<LeaderWaitExpired>(_ => OnLeaderWaitExpired());
        Receive<CheckLeaderships>(_ => _leaderships.Run().ForEach(report => _controller.Tell(report)));
        Receive<BucketWriteStarting>(_ => StartObjectStoreActor());
        Receive<AwaitReady>(_ => OnAwaitReady());
        Receive<StopBroker>(_ => OnStop());
        Receive<ClockMoved>(_ => OnClockMoved());
        Receive<GroupChanged>(changed => _controller.Forward(changed));
        Receive<CheckTransaction>(_transactions.Forward);
        Receive<ForwardedWrite>(request => InternalGateway().Tell(request, ActorRefs.Nobody));
        Receive<ForwardedWriteCompleted>(written => (written.Topic == CausalEvent.Topic ? _eventWriter : _audit)?.Tell(
            new Produced(written.Topic, written.Partition, written.Offset, written.Correlation)));
        Receive<MajorityReachabilityChanged>(reach => _events?.AddOutage(reach.Lost));
        Receive<WriteEvent>(command => EventWriter().Tell(command));
        Receive<IDeadLetterMessage>(deadLetters.Forward);
        Receive<IDigestRpc>(_services.Scrubber.Forward);
        Receive<IReplicaRpc>(request => InboundReplicaRouter.Deliver(request, _image.Current, _services.Partitions));
        Receive<IClockRpc>(_clock.Forward);
        Receive<DiskSpeedReport>(_diskSpeed.Forward);
        Receive<IShareRpc>(_services.Shares.Forward);
        Receive<ISchemaRpc>(rpc => _services.Validation!.Actor.Forward(rpc));
        Receive<IConnectorRpc>(_retention.Forward);
        Receive<ICoordinatorRpc>(_transactions.Forward);
        Receive<ClusterLeft>(_ => OnLeft());
        Receive<LeadershipTransferred>(_ => OnTransferred());
        Receive<PartitionsClosed>(_ => _sharedLog.Tell(new CloseSharedLog()));
        Receive<SharedLogClosed>(_ => OnFilesClosed());
    }

    /// <summary>Restarts only the children named here ("janitor" is the retention scheduler). Each of the others either has state that only
    /// a node start rebuilds, or matches replies to requests by a counter that a restart would reset.</summary>
    protected override SupervisorStrategy SupervisorStrategy() =>
        new NodeSupervisor(
            mayRestart: child => child.Path.Name
                is "transport" or "janitor" or "scrubber" or "trash" or "alarms" or "purges" or "disk-watch" or "disk-speed");

    public ITimerScheduler Timers { get; set; } = null!;

    private bool IsReady => _started is not null && _missingLeaders.Count == 0;

    private void OnControllerStarted(ControllerStarted started)
    {
        _isControllerGone = false;
        if (_started is not null)
        {
            return;    // the controller restarted; the other actors kept running
        }

        _started = started.Image;
        _clock.Tell(new CompareClocks());
        foreach (var topic in started.Image.ForClients().Topics.Values)
        {
            foreach (var partition in topic.Partitions)
            {
                var name = new TopicPartition(topic.Name, partition.Number);

                if (partition.Replicas.Contains(_settings.NodeId) && !partition.IsReassigning
                    && !NeedsNoLeaderWait(started.Image, name, null))
                {
                    _missingLeaders.Add(name, null);
                }
            }
        }

        if (_audit is not null)
        {
            var internalGateway = InternalGateway();
            _audit.Tell(new SetAuditWriter(record => internalGateway.Tell(new InternalProduce(record), _audit)));
        }

        Timers.StartSingleTimer(new LeaderWaitExpired(), new LeaderWaitExpired(), LeadersTimeout);
        _kafka.Tell(new ServeClients());
        _services.Scrubber.Tell(new ResumeScrubbing());
        (RemoteEndOffsets, IActorRef)? remote = null;
        if (_settings.Gateway.IsEnabled)
        {
            var (services, gateway) = (_services, _settings.Gateway);
            var ends = new RemoteEndOffsets();
            var gatewayActor = Context.ActorOf(Props.Create(() => new GatewayActor(services, gateway, false)), "door");
            remote = (ends, Context.ActorOf(Props.Create(() => new RemoteEndOffsetsActor(ends, gatewayActor)), "remote-ends"));
        }

        if (_services.Storage.Bucket.IsShared || _services.Storage.Files.FolderExists(_services.Storage.Bucket.Options.Url))
        {
            StartObjectStoreActor();
        }

        _views.Meter?.Register(new NodeMetricsSource(_services, _views.Image, _views.Directory, _settings.Groups.OffsetCache, remote));
        _views.Meter?.Register(_services.Validation!.Instruments);

        RespondIfReady();
    }

    private void StartObjectStoreActor()
    {
        if (_bucket is null && _stopClient is null)
        {
            var node = new BucketContext(
                _settings.NodeId, _services.Storage.Bucket, new ClusterMetadata(_image, _controller), _views.Directory, _groups,
                _settings.Groups.OffsetCache, _settings.TopicDefaults, _settings.Security.AuditTopic, _services.Storage.Clock,
                _services.Storage.Disposal, _image);
            _bucket = Context.ActorOf(Props.Create(() => new BucketActor(node)), "bucket");
        }
    }

    /// <summary>The internal gateway that writes audit entries and events to their topics. Created on first use.</summary>
    private IActorRef InternalGateway()
    {
        var (services, gateway) = (_services, _settings.Gateway);
        return _internalGateway ??= Context.ActorOf(Props.Create(() => new GatewayActor(services, gateway, true)), "own-door");
    }

    /// <summary>Created for the first event, to keep startup fast.</summary>
    private IActorRef EventWriter()
    {
        if (_eventWriter is null)
        {
            var (trail, gateway) = (_events!, InternalGateway());
            Action<Produce, IActorRef> write = (record, writer) => gateway.Tell(new InternalProduce(record), writer);
            _eventWriter = Context.ActorOf(Props.Create(() => new EventWriterActor(trail, write)), "events");
        }

        return _eventWriter;
    }

    private static IActorRef StartShares(ShareServices node) => Context.ActorOf(Props.Create(() => new SharesActor(node)), "shares");

    private IActorRef StartScrubber(NodeStorage storage, IReplicaPeers peers)
    {
        DamageEvents.Subscribe(storage, _events);
        var node = new ScrubContext(
            _settings.NodeId, _settings.Scrub, storage, _image, _views.Directory, _controller, _events, _scrubReadings, peers);
        return Context.ActorOf(ScrubberActor.Props(node), "scrubber");
    }

    private static IActorRef StartAudit(NodeStorage storage, string? topic)
    {
        var (files, folder) = (storage.Files, Path.Combine(storage.DataFolder, "audit"));
        return Context.ActorOf(Props.Create(() => new AuditActor(files, folder, topic)).WithDispatcher("broker.io-dispatcher"), "audit");
    }

    private IClusterMetadata MetadataForClients()
    {
        var metadata = new ClusterMetadata(_image, _controller);
        return _faults?.Wrap(metadata) ?? metadata;
    }

    private void OnClockMoved()
    {
        _retention.Tell(new CheckRetention());
        _groups.Tell(new ExpireOffsets());
        _services.Shares.Tell(ShareTick.Instance);
    }

    private void OnLeaderElected(LeaderElected elected)
    {
        _events?.AddElection(elected, _image.Current, _services.Storage.Ranks.Of);
        _controller.Tell(elected, Sender);
        if (elected.Partition.Topic == TopicNames.TransactionState)
        {
            _transactions.Tell(elected);
        }

        if (!_missingLeaders.ContainsKey(elected.Partition) || _image.Current.IsHidden(elected.TopicId))
        {
            return;
        }

        if (NeedsNoLeaderWait(_image.Current, elected.Partition, elected.Epoch))
        {
            _missingLeaders.Remove(elected.Partition);
            RespondIfReady();
        }
        else
        {
            _missingLeaders[elected.Partition] = elected.Epoch;
        }
    }

    /// <summary>Readiness does not wait for a failed partition.</summary>
    private void OnPartitionFailed(PartitionFenced fenced)
    {
        _events?.AddFailure(fenced);
        _missingLeaders.Remove(fenced.Partition);
        RespondIfReady();
    }

    private void OnLeaderWaitExpired()
    {
        Timers.StartPeriodicTimer(nameof(CheckLeaderships), new CheckLeaderships(), LeadershipsInterval);
        if (_missingLeaders.Count == 0)
        {
            return;
        }

        _log.Warning(
            "No leader yet for {0} of this node's partitions, such as {1}. They may need a replica on a node that is not there: start it. "
                + "Where most replicas have lost their disks, see docs/disaster-recovery.md",
            _missingLeaders.Count, _missingLeaders.Keys.First());
        _missingLeaders.Clear();
        RespondIfReady();
    }

    /// <summary>Whether readiness need not wait for a partition: the metadata shows this node's election or another leader, or too few
    /// replicas are online for an election.</summary>
    private bool NeedsNoLeaderWait(ClusterImage image, TopicPartition name, LeaderEpoch? epoch) =>
        image.Partition(name) is not { } partition || partition.Leader != _settings.NodeId || partition.HasMajorityLostLog
        || (epoch is { } elected && partition.Epoch >= elected)
        || partition.Replicas.Count(replica => replica == _settings.NodeId || image.IsOnline(replica)) <= partition.Replicas.Length / 2;

    private static NodeThrottle? ThrottleOf(NodeId node, PublishedImage image) => image.Current.Nodes.GetValueOrDefault(node)?.Throttle;

    /// <summary>Drops the traffic counters of deleted topics, and checks whether the metadata now shows all of this node's
    /// leaderships.</summary>
    private void OnImage(ClusterImage image)
    {
        if (ReferenceEquals(image, _lastImage))
        {
            return;    // images that were published in a burst are scanned once
        }

        // A new entry leaves nothing to erase, and listing a large trash after each deletion is costly.
        if (image.Trash != _lastImage?.Trash && !(image.Trash.Count > _lastImage?.Trash.Count))
        {
            _services.Trash.Tell(new TrashChanged());
        }

        _lastImage = image;
        _retention.Tell(new MetadataChanged());
        var traffic = _views.Directory.Traffic;
        if (traffic.Count > image.Topics.Count)
        {
            traffic.RetainOnly(image.TopicsById.ContainsKey);
        }

        if (_missingLeaders.Count == 0)
        {
            return;
        }

        foreach (var (name, epoch) in _missingLeaders)
        {
            if (NeedsNoLeaderWait(image, name, epoch))
            {
                _missingLeaders.Remove(name);
            }
        }

        RespondIfReady();
    }

    private void OnAwaitReady()
    {
        _waitingForReady.Add(Sender);
        if (_started is null)
        {
            FailStartIfRejected();
        }

        RespondIfReady();
    }

    private void RespondIfReady()
    {
        if (!IsReady)
        {
            return;
        }

        foreach (var client in _waitingForReady)
        {
            client.Tell(new BrokerReady(new ClusterMetadata(_image, _controller), _services));
        }

        _waitingForReady.Clear();
    }

    private void OnStop()
    {
        if (_stopClient is not null)
        {
            return;
        }

        _stopClient = Sender;
        _bucket?.Tell(PoisonPill.Instance);
        Context.Stop(_services.Scrubber);
        if (_isControllerGone)
        {
            OnLeft();
        }
        else
        {
            _controller.Tell(new LeaveCluster());
        }
    }

    /// <summary>Transfers the remaining leaderships after the node has left the cluster.</summary>
    private void OnLeft()
    {
        if (_stopClient is null || _hasLeft)
        {
            return;
        }

        _hasLeft = true;
        _partitions.Tell(new TransferAllLeaderships());
    }

    /// <summary>The listener stops only now, because peers need it for the leadership transfers.</summary>
    private void OnTransferred()
    {
        Context.Stop(_kafka);
        Context.Stop(_services.Shares);
        Context.Stop(_groups);
        Context.Stop(_transactions);
        _partitions.Tell(new ClosePartitions());
    }

    private void OnRejected(NodeRejected rejected)
    {
        if (_started is not null)
        {
            return;
        }

        _log.Error("Node {0} may not be part of the cluster: {1}", _settings.NodeId, rejected.Reason);
        _rejectionReason = $"node {_settings.NodeId} may not be part of the cluster: {rejected.Reason}";
        FailStartIfRejected();
    }

    private void FailStartIfRejected()
    {
        if (_rejectionReason is { } refusal)
        {
            foreach (var client in _waitingForReady)
            {
                client.Tell(new Status.Failure(new NodeStartException(refusal)));
            }

            _waitingForReady.Clear();
        }
    }

    private void OnFilesClosed()
    {
        _stopClient?.Tell(new BrokerStopped());
        Context.Stop(Self);
    }

    private void OnControllerStopped(string reason, bool awaitsSpace)
    {
        _isControllerGone = true;
        if (_stopClient is not null)
        {
            OnLeft();
            return;
        }

        _log.Error(
            "The controller stopped, {0}. Metadata changes need another node as the metadata leader. This node still replicates its "
            + "partitions, and transfers their leadership where it can. {1}",
            reason,
            awaitsSpace ? "Free disk space: the controller then recovers without a restart" : "It is restarted with backoff");
        _rejectionReason ??= reason;
        FailStartIfRejected();
    }

    private void OnFailed(NodeFailed failed)
    {
        _rejectionReason ??= failed.Reason;
        FailStartIfRejected();
        Context.Stop(Self);
    }

    private sealed record LeaderWaitExpired;

    private sealed record CheckLeaderships;
}
