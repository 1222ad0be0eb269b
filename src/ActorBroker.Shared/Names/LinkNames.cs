using System.Globalization;

namespace ActorBroker;

/// <summary>The topic settings and protocol values that the broker shares with cluster links, which copy topics from another cluster with
/// their offsets. A promotion ends the copying and makes the topic writable.</summary>
internal static class LinkNames
{
    /// <summary>Makes a topic read-only. Its value is also the fencing token that every copy request has to carry.</summary>
    public const string Source = "link.source";

    /// <summary>Holds a <see cref="LinkPromotion"/>.</summary>
    public const string Promotion = "link.promotion";

    /// <summary>Appended to <see cref="Source"/> to fence the link at the start of a promotion.</summary>
    public const string PromotingSuffix = "/promoting";

    /// <summary>The record header that the mirror connector adds.</summary>
    public const string MirroredHeader = "mirrored";

    /// <summary>A <see cref="LinkPromotion"/> of this many partitions fits into a string of the Kafka protocol.</summary>
    public const int PartitionsMax = 2000;

    /// <summary>The highest leader epoch that a link may request. It leaves a billion epochs for later elections.</summary>
    public const int EpochMax = 1 << 30;

    /// <summary>Fetch mode: include the control batches in which the broker stores and releases delayed records.</summary>
    public const sbyte WithDelayed = 1;

    /// <summary>Fetch mode: as <see cref="WithDelayed"/>, and skip the part of the log that has no pending delayed records.</summary>
    public const sbyte FromPending = 2;

    public static bool IsSetting(string name) => name is Source or Promotion;
}

/// <summary>Where the copied history of a promoted topic ends, stored as <c>TOPIC-ID/SOURCE-ID/EPOCH/OFFSET,OFFSET,…</c>.</summary>
/// <param name="TopicId">The topic that the value applies to. Any other topic ignores the value, so it is harmless if a tool copies it
/// there with the other settings.</param>
/// <param name="Epoch">Leader epochs below this one may have been copied from the source topic.</param>
/// <param name="Offsets">The first offset that was not copied, for each partition.</param>
internal sealed record LinkPromotion(Guid TopicId, Guid SourceId, int Epoch, long[] Offsets)
{
    /// <returns>Null if the text is malformed.</returns>
    public static LinkPromotion? Parse(string? text)
    {
        if (text is not { Length: <= short.MaxValue } || text.Split('/') is not [var topic, var source, var epoch, var list])
        {
            return null;
        }

        var offsets = Array.ConvertAll(list.Split(','), Number);
        return Guid.TryParse(topic, out var topicId) && Guid.TryParse(source, out var sourceId)
            && Number(epoch) is >= 0 and <= LinkNames.EpochMax && !offsets.Contains(-1)
            ? new LinkPromotion(topicId, sourceId, (int)Number(epoch), offsets)
            : null;
    }

    /// <returns>Null unless the text is about this topic.</returns>
    public static LinkPromotion? Of(Guid topicId, string? text) => Parse(text) is { } found && found.TopicId == topicId ? found : null;

    public override string ToString() => $"{TopicId:N}/{SourceId:N}/{Epoch}/{string.Join(',', Offsets)}";

    private static long Number(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
