using System.Security.Cryptography;
using System.Text;

namespace ActorBroker.Messages.Delivery;

/// <summary>Names the dead-letter topic of a share group that has not chosen one. The names are persisted, so they must not change.
/// </summary>
internal static class ShareDeadLetterTopics
{
    /// <summary>Kafka's default prefix.</summary>
    public const string Prefix = "dlq.";

    private const int HashBytes = 8;

    /// <summary>Leaves room for the topic that records which dead letters were replayed.</summary>
    private static readonly int LengthMax = TopicNameRule.LengthMax - InternalNames.ReplayedSuffix.Length;

    private static readonly string[] ReservedSuffixes =
        [InternalNames.ReplayedSuffix, RetryTopics.RetrySuffix, RetryTopics.DeadLettersSuffix, InternalNames.DeadLettersSuffix];

    /// <summary>The prefix and the group's name. If that is no valid name, or would be taken for another kind of topic, its invalid
    /// characters are replaced, and a hash keeps it apart from the topics of other groups.</summary>
    /// <remarks>Topics that differ only in '.' and '_' cannot both exist, so a group with '_' gets a hash too.</remarks>
    public static string NameOf(string group, string prefix = Prefix)
    {
        var name = (prefix.Length == 0 ? Prefix : prefix) + group;
        if (name.Length <= LengthMax && TopicNameRule.ProblemWith(name) is null && !group.Contains('_', StringComparison.Ordinal)
            && !ReservedSuffixes.Any(suffix => name.EndsWith(suffix, StringComparison.Ordinal)))
        {
            return name;
        }

        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(group)), 0, HashBytes);
        var readable = name.Take(LengthMax - hash.Length - 1).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' ? c : '-');
        return $"{string.Concat(readable)}-{hash}";
    }
}
