using System.ComponentModel;
using Akka.Configuration;

namespace ActorBroker.Messages.Door;

/// <summary>The earlier name of <see cref="BrokerGateway"/>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class BrokerDoor
{
    /// <inheritdoc cref="BrokerGateway.Path"/>
    public const string Path = BrokerGateway.Path;

    /// <inheritdoc cref="BrokerGateway.Config"/>
    public static Config Config => BrokerGateway.Config;
}
