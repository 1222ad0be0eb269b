using ActorBroker.Cluster;
using ActorBroker.History;
using ActorBroker.Replication;
using ActorBroker.Storage;
using ActorBroker.Topics;
using ActorBroker.Versions;

namespace ActorBroker.Controller;

/// <summary>What the controller needs to know of its node.</summary>
/// <param name="Node">This node's ID and advertised addresses.</param>
/// <param name="Defaults">The default topic settings.</param>
/// <param name="DefaultReplicas">The default replication factor.</param>
/// <param name="PartitionsMax">The partition limit per topic.</param>
/// <param name="PartitionsTotalMax">The partition limit of the cluster.</param>
/// <param name="Random">Used only by the controller.</param>
/// <param name="Events">Records cluster events; null if the event history is disabled.</param>
internal sealed record ControllerSettings(
    NodeImage Node,
    TopicSettings Defaults,
    int DefaultPartitions,
    DefaultReplicationFactor DefaultReplicas,
    int PartitionsMax,
    int PartitionsTotalMax,
    ClusterLimits Cluster,
    Func<Guid> NewId,
    Random Random,
    EventRecorder? Events = null)
{
    /// <summary>Time between two ticks of the controller and of its Raft core.</summary>
    public static readonly TimeSpan Tick = RaftTiming.Tick;

    /// <summary>The random <see cref="ProcessId"/> that identifies this start of the node.</summary>
    public int Process { get; init; }

    /// <summary>The simulation also runs as an earlier release.</summary>
    public BrokerRelease Release { get; init; } = BrokerRelease.Current;

    /// <summary>See <see cref="Storage.DataIdentity.PeerVersionMin"/>.</summary>
    public int PeerVersionMin { get; init; }

    /// <summary>This node's values of the <see cref="AgreedSettings"/>.</summary>
    public Dictionary<string, string> Declared { get; init; } = [];

    /// <summary>See <see cref="Security.SecuritySettings.AuditTopic"/>.</summary>
    public string? AuditTopic { get; init; }

    public required TimeProvider Clock { get; init; }

    public RaftTiming Timing { get; init; } = RaftTiming.Default;

    /// <summary>False if this node's object store is a folder in its data directory.</summary>
    public bool HasSharedStore { get; init; }

    public NodeRanks Ranks { get; init; } = new(new DiskSpace());
}
