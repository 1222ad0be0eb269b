using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>A setting's value from one source.</summary>
/// <param name="Name">The setting's name in that source.</param>
internal readonly record struct SettingSynonym(ConfigSource Source, string Name, string Value);

/// <summary>A topic's settings from all sources: the topic, the dynamic cluster defaults, the node's configuration and the built-in
/// defaults.</summary>
/// <param name="given">The topic's overrides.</param>
/// <param name="shared">The dynamic cluster defaults.</param>
internal sealed class SettingSources(
    NodeServices node, ImmutableDictionary<string, string> given, ImmutableDictionary<string, string> shared)
{
    private readonly ImmutableDictionary<string, string> _all = TopicSettings.Overlay(shared, given);
    private readonly TopicSettings _effective =
        node.TopicDefaults.With(node.Metadata.Current.Agreed.TopicOverrides.SetItems(TopicSettings.Overlay(shared, given)));

    public static SettingSources Of(NodeServices node, TopicImage topic) => topic.IsInternal
        // An internal topic's policy cannot be overridden.
        ? new SettingSources(
            node, topic.Configs.SetItem("cleanup.policy", TopicNames.CleanupPolicyOf(topic.Name)),
            ImmutableDictionary<string, string>.Empty)
        : new SettingSources(node, topic.Configs, node.Metadata.Current.TopicDefaults);

    /// <summary>The sources for a topic without overrides.</summary>
    public static SettingSources OfDefaults(NodeServices node) =>
        new(node, ImmutableDictionary<string, string>.Empty, node.Metadata.Current.TopicDefaults);

    /// <summary>A setting's values from all sources, effective value first.</summary>
    public IReadOnlyList<SettingSynonym> Of(TopicSetting setting)
    {
        var synonyms = SynonymsOf(setting).ToArray();
        synonyms[0] = synonyms[0] with { Value = setting.ValueOf(_all, _effective) };
        return synonyms;
    }

    private IEnumerable<SettingSynonym> SynonymsOf(TopicSetting setting)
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
