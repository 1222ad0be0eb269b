using System.Collections.Immutable;
using ActorBroker.Cluster;
using ActorBroker.Storage;
using ActorBroker.Topics;

namespace ActorBroker.Controller;

/// <summary>Keeps topics from losing their objects: to a folder that only one node can read, or to a change of their settings.</summary>
internal static class StoreRules
{
    public static bool IsTiered(TopicSettings defaults, ClusterImage image, TopicImage topic) =>
        !topic.IsInternal && IsOn(image.ConfigsOf(topic), TieringSettings.Enable, defaults.Tiering.IsEnabled);

    /// <returns>Null if a topic can have these settings.</returns>
    public static string? WhyNotUse(ControllerSettings settings, ClusterImage image, ImmutableDictionary<string, string> configs) =>
        !settings.HasSharedStore && image.Nodes.Count > 1 && SettingThatUsesStore(settings, configs) is { } setting
            ? $"{setting}=true cannot be used: node {settings.Node.Id} has no shared store, and {NodeBucket.NotShared}."
            : null;

    /// <returns>Null if another node can join.</returns>
    public static string? WhyNotGrow(ControllerSettings settings, ClusterImage image) => !settings.HasSharedStore && image.Nodes.Count == 1
        && image.Topics.Values.Where(topic => !topic.IsInternal)
            .FirstOrDefault(topic => SettingThatUsesStore(settings, image.ConfigsOf(topic)) is not null) is { } user
            ? $"topic {user.Name} has objects in the data directory of node {settings.Node.Id}, and {NodeBucket.NotShared}"
            : null;

    /// <param name="topic">Null for the cluster's topic defaults, which affect every topic that does not override them.</param>
    /// <returns>Null if the settings can be changed to <paramref name="configs"/>.</returns>
    public static string? WhyNotChange(
        ControllerSettings settings, ClusterImage image, TopicImage? topic, ImmutableDictionary<string, string> configs)
    {
        var after = topic is null ? image with { TopicDefaults = configs } : image.With(topic with { Configs = configs });
        return WhyNotUse(settings, image, configs) ?? (topic is null ? image.Topics.Values : [topic])
            .Where(each => IsTiered(settings.Defaults, image, each))
            .Select(each => TieringSettings.WhyNotChange(
                settings.Defaults.With(image.ConfigsOf(each)), settings.Defaults.With(after.ConfigsOf(after.Topics[each.Name]))))
            .FirstOrDefault(reason => reason is not null);
    }

    private static string? SettingThatUsesStore(ControllerSettings settings, ImmutableDictionary<string, string> configs) =>
        IsOn(configs, TieringSettings.Enable, settings.Defaults.Tiering.IsEnabled) ? TieringSettings.Enable
        : IsOn(configs, TableNames.Enable, settings.Defaults.Table.IsEnabled) ? TableNames.Enable
        : null;

    private static bool IsOn(ImmutableDictionary<string, string> configs, string name, bool byDefault) =>
        bool.TryParse(configs.GetValueOrDefault(name), out var isOn) ? isOn : byDefault;
}
