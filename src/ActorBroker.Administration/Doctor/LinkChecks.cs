using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Messages;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of the links between nodes. Pure.</summary>
internal static class LinkChecks
{
    public static IEnumerable<Finding> Of(NodeId node, IEnumerable<BrokenLinkMetrics> links) => links.Select(link =>
    {
        var (severity, effect) = link switch
        {
            { IsAkkaPort: true } => (Severity.Warning, "other nodes pass on its membership gossip"),
            { Relay: { } relay } => (Severity.Warning, $"node {relay} relays the traffic"),
            _ => (Severity.Problem, "no node can relay the traffic, so replication and transactions between them stall"),
        };
        var (check, port) = link.IsAkkaPort ? (NodeDefinitions.AkkaLinkBroken, "Akka") : (NodeDefinitions.KafkaLinkBroken, "Kafka");
        var text = $"node {node} cannot reach the {port} port of node {link.Node} ({link.Address}): {effect}";
        return check.FindingOf($"{node}", text) with { Severity = severity };
    });
}
