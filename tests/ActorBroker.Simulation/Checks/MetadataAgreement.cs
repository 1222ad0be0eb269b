using ActorBroker.Cluster;
using ActorBroker.Simulation.Workload;

namespace ActorBroker.Simulation.Checks;

/// <summary>Checks that nodes which have applied the metadata log up to the same record have the same nodes and topics. That holds
/// beyond the fault budget too, because a rollback changes the epoch.</summary>
internal static class MetadataAgreement
{
    public static IEnumerable<Symptom> Violations(IEnumerable<Node> nodes) =>
        from node in nodes
        let history = node.Metadata.History
        where history is not null
        group (node.Id, Facts: FactsOf(history.State.Image)) by (history.End.ClusterId, history.End.Version, history.End.Epoch) into peers
        let first = peers.First()
        from other in peers
        from fact in other.Facts.Except(first.Facts).Concat(first.Facts.Except(other.Facts)).Take(1)
        select new Symptom(
            SymptomKind.Divergence, "", $"nodes {first.Id} and {other.Id} disagree at metadata offset {peers.Key.Version} about: {fact}");

    private static string[] FactsOf(ClusterImage image) =>
    [
        .. image.Nodes.Values.Select(node => $"node {node.Id} is {node.Status}"),
        .. image.Topics.Values.SelectMany(topic => topic.Configs, (topic, each) => $"{topic.Name} has {each.Key}={each.Value}"),
        .. image.Topics.Values.SelectMany(
            topic => topic.Partitions,
            (topic, each) => $"{topic.Name}-{each.Number} of {topic.Id} is on {string.Join(',', each.Replicas)}"),
    ];
}
