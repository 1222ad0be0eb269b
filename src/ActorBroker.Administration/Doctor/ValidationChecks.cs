using ActorBroker.Administration.Doctor.Catalog;
using ActorBroker.Client;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Doctor;

/// <summary>Finds the validated topics that have recently received invalid records.</summary>
internal static class ValidationChecks
{
    /// <summary>The same as in the Prometheus alert SchemaViolations.</summary>
    private static readonly TimeSpan Recent = TimeSpan.FromMinutes(10);

    /// <param name="configs">The settings by topic, as far as they could be read.</param>
    public static async Task<IEnumerable<Finding>> FindAsync(
        BrokerAdmin admin, ClusterSample sample, IReadOnlyDictionary<string, IReadOnlyList<ConfigEntry>> configs, CancellationToken ct)
    {
        var validated = configs.Where(topic => topic.Value.Any(TurnsValidationOn)).Select(topic => topic.Key).ToHashSet();
        if (validated.Count == 0) return [];

        var nodes = sample.State.Cluster.Nodes.Select(node => node.Id).Except(sample.Absent);
        var reports = await Task.WhenAll(nodes.Select(node => admin.DescribeClientsAsync(node, ClusterSample.TimeoutOf(admin), ct)));
        return Of(reports.SelectMany(report => report?.Entries ?? []).Where(client => validated.Contains(client.Topic)));
    }

    /// <summary>The text quotes no violation, because the console shows it to users who may not read the topic.</summary>
    public static IEnumerable<Finding> Of(IEnumerable<ClientData> clients) =>
        from client in clients
        where client.Violations > 0 && client.ViolationIdleMs < Recent.TotalMilliseconds
        group client by client.Topic into topic
        let rejected = topic.Sum(client => client.Rejected)
        let stored = topic.Sum(client => client.Violations) - rejected
        select TopicDefinitions.SchemaViolations.FindingOf(
            topic.Key, $"{topic.Key} receives records that fail schema validation: {stored} stored, {rejected} rejected",
            "lineage", topic.Key);

    private static bool TurnsValidationOn(ConfigEntry setting) =>
        setting is { Name: ValidationNames.Key or ValidationNames.Value, Value: not "off" };
}
