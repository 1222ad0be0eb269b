using ActorBroker.Administration;
using ActorBroker.Client;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Cli.Commands;

/// <summary>A table whose topic is gone, also from the trash. Without a log it can neither take an erasure nor be restored.</summary>
internal sealed record OrphanedTable(string Topic, Guid TopicId, string Connector, string Group)
{
    public string DropCommand =>
        $"`{CommandLine.Name} connect delete {Connector}{(Group == ConnectorCatalog.DefaultGroup ? "" : $" --group {Group}")}`";

    /// <returns>None if the user may not read the connectors.</returns>
    public static async Task<List<OrphanedTable>> ListAsync(CommandContext context)
    {
        var ct = context.Cancellation;
        string[] names = [.. (await context.Admin.ListTopicsAsync(withInternal: true, ct: ct)).Select(topic => topic.Name)];

        // Reading the connectors starts a client, which most clusters can be spared.
        if (!names.Any(name => name.Contains($".positions.{TableNames.Kind}-", StringComparison.Ordinal))) return [];
        List<OrphanedTable> tables = [];
        try
        {
            foreach (var group in ConnectorReports.WorkerGroups(names))
            {
                var connectors = await new ConnectorCatalog(await context.ClientAsync(), group).ListAsync(ct: ct);
                tables.AddRange(connectors.Values.Select(connector => Of(connector, group)).OfType<OrphanedTable>());
            }
        }
        catch (BrokerException denied) when (denied.Error == SessionError.NotAllowed)
        {
            return [];
        }

        var present = (await context.Admin.ListTopicsWithHiddenAsync(ct)).Select(topic => topic.Id).ToHashSet();
        return tables.FindAll(table => !present.Contains(table.TopicId));
    }

    private static OrphanedTable? Of(ConnectorDescription connector, string group) =>
        connector is { Kind: TableNames.Kind, Goal: not ConnectorGoal.Delete }
        && connector.Settings.TryGetValue(TableNames.TopicSetting, out var topic)
        && Guid.TryParse(connector.Settings.GetValueOrDefault(TableNames.TopicIdSetting), out var id)
            ? new(topic, id, connector.Name, group)
            : null;
}
