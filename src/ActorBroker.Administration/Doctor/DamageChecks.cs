using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Messages;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of damaged data on one node. Pure.</summary>
internal static class DamageChecks
{
    public static IEnumerable<Finding> Of(ClusterSample sample, NodeId node)
    {
        var metrics = sample.Metrics[node];

        // The node counts a lost tail as a damaged range too, but that is reported with the alarms.
        var lostTails = metrics.Alarms.Where(alarm => alarm.Kind == AlarmKinds.LostTail)
            .Select(alarm => (alarm.Topic, alarm.PartitionIndex)).ToHashSet();
        foreach (var topic in metrics.Topics)
        {
            foreach (var replica in topic.Replicas)
            {
                var ranges = replica.DamagedRanges - (lostTails.Contains((topic.Name, replica.Partition)) ? 1 : 0);
                if (ranges <= 0) continue;

                var (from, end) = replica.Damaged;
                var more = ranges > 1 ? $" (and {MessageFormat.Count(ranges - 1, "other range")})" : "";
                yield return new(
                    StorageDefinitions.Damage, topic.Name,
                    $"{topic.Name}-{replica.Partition} is damaged on node {node}, {replica.Damage}{more}",
                    $"{RepairAdvice(sample, topic.Name, replica.Partition)}; if no good copy exists, add --accept-loss",
                    "topics", "repair", topic.Name, "--partition", $"{replica.Partition}")
                {
                    Ranges = [new(topic.Name, replica.Partition, from, end < 0 ? null : end)],
                };
            }
        }

        if (metrics.DamageRepaired > metrics.RepairedBeforeCleanScrub)
        {
            yield return StorageDefinitions.DamageRepaired.FindingOf(
                $"{node}", $"node {node} has repaired {MessageFormat.Count(metrics.DamageRepaired, "damaged range")} since it started",
                "cluster", "scrub", "--wait");
        }
    }

    /// <summary>Asks to start a node only if it is down, and has a replica that may hold a copy.</summary>
    private static string RepairAdvice(ClusterSample sample, string topic, int partition)
    {
        NodeId[] down =
        [
            .. sample.State.Topics.Where(each => each.Name == topic).SelectMany(each => each.Partitions)
                .Where(each => each.Number == partition).SelectMany(each => each.Replicas).Where(node => !sample.Metrics.ContainsKey(node)),
        ];
        return down is [] ? "retry the repair" : $"start {MessageFormat.Nodes(down)}, and retry the repair once the partition is in sync";
    }
}
