using ActorBroker.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>Converts between the protocol's lists, which nest partitions in topics, and the client's flat lists of partitions.</summary>
internal static class TopicGroups
{
    /// <summary>Groups partitions by topic.</summary>
    /// <param name="toTopic">Creates a topic entry from its name and its partitions.</param>
    public static List<TTopic> ByTopic<TItem, TPart, TTopic>(
        this IEnumerable<TItem> items, Func<TItem, TopicPartition> nameOf, Func<TItem, TPart> toPart,
        Func<string, List<TPart>, TTopic> toTopic) =>
        [.. items.GroupBy(item => nameOf(item).Topic, toPart, StringComparer.Ordinal).Select(topic => toTopic(topic.Key, [.. topic]))];

    /// <summary>The ID of each topic, or an empty one if none of its offsets has it.</summary>
    public static Dictionary<string, Guid> TopicIds(this IEnumerable<GroupOffset> offsets) => offsets
        .GroupBy(offset => offset.Partition.Topic, offset => offset.TopicId, StringComparer.Ordinal)
        .ToDictionary(topic => topic.Key, topic => topic.FirstOrDefault(id => id != Guid.Empty), StringComparer.Ordinal);

    /// <summary>Flattens topics into partitions.</summary>
    public static Dictionary<TopicPartition, TPart> ByPartition<TTopic, TPart>(
        this IEnumerable<TTopic> topics, Func<TTopic, string> nameOf, Func<TTopic, IEnumerable<TPart>> partsOf,
        Func<TPart, int> numberOf) =>
        topics.SelectMany(partsOf, (topic, part) => (Name: new TopicPartition(nameOf(topic), numberOf(part)), part))
            .ToDictionary(each => each.Name, each => each.part);
}
