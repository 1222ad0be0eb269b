using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>One setting of a node.</summary>
/// <param name="Synonyms">The values from all sources, effective value first; null if it has only one.</param>
internal sealed record NodeSetting(
    string Name, string Value, ConfigSource Source, TopicSettingType Type, string Documentation, bool IsReadOnly = true,
    IReadOnlyList<SettingSynonym>? Synonyms = null);
