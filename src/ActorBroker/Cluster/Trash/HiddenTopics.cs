using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorBroker.Cluster.Trash;

/// <summary>What the metadata knows of a deleted topic that can still be undeleted. Times are in ms since 1970.</summary>
/// <param name="Name">The name that it had, and gets back.</param>
internal sealed record TopicDeletion(
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("AtMs")] long AtMs,
    [property: JsonPropertyName("ExpiresAtMs")] long ExpiresAtMs)
{
    /// <summary>Another topic has had the name since, so a running consumer may hold offsets of that one.</summary>
    [JsonPropertyName("WasNameReused")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WasNameReused { get; init; }

    /// <summary>An unclean leader election has concerned it since. An operator who decommissions a node may not think of the trash.
    /// </summary>
    [JsonPropertyName("HadUncleanElection")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HadUncleanElection { get; init; }
}

/// <summary>An index of an image's hidden topics, and the image's other topics without them. Immutable.</summary>
/// <param name="Ids">By the name that the topics had, in the order of their deletion.</param>
internal sealed record HiddenTopics(
    ImmutableDictionary<string, ImmutableList<Guid>> Ids,
    ImmutableDictionary<string, TopicImage> VisibleByName,
    ImmutableDictionary<Guid, TopicImage> VisibleById)
{
    public static HiddenTopics? Of(ClusterImage image)
    {
        // Only the latest of its namesakes can be one whose name was not reused, whatever the clocks have said.
        TopicImage[] hidden = [.. image.Topics.Values.Where(topic => topic.IsHidden)
            .OrderBy(topic => (!topic.Deletion!.WasNameReused, topic.Deletion.AtMs, topic.Id))];
        return hidden.Length == 0 ? null : new(
            hidden.GroupBy(topic => topic.OwnName, topic => topic.Id).ToImmutableDictionary(ids => ids.Key, ids => ids.ToImmutableList()),
            image.Topics.RemoveRange(hidden.Select(topic => topic.Name)),
            image.TopicsById.RemoveRange(hidden.Select(topic => topic.Id)));
    }

    /// <param name="isNew">The image has not had it under this name.</param>
    public HiddenTopics With(TopicImage topic, bool isNew)
    {
        if (!topic.IsHidden)
        {
            return new(Ids, VisibleByName.SetItem(topic.Name, topic), VisibleById.SetItem(topic.Id, topic));
        }

        return isNew ? this with { Ids = Ids.SetItem(topic.OwnName, Ids.GetValueOrDefault(topic.OwnName, []).Add(topic.Id)) } : this;
    }

    /// <returns>Null if no hidden topic is left.</returns>
    public HiddenTopics? Without(TopicImage topic)
    {
        if (!topic.IsHidden)
        {
            return new(Ids, VisibleByName.Remove(topic.Name), VisibleById.Remove(topic.Id));
        }

        var namesakes = Ids[topic.OwnName].Remove(topic.Id);
        var ids = namesakes.IsEmpty ? Ids.Remove(topic.OwnName) : Ids.SetItem(topic.OwnName, namesakes);
        return ids.IsEmpty ? null : this with { Ids = ids };
    }
}
