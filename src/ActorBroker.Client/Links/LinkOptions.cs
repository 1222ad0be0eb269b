using System.IO.Enumeration;

namespace ActorBroker.Client.Links;

/// <summary>What a <see cref="ClusterLink"/> copies.</summary>
/// <param name="name">Identifies the link in the settings of its topics: lowercase letters, digits and hyphens.</param>
internal sealed class LinkOptions(string name)
{
    /// <summary>Topic names, in which <c>*</c> is a wildcard. Names that begin with <c>__</c> never match.</summary>
    public IReadOnlyList<string> Topics { get; init; } = ["*"];

    /// <summary>Topic names or patterns to leave out.</summary>
    public IReadOnlyList<string> Exclude { get; init; } = [];

    /// <summary>Names or patterns of the groups whose committed offsets are copied.</summary>
    public IReadOnlyList<string> Groups { get; init; } = ["*"];

    /// <summary>Whether ACLs and quotas are copied.</summary>
    public bool CopiesAccess { get; init; } = true;

    /// <summary>Whether the topic of an ActorBroker source's schema registry is linked.</summary>
    public bool CopiesSchemas { get; init; } = true;

    /// <summary>Enables failback: a target topic becomes a read-only copy if the source's topic began as its copy and was then promoted
    /// (made writable).</summary>
    public bool Reverses { get; init; }

    /// <summary>With <see cref="Reverses"/>: if the target topic has records that the source lacks, the link deletes the topic and copies
    /// it again.</summary>
    public bool DiscardsDiverged { get; init; }

    /// <summary>The time between two refreshes of topics, settings, committed offsets, ACLs and quotas.</summary>
    public TimeSpan Interval { get; init; } = TimeSpan.FromSeconds(5);

    internal string Name => name;

    internal static bool IsPattern(string name) => name.AsSpan().ContainsAny('*', '?');

    internal static bool Matches(IReadOnlyList<string> patterns, string text) =>
        patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, text, ignoreCase: false));

    internal bool Selects(string topic) =>
        (topic == InternalNames.Schemas ? CopiesSchemas : !InternalNames.HasPrefix(topic) && Matches(Topics, topic))
            && !Matches(Exclude, topic);
}
