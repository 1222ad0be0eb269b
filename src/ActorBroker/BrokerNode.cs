using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using ActorBroker.Cluster;
using ActorBroker.Gateway;
using ActorBroker.Groups;
using ActorBroker.Log;
using ActorBroker.Log.Files;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Messages.Configuration;
using ActorBroker.Messages.Door;
using ActorBroker.Migration;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Sessions.Transport;
using ActorBroker.Storage;
using ActorBroker.Testing;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace ActorBroker;

/// <summary>A broker node inside this process: what the console program starts, and what a test or an application embeds.
/// <code>await using var node = await BrokerNode.StartAsync();   // node.Bootstrap is "127.0.0.1:PORT"</code></summary>
/// <remarks>Thread-safe. Several nodes may run in one process, each with its own data folder and ports.</remarks>
public sealed class BrokerNode : IAsyncDisposable
{
    /// <summary>The name of the node's <see cref="System.Diagnostics.Metrics.Meter"/>, for OpenTelemetry:
    /// <c>AddMeter(BrokerNode.MeterName)</c>.</summary>
    public const string MeterName = BrokerMeter.Name;

    /// <summary>The name of the <see cref="System.Diagnostics.ActivitySource"/> for record spans:
    /// <c>AddSource(BrokerNode.ActivitySourceName)</c>.</summary>
    public const string ActivitySourceName = RecordTraces.Name;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromMinutes(1);
    private readonly DataFolder _data;
    private readonly IActorRef _broker;
    private readonly NodeViews _views;
    private readonly NodeDataReader _dataReader;
    private readonly NodeSecurity _security;
    private int _isStopping;

    private BrokerNode(
        ActorSystem system, BrokerSettings settings, DataFolder data, IActorRef broker, NodeViews views,
        IReadOnlyList<SocketListener> listeners, NodeSecurity security)
    {
        _security = security;
        System = system;
        Settings = settings;
        _data = data;
        _broker = broker;
        _views = views;
        _dataReader = new NodeDataReader(system, views.Image, views.Directory);
        KafkaHost = HostAddress.IsAny(listeners[0].Host) ? IPAddress.Loopback.ToString() : listeners[0].Host;
        KafkaPort = listeners[0].Port;
        Advertised = AddressesOf(listeners);
    }

    internal BrokerSettings Settings { get; }

    public ActorSystem System { get; }

    public int NodeId => Settings.NodeId.Value;

    /// <summary>Where clients on this machine reach the node.</summary>
    public string KafkaHost { get; }

    /// <summary>The port that is listened on; never 0.</summary>
    public int KafkaPort { get; }

    /// <summary>The value for a Kafka client's <c>bootstrap.servers</c>.</summary>
    public string Bootstrap => HostAddress.Text(KafkaHost, KafkaPort);

    /// <summary>The advertised address of each listener, starting with the default one.</summary>
    public IReadOnlyList<ListenerAddress> Advertised { get; }

    /// <summary>The contact point for Akka applications: <c>akka.tcp://ActorBroker@host:port</c>.</summary>
    public string AkkaAddress => ((ExtendedActorSystem)System).Provider.DefaultAddress.ToString();

    public string DataFolder => _data.Path;

    /// <summary>Completes when the node has stopped, on request or by itself (<see cref="WasExpelled"/>).</summary>
    public Task Ended => System.WhenTerminated;

    /// <summary>Whether the node ended by itself and must be restarted: the cluster downed it because it was unreachable,
    /// or one of its actors failed.</summary>
    public bool WasExpelled =>
        Volatile.Read(ref _isStopping) == 0 && CoordinatedShutdown.Get(System).ShutdownReason is CoordinatedShutdown.ClusterDowningReason;

    /// <summary>Why the node has stopped itself; null unless one of its actors has failed.</summary>
    internal string? Failure => NodeFailure.Of(System).Reason;

    /// <summary>Fault injection for client tests.</summary>
    /// <exception cref="InvalidOperationException">The node has a process of its own
    /// (<see cref="BrokerNodeOptions.IsEmbedded"/>).</exception>
    public NodeFaults Faults => _views.Faults
        ?? throw new InvalidOperationException("Faults are for nodes inside a test: this one was started with IsEmbedded = false.");

    /// <summary>The partition count of each topic.</summary>
    public IReadOnlyDictionary<string, int> Topics => _dataReader.Topics;

