using ActorBroker.Messages;

namespace ActorBroker.Simulation.Workload;

/// <summary>Once the faults are over, every node's metadata names the actual Raft leader of every partition, and a full ISR.</summary>
internal static class LeaderInvariant
{
    public static IEnumerable<string> Violations(IReadOnlyList<Node> nodes) => ViolationsByTopic(nodes).Select(each => each.Text);

    /// <returns>The topic is empty for a violation by a whole node.</returns>
    public static IEnumerable<(string Topic, string Text)> ViolationsByTopic(IReadOnlyList<Node> nodes)
    {
        foreach (var node in nodes)
        {
            var image = node.Metadata.Current;
            if (image.Version == 0 || (image.Topics.IsEmpty && nodes.Any(other => !other.Metadata.Current.Topics.IsEmpty)))
            {
                yield return ("", $"node {node.Id} has no metadata");
            }

            foreach (var (topic, partition) in image.Topics.Values.SelectMany(topic => topic.Partitions, ValueTuple.Create))
            {
                var (name, leader) = (new TopicPartition(topic.Name, partition.Number), image.LeaderOf(partition));
                var problem = leader == NodeId.None ? "no leader"
                    : nodes[leader.Value - 1].Directory.FindAnyLeader(name)?.Epoch != partition.Epoch ? $"the stale leader {leader}"
                    : partition.OutOfSync is not null ? "an incomplete ISR"
                    : null;
                if (problem is not null)
                {
                    yield return (topic.Name, $"{name} has {problem} in the metadata of node {node.Id}");
                }
            }
        }
    }
}
