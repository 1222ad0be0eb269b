using Akka.Actor;

namespace ActorBroker.Client.Wire;

/// <summary>Client dependencies supplied through the actor system's setup.</summary>
public sealed class ClientSetup : Akka.Actor.Setup.Setup
{
    public ClientSetup()
        : this(network: null)
    {
    }

    internal ClientSetup(IBrokerNetwork? network, TimeProvider? clock = null) =>
        (Network, Clock) = (network ?? SocketNetwork.Instance, clock ?? TimeProvider.System);

    internal IBrokerNetwork Network { get; }

    internal TimeProvider Clock { get; }

    /// <summary>TLS and authentication settings; null uses the configuration (<c>actorbroker.client.security</c>).</summary>
    public ClientSecurity? Security { get; init; }

    internal static ClientSetup Of(ActorSystem system) => system.Settings.Setup.Get<ClientSetup>().GetOrElse(new ClientSetup());

    /// <summary>Returns a copy whose network also accepts Akka addresses as contact points.</summary>
    internal ClientSetup WithAkkaContactPoints(ActorSystem system) =>
        new(new AkkaContactNetwork(system, Network), Clock) { Security = Security, RouteTo = RouteTo, NewId = NewId };

    /// <summary>For tests: replaces the <see cref="BrokerRoute"/> of each address.</summary>
    internal Func<ActorSystem, string, IBrokerRoute>? RouteTo { get; init; }

    /// <summary>Generates globally unique IDs.</summary>
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;
}
