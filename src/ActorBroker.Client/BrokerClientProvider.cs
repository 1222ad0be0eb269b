using Akka.Actor;

namespace ActorBroker.Client;

/// <summary>The Akka extension ID. List it in <c>akka.extensions</c> to create the client when the system starts.</summary>
public sealed class BrokerClientProvider : ExtensionIdProvider<BrokerClient>
{
    public static readonly BrokerClientProvider Instance = new();

    public override BrokerClient CreateExtension(ExtendedActorSystem system) => new(system);
}