    /// <summary>This node's view of the cluster. Set after startup.</summary>
    internal IClusterMetadata Metadata { get; private set; } = null!;

    /// <summary>Client authentication, authorization and auditing. Set after startup.</summary>
    internal Sessions.ClientSecurity Clients => Services.Security;

    internal NodeBucket Bucket => NodeStorage.Of(System).Bucket;

    /// <summary>The services that client sessions share.</summary>
    internal Sessions.NodeServices Services { get; private set; } = null!;

    /// <summary>Starts a node and waits until it serves clients.</summary>
    /// <exception cref="NodeStartException">A setting, the data folder or a port cannot be used; the message says which and
    /// why.</exception>
    public static async Task<BrokerNode> StartAsync(BrokerNodeOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new BrokerNodeOptions();
        var config = NodeConfig.Build(options);
        BrokerSettings settings;
        try
        {
            settings = BrokerSettings.Read(config);
            settings = settings with { Kafka = settings.Kafka with { NewSettings = NodeConfig.NewSettingsIn(options) } };
            options.ReadMore?.Invoke(config);
            NodeSecurity.RefuseUnsecuredPorts(settings, config);
            if (settings.DataDir.Length == 0 && !options.IsEmbedded)
            {
                throw new SettingsException("broker.data-dir", "broker.data-dir is empty. Name a folder.");
            }
        }
        catch (SettingsException cause)
        {
            throw NodeConfig.InvalidSettingError(cause, options);
        }

        if (settings.DataDir.Length == 0 && options.DefaultDataFolder is { } kept)
        {
            return await StartAsync(options with { DataFolder = kept, DefaultDataFolder = null }, cancellationToken).ConfigureAwait(false);
        }

        InlineCompletions.StartLoopsIfEnabled(settings.EventLoops);
        if (options.Prepare is { } prepare)
        {
            await prepare(settings).ConfigureAwait(false);
        }

        var isTemporary = options.IsEmbedded && settings.DataDir.Length == 0;
        settings = isTemporary && options.Files is null ? settings with { SharedLogBytes = 0 } : settings;    // nothing is flushed
        options = options with { Files = options.Files ?? new DiskFiles(isDurable: !isTemporary, settings.OpenFilesMax) };
        var temporary = isTemporary ? Path.Combine(Path.GetTempPath(), $"actorbroker-{Guid.NewGuid():N}") : null;
        var (folder, warnings) = await StartChecks.RunAsync(config, settings, temporary, options.Files, cancellationToken)
            .ConfigureAwait(false);
        while (true)
        {
            var data = Storage.DataFolder.Claim(folder, settings.NodeId, isTemporary);
            if (await TryStartAsync(options, config, settings, data, warnings, cancellationToken).ConfigureAwait(false) is { } node)
            {
                return node;
            }
        }
    }

    /// <returns>Null if the cluster downed this node before it was ready, so it must start again.</returns>
    private static async Task<BrokerNode?> TryStartAsync(
        BrokerNodeOptions options, Config config, BrokerSettings settings, DataFolder data, IReadOnlyList<string> warnings,
        CancellationToken cancellationToken)
    {
        List<SocketListener> listeners = [];
        ActorSystem? system = null;
        try
        {
            var security = new NodeSecurity(settings.Security, options.Clock ?? TimeProvider.System);
            foreach (var listener in settings.Kafka.Listeners)
            {
                listeners.AddRange(SocketListener.Bind(listener, security.Certificates));
            }

            var peers = PeersFile.Read(options.Files!, data.Path);
            system = security.CreateSystem(NodeConfig.WithPeers(config, settings.NodeId, peers, data.Id));
            RemoteCaches.ReleaseWhenTerminated(system);
            foreach (var warning in warnings)
            {
                system.Log.Warning("{0}", warning);
            }

            var node = Start(system, settings, data, listeners, security, options);
            var starting = node._broker.Ask<BrokerReady>(new AwaitReady(), StartTimeout, cancellationToken);
            options.Joining?.Invoke(new(Akka.Cluster.Cluster.Get(system), settings.NodeId, peers.Select(peer => peer.Node), starting));
            if (await Task.WhenAny(starting, node.Ended).ConfigureAwait(false) == node.Ended)
            {
                if (!node.WasExpelled || node.Failure is not null)
                {
                    throw new NodeStartException(node.Failure ?? "the actor system ended before the node was ready; see the log above");
                }

                listeners.ForEach(listener => listener.Dispose());
                data.Dispose();
                return null;
            }

            (node.Metadata, node.Services) = await starting.ConfigureAwait(false);
            return node;
        }
        catch (Exception failed)
        {
            if (system is not null)
            {
                await EndAsync(system).ConfigureAwait(false);
            }

            listeners.ForEach(listener => listener.Dispose());
            data.Dispose();
            if (failed is AskTimeoutException)
            {
                throw new NodeStartException(
                    $"the node was not admitted to a cluster, or did not finish recovery, within {StartTimeout}: are its seeds reachable "
                        + "(--seed, akka.cluster.seed-nodes)?", failed);
            }

            if ((system is null && failed is not (NodeStartException or OperationCanceledException)) || failed is ConfigurationException)
            {
                throw StartFailure(failed, config.GetConfig("akka.remote.dot-netty.tcp"));
            }

            throw;
        }
    }

