using System.Security.Cryptography;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Messages;
using static ActorBroker.Kafka.Messages.DescribeClusterResponse;

namespace ActorBroker.Administration.Alarms;

/// <summary>Offsets of one partition.</summary>
/// <param name="From">−1 if it is unknown.</param>
/// <param name="End">Exclusive; null if all later offsets may be affected.</param>
internal readonly record struct OffsetRange(string Topic, int Partition, long From, long? End)
{
    public string Offsets => From < 0 ? "unknown" : End is { } end ? $"{From}..{end - 1}" : $"{From}..";
}

/// <summary>What one node has stored about an event, usually for one partition.</summary>
internal sealed record AlarmEntry(NodeId Node, AlarmData Data)
{
    public OffsetRange? Range => Data.PartitionIndex < 0
        ? null
        : new(Data.Topic, Data.PartitionIndex, Data.FromOffset, Data.EndOffset < 0 ? null : Data.EndOffset);
}

/// <summary>One event that needs an operator, on however many nodes and partitions. It lasts until the operator ends it.</summary>
/// <param name="Kind">The name of its check.</param>
/// <param name="Entries">The oldest first; never empty.</param>
internal sealed record Alarm(string Kind, IReadOnlyList<AlarmEntry> Entries)
{
    private const int TopicsNamedMax = 5;

    /// <summary>The nodes of a cluster notice one event at different times, because they start one after the other.</summary>
    private const long EventGapMs = 15 * 60 * 1000;

    public static readonly string[] Kinds =
    [
        AlarmKinds.LostTail, AlarmKinds.PossibleLoss, AlarmKinds.SetAside, AlarmKinds.Rollback, AlarmKinds.UnknownObjects,
        AlarmKinds.UncheckedRecords,
    ];

    /// <summary>It changes with the entries, so that an operator cannot accept a loss that came after the last look.</summary>
    public string Id
    {
        get
        {
            var entries = Entries.Select(entry => $"{entry.Node} {entry.Data.EntryId} {entry.Data.Text}").Order(StringComparer.Ordinal);
            return $"{Kind}-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', entries))), 0, 3)}";
        }
    }

    /// <summary>The users' topics come first.</summary>
    public string[] Topics =>
    [
        .. Entries.Select(entry => entry.Data.Topic).Where(topic => topic.Length > 0).Distinct()
            .OrderBy(IsInternal).ThenBy(topic => topic, StringComparer.Ordinal),
    ];

    public NodeId[] Nodes => [.. Entries.Select(entry => entry.Node).Distinct().OrderBy(node => node.Value)];

    public OffsetRange[] Ranges => [.. Entries.Select(entry => entry.Range).OfType<OffsetRange>().Distinct()];

    public string Text
    {
        get
        {
            string[] texts = [.. Entries.OrderBy(entry => IsInternal(entry.Data.Topic)).Select(entry => entry.Data.Text).Distinct()];
            if (texts.Length == 1) return texts[0];

            var topics = Topics;
            var more = topics.Length > TopicsNamedMax ? $" and {topics.Length - TopicsNamedMax} more" : "";
            var where = topics.Length > 0 ? $", in {string.Join(", ", topics.Take(TopicsNamedMax))}{more}" : "";
            return $"{texts[0]}. The same event has {MessageFormat.Count(texts.Length - 1, "further finding")}{where}";
        }
    }

    /// <summary>The alarms of the nodes that have responded, the oldest first.</summary>
    public static Alarm[] AllOf(IReadOnlyDictionary<NodeId, NodeMetrics> nodes) =>
    [
        .. nodes.SelectMany(node => node.Value.Alarms, (node, data) => new AlarmEntry(node.Key, data))
            .OrderBy(entry => (entry.Data.AtMs, entry.Node.Value))

            // Each finding of unchecked records has a remedy of its own.
            .GroupBy(entry => (entry.Data.Kind, entry.Data.Kind == AlarmKinds.UncheckedRecords ? entry.Data.Text : ""))
            .SelectMany(alike => SplitIntoEvents(alike.Key.Kind, alike)).OrderBy(alarm => alarm.Entries[0].Data.AtMs),
    ];

    /// <summary>The first lost offset of each partition in which new records take the offsets of lost ones.</summary>
    public static Dictionary<TopicPartition, long> ReusedOffsetsOf(IEnumerable<Alarm> alarms) => alarms
        .Where(alarm => alarm.Kind is AlarmKinds.PossibleLoss or AlarmKinds.LostTail).SelectMany(alarm => alarm.Ranges)
        .Where(range => range.From >= 0).GroupBy(range => new TopicPartition(range.Topic, range.Partition))
        .ToDictionary(partition => partition.Key, partition => partition.Min(range => range.From));

    private static bool IsInternal(string topic) => topic.StartsWith(InternalNames.Prefix, StringComparison.Ordinal);

    private static IEnumerable<Alarm> SplitIntoEvents(string kind, IEnumerable<AlarmEntry> entries)
    {
        // These describe a state, which has one remedy whenever the nodes have noticed it.
        var isState = kind is AlarmKinds.Rollback or AlarmKinds.UncheckedRecords;
        List<AlarmEntry> current = [];
        foreach (var entry in entries)
        {
            if (!isState && current is [.., var last] && entry.Data.AtMs - last.Data.AtMs > EventGapMs)
            {
                yield return new(kind, current);
                current = [];
            }

            current.Add(entry);
        }

        yield return new(kind, current);
    }
}
