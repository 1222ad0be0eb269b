using Akka.Actor;

namespace ActorBroker.Gateway;

/// <summary>Answers <see cref="KafkaAddressLookup"/>, for clients whose contact points are Akka addresses.</summary>
internal sealed class KafkaAddressActor : ReceiveActor
{
    /// <param name="advertised"><c>host:port</c> of the node's first Kafka listener.</param>
    public KafkaAddressActor(string advertised) =>
        Receive<string>(request => request == KafkaAddressLookup.Name, _ => Sender.Tell(advertised));
}
