using ActorBroker.Client;

namespace ActorBroker.Connect;

/// <summary>What a connector is made with.</summary>
/// <param name="Lineage">Stays while its positions do: another one after they were reset.</param>
/// <param name="Client">Of the cluster that it works for. Records go by the frame, not by this.</param>
public sealed record ConnectorContext(string Name, string Lineage, ConnectorSettings Settings, BrokerClient Client, TimeProvider Clock);
