using System.Globalization;
using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Messages;
using ActorBroker.Messages.Delivery;
using static ActorBroker.Administration.Doctor.Severity;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of topics. Each reports one finding per topic, however many partitions are affected. Pure.</summary>
internal static class TopicChecks
{
    private const string MinInSync = "min.insync.replicas";

    /// <param name="configs">The settings by topic, as far as they could be read.</param>
    public static IEnumerable<Finding> Of(ClusterSample sample, IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs)
    {
        var state = sample.State;
        if (state.Cluster.Controller == NodeId.None)
        {
            // Nothing can be changed without a metadata leader, and the partition leaders are only the last known ones.
            var absent = sample.Absent.ToHashSet();
            foreach (var finding in state.Topics.SelectMany(
                topic => OfOffline(sample, topic, partition => partition.Leader == NodeId.None || HasNoMajority(partition, absent))))
            {
                yield return finding;
            }

            yield break;
        }

        var names = state.Topics.Select(topic => topic.Name).ToHashSet();
        var moving = state.Reassignments.Select(move => move.Partition.Topic).ToHashSet();
        foreach (var topic in state.Topics)
        {
            var minInSync = int.TryParse(Setting(topic, MinInSync), CultureInfo.InvariantCulture, out var number) ? number : 1;
            foreach (var finding in OfAvailability(sample, topic, minInSync, moving.Contains(topic.Name))
                .Concat(OfSettings(state, topic, minInSync)))
            {
                yield return finding;
            }

            if (Setting(topic, KeyNames.Status) is { } status && status.StartsWith(KeyNames.MisplacedPrefix, StringComparison.Ordinal))
            {
                yield return new(
                    TopicDefinitions.MisplacedKeys, topic.Name,
                    $"reads by key and conditional appends are refused, because {status[KeyNames.MisplacedPrefix.Length..]}",
                    $"turn the index off with this command. Then run `actorbroker topics alter {topic.Name} "
                        + $"--config {KeyNames.Index}=true --config {KeyNames.Interrupted}=false`, which finds the right partitioner; "
                        + "if none fits, copy the topic",
                    "topics", "alter", topic.Name, "--config", $"{KeyNames.Index}=false");
            }

            if (Setting(topic, DeliverySettingNames.RetryDelays) is { Length: > 0 } && RetryTopics.GroupOf(topic.Name) is { } group
                && RetryTopics.DeadLettersOf(group) is var deadLetters && !names.Contains(deadLetters))
            {
                yield return new(
                    ConsumerDefinitions.NoDeadLetterTopic, topic.Name, $"{deadLetters} is missing, so group {group} cannot retry records",
                    $"if it was deleted by mistake, `actorbroker trash restore {deadLetters}` brings its records back; "
                        + "otherwise create it",
                    "topics", "create", deadLetters, "--config", "retention.ms=-1");
            }
        }

        if (state.PartitionsShortOfNodes.Count() is > 0 and var lacking)
        {
            yield return TopicDefinitions.TooFewNodes.FindingOf(
                "", $"{MessageFormat.Count(lacking, "partition")} cannot reach the replication factor with the available nodes",
                "cluster", "describe");
        }

        string? Setting(TopicDescription topic, string name) =>
            configs.GetValueOrDefault(topic.Name)?.FirstOrDefault(entry => entry.Name == name)?.Value;
    }

    private static bool HasNoMajority(PartitionDescription partition, HashSet<NodeId> absent) =>
        2 * partition.Replicas.Count(absent.Contains) >= partition.Replicas.Length;

    private static IEnumerable<Finding> OfOffline(ClusterSample sample, TopicDescription topic, Func<PartitionDescription, bool> isOffline)
    {
        var offline = topic.Partitions.Where(isOffline).ToArray();
        if (offline.Length > 0 && sample.State.LostTopics[topic.Name].ToArray() is [_, ..] nodesWithLostData)
        {
            yield return TopicDefinitions.RecordsLost.FindingOf(
                topic.Name,
                $"{PartOf(topic, offline.Length)} may have lost committed records with the data of "
                    + $"{MessageFormat.Nodes(nodesWithLostData)}, and "
                    + "is offline",
                "topics", "elect", topic.Name, "--accept-loss");
        }
        else if (offline.Length > 0)
        {
            var down = sample.Absent.Where(node => offline.Any(partition => partition.Replicas.Contains(node))).ToArray();
            yield return new(
                TopicDefinitions.Offline, topic.Name, $"no leader for {PartOf(topic, offline.Length)}",
                down.Length > 0
                    ? $"start {MessageFormat.Nodes(down)}; the replicas are shown by"
                    : "their nodes are online. If a replica is damaged, run `actorbroker topics repair TOPIC`, which combines what all "
                        + "replicas have. The last resort is `actorbroker topics elect TOPIC --accept-loss`, which keeps only one replica; "
                        + "first inspect them",
                down.Length > 0 ? ["topics", "describe", topic.Name] : ["cluster", "describe"]);
        }
    }

