using System.Collections.Concurrent;
using Akka.Actor;

namespace ActorBroker.Client.Wire;

/// <summary>A network on which a contact point may be a node's Akka address. The client asks that node for its Kafka address;
/// records never travel by Akka.Remote.</summary>
/// <remarks>Safe from any thread.</remarks>
internal sealed class AkkaContactNetwork(ActorSystem system, IBrokerNetwork network) : IBrokerNetwork
{
    private readonly ConcurrentDictionary<BrokerAddress, BrokerAddress> _resolved = [];

    /// <returns>The Kafka address of the node at an Akka address; any other address as it is.</returns>
    /// <exception cref="ConnectionLostException">The node did not answer before the token was cancelled.</exception>
    public async Task<BrokerAddress> ResolveAsync(BrokerAddress address, CancellationToken cancellationToken)
    {
        if (!address.IsAkkaAddress)
        {
            return address;
        }

        return _resolved.TryGetValue(address, out var known)
            ? known
            : _resolved[address] = await AskAsync(address, cancellationToken).ConfigureAwait(false);
    }

    public async Task<IBrokerSocket> ConnectAsync(BrokerAddress address, CancellationToken cancellationToken)
    {
        try
        {
            return await network.ConnectAsync(address, cancellationToken).ConfigureAwait(false);
        }
        catch
        {
            // The node may come back on another Kafka port.
            foreach (var stale in _resolved.Where(each => each.Value == address))
            {
                _resolved.TryRemove(stale);
            }

            throw;
        }
    }

    private async Task<BrokerAddress> AskAsync(BrokerAddress node, CancellationToken cancellationToken)
    {
        try
        {
            var response = await system.ActorSelection($"{node}/user/{KafkaAddressLookup.Name}")
                .Ask<string>(KafkaAddressLookup.Name, Timeout.InfiniteTimeSpan, cancellationToken).ConfigureAwait(false);
            return BrokerAddress.Parse(response) ?? throw new IOException($"it names \"{response}\" as its Kafka address");
        }
        catch (OperationCanceledException cause)
        {
            throw new ConnectionLostException(
                "no node answers at this Akka address: check system name (ActorBroker), host and port, or use the node's Kafka address",
                cause: cause);
        }
    }
}
