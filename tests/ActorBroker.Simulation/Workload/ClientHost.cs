using ActorBroker.Client;
using ActorBroker.Client.Wire;
using ActorBroker.Simulation.Network;
using ActorBroker.Simulation.World;
using Akka.Configuration;

namespace ActorBroker.Simulation.Workload;

/// <summary>A machine that runs clients.</summary>
internal static class ClientHost
{
    /// <param name="number">Keeps its name and its IDs apart from those of the other machines.</param>
    /// <param name="settings">Overrides of the client's defaults.</param>
    public static (Host Host, BrokerClient Client) Start(
        VirtualWorld world, VirtualNetwork network, IEnumerable<Node> nodes, short number = 0, Config? settings = null)
    {
        var contacts = string.Join(", ", nodes.Select(node => $"\"{node.Host}:{Node.Port}\""));
        var config = ConfigurationFactory.ParseString($"actorbroker.client {{ contact-points = [{contacts}] }}")
            .WithFallback(settings ?? Config.Empty).WithFallback(BrokerClient.DefaultConfig());
        var (host, ids) = (network.Add(number == 0 ? "clients" : $"clients-{number}"), 0);
        host.Machine = Machine.Start(world, host.Name, host.Name, config, "local", machine =>
            [new ClientSetup(new HostNetwork(network, host), machine.Clock) { NewId = () => new Guid(++ids, number, 0, new byte[8]) }]);
        return (host, BrokerClient.Get(host.Machine.System));
    }
}