    private static IEnumerable<Finding> OfAvailability(ClusterSample sample, TopicDescription topic, int minInSync, bool isReassigning)
    {
        foreach (var finding in OfOffline(sample, topic, partition => partition.Leader == NodeId.None)) yield return finding;
        var led = topic.Partitions.Where(partition => partition.Leader != NodeId.None).ToArray();
        if (led.Count(partition => partition.InSync.Length < Math.Min(minInSync, partition.Replicas.Length)) is > 0 and var refusing)
        {
            yield return TopicDefinitions.TooFewInSync.FindingOf(
                topic.Name,
                $"{PartOf(topic, refusing)}: fewer than {minInSync} replicas are in sync, and producers with acks=all are refused",
                "topics", "alter", topic.Name, "--config", $"{MinInSync}={Math.Max(1, led.Min(each => each.InSync.Length))}");
        }
        else if (led.Count(partition => partition.InSync.Length < partition.Replicas.Length) is > 0 and var lagging)
        {
            var text = $"{PartOf(topic, lagging)}: a replica is {(isReassigning ? "being reassigned" : "offline or lagging")}";
            var finding = TopicDefinitions.UnderReplicated.FindingOf(topic.Name, text, "topics", "describe", topic.Name);
            yield return finding with { Severity = isReassigning ? Advice : Warning };
        }

        if (!isReassigning && led.Count(partition => partition.Replicas is [var first, ..] && first != partition.Leader
            && partition.InSync.Contains(first) && CouldLead(first)) is > 0 and var other)
        {
            yield return TopicDefinitions.LeaderNotPreferred.FindingOf(
                topic.Name, $"{PartOf(topic, other)}: not led by the preferred node, so that the load is uneven",
                "topics", "elect", topic.Name);
        }

        // Being in the ISR is not enough: a node that has just failed is still listed there, and a node of a lower rank transfers its
        // leaderships on purpose.
        bool CouldLead(NodeId node) => !sample.Absent.Contains(node) && !sample.State.Draining.Contains(node)
            && sample.Metrics.GetValueOrDefault(node) is not ({ Disk.IsFull: true } or { SlowDisk: not null });
    }

    private static string PartOf(TopicDescription topic, int count) =>
        count == topic.Partitions.Length ? topic.Name : $"{count} of {topic.Partitions.Length} partitions of {topic.Name}";

    private static IEnumerable<Finding> OfSettings(ClusterState state, TopicDescription topic, int minInSync)
    {
        var replicas = topic.Partitions.Select(partition => partition.Replicas.Length).DefaultIfEmpty(minInSync).Min();
        string[] lower =
            ["topics", "alter", topic.Name, "--config", $"{MinInSync}={Math.Max(1, Math.Min(replicas - 1, (replicas / 2) + 1))}"];
        if (minInSync > replicas)
        {
            yield return TopicDefinitions.MinInSyncUnreachable.FindingOf(
                topic.Name,
                $"{topic.Name} has {MessageFormat.Count(replicas, "replica")} and {MinInSync}={minInSync}: writes get fewer copies than "
                    + "configured",
                lower);
        }
        else if (minInSync == replicas && replicas >= 3)
        {
            yield return TopicDefinitions.MinInSyncAll.FindingOf(
                topic.Name,
                $"{topic.Name} needs all {replicas} replicas for a write with acks=all: each restart of a node stops producers", lower);
        }

        if (replicas < 3 && !topic.IsInternal && state.UsableNodes.Count() >= 3)
        {
            yield return TopicDefinitions.FewReplicas.FindingOf(
                topic.Name, $"{topic.Name} has {MessageFormat.Count(replicas, "replica")}: it does not survive the loss of a node",
                "topics", "alter", topic.Name, "--replication-factor", "3", "--wait");
        }
    }
}
