using ActorBroker.Client.Wire;

namespace ActorBroker.Hosting;

/// <summary>TCP with a placeholder address for the embedded node, because services are created before its port is known. Connecting to the
/// placeholder waits until the node is ready.</summary>
internal sealed class HostedNodeNetwork(HostedNode node) : IBrokerNetwork
{
    public const string ContactPoint = "node-of-this-host:9092";

    private static readonly BrokerAddress Name = BrokerAddress.Parse(ContactPoint)!;
    private readonly IBrokerNetwork _tcp = new ClientSetup().Network;

    public async Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken)
    {
        if (address == Name)
        {
            var serving = await node.Serving.WaitAsync(cancellationToken).ConfigureAwait(false);
            address = BrokerAddress.Parse(serving.Bootstrap)!;
        }

        return await _tcp.ConnectAsync(address, cancellationToken).ConfigureAwait(false);
    }
}
