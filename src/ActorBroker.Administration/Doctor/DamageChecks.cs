using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of damaged data on one node. Pure.</summary>
internal static class DamageChecks
{
    public static IEnumerable<Finding> Of(NodeId node, NodeFigures metrics)
    {
        foreach (var topic in metrics.Topics)
        {
            foreach (var replica in topic.Replicas.Where(each => each.DamagedRanges > 0))
            {
                var more = replica.DamagedRanges > 1 ? $" (and {MessageFormat.Count(replica.DamagedRanges - 1, "other range")})" : "";
                yield return new(
                    Problem, "damage", topic.Name, $"{topic.Name}-{replica.Partition} is damaged on node {node}, {replica.Damage}{more}",
                    "start any replica that is down, and retry the repair; if no good copy exists, add --accept-loss",
                    "topics", "repair", topic.Name, "--partition", $"{replica.Partition}");
            }
        }

        if (metrics.DamageRepaired > 0)
        {
            yield return new(
                Warning, "damage-repaired", $"{node}",
                $"node {node} has repaired {MessageFormat.Count(metrics.DamageRepaired, "damaged range")} since it started",
                "its disk or memory may be failing: check them, and look for more damage", "cluster", "scrub", "--wait");
        }
    }
}
