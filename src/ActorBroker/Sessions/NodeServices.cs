using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Membership;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Observability.Clients;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Storage;
using ActorBroker.Topics;
using ActorBroker.Validation;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>What sessions need of their node. Immutable, shared by all sessions.</summary>
/// <param name="Host">The node's <see cref="PartitionHostActor"/>.</param>
/// <param name="TopicDefaults">The settings of topics without overrides.</param>
/// <param name="AutoCreate">Whether unknown topics are created on first use.</param>
/// <param name="Peers">Null if this node accepts no connections from other nodes.</param>
internal sealed record NodeServices(
    NodeId Node,
    IClusterMetadata Metadata,
    PartitionDirectory Partitions,
    IActorRef Host,
    IActorRef Groups,
    KafkaSettings Settings,
    TopicSettings TopicDefaults,
    bool AutoCreate,
    NodeStorage Storage,
    PeerServices? Peers = null)
{
    public TimeProvider Clock => Storage.Clock;

    /// <summary>The node's <see cref="Transactions.TransactionsActor"/>.</summary>
    public IActorRef Transactions { get; init; } = ActorRefs.Nobody;

    /// <summary>Owns the node's share sessions.</summary>
    public IActorRef Shares { get; init; } = ActorRefs.Nobody;

    /// <summary>The node's <see cref="Scrubbing.ScrubberActor"/>.</summary>
    public IActorRef Scrubber { get; init; } = ActorRefs.Nobody;

    public IActorRef Trash { get; init; } = ActorRefs.Nobody;

    public IActorRef Alarms { get; init; } = ActorRefs.Nobody;

    public ScrubReadings Scrubs { get; init; } = new();

    public ClientSecurity Security { get; init; } = ClientSecurity.Unsecured;

    /// <summary>The listener that the client connected to. Null means that SASL is not required.</summary>
    public ListenerSettings? Listener { get; init; }

    /// <summary>While the node starts, peers are served and clients wait briefly for <see cref="ServeClients"/>.</summary>
    public bool IsStarting { get; init; }

    /// <summary>The values of <see cref="TopicDefaults"/> in reference.conf.</summary>
    public TopicSettings BuiltInDefaults { get; init; } = TopicDefaults;

    /// <summary>The default for new topics.</summary>
    public DefaultReplicationFactor DefaultReplicas { get; init; }

    /// <inheritdoc cref="DefaultReplicas"/>
    public int DefaultPartitions { get; init; } = 1;

    public FetchSessions FetchSessions { get; init; } = new(Settings.FetchSessionsMax, Guid.NewGuid);

    /// <summary>The committed offsets of the groups that this node coordinates.</summary>
    public Groups.CommittedOffsetCache CommittedOffsets { get; init; } = new();

    /// <summary>Null if metrics are off.</summary>
    public RequestTimes? Times { get; init; }

    /// <summary>The clients of each topic, for the lineage map.</summary>
    public ClientTracker Activity { get; } = new(Storage.Clock, id => Metadata.Current.Topic(id) is not null);

    /// <summary><see cref="Activity"/>, unless a test replaces it.</summary>
    public IProduceObserver? Producers { get => field ?? Activity; init; }

    /// <summary>Null only in tests that have no validated topic.</summary>
    public SchemaValidation? Validation { get; init; }

    /// <summary>Null if events are disabled.</summary>
    public EventRecorder? Events { get; init; }

    public NodeLimits Limits { get; } = new(Settings, Storage.Clock);

    /// <summary>A reading of the node's clock, to be compared with others of the same node.</summary>
    public TimeSpan Now() => Clock.GetElapsedTime(0, Clock.GetTimestamp());
}

/// <summary>The services that a session needs to serve a connection from another node.</summary>
/// <param name="Transport">Routes RPCs from and to other nodes.</param>
/// <param name="Replicas">Routes the Raft messages of partitions.</param>
internal sealed record PeerServices(PeerIdentity Identity, IActorRef Transport, InboundReplicaRouter Replicas, ReplicaPeers? Links = null);

/// <summary>Command: clients are served from now on.</summary>
internal sealed record ServeClients;

/// <summary>Timer: a client has waited too long for the node to start, and should try another node.</summary>
internal sealed record StartupWaitExpired
{
    /// <summary>Longer than a normal start, so that clients with only this node's address stay connected. kafkajs would give up
    /// otherwise.</summary>
    public static readonly TimeSpan After = TimeSpan.FromSeconds(3);
}

/// <summary>Command to a session: close the connection silently if it belongs to this client.</summary>
/// <param name="ClientId">Null matches any client.</param>
internal sealed record DropConnection(string? ClientId);
