using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Running;

/// <summary>The services that all connectors of a worker share.</summary>
internal sealed record WorkerContext(BrokerClient Client, ConnectorCatalog Catalog, ConnectOptions Options, ConnectorMeter Meter);

/// <summary>Command: end the work, then stop.</summary>
internal sealed record Stop
{
    /// <summary>Work that takes longer to stop is abandoned; its successor fences it.</summary>
    public static readonly TimeSpan TimeLimit = TimeSpan.FromSeconds(5);
}

/// <summary>Event: a connector was started.</summary>
internal sealed record RunStarted(Task Run);

/// <summary>Event: a batch is stored, or there was nothing to store.</summary>
internal sealed record Progressed(StoredState State, int Records, int DeadLetters);

/// <summary>Event: a run has failed.</summary>
internal sealed record RunFailed(string Reason);
