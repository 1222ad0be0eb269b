using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Administration.Doctor;

/// <summary>Checks the connectors of all worker groups, including those that write topics to Iceberg tables.</summary>
internal static class ConnectorChecks
{
    /// <summary>The prefix of the IDs of all connector checks.</summary>
    public const string Prefix = "connector-";

    /// <param name="client">Called only if the cluster has connectors, because starting a client takes a moment.</param>
    public static async Task<IEnumerable<Finding>> FindAsync(
        Func<Task<BrokerClient>> client, ClusterSample sample, TimeProvider clock, CancellationToken ct)
    {
        List<Finding> findings = [];
        foreach (var group in ConnectorReports.WorkerGroups(sample.State.Topics.Select(topic => topic.Name)))
        {
            var catalog = new ConnectorCatalog(await client(), group);
            if (sample.State.Offline.Any(each => each.Topic.Name == catalog.Descriptions.Name || each.Topic.Name == catalog.Statuses.Name))
            {
                throw new AdministrationException($"a topic of worker group {group} has no leader");
            }

            var (connectors, statuses) = (await catalog.ListAsync(ct: ct), await catalog.ReadStatusesAsync(ct));
            findings.AddRange(connectors.Values.OrderBy(connector => connector.Name, StringComparer.Ordinal)
                .Select(connector => Of(group, connector, ConnectorReports.CurrentStatus(connector, statuses, clock))).OfType<Finding>());
        }

        return findings;
    }

    /// <param name="status">Null if no worker has recently reported.</param>
    public static Finding? Of(string group, ConnectorDescription connector, ConnectorStatus? status)
    {
        return status switch
        {
            null when connector.Goal == ConnectorGoal.Pause => null,
            null => Report(
                "unassigned", $"has no status from the last {ConnectorReports.StatusAgeMax.TotalSeconds} s",
                "unless it has just been changed, start a worker (actorbroker.connect.enabled, or `actorbroker-node connect`)"),
            { State: ConnectorState.Failing } => Report(
                "failing", $"is failing: {status.Error?.TrimEnd('.')}", "fix the cause; it is retried automatically"),
            { Lag.Alarm: { } alarm } => Report("alarm", $"reports: {alarm.TrimEnd('.')}", "fix the cause"),
            { State: ConnectorState.Stalled, Lag.Waiting: { } waiting } => Report(
                "stalled", $"has written nothing for a minute: {waiting}", "let that finish, or end it"),
            { State: ConnectorState.Stalled } => Report(
                "stalled", "has pending input, but has written nothing for a minute", "check its source and its target"),
            _ => null,
        };

        Finding Report(string check, string text, string remedy) => new(
            Prefix + check, connector.Name, $"{connector} {text}", remedy,
            ["connect", "status", connector.Name, .. group == ConnectorCatalog.DefaultGroup ? [] : (string[])["--group", group]]);
    }
}
