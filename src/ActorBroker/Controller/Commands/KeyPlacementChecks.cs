using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Messages;
using ActorBroker.Partitions.Keys;
using ActorBroker.Topics;
using Akka.Event;

namespace ActorBroker.Controller.Commands;

/// <summary>Command: take a leader's report. It is idempotent, and answered by <see cref="MetadataCommitted"/>.</summary>
internal sealed record ReportKeyPlacement(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Report")] KeyPlacementChecked Report) : IControllerCommand;

/// <summary>Turns the reports of a topic's partitions into its <c>key.index.status</c>. A misplaced record makes the answers of another
/// partition wrong, so the verdict has to be the whole topic's.</summary>
/// <remarks>Owner: <see cref="MetadataLeader"/>, for one term. The leaders repeat their reports, so a successor collects them
/// again.</remarks>
internal sealed class KeyPlacementChecks(IMetadataLeader leader)
{
    private readonly Dictionary<Guid, (string Status, HashSet<int> Passed)> _checks = [];

    public void Take(ReportKeyPlacement command, CommandSender sender)
    {
        if (leader.ProposedState.Image.Topic(command.Report.TopicId) is { } topic && Decide(topic, command.Report) is { } configs)
        {
            leader.Propose([new TopicConfigured(topic.Name, configs.ToDictionary())], isCommitted =>
            {
                if (isCommitted && KeySettings.ProblemIn(topic.Name, KeySettings.StatusIn(configs)) is { } problem)
                {
                    leader.Log.Warning("Reads by key and conditional appends are refused: {0}", problem);
                }
            });
        }

        leader.Reply(sender, new MetadataCommitted(command.Id, leader.ProposedState.ProducerIdsEnd));
    }

    /// <returns>The topic's new settings; null if they stay.</returns>
    private ImmutableDictionary<string, string>? Decide(TopicImage topic, KeyPlacementChecked report)
    {
        var (configs, partitioner) = (topic.Configs, KeySettings.PartitionerIn(topic.Configs));
        if (!KeySettings.IsIndexedIn(configs) || report.Status != KeySettings.StatusIn(configs)
            || (report.Partitioner.Length > 0 && report.Partitioner != partitioner))
        {
            return null;
        }

        // With key.partitioner=auto, the existing records choose.
        if (partitioner is null && (report.NotMurmur2 >= 0) != (report.NotCrc32 >= 0))
        {
            partitioner = report.NotMurmur2 >= 0 ? KeyNames.Crc32Partitioner : KeyNames.Murmur2Partitioner;
            configs = configs.SetItem(KeyNames.Partitioner, partitioner);
        }

        if ((partitioner == KeyNames.Crc32Partitioner ? report.NotCrc32 : report.NotMurmur2) is >= 0 and var offset)
        {
            _checks.Remove(topic.Id);
            var place = $"offset {offset} of {new TopicPartition(topic.Name, report.Partition)}";
            return configs.SetItem(KeyNames.Status, KeyNames.MisplacedPrefix + (partitioner is null
                ? $"{place} is not where murmur2 puts its key, and offset {report.NotCrc32} not where crc32 does"
                : $"{place} is not where {KeyNames.Partitioner}={partitioner} puts its key"));
        }

        configs = report.Status.Length > 0 && HaveAllPassed(topic, report) ? configs.Remove(KeyNames.Status) : configs;
        return ReferenceEquals(configs, topic.Configs) ? null : configs;
    }

    private bool HaveAllPassed(TopicImage topic, KeyPlacementChecked report)
    {
        if (!_checks.TryGetValue(topic.Id, out var check) || check.Status != report.Status)
        {
            ForgetEndedChecks();
            _checks[topic.Id] = check = (report.Status, []);
        }

        check.Passed.Add(report.Partition);
        return check.Passed.Count == topic.Partitions.Length && _checks.Remove(topic.Id);
    }

    private void ForgetEndedChecks()
    {
        foreach (var (id, check) in _checks)
        {
            if (leader.ProposedState.Image.Topic(id) is not { } topic || KeySettings.StatusIn(topic.Configs) != check.Status)
            {
                _checks.Remove(id);
            }
        }
    }
}
