using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers;

/// <summary>One of the values that a setting was given.</summary>
/// <param name="Name">Of the setting, there where it was given.</param>
internal readonly record struct SettingSynonym(ConfigSource Source, string Name, string Value);

/// <summary>All that was said about the settings of a topic: for itself, for all topics, in the node's configuration, and by default.</summary>
/// <param name="given">The topic's own.</param>
/// <param name="shared">What all topics were given while nodes run.</param>
internal sealed class SettingSources(NodeServices node, ImmutableDictionary<string, string> given, ImmutableDictionary<string, string> shared)
{
    private readonly ImmutableDictionary<string, string> _all = shared.SetItems(given);
    private readonly TopicSettings _inForce = node.TopicDefaults.With(shared.SetItems(given));

    public static SettingSources Of(NodeServices node, TopicImage topic) => topic.IsInternal
        ? new SettingSources(node, topic.Configs.SetItem("cleanup.policy", TopicNames.CleanupPolicyOf(topic.Name)), ImmutableDictionary<string, string>.Empty)    // whatever it was given
        : new SettingSources(node, topic.Configs, node.Metadata.Current.TopicDefaults);

    /// <summary>Of topics that were given nothing.</summary>
    public static SettingSources OfDefaults(NodeServices node) => new(node, ImmutableDictionary<string, string>.Empty, node.Metadata.Current.TopicDefaults);

    /// <summary>What was said about a setting; the first is in force.</summary>
    public IReadOnlyList<SettingSynonym> Of(TopicSetting setting)
    {
        var synonyms = Said(setting).ToArray();
        synonyms[0] = synonyms[0] with { Value = setting.ValueOf(_all, _inForce) };
        return synonyms;
    }

    private IEnumerable<SettingSynonym> Said(TopicSetting setting)
    {
        if (given.TryGetValue(setting.Name, out var own))
        {
            yield return new SettingSynonym(ConfigSource.Topic, setting.Name, own);
        }

        var name = setting.BrokerName ?? setting.Name;
        if (shared.TryGetValue(setting.Name, out var common))
        {
            yield return new SettingSynonym(ConfigSource.DynamicDefault, name, common);
        }

        var (started, builtIn) = (setting.Show(node.TopicDefaults), setting.Show(node.BuiltInDefaults));
        if (started != builtIn)
        {
            yield return new SettingSynonym(ConfigSource.StaticNode, name, started);
        }

        yield return new SettingSynonym(ConfigSource.Default, name, builtIn);
    }
}
