using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Lineage;

/// <summary>What the cluster has reported for a <see cref="LineageMap"/>.</summary>
/// <param name="Topics">Their names.</param>
/// <param name="Reports">The clients of each node that has reported them.</param>
internal sealed record LineageFacts(IReadOnlySet<string> Topics, IReadOnlyDictionary<NodeId, ClientsData> Reports)
{
    public IReadOnlyList<GroupFacts> Groups { get; init; } = [];

    public IReadOnlyList<ConnectorFacts> Connectors { get; init; } = [];

    public IReadOnlyList<RegisteredVersion> Versions { get; init; } = [];

    /// <summary>They name no topic, group or connector, because the console shows them to every user.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];
}

/// <param name="State">Null if unknown.</param>
/// <param name="Lags">The topics that the group subscribes to or has offsets in. A lag is null if unknown.</param>
internal sealed record GroupFacts(string Id, bool IsShare, string? State, IReadOnlyDictionary<string, long?> Lags)
{
    /// <summary>By topic; see <see cref="PartitionProgress.Unread"/>.</summary>
    public IReadOnlyDictionary<string, long?> Unread { get; init; } = new Dictionary<string, long?>();

    /// <summary>Each current member's client ID, with each of its topics.</summary>
    public IReadOnlyList<(string ClientId, string Topic)> Members { get; init; } = [];

    /// <summary>Where a share group's rejected records go.</summary>
    public string? DeadLetterTopic { get; init; }

    /// <summary>Null unless the group belongs to a topology whose reports could be read.</summary>
    public TopologyFacts? Topology { get; init; }
}

/// <summary>The topics that a topology reads and writes, each with its rate.</summary>
internal sealed record TopologyFacts(IReadOnlyDictionary<string, double> Reads, IReadOnlyDictionary<string, double> Writes);

/// <param name="Workers">The group of workers that runs it.</param>
/// <param name="Lag">In records; null if unknown or in another unit.</param>
internal sealed record ConnectorFacts(string Workers, string Name, string Kind, string State, long? Lag)
{
    public const string LinkKind = "link";

    public string? Error { get; init; }

    public string? Alarm { get; init; }

    /// <summary>The topic that a source's settings name. The nodes see no write of one that is paused, failing or without input.</summary>
    public string? Writes { get; init; }

    /// <summary>The topics of a sink or a table.</summary>
    public IReadOnlyList<string> Reads { get; init; } = [];

    /// <summary>The topics that a link copies, each with its lag if that is known.</summary>
    public IReadOnlyDictionary<string, long?> Copies { get; init; } = new Dictionary<string, long?>();

    /// <summary>Where <see cref="Copies"/> was read from; null for other connectors.</summary>
    public string? ProgressTopic { get; init; }
}

/// <summary>An item of the schema registry's <c>GET /schemas</c>.</summary>
internal sealed record RegisteredVersion(string Subject, int Version, int Id, Guid? Guid = null, bool Deleted = false);
