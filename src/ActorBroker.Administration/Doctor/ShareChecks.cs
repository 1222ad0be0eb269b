using System.Globalization;
using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Administration.Doctor;

/// <summary>The checks of share groups. <see cref="GroupChecks"/> covers their lag and their dead letters.</summary>
internal sealed class ShareChecks(BrokerAdmin admin, ClusterSample sample, CancellationToken ct)
{
    private const int GroupsAtOnce = 16;

    public async Task<IEnumerable<Finding>> FindAsync()
    {
        List<Finding> findings = [];
        foreach (var chunk in sample.Groups.Where(group => group.Type == ShareGroupAdmin.ProtocolType).Chunk(GroupsAtOnce))
        {
            findings.AddRange((await Task.WhenAll(chunk.Select(group => FindAsync(group.GroupId)))).SelectMany(each => each));
        }

        return findings;
    }

    private async Task<IEnumerable<Finding>> FindAsync(string group)
    {
        var settings = (await admin.DescribeGroupConfigsAsync(group, ct: ct)).ToDictionary(each => each.Name, each => each.Value);
        List<Finding?> findings = [await OfDeadLettersAsync(group, settings.GetValueOrDefault(ShareSettingNames.DeadLetterTopic))];
        if (!int.TryParse(settings.GetValueOrDefault(ShareSettingNames.LocksMax), CultureInfo.InvariantCulture, out var window))
        {
            return findings.OfType<Finding>();
        }

        // As a share group's committed offset, a node reports the start offset plus the number of finished records after it. The committed
        // offset minus the start offset therefore counts the finished records that follow an unfinished one. They still use up the lock
        // window: the range of offsets, from the start offset on, that may be in flight.
        var offsets = await admin.ShareGroupOffsetsAsync(group, ct: ct);
        foreach (var progress in sample.CommittedOffsets.Where(each => each.GroupId == group))
        {
            if (offsets.TryGetValue(progress.Partition, out var at) && progress.Offset - at.Start.Value >= window * 0.9)
            {
                findings.Add(new(
                    ConsumerDefinitions.ShareWindowFull, group,
                    $"share group {group} waits for {progress.Partition}@{at.Start}: its lock window of {window} is nearly used up",
                    $"finish that record, or raise {ShareSettingNames.LocksMax}; the history is shown by", "why", "group", group));
            }
        }

        return findings.OfType<Finding>();
    }

    private async Task<Finding?> OfDeadLettersAsync(string group, string? topic)
    {
        const string Accepts = $"{ShareSettingNames.AcceptsDeadLetters}=true";
        if (topic is null || !sample.State.Topics.Any(each => each.Name == topic))
        {
            return null;    // the broker creates it for the first dead letter
        }

        string[] settings = [.. (await admin.DescribeConfigsAsync(topic, ct: ct)).Select(setting => $"{setting.Name}={setting.Value}")];
        var (problem, fix) = !settings.Contains(Accepts, StringComparer.OrdinalIgnoreCase) ? ("does not accept dead letters", Accepts)
            : settings.Any(IsCompaction) ? ("is compacted", "cleanup.policy=delete")
            : default;
        return problem is null ? null : ConsumerDefinitions.ShareDeadLetterTopic.FindingOf(
            group, $"{topic} {problem}: failed records of share group {group} wait for it, and fill the lock window",
            "topics", "alter", topic, "--config", fix);

        static bool IsCompaction(string setting) =>
            setting.StartsWith("cleanup.policy=", StringComparison.Ordinal) && setting.Contains("compact", StringComparison.Ordinal);
    }
}
