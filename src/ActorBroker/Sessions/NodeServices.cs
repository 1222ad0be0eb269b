using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Messages;
using ActorBroker.Observability;
using ActorBroker.Partitions;
using ActorBroker.Replication;
using ActorBroker.Sessions.Fetching;
using ActorBroker.Storage;
using ActorBroker.Topics;
using Akka.Actor;

namespace ActorBroker.Sessions;

/// <summary>What sessions need of their node. Immutable, shared by all sessions.</summary>
/// <param name="Host">Of the node's partitions: <see cref="PartitionHostActor"/>.</param>
/// <param name="TopicDefaults">Settings of topics that say nothing themselves.</param>
/// <param name="AutoCreate">Whether asking for a topic creates it.</param>
/// <param name="Peers">Null: no other node is expected.</param>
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

    public ClientSecurity Security { get; init; } = ClientSecurity.Open;

    /// <summary>That the client has come through; null: one where nobody has to log in.</summary>
    public ListenerSettings? Listener { get; init; }

    /// <summary>The node has not started: other nodes are served, clients wait for <see cref="ServeClients"/>, but not for long.</summary>
    public bool IsStarting { get; init; }

    /// <summary>What <see cref="TopicDefaults"/> are where nobody has set anything.</summary>
    public TopicSettings BuiltInDefaults { get; init; } = TopicDefaults;

    /// <summary>Of topics that say nothing themselves.</summary>
    public DefaultReplicationFactor DefaultReplicas { get; init; }

    /// <inheritdoc cref="DefaultReplicas"/>
    public int DefaultPartitions { get; init; } = 1;

    public FetchSessions FetchSessions { get; init; } = new(Settings.FetchSessionsMax, Guid.NewGuid);

    /// <summary>Of the groups that this node coordinates.</summary>
    public Groups.CommittedPositions Positions { get; init; } = new();

    /// <summary>Null: nobody wants to know them.</summary>
    public RequestTimes? Times { get; init; }

    /// <summary>Null: no history is kept.</summary>
    public EventTrail? Events { get; init; }

    public NodeLimits Limits { get; } = new(Settings, Storage.Clock);

    /// <summary>A reading of the node's clock, to be compared with others of the same node.</summary>
    public TimeSpan Now() => Clock.GetElapsedTime(0, Clock.GetTimestamp());
}

/// <summary>What sessions of other nodes need.</summary>
/// <param name="Transport">Routes RPCs from and to other nodes.</param>
/// <param name="Replicas">Routes the Raft messages of partitions.</param>
internal sealed record PeerServices(PeerIdentity Identity, IActorRef Transport, ReplicaDoor Replicas);

/// <summary>Command: clients are served from now on.</summary>
internal sealed record ServeClients;

/// <summary>A client's question has waited so long for the node to start that another node may be the better one to ask.</summary>
internal sealed record StartTakesLong
{
    /// <summary>A node starts in less. Clients that know this one alone are not disturbed then, of which kafkajs would give up.</summary>
    public static readonly TimeSpan After = TimeSpan.FromSeconds(3);
}

/// <summary>Command to a session: end the connection without a word, if it is this client's.</summary>
/// <param name="ClientId">Null: whoever's it is.</param>
internal sealed record CutConnection(string? ClientId);
