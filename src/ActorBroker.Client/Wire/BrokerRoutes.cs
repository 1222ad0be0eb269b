using Akka.Actor;
using Akka.Event;

namespace ActorBroker.Client.Wire;

/// <summary>Client dependencies supplied through the actor system's setup.</summary>
/// <param name="network">The transport to brokers; null uses TCP.</param>
/// <param name="clock">The clock for record timestamps and timeouts; null uses the system clock.</param>
public sealed class ClientSetup(IBrokerNetwork? network = null, TimeProvider? clock = null) : Akka.Actor.Setup.Setup
{
    public IBrokerNetwork Network { get; } = network ?? SocketNetwork.Instance;

    public TimeProvider Clock { get; } = clock ?? TimeProvider.System;

    /// <summary>TLS and authentication settings; null uses the configuration (<c>actorbroker.client.security</c>).</summary>
    public ClientSecurity? Security { get; init; }

    internal static ClientSetup Of(ActorSystem system) => system.Settings.Setup.Get<ClientSetup>().GetOrElse(new ClientSetup());

    /// <summary>The same setup, on whose network contact points may be Akka addresses.</summary>
    internal ClientSetup WithAkkaContactPoints(ActorSystem system) =>
        new(new AkkaContactNetwork(system, Network), Clock) { Security = Security, RouteTo = RouteTo, NewId = NewId };

    /// <summary>For tests: replaces the recipient of the client's messages for an address.</summary>
    internal Func<ActorSystem, string, ICanTell>? RouteTo { get; init; }

    /// <summary>Generates globally unique IDs.</summary>
    internal Func<Guid> NewId { get; init; } = Guid.NewGuid;
}

/// <summary>The recipient of messages for one broker. An undeliverable message gets an <see cref="BrokerUnreachable"/> reply.</summary>
internal sealed class BrokerRoute(IActorRef brokers, string address) : ICanTell
{
    public void Tell(object message, IActorRef sender) => brokers.Tell(new ForBroker(address, message, sender), ActorRefs.NoSender);
}

/// <summary>To <see cref="BrokersActor"/>: a message for the broker at an address.</summary>
internal sealed record ForBroker(string Address, object Message, IActorRef Sender) : INoSerializationVerificationNeeded;

/// <summary>Reply: the message did not reach the broker, or its response was lost.</summary>
/// <param name="Reason">The failure, without the address.</param>
/// <param name="IsPermanent">See <see cref="ConnectionLostException.IsPermanent"/>.</param>
/// <remarks>There is one reply per message, so the last may arrive after the sender has stopped.</remarks>
internal sealed record BrokerUnreachable(string Address, string Reason, bool IsPermanent) : INoSerializationVerificationNeeded,
    IDeadLetterSuppression;
