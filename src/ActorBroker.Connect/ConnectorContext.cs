using ActorBroker.Client;

namespace ActorBroker.Connect;

/// <summary>The arguments of a connector's constructor.</summary>
/// <param name="Lineage">An ID that changes when the connector's offsets are reset.</param>
/// <param name="Client">Client of the cluster. The framework, not the connector, produces and consumes the records.</param>
public sealed record ConnectorContext(string Name, string Lineage, ConnectorSettings Settings, BrokerClient Client, TimeProvider Clock)
{
    /// <summary>The ID of the connector's stored offsets, which changes when they are reset.</summary>
    internal string OffsetsId => Lineage;
}
