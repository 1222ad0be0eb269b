using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Cluster;
using ActorBroker.Controller.Commands;
using ActorBroker.Groups;
using ActorBroker.Groups.Sharing;
using ActorBroker.Kafka;
using ActorBroker.Topics;

namespace ActorBroker.Sessions.Handlers.Configs;

/// <summary>A group's settings in the config requests (KIP-848, KIP-932). The group need not exist.</summary>
internal static class GroupConfigs
{
    public const sbyte Resource = 32;
    public const string MissingGroupIdMessage =
        "a group resource needs a group id; the defaults for all groups are in broker.groups.consumer";
    public static readonly ImmutableArray<string> Names =
        [GroupConfigured.AssignmentInterval, GroupConfigured.HeartbeatInterval, GroupConfigured.SessionTimeout];

    public static readonly ImmutableArray<string> AllNames = [.. Names, .. ShareGroupSetting.All.Select(setting => setting.Name)];

    private const int IdLengthMax = 1000;

    public static IEnumerable<NodeSetting> Describe(ClusterImage image, GroupSettings settings, string group)
    {
        var own = image.GroupConfigs.GetValueOrDefault(group);
        yield return Setting(
            GroupConfigured.AssignmentInterval, own?.AssignmentIntervalMs, TimeSpan.Zero,
            "The shortest time between two assignments of a group with group.protocol=consumer.");
        yield return Setting(
            GroupConfigured.HeartbeatInterval, own?.HeartbeatIntervalMs, settings.Consumers.HeartbeatIntervalMax,
            "The heartbeat interval of members with group.protocol=consumer.");
        yield return Setting(
            GroupConfigured.SessionTimeout, own?.SessionTimeoutMs, settings.Consumers.SessionTimeout,
            "A member with group.protocol=consumer is removed after this time without a heartbeat.");
        var config = settings.Shares.WithDeadLetterTopic(settings.Shares.Of(group, image), group);
        var defaults = settings.Shares.WithDeadLetterTopic(settings.Shares.Defaults, group);
        foreach (var setting in ShareGroupSetting.All)
        {
            var value = own?.Share?.ContainsKey(setting.Name) == true ? setting.Show(config) : null;
            yield return Setting(setting.Name, value, setting.Show(defaults), setting.Type, setting.Documentation);
        }
    }

    /// <param name="replacesAll">Settings that are not named return to their defaults.</param>
    /// <param name="command">The caller sets its id and whether it only validates.</param>
    /// <returns>The error, or null if the command can be sent.</returns>
    public static (ErrorCode Error, string Message)? Read(
        NodeServices node, GroupSettings settings, string group, SettingChange[] changes, bool replacesAll, out ConfigureGroup command)
    {
        var values = (replacesAll ? Names : []).ToImmutableDictionary(name => name, _ => (int?)null)
            .SetItems(changes.Select(change => KeyValuePair.Create(change.Name, ValueOf(change))));
        var defaults = settings.Consumers;
        command = new(default, group, values, Milliseconds(defaults.SessionTimeout), Milliseconds(defaults.HeartbeatIntervalMax), false);
        var share = (replacesAll ? ShareGroupSetting.All : []).ToImmutableDictionary(setting => setting.Name, _ => (string?)null)
            .SetItems(changes.Where(change => ShareGroupSetting.Find(change.Name) is not null).Select(change =>
                KeyValuePair.Create(change.Name, change.Operation == SettingOperation.Set ? change.Value : null)));
        command = command with { ShareChanges = share };
        if (group.Length is 0 or > IdLengthMax)
        {
            return (ErrorCode.InvalidRequest, group.Length == 0
                ? MissingGroupIdMessage
                : $"the group id is longer than {IdLengthMax} characters");
        }

        if (changes.Select(change => ProblemOf(change, settings)).FirstOrDefault(each => each is not null) is { } problem)
        {
            return (ErrorCode.InvalidConfig, problem);
        }

        return null;
    }

    private static string? ProblemOf(SettingChange change, GroupSettings settings)
    {
        var session = Milliseconds(settings.Consumers.SessionTimeout);
        var max = Math.Max(session, Milliseconds(settings.SessionTimeoutMax));
        var (min, minSetting) = change.Name == GroupConfigured.SessionTimeout
            ? (Math.Min(session, Milliseconds(settings.SessionTimeoutMin)), "session-timeout-min")
            : (Milliseconds(settings.Consumers.HeartbeatIntervalMin), "consumer.heartbeat-interval-min");
        return change.Operation switch
        {
            SettingOperation.Delete => null,
            SettingOperation.Set when ShareGroupSetting.Find(change.Name) is { } share => ProblemOf(share, change.Value!, settings.Shares),
            _ when !AllNames.Contains(change.Name) => $"{change.Name} is not a group setting; use one of {string.Join(", ", AllNames)}",
            not SettingOperation.Set => $"{change.Name} is not a list: set it or delete it",
            _ when change.Name == GroupConfigured.AssignmentInterval => ValueOf(change) is >= 0 and <= ShareGroupSetting.IntervalMsMax
                ? null
                : $"{change.Name}={change.Value} must be from 0 to {ShareGroupSetting.IntervalMsMax}",
            _ when ValueOf(change) is { } value && value >= min && value <= max => null,
            _ => $"{change.Name}={change.Value} must be from {min} (broker.groups.{minSetting}) "
                + $"to {max} (broker.groups.session-timeout-max)",
        };
    }

    private static string? ProblemOf(ShareGroupSetting setting, string value, ShareSettings settings) =>
        value.Length > TopicNames.LengthMax || setting.Apply(settings.Defaults, value) is not { } config
            ? $"{setting.Name}={TopicNames.Shorten(value)} must be {setting.Rule}"
        : config.DeadLetterTopic.Length > 0 && !value.StartsWith(settings.DeadLetterPrefix, StringComparison.Ordinal)
            ? $"{setting.Name}={value} must begin with {settings.DeadLetterPrefix} (broker.groups.share.dead-letter-prefix)"
        : null;

    private static int? ValueOf(SettingChange change) =>
        change.Operation == SettingOperation.Set && int.TryParse(change.Value, CultureInfo.InvariantCulture, out var value) ? value : null;

    private static NodeSetting Setting(string name, int? own, TimeSpan fallback, string documentation) => Setting(
        name, own?.ToString(CultureInfo.InvariantCulture), Milliseconds(fallback).ToString(CultureInfo.InvariantCulture),
        TopicSettingType.Int, documentation);

    private static NodeSetting Setting(string name, string? own, string fallback, TopicSettingType type, string documentation) =>
        own is null
            ? new(name, fallback, ConfigSource.Default, type, documentation, IsReadOnly: false)
            : new(name, own, ConfigSource.Group, type, documentation, IsReadOnly: false,
                [new(ConfigSource.Group, name, own), new(ConfigSource.Default, name, fallback)]);

    private static int Milliseconds(TimeSpan time) => (int)time.TotalMilliseconds;
}
