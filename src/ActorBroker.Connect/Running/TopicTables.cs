using ActorBroker.Client;

namespace ActorBroker.Connect.Running;

/// <summary>Gives a source's topics the connector's <c>table.*</c> settings, which control how a topic is stored as an Iceberg table. A
/// topic's own value of a setting is kept.</summary>
internal sealed class TopicTables(BrokerAdmin admin, IReadOnlyDictionary<string, string> settings)
{
    private const string Section = "table";
    private readonly HashSet<string> _configured = [];

    /// <summary>The connector's <c>table.mode</c>; null if it has none.</summary>
    public string? Mode => settings.GetValueOrDefault(TableNames.Mode);

    public static IReadOnlyDictionary<string, string> SettingsIn(ConnectorSettings settings)
    {
        var all = settings.Section(Section).ToDictionary(each => $"{Section}.{each.Key}", each => each.Value);
        if (all.TryGetValue(TableNames.Enable, out var text) && !bool.TryParse(text, out _))
        {
            throw settings.Wrong(TableNames.Enable, "is neither true nor false");
        }

        return all.ContainsKey(TableNames.Offsets) ? throw settings.Wrong(TableNames.Offsets, "is set by the table's writer") : all;
    }

    /// <summary>Configures the topics that an earlier run has written, because they may get no further record that would trigger
    /// it.</summary>
    public async Task ConfigureExistingAsync(IEnumerable<string> topics, CancellationToken ct)
    {
        if (settings.Count == 0) return;
        var existing = (await admin.ListTopicsAsync(ct: ct)).Select(topic => topic.Name);
        string[] written = [.. topics.Intersect(existing)];

        // Validate the settings now. If every existing topic overrides an invalid value, the broker would otherwise refuse it only when the
        // source writes to a new topic.
        var others = settings.Where(each => each.Key != TableNames.Enable).ToDictionary();
        if (written is [var first, ..] && others.Count > 0) await admin.AlterConfigsAsync(first, others, isValidateOnly: true, ct: ct);
        foreach (var topic in written) await ConfigureAsync(topic, ct);
    }

    public async ValueTask ConfigureAsync(string topic, CancellationToken ct)
    {
        if (settings.Count == 0 || !_configured.Add(topic)) return;
        var own = (await admin.DescribeConfigsAsync(topic, ct: ct)).Where(entry => !entry.IsDefault).Select(entry => entry.Name);
        var missing = settings.ExceptBy(own, each => each.Key).ToDictionary();
        if (missing.Count > 0) await admin.AlterConfigsAsync(topic, missing, ct: ct);
    }
}
