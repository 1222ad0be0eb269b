using System.Globalization;
using ActorBroker.Messages.Connectors;

namespace ActorBroker.Client.Links;

internal enum LinkState
{
    Starting,
    Copying,

    /// <summary>The copy has reached the end of the source, and follows it.</summary>
    Following,

    Retrying,

    /// <summary>Copying has stopped until the operator removes the cause. The link keeps checking whether the cause is gone.</summary>
    Stopped,

    Promoting,
    Promoted,
}

/// <summary>One topic's entry in the status of a link.</summary>
/// <param name="Lag">Offsets that were left to copy at the last fetch.</param>
internal sealed record TopicProgress(LinkState State, long Lag = 0, string Detail = "")
{
    public static readonly StateFamily<TopicProgress?> All = LinkEntries.Topics.As(StateFormat.Optional(Parse, each => $"{each}"));

    public static readonly TopicProgress Fenced = new(
        LinkState.Promoting, Detail: "nothing is copied during a promotion: if none is running, repeat it or run `migrate promote --undo`");

    public static SortedDictionary<string, TopicProgress> ParseAll(IReadOnlyDictionary<string, string> status) => new(
        new StateView(status).EntriesOf(All).Where(each => each.Value is not null).ToDictionary(each => each.Key, each => each.Value!),
        StringComparer.Ordinal);

    /// <summary>Returns the progress of a topic that is being copied, from the lag and the problems of its partitions.</summary>
    public TopicProgress With(IReadOnlyList<LinkedPartition> partitions)
    {
        var lag = partitions.Sum(partition => partition.Lag);
        var (name, problem) = partitions.Select(partition => (partition.Name, partition.Problem)).Where(each => each.Problem is not null)
            .OrderBy(each => RecordCopier.IsTransient(each.Problem!)).FirstOrDefault();
        if (problem is not null)
        {
            return new(RecordCopier.IsTransient(problem) ? LinkState.Retrying : LinkState.Stopped, lag, $"{name}: {problem.Message}");
        }

        return new(partitions.All(each => each.HasCaughtUp) ? LinkState.Following : LinkState.Copying, lag, Detail);
    }

    public TopicProgress WithNote(string note) =>
        note.Length == 0 ? this : this with { Detail = Detail.Length == 0 ? note : $"{Detail}; {note}" };

    public override string ToString() => $"{State} {Lag} {Detail}";

    /// <returns>Null for a state that a later release has added.</returns>
    private static TopicProgress? Parse(string text) =>
        text.Split(' ', 3) is [var state, var lag, var detail] && Enum.TryParse<LinkState>(state, out var parsed)
        && long.TryParse(lag, CultureInfo.InvariantCulture, out var offsets) ? new(parsed, offsets, detail) : null;
}
