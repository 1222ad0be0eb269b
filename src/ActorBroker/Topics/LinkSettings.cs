using ActorBroker.Kafka;

namespace ActorBroker.Topics;

/// <summary>Whether a topic is, or was, a copy of a topic in another cluster. A linked topic has no retention of its own.</summary>
/// <param name="Source">See <see cref="LinkNames.Source"/>; empty for a writable topic.</param>
/// <param name="Promotion">Where the copied records end, set when the copy is promoted to a writable topic (see
/// <see cref="LinkPromotion"/>); empty if it was never promoted.</param>
internal sealed record LinkSettings(string Source, string Promotion)
{
    private const int SourceLengthMax = 400;

    public static readonly LinkSettings None = new("", "");

    public bool IsLinked => Source.Length > 0;

    public bool IsPromoting => Source.EndsWith(LinkNames.PromotingSuffix, StringComparison.Ordinal);

    /// <summary>The error for a write to the read-only copy. It is retriable while the copy is being made writable, because a partition's
    /// leader may learn that this has finished later than the client does.</summary>
    public ErrorCode WriteError => IsPromoting ? ErrorCode.NotLeaderOrFollower : ErrorCode.PolicyViolation;

    /// <returns>Null if clients may write.</returns>
    public string? WhyReadOnly(string topic) => IsLinked
        ? $"{topic} is a read-only copy ({LinkNames.Source}={Source}) until `actorbroker migrate promote` or its restore has finished"
        : null;

    public static IEnumerable<TopicSetting> All()
    {
        yield return new TopicSetting(
            LinkNames.Source, TopicSettingType.Text, $"it must have at most {SourceLengthMax} printable characters",
            "Set by a cluster link or a restore: the topic is a read-only copy of this source. Do not change it.",
            (s, v) => v.Length > SourceLengthMax || v.Any(char.IsControl) ? null : s with { Link = s.Link with { Source = v } },
            s => s.Link.Source);
        yield return new TopicSetting(
            LinkNames.Promotion, TopicSettingType.Text, "it must be the value that `actorbroker migrate promote` has set",
            "Set by a promotion: the offsets at which the copied records end. Do not change it.",
            (s, v) => v.Length > 0 && LinkPromotion.Parse(v) is null ? null : s with { Link = s.Link with { Promotion = v } },
            s => s.Link.Promotion);
    }
}
