using ActorBroker.Client.Wire;

namespace ActorBroker.Cli.Bench;

/// <summary>A broker is unreachable, or the connection closed before the response arrived. The request may have been executed.</summary>
internal sealed class ConnectionException(BrokerAddress broker, string reason, Exception? cause = null)
    : CliException($"broker {broker}: {reason}", cause)
{
    public BrokerAddress Broker { get; } = broker;

    public string Reason { get; } = reason;
}
