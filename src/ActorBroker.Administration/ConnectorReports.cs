using System.Text.RegularExpressions;
using ActorBroker.Client.Connectors;

namespace ActorBroker.Administration;

/// <summary>Interprets what connector workers store in a cluster's topics: each connector's configuration, called its description, and its
/// status.</summary>
internal static partial class ConnectorReports
{
    /// <summary>An older status counts as stale. Workers report every ten seconds.</summary>
    public static readonly TimeSpan StatusAgeMax = TimeSpan.FromSeconds(30);

    /// <summary>The worker groups whose connector descriptions are among these topics, by name.</summary>
    public static IEnumerable<string> WorkerGroups(IEnumerable<string> topics) => topics.Select(topic => Descriptions().Match(topic))
        .Where(match => match.Success).Select(match => match.Groups["workers"].Value).Order(StringComparer.Ordinal);

    public static bool IsWorkerGroup(string name) => Descriptions().IsMatch(ConnectorCatalog.DescriptionsOf(name));

    /// <returns>Null unless a worker has recently reported a status for the current revision of the connector's description.</returns>
    public static ConnectorStatus? CurrentStatus(
        ConnectorDescription connector, IReadOnlyDictionary<string, ConnectorStatus?> all, TimeProvider clock) =>
        all.GetValueOrDefault(connector.Name) is { } status && status.Revision == connector.Revision
        && clock.GetUtcNow() - status.Time < StatusAgeMax ? status.WithEarlierRuns() : null;

    /// <summary>A running connector with an alarm may be copying nothing, so it must not look healthy.</summary>
    public static string? WithAlarm(string? state, string? alarm) =>
        alarm is not null && "running".Equals(state, StringComparison.OrdinalIgnoreCase) ? $"{state} with alarm" : state;

    [GeneratedRegex(@"^__connect\.(?<workers>[a-z0-9-]{1,40})\.descriptions\z")]
    private static partial Regex Descriptions();
}
