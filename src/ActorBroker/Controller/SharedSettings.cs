using System.Collections.Immutable;
using ActorBroker.Cluster;

namespace ActorBroker.Controller;

/// <summary>Merges the cluster-wide defaults into topics' settings. Unchanged settings keep their object identity, so that partitions can
/// skip them.</summary>
/// <remarks>Owner: the controller.</remarks>
internal sealed class SharedSettings
{
    private readonly Dictionary<Guid, (TopicImage Topic, ImmutableDictionary<string, string> Configs)> _known = [];
    private (ImmutableDictionary<string, string>? Defaults, AgreedSettings? Agreed, bool KeepsAll) _sources;

    /// <summary>Whether this node has suspended its deletions.</summary>
    public bool KeepsAll { get; set; }

    public TopicImage In(ClusterImage image, TopicImage topic)
    {
        if (_sources != (image.TopicDefaults, image.Agreed, KeepsAll))
        {
            _known.Clear();
            _sources = (image.TopicDefaults, image.Agreed, KeepsAll);
        }

        if (image.SharedDefaults.IsEmpty && !KeepsAll)
        {
            return topic;
        }

        if (!_known.TryGetValue(topic.Id, out var known) || !ReferenceEquals(known.Topic.Configs, topic.Configs))
        {
            var configs = image.ConfigsOf(topic);
            _known[topic.Id] = known = (topic, KeepsAll && !topic.IsInternal ? configs.SetItems(AgreedSettings.KeepingAll) : configs);
        }

        return topic with { Configs = known.Configs };
    }

    public void Forget(Guid topicId) => _known.Remove(topicId);
}
