using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Log;

namespace ActorBroker.Connect.Mirror;

/// <summary>The header that each copy gets: <c>CLUSTER/ORIGINAL/COPY/OFFSET</c>, with hashes for the two topics. It ends circles, and translates offsets.</summary>
/// <param name="topic">At the source, as <paramref name="topicId"/>.</param>
/// <param name="copy">Its name here.</param>
internal sealed class Trail(string sourceCluster, string ownCluster, string topic, string topicId, string copy)
{
    public const string Header = LinkNames.MirroredHeader;
    private readonly string _prefix = $"{sourceCluster}/{HashOf(topic + topicId)}/{HashOf(copy)}/";
    private readonly string _topic = HashOf(topic);

    /// <returns>The headers of the copy; null: the record has been here before.</returns>
    public RecordHeader[]? Extend(IReadOnlyList<RecordHeader> headers, Offset offset)
    {
        var step = new RecordHeader(Header, Encoding.UTF8.GetBytes($"{_prefix}{offset}"));

        // An application may have passed headers on to a record of its own, in another topic: that has not been anywhere.
        if (StepsOf(headers).LastOrDefault()?.Split('/') is not [.., var into, _] || into != _topic) return [.. headers.Where(header => header.Key != Header), step];
        return StepsOf(headers).Any(each => each.StartsWith($"{ownCluster}/", StringComparison.Ordinal)) ? null : [.. headers, step];
    }

    /// <returns>Where a record of the copy is at the source; null: somebody else has written it.</returns>
    public Offset? OriginOf(IReadOnlyList<RecordHeader> headers) =>
        StepsOf(headers).LastOrDefault() is { } step && step.StartsWith(_prefix, StringComparison.Ordinal)
        && long.TryParse(step.AsSpan(_prefix.Length), CultureInfo.InvariantCulture, out var offset) ? new Offset(offset) : null;

    private static IEnumerable<string> StepsOf(IReadOnlyList<RecordHeader> headers) =>
        headers.Where(header => header.Key == Header).Select(header => Encoding.UTF8.GetString(header.Value ?? []));

    private static string HashOf(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 4);
}
