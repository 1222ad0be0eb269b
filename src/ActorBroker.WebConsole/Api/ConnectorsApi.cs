using System.ComponentModel;
using ActorBroker.Administration;
using ActorBroker.Client.Connectors;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal enum ConnectorAction
{
    Pause,
    Resume,
    Restart,
}

[SchemaName("ConnectorOrder")]
internal sealed record ConnectorControlRequest(ConnectorAction Action);

internal sealed record ConnectorView(
    [property: Description("The group of workers that runs it.")] string Workers,
    string Name,
    string Kind,
    ConnectorGoal Goal,
    [property: Description("Missing: no worker has recently reported its current state.")] ConnectorStatus? Status,
    bool MayControl);

/// <summary>Connectors, with the status that their workers report. Their settings are in <see cref="ConnectorEditsApi"/>.</summary>
internal static class ConnectorsApi
{
    public static IEnumerable<string> WorkerGroups(ApiCall call) => ConnectorReports.WorkerGroups(call.Image.Topics.Keys);

    public static bool MayRead(ApiCall call, ConnectorCatalog catalog) =>
        call.Caller.MayRead(catalog.Descriptions.Name) && call.Caller.MayRead(catalog.Statuses.Name);

    /// <inheritdoc cref="ConnectorReports.CurrentStatus"/>
    public static ConnectorStatus? StatusOf(
        ApiCall call, ConnectorDescription connector, IReadOnlyDictionary<string, ConnectorStatus?> all) =>
        ConnectorReports.CurrentStatus(connector, all, call.Services.Host.Clock);

    public static async Task<ConnectorView[]> ListAsync(ApiCall call)
    {
        List<ConnectorView> all = [];
        foreach (var workers in WorkerGroups(call))
        {
            var catalog = new ConnectorCatalog(call.Client, workers);
            if (!MayRead(call, catalog)) continue;
            var (connectors, statuses) = (await catalog.ListAsync(ct: call.Ct), await catalog.ReadStatusesAsync(call.Ct));
            var mayControl = call.Caller.MayWrite(catalog.Descriptions.Name);
            foreach (var connector in connectors.Values.OrderBy(each => each.Name, StringComparer.Ordinal))
            {
                var status = StatusOf(call, connector, statuses);
                all.Add(new ConnectorView(workers, connector.Name, connector.Kind, connector.Goal, status, mayControl));
            }
        }

        return [.. all];
    }

    /// <summary>Pauses, resumes or restarts a connector. Restart needs no case of its own, because a worker restarts a connector whenever
    /// its configuration (<c>ConnectorDescription</c>) is written.</summary>
    public static async Task ControlAsync(ApiCall call, ConnectorControlRequest request)
    {
        call.Details = request.Action.ToString();
        var catalog = ConnectorReports.IsWorkerGroup(call["workers"]) ? new ConnectorCatalog(call.Client, call["workers"]) : null;
        if (catalog is null
            || (await catalog.ListAsync(ct: call.Ct)).GetValueOrDefault(call["name"]) is not { Goal: not ConnectorGoal.Delete } connector)
        {
            throw Refusal.NotFound("There is no such connector, or it is being deleted.");
        }

        await catalog.PutAsync(
            connector with { Goal = request.Action == ConnectorAction.Pause ? ConnectorGoal.Pause : ConnectorGoal.Run }, call.Ct);
    }
}
