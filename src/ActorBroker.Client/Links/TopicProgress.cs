using System.Globalization;

namespace ActorBroker.Client.Links;

internal enum LinkState
{
    Starting,
    Copying,

    /// <summary>The copy has reached the end of the source, and follows it.</summary>
    Following,

    Retrying,

    /// <summary>It needs the operator. The link keeps checking whether the cause is gone.</summary>
    Stopped,

    Promoting,
    Promoted,
}

/// <summary>One topic's entry in the status of a link.</summary>
/// <param name="Lag">Offsets that were left to copy at the last fetch.</param>
internal sealed record TopicProgress(LinkState State, long Lag = 0, string Detail = "")
{
    public const string KeyPrefix = "topic ";

    public static SortedDictionary<string, TopicProgress> AllIn(IReadOnlyDictionary<string, string> status)
    {
        SortedDictionary<string, TopicProgress> topics = new(StringComparer.Ordinal);
        foreach (var (key, value) in status.Where(entry => entry.Key.StartsWith(KeyPrefix, StringComparison.Ordinal)))
        {
            if (value.Split(' ', 3) is [var state, var lag, var detail] && Enum.TryParse<LinkState>(state, out var parsed)
                && long.TryParse(lag, CultureInfo.InvariantCulture, out var offsets))
            {
                topics[key[KeyPrefix.Length..]] = new TopicProgress(parsed, offsets, detail);
            }
        }

        return topics;
    }

    /// <summary>Adds what the partitions of a topic that is being copied report.</summary>
    public TopicProgress With(IReadOnlyList<LinkedPartition> partitions)
    {
        var lag = partitions.Sum(partition => partition.Lag);
        var (name, problem) = partitions.Select(partition => (partition.Name, partition.Problem)).Where(each => each.Problem is not null)
            .OrderBy(each => RecordCopier.IsTransient(each.Problem!)).FirstOrDefault();
        if (problem is not null)
        {
            return new(RecordCopier.IsTransient(problem) ? LinkState.Retrying : LinkState.Stopped, lag, $"{name}: {problem.Message}");
        }

        var notes = partitions.Select(partition => partition.Skipped).OfType<string>().Take(1)
            .Append(Detail).Where(note => note.Length > 0);
        return new(partitions.All(each => each.HasCaughtUp) ? LinkState.Following : LinkState.Copying, lag, string.Join("; ", notes));
    }

    public override string ToString() => $"{State} {Lag} {Detail}";
}
