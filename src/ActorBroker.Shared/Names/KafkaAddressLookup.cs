namespace ActorBroker;

/// <summary>How a client that knows only a node's Akka address learns its Kafka address.</summary>
/// <remarks>Request and response are strings, which every remote actor system serializes without further configuration.</remarks>
internal static class KafkaAddressLookup
{
    /// <summary>Name of the node's top-level actor, and the request that it answers with <c>host:port</c>.</summary>
    public const string Name = "kafka-address";
}
