using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using static ActorBroker.Administration.Doctor.Catalog.ConnectorDefinitions;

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
            null => Report(ConnectorUnassigned, $"has no status from the last {ConnectorReports.StatusAgeMax.TotalSeconds} s"),
            { State: ConnectorState.Failing } => Report(ConnectorFailing, $"is failing: {status.Error?.TrimEnd('.')}"),
            { Lag.Alarm: { } alarm } => Report(ConnectorAlarm, $"reports: {alarm.TrimEnd('.')}") with { Remedy = "fix the cause" },
            { State: ConnectorState.Stalled, Lag.Waiting: { } waiting } =>
                Report(ConnectorStalled, $"has written nothing for a minute: {waiting}") with { Remedy = "let that finish, or end it" },
            { State: ConnectorState.Stalled } => Report(ConnectorStalled, "has pending input, but has written nothing for a minute") with
            {
                Remedy = "check its source and its target",
            },
            _ => null,
        };

        Finding Report(CheckDefinition check, string text) => check.FindingOf(
            connector.Name, $"{connector} {text}",
            ["connect", "status", connector.Name, .. group == ConnectorCatalog.DefaultGroup ? [] : (string[])["--group", group]]);
    }
}
