using System.Globalization;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

/// <summary>Remembers the offsets that the source's retention deleted before they were copied. The copy then starts where the source
/// does, but the copy's consumers have missed the deleted records.</summary>
/// <remarks>The cluster link's status has an entry <c>skipped TOPIC</c> once a copy has caught up or has skipped offsets. The entry holds
/// the copy's topic ID, and the time and the description of the last loss.</remarks>
internal sealed class SkippedOffsets(TimeProvider clock, IReadOnlyDictionary<string, string> previous)
{
    private static readonly StateFamily<Loss?> Entries =
        LinkEntries.Skipped.As(StateFormat.Optional(Loss.Parse, loss => $"{loss.TopicId:N} {loss.AtMs} {loss.Text}"));

    /// <summary>For this long a loss is an alarm. After that it is only a note on the topic.</summary>
    private static readonly TimeSpan AlarmFor = TimeSpan.FromDays(1);

    private readonly Dictionary<string, Loss> _topics =
        new StateView(previous).EntriesOf(Entries).ToDictionary(each => each.Key, each => each.Value!);

    private long NowMs => clock.GetUtcNow().ToUnixTimeMilliseconds();

    public TopicProgress UpdateProgress(TopicSnapshot copy, LinkedPartition[] partitions, TopicProgress progress)
    {
        var known = _topics.GetValueOrDefault(copy.Name) is { } stored && stored.TopicId == copy.Description.Id ? stored : null;

        // A new copy is expected to begin at the source's log start.
        var ranges = partitions.Select(each => each.TakeSkipped()).OfType<SkippedRange>().Where(each => each.From > 0 || known is not null);
        if (ranges.ToList() is [var first, .. var others])
        {
            var more = others.Count == 0 ? "" : $", and offsets of {MessageFormat.Count(others.Count, "more partition")},";
            known = new Loss(copy.Description.Id, NowMs,
                $"the source deleted offsets {first.From} to {first.End - 1} of {first.Partition}{more} before they were copied");
        }

        known ??= progress.State == LinkState.Following ? new Loss(copy.Description.Id, 0, "") : null;
        if (known is null)
        {
            return progress;
        }

        _topics[copy.Name] = known;
        return progress.WithNote(known.Text);
    }

    /// <summary>Leaves out the copies that were deleted.</summary>
    public IEnumerable<KeyValuePair<string, string>> EntriesFor(ClusterSnapshot here)
    {
        foreach (var (topic, loss) in _topics.Where(each => here.Topics.GetValueOrDefault(each.Key)?.Description.Id == each.Value.TopicId))
        {
            yield return Entries[topic].With(loss);
            if (NowMs - loss.AtMs < AlarmFor.TotalMilliseconds && loss.Text.Length > 0)
            {
                yield return new($"a part of {topic}", ClusterLink.NotCopied + loss.Text);
            }
        }
    }

    private sealed record Loss(Guid TopicId, long AtMs, string Text)
    {
        public static Loss Parse(string entry) => entry.Split(' ', 3) is [var id, var time, var text] && Guid.TryParse(id, out var topicId)
            && long.TryParse(time, CultureInfo.InvariantCulture, out var atMs) ? new(topicId, atMs, text) : new(Guid.Empty, 0, "");
    }
}
