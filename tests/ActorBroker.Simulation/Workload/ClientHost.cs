using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using Akka.Configuration;

namespace ActorBroker.Simulation.Workload;

/// <summary>The machine that runs all clients.</summary>
internal static class ClientHost
{
    public static (Host Host, BrokerClient Client) Start(VirtualWorld world, VirtualNetwork network, IEnumerable<Node> nodes)
    {
        var contacts = string.Join(", ", nodes.Select(node => $"\"{node.Host}:{Node.Port}\""));
        var config = ConfigurationFactory.ParseString($"actorbroker.client {{ contact-points = [{contacts}] }}")
            .WithFallback(BrokerClient.DefaultConfig());
        var (host, ids) = (network.Add("clients"), 0);
        host.Machine = Machine.Start(world, host.Name, host.Name, config, "local", machine =>
            [new ClientSetup(new HostNetwork(network, host), machine.Clock) { NewId = () => new Guid(++ids, 0, 0, new byte[8]) }]);
        return (host, BrokerClient.Get(host.Machine.System));
    }
}