    /// <summary>All records that this node holds of a topic, ordered by partition and offset.
    /// Example: <c>Assert.Single(await node.ReadAsync("orders"))</c>.</summary>
    /// <param name="partition">The partition to read; null reads all partitions.</param>
    /// <exception cref="ArgumentException">There is no such topic, or another node holds it.</exception>
    public Task<IReadOnlyList<GatewayRecord>> ReadAsync(string topic, int? partition = null) => _dataReader.ReadAsync(topic, partition);

    /// <summary>The consumer groups that this node coordinates.</summary>
    public Task<IReadOnlyList<ListedGroup>> GroupsAsync() => _dataReader.GroupsAsync();

    /// <summary>Returns a group's committed offset in a partition, or null.</summary>
    public Task<long?> CommittedAsync(string group, string topic, int partition = 0) =>
        _dataReader.CommittedAsync(group, new TopicPartition(topic, partition));

    /// <summary>Completes when the topic exists.</summary>
    internal async Task AwaitTopicAsync(string topic, CancellationToken ct)
    {
        var found = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _views.Image.Published += CheckTopic;
        try
        {
            CheckTopic();
            await found.Task.WaitAsync(ct).ConfigureAwait(false);
        }
        finally
        {
            _views.Image.Published -= CheckTopic;
        }

        void CheckTopic()
        {
            if (_views.Image.ForClients.Topic(topic) is not null) found.TrySetResult();
        }
    }

    /// <summary>The node's state in a few numbers, for the health endpoint.</summary>
    public NodeHealth Health()
    {
        var image = _views.Image.ForClients;
        var routes = _views.Directory.Routes;
        var fenced = routes.Where(route => route.Value.IsOffline)
            .Select(route => new FencedPartition(route.Key.ToString(), route.Value.OfflineReason!)).ToArray();
        var disk = NodeStorage.Of(System).Speed.Hang ?? NodeStorage.Of(System).Space.Shortage;
        var leaderless = LeaderlessPartitions.Find(_views.Image, _views.Directory, new NodeId(NodeId)).Count;
        var damaged = NodeStorage.Of(System).Damage.Open.Count(each => !image.IsHidden(each.TopicId));
        var isIntact = fenced.Length == 0 && damaged == 0;
        return new NodeHealth(
            isIntact && leaderless == 0 && _views.Image.Substitute is null && disk is null ? "ok" : "degraded",
            NodeId,
            image.ClusterIdText,
            Bootstrap,
            image.Topics.Count,
            image.PartitionCount,
            fenced,
            disk)
        {
            LeaderlessPartitions = leaderless,
            DamagedRanges = damaged,
            Clock = ClusterClock.ReadingsOf(NodeStorage.Of(System).Clock).Problem,
        };
    }

