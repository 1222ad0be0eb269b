using System.IO.Enumeration;

namespace ActorBroker.Connect.Running;

/// <summary>The settings that the frame reads for every connector.</summary>
internal sealed class CommonSettings(ConnectorSettings settings, string name, bool isSink)
{
    private readonly IReadOnlyList<string> _topics = isSink ? settings.List("topics", "which topics to read, with commas between them; * stands for any letters") : [];

    public Transforms Transforms { get; } = new(settings);

    /// <summary>Null: the connector stops at a record that it cannot take.</summary>
    public string? DeadLetterTopic { get; } = settings.Flag("dead-letters", byDefault: true) ? name + OwnNames.DeadLettersSuffix : null;

    /// <summary>Of topics that it creates.</summary>
    public int Partitions { get; } = isSink ? 1 : settings.Count("partitions", 1, 1, 1000);

    public string WithoutSecrets(string text) => settings.WithoutSecrets(text);

    /// <summary>Whether a sink reads a topic. No pattern leads to what is a broker's own, or round in a circle of dead letters.</summary>
    public bool Reads(string topic) => topic != DeadLetterTopic && (_topics.Contains(topic) || (
        !OwnNames.HasPrefix(topic) && !topic.EndsWith(OwnNames.DeadLettersSuffix, StringComparison.Ordinal)
        && !topic.EndsWith("dead-letters" + OwnNames.ReplayedSuffix, StringComparison.Ordinal)
        && _topics.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, topic, ignoreCase: false))));

    /// <summary>The names and patterns of a sink that none of these topics fits.</summary>
    public string[] Unmatched(IEnumerable<string> topics) =>
        [.. _topics.Where(pattern => !topics.Any(topic => FileSystemName.MatchesSimpleExpression(pattern, topic, ignoreCase: false)))];
}
