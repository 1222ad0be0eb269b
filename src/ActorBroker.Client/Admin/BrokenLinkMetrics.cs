using ActorBroker.Messages;

namespace ActorBroker.Client;

/// <summary>A port of a running node that another node cannot reach.</summary>
internal sealed class BrokenLinkMetrics
{
    /// <summary>The node that is out of reach.</summary>
    public NodeId Node { get; init; }

    /// <summary>True for the Akka port, which carries cluster membership; false for the Kafka port, which carries replication.</summary>
    public bool IsAkkaPort { get; init; }

    /// <summary>The host and port.</summary>
    public string Address { get; init; } = "";

    /// <summary>The node that carries the traffic for the Kafka port meanwhile; null if none does.</summary>
    public NodeId? Relay { get; init; }
}
