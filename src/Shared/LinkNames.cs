using System.Globalization;

namespace ActorBroker;

/// <summary>The topic settings and protocol values by which the broker and its links agree on linked topics.</summary>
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

    /// <summary>Leaves a billion epochs for elections.</summary>
    public const int EpochMax = 1 << 30;

    /// <summary>Fetch mode: include the control batches that hold and release delayed records.</summary>
    public const sbyte WithDelayed = 1;

    /// <summary>Fetch mode: as <see cref="WithDelayed"/>, and skip the part of the log in which nothing is pending.</summary>
    public const sbyte FromPending = 2;

    public static bool IsSetting(string name) => name is Source or Promotion;
}

/// <summary>Where the copied history of a promoted topic ends, stored as <c>TOPIC-ID/SOURCE-ID/EPOCH/OFFSET,OFFSET,…</c>.</summary>
/// <param name="TopicId">The value applies only to this topic, so tools may clone it with the other settings.</param>
/// <param name="Epoch">Lower leader epochs may be the source's.</param>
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
