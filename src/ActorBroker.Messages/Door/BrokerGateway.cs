using Akka.Configuration;

namespace ActorBroker.Messages.Door;

/// <summary>The Akka gateway, through which a remote actor system produces and reads records with this namespace's messages.</summary>
public static class BrokerGateway
{
    /// <summary>The gateway's path on any node, as in <c>akka.tcp://ActorBroker@host:port/user/broker/door</c>.</summary>
    public const string Path = "/user/broker/door";

    /// <summary>Serializer configuration that the sending actor system must include.</summary>
    public static Config Config { get; } = ConfigurationFactory.ParseString("""
        akka.remote.dot-netty.tcp.maximum-frame-size = 8m    # as nodes have it: Akka drops a larger message, with a line in its log
        akka.actor {
          serializers.actorbroker-gateway = "ActorBroker.Messages.Door.GatewaySerializer, ActorBroker.Messages"
          serialization-bindings { "ActorBroker.Messages.Door.IGatewayMessage, ActorBroker.Messages" = actorbroker-gateway }
          serialization-identifiers { "ActorBroker.Messages.Door.GatewaySerializer, ActorBroker.Messages" = 4712 }
        }
        """);
}
