using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Controller.Commands;

/// <summary>Rejects changes that would cut a topic off from its data in the object store: using a store that is a local folder in a cluster
/// of several nodes, or changing tiering settings in an unsafe way.</summary>
internal static class TieredStorageRules
{
    public static bool IsTiered(TopicSettings defaults, ClusterImage image, TopicImage topic) =>
        !topic.IsInternal && IsOn(image.ConfigsOf(topic), TieringSettings.Enable, defaults.Tiering.IsEnabled);

    /// <returns>Null if a topic can have these settings.</returns>
    public static string? ValidateConfigs(ControllerSettings settings, ClusterImage image, ImmutableDictionary<string, string> configs) =>
        !settings.HasSharedStore && image.Nodes.Count > 1 && SettingThatUsesStore(settings.Defaults, configs) is { } setting
            ? $"{setting}=true cannot be used: node {settings.Node.Id} has no shared store, and {NodeBucket.NotShared}."
            : null;

    /// <returns>Null if another node can join.</returns>
    public static string? ValidateNodeJoin(ControllerSettings settings, ClusterImage image) =>
        !settings.HasSharedStore && image.Nodes.Count == 1
        && TopicThatUsesStore(settings.Defaults, image) is { } usingTopic
            ? $"topic {usingTopic.Name} has objects in the data directory of node {settings.Node.Id}, and {NodeBucket.NotShared}. "
                + "To keep the objects, follow docs/object-storage.md#moving-to-another-store"
            : null;

    /// <summary>Checks whether a node that has no shared object store needs one. It can, because a metadata leader that has a shared store
    /// allows topics to use it.</summary>
    /// <returns>Null if the node does not need one.</returns>
    public static string? WhyStoreIsNeeded(TopicSettings defaults, ClusterImage image) =>
        image.Nodes.Count > 1 && TopicThatUsesStore(defaults, image) is { } usingTopic
            ? $"it has none, but topic {usingTopic.Name} uses it, and {NodeBucket.NotShared}"
            : null;

    /// <param name="topic">Null for the cluster's topic defaults, which affect every topic that does not override them.</param>
    /// <returns>Null if the settings can be changed to <paramref name="configs"/>.</returns>
    public static string? ValidateChange(
        ControllerSettings settings, ClusterImage image, TopicImage? topic, ImmutableDictionary<string, string> configs)
    {
        var after = topic is null ? image with { TopicDefaults = configs } : image.With(topic with { Configs = configs });
        return ValidateConfigs(settings, image, configs) ?? (topic is null ? image.Topics.Values : [topic])
            .Where(each => IsTiered(settings.Defaults, image, each))
            .Select(each => TieringSettings.ValidateChange(
                settings.Defaults.With(image.ConfigsOf(each)), settings.Defaults.With(after.ConfigsOf(after.Topics[each.Name]))))
            .FirstOrDefault(reason => reason is not null);
    }

    private static TopicImage? TopicThatUsesStore(TopicSettings defaults, ClusterImage image) => image.Topics.Values
        .FirstOrDefault(topic => !topic.IsInternal && SettingThatUsesStore(defaults, image.ConfigsOf(topic)) is not null);

    private static string? SettingThatUsesStore(TopicSettings defaults, ImmutableDictionary<string, string> configs) =>
        IsOn(configs, TieringSettings.Enable, defaults.Tiering.IsEnabled) ? TieringSettings.Enable
        : IsOn(configs, TableNames.Enable, defaults.Table.IsEnabled) ? TableNames.Enable
        : null;

    private static bool IsOn(ImmutableDictionary<string, string> configs, string name, bool byDefault) =>
        bool.TryParse(configs.GetValueOrDefault(name), out var isOn) ? isOn : byDefault;
}
