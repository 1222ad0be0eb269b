using ActorBroker.Messages;

namespace ActorBroker.Client.Wire;

/// <summary>The protocol names each topic once, with its partitions below it; the client names partitions one by one.</summary>
internal static class TopicGroups
{
    /// <summary>From the client's form to the protocol's.</summary>
    /// <param name="toTopic">Makes a topic of its name and its partitions.</param>
    public static List<TTopic> ByTopic<TItem, TPart, TTopic>(
        this IEnumerable<TItem> items, Func<TItem, TopicPartition> nameOf, Func<TItem, TPart> toPart,
        Func<string, List<TPart>, TTopic> toTopic) =>
        [.. items.GroupBy(item => nameOf(item).Topic, toPart, StringComparer.Ordinal).Select(topic => toTopic(topic.Key, [.. topic]))];

    /// <summary>From the protocol's form to the client's.</summary>
    public static Dictionary<TopicPartition, TPart> ByPartition<TTopic, TPart>(
        this IEnumerable<TTopic> topics, Func<TTopic, string> nameOf, Func<TTopic, IEnumerable<TPart>> partsOf,
        Func<TPart, int> numberOf) =>
        topics.SelectMany(partsOf, (topic, part) => (Name: new TopicPartition(nameOf(topic), numberOf(part)), part))
            .ToDictionary(each => each.Name, each => each.part);
}