    /// <summary>Stops serving clients, flushes and closes everything.</summary>
    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _isStopping, 1) == 1)
        {
            await System.WhenTerminated.ConfigureAwait(false);
            return;
        }

        if (System.WhenTerminated.IsCompleted || CoordinatedShutdown.Get(System).ShutdownReason is not null)
        {
            await System.WhenTerminated.ConfigureAwait(false);
            _data.Dispose();
            return;
        }

        try
        {
            // The cluster may down this node meanwhile, which also terminates it.
            var stopped = _broker.Ask<BrokerStopped>(new StopBroker(), Settings.Cluster.LeaveTimeout + CloseTimeout);
            await await Task.WhenAny(stopped, System.WhenTerminated).ConfigureAwait(false);
        }
        finally
        {
            await EndAsync(System).ConfigureAwait(false);
            _data.Dispose();
        }
    }

    public async ValueTask DisposeAsync() => await StopAsync().ConfigureAwait(false);

    /// <summary>Leaves the Akka cluster gracefully, which takes a moment. A sole member terminates at once.</summary>
    private static async Task EndAsync(ActorSystem system)
    {
        if (Akka.Cluster.Cluster.Get(system).State.Members.Count != 1)
        {
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance).ConfigureAwait(false);
        }

        await system.Terminate().ConfigureAwait(false);
    }

    private static BrokerNode Start(
        ActorSystem system, BrokerSettings settings, DataFolder data, List<SocketListener> listeners, NodeSecurity security,
        BrokerNodeOptions options)
    {
        var broker = ActorRefs.Nobody as IActorRef;
        var clock = options.Clock is { } given ? new MovedClock(given, () => broker.Tell(new ClockMoved())) : TimeProvider.System;
        system.RegisterOnTermination(() => (clock as IDisposable)?.Dispose());
        var bucket = new NodeBucket(settings.ObjectStore, options.Files!, data.Path, clock, options.ObjectStore);
        system.RegisterOnTermination(bucket.Dispose);
        var isTrusted = options is { Clock: not null, ChecksClock: false };
        var nodeClock = isTrusted ? clock : ClusterClock.Open(clock, settings.Clock, options.Files!, data.Path);
        var storage = new NodeStorage(options.Files!, data.Path, nodeClock) { Bucket = bucket, Identity = data.Identity };
        PrepareStorage(storage, bucket, data, system);
        NodeStorage.Register(system, storage);
        ReleaseProbe.Announce(system);
        var cluster = Akka.Cluster.Cluster.Get(system);
        var peers = PeersFile.Read(options.Files!, data.Path);
        var hadOthers = peers.Any(peer => peer.Node != settings.NodeId);
        system.ActorOf(
            Props.Create<ClusterWatchActor>(hadOthers, (Action<MajorityReachabilityChanged>)(reach => broker.Tell(reach))), "cluster");
        system.ActorOf(Props.Create<IncompatiblePeerActor>(clock), "peers");
        if (Discovery.Read(system.Settings.Config) is { NeedsSecondNode: true })
        {
            system.ActorOf(Props.Create<SecondNodeTimeoutActor>(), "witness");
        }

        if (cluster.Settings.SeedNodes.IsEmpty)
        {
            cluster.Join(cluster.SelfAddress);
        }

        var identity = new PeerIdentity(
#pragma warning disable RS0030 // the peer key must not be predictable, and this is the node's one seeded source
            settings.NodeId.Value,
            new PeerKey(RandomNumberGenerator.GetBytes(PeerKey.Bytes)),
            PeerEndpointsOf(listeners, cluster.SelfAddress.Host),
            new SocketPeerNetwork(security.Certificates));
        var (image, directory) = (new PublishedImage(), new PartitionDirectory());
        var nodeEnvironment = new NodeEnvironment(
            Props.Create<ClusterMembersActor>(peers.Count == 0).WithDispatcher("broker.control-dispatcher"),
            identity, new Random(options.Seed ?? data.Id.GetHashCode()), Guid.NewGuid)
#pragma warning restore RS0030
        {
            Security = security.ForClients(image, clock, options.Files!, data.Path),
            Release = options.Release,
        };
        var views = new NodeViews(
            image, directory, options.IsEmbedded ? new NodeFaults(system, image, directory) : null, new BrokerMeter(settings.NodeId));
        system.RegisterOnTermination(views.Meter!.Dispose);
        var address = new NodeImage(
            settings.NodeId,
            listeners[0].AdvertisedHost,
            listeners[0].AdvertisedPort,
            settings.Rack,
            cluster.SelfAddress.ToString(),
            FolderId: data.Id,
            Listeners: AddressesOf(listeners.Where(listener => listener.Name.Length > 0)) is { Length: > 0 } others ? others : null);
        listeners.ForEach(listener => listener.Listen());
        IReadOnlyList<IClientListener> served = listeners;
        broker = system.ActorOf(
            Props.Create(() => new BrokerActor(settings, storage, served, address, views, nodeEnvironment)), NodeFailure.RootName);
        system.ActorOf(Props.Create<KafkaAddressActor>(HostAddress.Text(address.Host, address.Port)), KafkaAddressLookup.Name);
        security.WarnOfUncoveredHosts(listeners.Where(listener => listener.IsTls).Select(listener => listener.AdvertisedHost));
        security.WarnIfUnsecured(settings);
        return new BrokerNode(system, settings, data, broker, views, listeners, security);
    }

    private static void PrepareStorage(NodeStorage storage, NodeBucket bucket, DataFolder data, ActorSystem system)
    {
        if (data.Identity.IsMigrating)
        {
            // The system's own log counts as Akka's, whose info lines operators do not see.
            var log = new BusLogging(system.EventStream, "node", typeof(BrokerNode), system.Settings.LogFormatter);
            log.Info("Migrating {0} to format {1}; earlier releases cannot open it any more", data.Path, data.Identity.Format);
        }

        try
        {
            storage.Prepare();
            DataMigration.Run(storage);
            bucket.Cache.Clear();
        }
        catch (LogIOException cause)
        {
            throw new NodeStartException($"data folder {data.Path} cannot be brought up to date: {cause.Message}", cause);
        }
    }

    /// <summary>One address for each listener name, although a host may have several.</summary>
    private static ListenerAddress[] AddressesOf(IEnumerable<SocketListener> listeners) =>
        [.. listeners.DistinctBy(listener => listener.Name)
            .Select(listener => new ListenerAddress(listener.Name, listener.AdvertisedHost, listener.AdvertisedPort))];

    /// <summary>The addresses at which peers reach this node: the listener named <c>peers</c>, if there is one. Otherwise each listener's
    /// bound address (the Akka host for a wildcard) comes first, because the advertised address may be reachable only by clients.</summary>
    private static ImmutableArray<PeerEndpoint> PeerEndpointsOf(IReadOnlyList<SocketListener> listeners, string akkaHost)
    {
        var forPeers = listeners.Where(listener => listener.Name == "peers").ToArray();
        var advertised = (forPeers.Length > 0 ? forPeers : listeners)
            .Select(listener => new PeerEndpoint(listener.AdvertisedHost, listener.AdvertisedPort, listener.IsTls));
        var direct = listeners.Select(
            listener => new PeerEndpoint(HostAddress.IsAny(listener.Host) ? akkaHost : listener.Host, listener.Port, listener.IsTls));
        return [.. (forPeers.Length > 0 ? advertised : direct.Concat(advertised)).Distinct()];
    }

    /// <summary>Reports the root cause, which Akka wraps in several exceptions.</summary>
    private static NodeStartException StartFailure(Exception failed, Config tcp)
    {
        var cause = failed;
        while (cause.InnerException is { } inner)
        {
            cause = inner;
        }

        return new NodeStartException(cause is SocketException
            ? $"cannot listen for Akka systems on {tcp.GetString("hostname")}:{tcp.GetString("port")}: {cause.Message}. Choose another "
                + "port (--akka-port, akka.remote.dot-netty.tcp.port)."
            : $"the actor system cannot be started: {cause.Message}", failed);
    }
}

/// <summary>A node's state.</summary>
/// <param name="Status"><c>ok</c>, or <c>degraded</c> when a partition has failed or has no leader, or the node's metadata cannot be
/// written, or producers are refused.</param>
/// <param name="Disk">Why the node cannot use its disk, which is full or does not respond; or null.</param>
public sealed record NodeHealth(
    string Status, int NodeId, string ClusterId, string Kafka, int Topics, int Partitions, IReadOnlyList<FencedPartition> Fenced,
    string? Disk = null)
{
    /// <summary>The number of partitions that have a replica on this node and no leader.</summary>
    public int LeaderlessPartitions { get; init; }

    /// <summary>The number of damaged ranges in this node's replicas that are not repaired yet.</summary>
    public int DamagedRanges { get; init; }

    /// <summary>What is wrong with the node's clock, or null. The node still serves clients, so this does not degrade its status.</summary>
    public string? Clock { get; init; }
}

/// <summary>A partition that failed after a storage error.</summary>
public sealed record FencedPartition(string Partition, string Reason);
