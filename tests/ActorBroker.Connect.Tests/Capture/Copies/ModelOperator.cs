using System.Text.RegularExpressions;
using ActorBroker.Cli.Tests.Support;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Connect.Tests.Capture.Copies;

/// <summary>Manages one seed's source and sink. It knows of a problem only what their statuses say, and never accepts a loss.</summary>
internal sealed partial class ModelOperator(ConnectHarness harness, ICopiedTables tables, string name, Action<string> note)
{
    /// <summary>The alarm offers only to accept the rows of a dropped table. The manual adds that its return ends the alarm.</summary>
    private const string Recreate = "create the dropped table again";
    private readonly Dictionary<string, ConnectorDescription> _connectors = [];

    public ConnectorDescription Source => _connectors[name];

    public ConnectorDescription Sink => _connectors[SinkName];

    public string SinkName => $"{name}-copy";

    public ConnectorDescription[] Connectors => [.. _connectors.Values];

    /// <summary>Stores a connector, which needs no worker.</summary>
    /// <param name="changes">Each as <c>name=value</c>. An empty value removes the setting.</param>
    public async Task PutAsync(ConnectorDescription connector, params string[] changes)
    {
        note($"{connector.Goal} {connector.Name} {string.Join(' ', changes)}");
        var settings = ConnectHarness.Settings(changes).UnionBy(connector.Settings, each => each.Key).Where(each => each.Value is not "");
        _connectors[connector.Name] = await harness.Catalog.PutAsync(connector with { Settings = settings.ToDictionary() });
    }

    /// <returns>Null if the connector runs without an error or an alarm.</returns>
    public static string? ComplaintOf(ConnectorDescription connector, IReadOnlyDictionary<string, ConnectorStatus?> statuses) =>
        statuses.GetValueOrDefault(connector.Name) is not { } status || status.Revision != connector.Revision ? "no status"
        : status is { State: ConnectorState.Running, Error: null, Lag.Alarm: null } ? null
        : $"{status.State} {status.Error} {status.Lag?.Alarm}".TrimEnd();

    /// <summary>The remedies in a complaint, with their placeholders filled in.</summary>
    public IEnumerable<string> RemediesIn(string? complaint, ConnectorDescription connector)
    {
        if (complaint is null) yield break;
        if (complaint.Contains($"{name}.u was dropped", StringComparison.Ordinal)) yield return Recreate;
        foreach (var command in Command().Matches(complaint).Select(match => match.Groups[1].Value))
        {
            var words = command.Split(' ').Select(word => word.Trim('\''))
                .Select(word => word switch { "NAME" => connector.Name, "SOURCE" => name, "TABLE" => $"{name}.*", _ => word });
            yield return string.Join(' ', words);
        }
    }

    /// <returns>False if the tool says that it has failed.</returns>
    public async Task<bool> FollowAsync(string remedy)
    {
        note($"remedy: {remedy}");
        if (remedy == Recreate)
        {
            await tables.RecreateAsync();
            return true;
        }

        if (remedy != $"connect offsets {SinkName} --reset") return await RunAsync(remedy);

        // These steps surround the reset in a sink's remedy. Without them, it keeps its loss.
        if (!await RunAsync($"connect pause {SinkName}")) return false;
        await tables.EmptyCopiesAsync();
        var isReset = await RunAsync(remedy);
        return await RunAsync($"connect resume {SinkName}") && isReset;
    }

    private async Task<bool> RunAsync(string command)
    {
        var result = await CliRun.OfAsync([.. command.Split(' '), "--bootstrap", harness.Node.Bootstrap, "--timeout", "60"]);
        if (result.ExitCode != 0) note($"{result}".TrimEnd());
        var stored = await harness.Catalog.ListAsync();
        foreach (var connector in Connectors) _connectors[connector.Name] = stored[connector.Name];
        return result.ExitCode == 0;
    }

    [GeneratedRegex(@"`actorbroker (connect (?:snapshot|restart|offsets \S+ --reset)[^`]*)`")]
    private static partial Regex Command();
}
