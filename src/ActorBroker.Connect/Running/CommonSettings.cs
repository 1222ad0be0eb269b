using System.IO.Enumeration;
using ActorBroker.Client;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Connect.Running;

/// <summary>The settings that the frame reads for every connector.</summary>
internal sealed class CommonSettings(ConnectorSettings settings, string name, bool isSink)
{
    private readonly IReadOnlyList<string> _topics = isSink ? settings.List("topics", "which topics to read, comma-separated; * is a wildcard") : [];

    public Transforms Transforms { get; } = new(settings);

    /// <summary>Null: the connector stops at a record that it cannot take.</summary>
    public string? DeadLetterTopic { get; } = settings.Flag("dead-letters", byDefault: true) ? name + OwnNames.DeadLettersSuffix : null;

    /// <summary>Of topics that it creates.</summary>
    public int Partitions { get; } = isSink ? 1 : settings.Count("partitions", 1, 1, 1000);

    public int Tasks { get; } = isSink ? settings.Count(ConnectorTask.Setting, 1, 1, ConnectorTask.CountMax) : 1;

    public bool DecodesKeys { get; } = isSink && settings.Flag("decode-keys", byDefault: true);

    public bool StopsAtUnknownSchema { get; } = isSink && settings.Choice("unknown-schemas", "stop", "dead-letter") == "stop";

    public string WithoutSecrets(string text) => settings.WithoutSecrets(text);

    /// <summary>Whether a sink reads a topic. Never its own dead letters: they would go round in a circle.</summary>
    public bool Reads(string topic) => topic != DeadLetterTopic && (_topics.Contains(topic) || (!NeedsWholeName(topic) && _topics.Any(pattern => Fits(pattern, topic))));

    /// <summary>What is to be said of a sink's names and patterns that none of these topics fits; null: there are none.</summary>
    public string? AlarmFor(IEnumerable<string> topics) => _topics.Where(pattern => !topics.Any(topic => Fits(pattern, topic))).ToArray() switch
    {
        [] => null,
        var missing when missing.FirstOrDefault(pattern => pattern.Contains('*', StringComparison.Ordinal) && NeedsWholeName(pattern)) is { } futile =>
            $"{futile} matches nothing: name retry, dead-letter and internal topics in full",
        var missing => $"there is no topic {string.Join(", ", missing)} yet",
    };

    private static bool Fits(string pattern, string topic) => FileSystemName.MatchesSimpleExpression(pattern, topic, ignoreCase: false);

    /// <summary>The cluster's own topics, and those whose records are copies of what was in another one, or marks about such copies.</summary>
    private static bool NeedsWholeName(string topic) => OwnNames.HasPrefix(topic) || RetryTopics.GroupOf(topic) is not null
        || DeadLetterAdmin.IsDeadLetterTopic(topic) || topic.EndsWith("dead-letters" + OwnNames.ReplayedSuffix, StringComparison.Ordinal);
}
