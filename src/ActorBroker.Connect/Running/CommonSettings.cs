namespace ActorBroker.Connect.Running;

/// <summary>The settings that the framework reads for every connector.</summary>
internal sealed class CommonSettings(ConnectorSettings settings, string name, bool isSink)
{
    private readonly IReadOnlyList<string> _topics = isSink
        ? settings.List("topics", "which topics to read, comma-separated; * is a wildcard")
        : [];

    public string Name { get; } = name;

    public Transforms Transforms { get; } = new(settings);

    /// <summary>Null if a rejected record stops the connector.</summary>
    public string? DeadLetterTopic { get; } = settings.Flag("dead-letters", byDefault: true)
        ? name + InternalNames.DeadLettersSuffix
        : null;

    /// <summary>The partition count of the topics that the connector creates.</summary>
    public int Partitions { get; } = isSink ? 1 : settings.Count("partitions", 1, 1, 1000);

    /// <summary>The connector's <c>table.*</c> settings. A source sets them on its topics, so that those are also stored as Iceberg
    /// tables.</summary>
    public IReadOnlyDictionary<string, string> Tables { get; } =
        isSink ? new Dictionary<string, string>() : TopicTables.SettingsIn(settings);

    public int Tasks { get; } = isSink ? settings.Count(ConnectorTask.Setting, 1, 1, ConnectorTask.CountMax) : 1;

    public bool DecodesKeys { get; } = isSink && settings.Flag("decode-keys", byDefault: true);

    public bool StopsAtUnknownSchema { get; } = isSink && settings.Choice("unknown-schemas", "stop", "dead-letter") == "stop";

    private SinkPatterns Patterns => field ??= new(_topics);

    public string WithoutSecrets(string text) => settings.WithoutSecrets(text);

    /// <summary>Whether a sink consumes a topic. It never consumes its own dead letter topic, which would loop.</summary>
    public bool Reads(string topic) => topic != DeadLetterTopic && Patterns.Includes(topic);

    /// <summary>Returns the alarm for configured names and patterns that match none of these topics; null if all match.</summary>
    public string? AlarmFor(IEnumerable<string> topics) =>
        _topics.Where(pattern => !topics.Any(topic => SinkPatterns.Matches(pattern, topic))).ToArray() switch
        {
            [] => null,
            var missing when missing.FirstOrDefault(
                pattern => pattern.Contains('*', StringComparison.Ordinal) && SinkPatterns.NeedsFullName(pattern)) is { } unmatchable =>
                $"{unmatchable} matches nothing: name retry, dead-letter and internal topics in full",
            var missing => $"there is no topic {string.Join(", ", missing)} yet",
        };
}
