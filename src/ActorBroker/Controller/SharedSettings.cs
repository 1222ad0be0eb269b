using System.Collections.Immutable;
using ActorBroker.Cluster;

namespace ActorBroker.Controller;

/// <summary>Merges the cluster-wide defaults into topics' settings. Unchanged settings keep their object identity, so that partitions can
/// skip them.</summary>
/// <remarks>Owner: the controller.</remarks>
internal sealed class SharedSettings
{
    private readonly Dictionary<Guid, (TopicImage Topic, ImmutableDictionary<string, string> Configs)> _known = [];
    private ImmutableDictionary<string, string> _defaults = ImmutableDictionary<string, string>.Empty;

    public TopicImage In(ClusterImage image, TopicImage topic)
    {
        if (!ReferenceEquals(image.TopicDefaults, _defaults))
        {
            _known.Clear();
            _defaults = image.TopicDefaults;
        }

        if (_defaults.IsEmpty)
        {
            return topic;
        }

        if (!_known.TryGetValue(topic.Id, out var known) || !ReferenceEquals(known.Topic.Configs, topic.Configs))
        {
            _known[topic.Id] = known = (topic, image.ConfigsOf(topic));
        }

        return topic with { Configs = known.Configs };
    }

    public void Forget(Guid topicId) => _known.Remove(topicId);
}
