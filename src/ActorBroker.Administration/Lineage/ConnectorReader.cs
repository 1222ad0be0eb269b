using ActorBroker.Client;
using ActorBroker.Client.Connectors;
using ActorBroker.Client.Links;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Administration.Lineage;

/// <summary>Reads the connectors, links and tables of the lineage map. A sink's topics follow from its settings. A source's topics are
/// those that the nodes have seen it write, and the one that it names.</summary>
internal sealed class ConnectorReader(LineageReader reader, IReadOnlyList<TopicDescription> topics)
{
    private const string Incomplete = "Some connectors, links or tables could not be read, and are missing or incomplete.";

    public async Task<IReadOnlyList<ConnectorFacts>> ReadAsync()
    {
        List<ConnectorFacts> all = [];
        foreach (var workers in ConnectorReports.WorkerGroups(topics.Select(topic => topic.Name)))
        {
            var catalog = new ConnectorCatalog(await reader.ClientAsync(), workers);
            if (await reader.TryAsync(ct => catalog.ListAsync(ct: ct), Incomplete) is not { } connectors) continue;
            var statuses = await reader.TryAsync(catalog.ReadStatusesAsync, Incomplete);
            foreach (var connector in connectors.Values.Where(each => each.Kind != "verify"))
            {
                var status = statuses is null ? null : ConnectorReports.CurrentStatus(connector, statuses, reader.Admin.Options.Clock);
                var state = (connector.Goal, status?.State) switch
                {
                    (ConnectorGoal.Run, ConnectorState.Paused) => "Disabled",    // table.enable is off
                    (_, { } reported) => reported.ToString(),
                    _ => "Unknown",
                };
                var lag = status?.Lag is { Unit: "records" } records ? records.Amount : (long?)null;
                var facts = new ConnectorFacts(workers, connector.Name, connector.Kind, state, lag)
                {
                    Error = status?.Error,
                    Alarm = status?.Lag?.Alarm,
                    Reads = ReadsOf(connector),
                    Writes = TopicWrittenBy(connector),
                };
                if (connector.Kind == ConnectorFacts.LinkKind
                    && await reader.TryAsync(ct => catalog.ReadPositionsAsync(connector, ct: ct), Incomplete) is { } progress)
                {
                    facts = facts with { Copies = CopiesOf(progress), ProgressTopic = catalog.PositionsOf(connector).Name };
                }

                // The table of a deleted topic keeps its connector.
                if (connector.Kind != TableNames.Kind || facts.Reads.Count > 0) all.Add(facts);
            }
        }

        return all;
    }

    /// <summary>The lag of each topic that a link copies. A promoted topic is not copied.</summary>
    private static Dictionary<string, long?> CopiesOf(IReadOnlyDictionary<string, string> status) => TopicProgress.ParseAll(status)
        .Where(each => each.Value.State != LinkState.Promoted)
        .ToDictionary(each => each.Key, each => KnownLagOf(each.Value));

    private static long? KnownLagOf(TopicProgress topic) => topic is { Lag: > 0 } or { State: LinkState.Following } ? topic.Lag : null;

    private static string? TopicWrittenBy(ConnectorDescription connector) =>
        connector.Kind is "files" or "http-poll" && !connector.Settings.Keys.Any(name => name.StartsWith("route", StringComparison.Ordinal))
            ? connector.Settings.GetValueOrDefault("topic")
            : null;

    private List<string> ReadsOf(ConnectorDescription connector)
    {
        if (connector.Kind == TableNames.Kind)
        {
            var name = connector.Settings.GetValueOrDefault("topic");
            return topics.Any(topic => topic.Name == name && TableNames.ConnectorOf(name, topic.Id) == connector.Name) ? [name!] : [];
        }

        return SinkPatterns.Of(connector.Kind, connector.Settings) is { } selected
            ? [.. topics.Select(topic => topic.Name).Where(selected.Includes)]
            : [];
    }
}
