using System.Globalization;
using ActorBroker.Log;

namespace ActorBroker.Client;

/// <summary>A dead letter's partition and offset in its topic. As text: <c>0@17</c>.</summary>
public readonly record struct DeadLetterId(int Partition, Offset Offset)
{
    /// <returns>Null if the text is not an ID.</returns>
    public static DeadLetterId? Parse(string text) =>
        text?.Split('@') is [var first, var second]
        && int.TryParse(first, NumberStyles.None, CultureInfo.InvariantCulture, out var partition)
        && long.TryParse(second, NumberStyles.None, CultureInfo.InvariantCulture, out var offset)
            ? new DeadLetterId(partition, new Offset(offset))
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Partition}@{Offset}");
}

/// <summary>Selects the dead letters that match all given conditions. By default, all that were not replayed.</summary>
public sealed record DeadLetterFilter
{
    /// <summary>Only these; null: any.</summary>
    public IReadOnlyCollection<DeadLetterId>? Ids { get; init; }

    /// <summary>Text that the reason contains, in any case.</summary>
    public string? Reason { get; init; }

    /// <summary>Just those that are counted under this <see cref="DeadLetterReason.Reason"/>.</summary>
    public string? CountedAs { get; init; }

    /// <summary>Only those whose <see cref="DeadLetterReason.Reason"/> passes this test.</summary>
    public Func<string, bool>? ReasonMatches { get; init; }

    public byte[]? Key { get; init; }

    /// <summary>Only records that failed at or after this time.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>Only those after this one, by partition and offset. Use it for paging.</summary>
    public DeadLetterId? After { get; init; }

    /// <summary>Also those that were replayed.</summary>
    public bool WithReplayed { get; init; }

    /// <summary>Only those with this <see cref="DeadLetter.ReturnTopic"/>.</summary>
    internal string? ReturnTopic { get; init; }

    internal bool Matches(DeadLetter letter) => (WithReplayed || !letter.IsReplayed)
        && (ReturnTopic is null || ReturnTopic == letter.ReturnTopic)
        && (Reason is null || (letter.Reason ?? "").Contains(Reason, StringComparison.OrdinalIgnoreCase))
        && (CountedAs is null || CountedAs == DeadLetterAdmin.CountedReasonOf(letter))
        && (ReasonMatches is null || ReasonMatches(DeadLetterAdmin.CountedReasonOf(letter)))
        && (Key is null || (letter.Key is not null && letter.Key.AsSpan().SequenceEqual(Key)))
        && (Since is null || letter.Time >= Since);
}

/// <summary>A topic with dead letters.</summary>
/// <param name="Count">The number not yet replayed.</param>
/// <param name="Replayed">The number replayed.</param>
/// <param name="HasMore">Counting stopped at <see cref="DeadLetterAdmin.CountedMax"/> dead letters.</param>
public sealed record DeadLetterTopic(string Name, int Count, int Replayed, bool HasMore);

/// <summary>The dead letters that share a reason.</summary>
/// <param name="Reason">Empty for those without one.</param>
/// <param name="Last">When the latest of them failed.</param>
public sealed record DeadLetterReason(string Reason, int Count, DateTimeOffset? Last);

/// <summary>The dead letters that came from one topic.</summary>
/// <param name="Topic">Null for those that have no topic to return to.</param>
internal sealed record DeadLetterOrigin(string? Topic, int Count);
