using System.Collections.Immutable;
using ActorBroker.Client.Wire;
using ActorBroker.Log;
using ActorBroker.Messages;

namespace ActorBroker.Client.Cluster;

/// <summary>The cluster as the client knows it. Immutable.</summary>
/// <param name="Number">Increases with each refresh; 0 before the first.</param>
/// <param name="ClusterId">"" while nothing is known.</param>
/// <param name="Topics">The requested topics, including those returned with an error.</param>
internal sealed record ClusterView(
    long Number, string ClusterId, ImmutableDictionary<NodeId, ClusterNode> Nodes, ImmutableDictionary<string, ClusterTopic> Topics)
{
    public static readonly ClusterView Empty = new(
        0, "", ImmutableDictionary<NodeId, ClusterNode>.Empty, ImmutableDictionary.Create<string, ClusterTopic>(StringComparer.Ordinal));

    public NodeId Controller { get; init; } = NodeId.None;

    /// <summary><see cref="NodeId.None"/> if the partition is unknown or has no leader.</summary>
    public NodeId LeaderOf(TopicPartition partition) => Find(partition)?.Leader ?? NodeId.None;

    /// <summary><see cref="LeaderEpoch.None"/> when the partition is unknown.</summary>
    public LeaderEpoch EpochOf(TopicPartition partition) => Find(partition)?.Epoch ?? LeaderEpoch.None;

    /// <summary>Empty if the topic is unknown, or the broker has no topic IDs.</summary>
    public Guid IdOf(string topic) => Topics.TryGetValue(topic, out var known) && known.Error == SessionError.None ? known.Id : Guid.Empty;

    /// <summary>Whether another topic has the name of the one with this ID.</summary>
    public bool IsRecreated(string topic, Guid id) =>
        id != Guid.Empty && IdOf(topic) is var current && current != Guid.Empty && current != id;

    /// <summary>Whether a broker has said that no topic has this name.</summary>
    public bool IsMissing(string topic) => Topics.GetValueOrDefault(topic) is { Error: SessionError.UnknownTopicOrPartition };

    /// <summary>Whether a broker has said that the partition, or its topic, does not exist.</summary>
    public bool Lacks(TopicPartition partition) => IsMissing(partition.Topic)
        || (Topics.GetValueOrDefault(partition.Topic) is { Error: SessionError.None } && Find(partition) is null);

    /// <summary>Null if the partition is unknown.</summary>
    public ClusterPartition? Find(TopicPartition partition)
    {
        if (!Topics.TryGetValue(partition.Topic, out var topic) || topic.Partitions.IsDefault)
        {
            return null;
        }

        // Partitions are numbered without gaps, so a partition's index is almost always its number.
        var atIndex = (uint)partition.Partition < (uint)topic.Partitions.Length ? topic.Partitions[partition.Partition] : null;
        return atIndex?.Number == partition.Partition ? atIndex : topic.Partitions.FirstOrDefault(p => p.Number == partition.Partition);
    }

    /// <summary>Returns the view without the topics that do not exist.</summary>
    public ClusterView OnlyKnownTopics() => this with
    {
        Number = Number + 1,
        Topics = Topics.RemoveRange(
            Topics.Values.Where(topic => topic.Error == SessionError.UnknownTopicOrPartition).Select(topic => topic.Name)),
    };

    /// <param name="areAllTopics">Whether the response lists all topics, so that the others are dropped.</param>
    public ClusterView Merge(ClusterDescribed response, bool areAllTopics)
    {
        var topics = areAllTopics ? Empty.Topics.ToBuilder() : Topics.ToBuilder();
        foreach (var topic in response.Topics)
        {
            topics[topic.Name] = Topics.TryGetValue(topic.Name, out var known) ? Newer(known, topic) : topic;
        }

        return new ClusterView(Number + 1, response.ClusterId, response.Nodes.ToImmutableDictionary(node => node.Id), topics.ToImmutable())
        {
            Controller = response.Controller,
        };
    }

    /// <summary>Keeps the leader with the higher epoch, because this response may come from a node with older metadata than the node that
    /// sent the previous response.</summary>
    private static ClusterTopic Newer(ClusterTopic known, ClusterTopic topic)
    {
        if (known.Id != topic.Id || known.Error != SessionError.None || topic.Error != SessionError.None)
        {
            return topic;
        }

        var byNumber = known.Partitions.ToDictionary(partition => partition.Number);
        return topic with
        {
            Partitions = [.. topic.Partitions.Select(p => byNumber.TryGetValue(p.Number, out var old) && old.Epoch > p.Epoch ? old : p)],
        };
    }
}
