using System.ComponentModel;
using System.Text.RegularExpressions;
using ActorBroker.Client.Connectors;
using ActorBroker.WebConsole.Http;

namespace ActorBroker.WebConsole.Api;

internal enum ConnectorAction
{
    Pause,
    Resume,
    Restart,
}

internal sealed record ConnectorOrder(ConnectorAction Action);

internal sealed record ConnectorView(
    [property: Description("The group of workers that runs it.")] string Workers,
    string Name,
    string Kind,
    ConnectorGoal Goal,
    [property: Description("Missing: no worker has recently reported its current state.")] ConnectorStatus? Status,
    bool MayControl);

/// <summary>Connectors, as their workers tell of them. Settings are never shown: they may hold secrets.</summary>
internal static partial class ConnectorsApi
{
    /// <summary>Workers speak every ten seconds.</summary>
    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(30);

    public static IEnumerable<string> WorkerGroups(Call call) => call.Image.Topics.Keys.Select(topic => Descriptions().Match(topic))
        .Where(match => match.Success).Select(match => match.Groups["workers"].Value).Order(StringComparer.Ordinal);

    /// <returns>Null unless a worker has recently reported on this revision.</returns>
    public static ConnectorStatus? StatusOf(Call call, ConnectorDescription connector, IReadOnlyDictionary<string, ConnectorStatus?> all) =>
        all.GetValueOrDefault(connector.Name) is { } status && status.Revision == connector.Revision
        && call.Services.Host.Clock.GetUtcNow() - status.Time < SilenceMax ? status : null;

    public static async Task<ConnectorView[]> ListAsync(Call call)
    {
        List<ConnectorView> all = [];
        foreach (var workers in WorkerGroups(call))
        {
            var catalog = new ConnectorCatalog(call.Client, workers);
            if (!call.Caller.MayRead(catalog.Descriptions.Name) || !call.Caller.MayRead(catalog.Statuses.Name)) continue;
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

    /// <summary>A worker starts a connector again whenever its description is written.</summary>
    public static async Task ControlAsync(Call call, ConnectorOrder order)
    {
        call.Details = order.Action.ToString();
        var catalog = Descriptions().IsMatch(ConnectorCatalog.DescriptionsOf(call["workers"])) ? new ConnectorCatalog(call.Client, call["workers"]) : null;
        if (catalog is null || (await catalog.ListAsync(ct: call.Ct)).GetValueOrDefault(call["name"]) is not { Goal: not ConnectorGoal.Delete } connector)
        {
            throw Refusal.NotFound("There is no such connector, or it is being deleted.");
        }

        await catalog.PutAsync(connector with { Goal = order.Action == ConnectorAction.Pause ? ConnectorGoal.Pause : ConnectorGoal.Run }, call.Ct);
    }

    [GeneratedRegex(@"^__connect\.(?<workers>[a-z0-9-]{1,40})\.descriptions\z")]
    private static partial Regex Descriptions();
}
