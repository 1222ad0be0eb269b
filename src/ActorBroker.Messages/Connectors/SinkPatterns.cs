using System.IO.Enumeration;
using ActorBroker.Messages.Delivery;

namespace ActorBroker.Messages.Connectors;

/// <summary>The topics that a sink's setting <c>topics</c> selects.</summary>
/// <param name="patterns">Names, in which <c>*</c> is a wildcard.</param>
internal sealed class SinkPatterns(IReadOnlyList<string> patterns)
{
    /// <summary>Whether a pattern names a secret, which only a worker can resolve.</summary>
    public bool HasSecret { get; } = patterns.Any(pattern => pattern.Contains('{', StringComparison.Ordinal));

    /// <returns>Null without the setting, and for a link or mirror, whose topics are those of another cluster.</returns>
    public static SinkPatterns? Of(string kind, IReadOnlyDictionary<string, string> settings) =>
        kind is not ("link" or "mirror") && settings.GetValueOrDefault("topics") is { } text
            ? new(text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            : null;

    public static bool Matches(string pattern, string topic) => FileSystemName.MatchesSimpleExpression(pattern, topic, ignoreCase: false);

    public bool Includes(string topic) =>
        patterns.Contains(topic) || (!NeedsFullName(topic) && patterns.Any(pattern => Matches(pattern, topic)));

    /// <summary>Whether wildcards skip the topic: it is an internal, retry or dead letter topic, or tracks replayed dead letters.</summary>
    public static bool NeedsFullName(string topic) => InternalNames.HasPrefix(topic) || RetryTopics.GroupOf(topic) is not null
        || topic.EndsWith(RetryTopics.DeadLettersSuffix, StringComparison.Ordinal)
        || topic.EndsWith(InternalNames.DeadLettersSuffix, StringComparison.Ordinal)
        || topic.EndsWith("dead-letters" + InternalNames.ReplayedSuffix, StringComparison.Ordinal);
}
