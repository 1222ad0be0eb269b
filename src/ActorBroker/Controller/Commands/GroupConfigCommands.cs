using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorBroker.Cluster;
using ActorBroker.Messages;

namespace ActorBroker.Controller.Commands;

/// <summary>Command: change a group's settings. Answered by <see cref="GroupConfigChanged"/> or <see cref="ControllerRefused"/>.</summary>
/// <param name="Changes">By setting name; null returns a setting to its default.</param>
internal sealed record ConfigureGroup(
    [property: JsonPropertyName("Id")] RequestId Id,
    [property: JsonPropertyName("Group")] string Group,
    [property: JsonPropertyName("Changes")] ImmutableDictionary<string, int?> Changes,
    [property: JsonPropertyName("DefaultSessionMs")] int DefaultSessionMs,
    [property: JsonPropertyName("DefaultIntervalMs")] int DefaultIntervalMs,
    [property: JsonPropertyName("ValidateOnly")] bool ValidateOnly)
    : IControllerCommand
{
    /// <summary>As <see cref="Changes"/>, for the settings of share groups.</summary>
    [JsonPropertyName("ShareChanges")]
    public ImmutableDictionary<string, string?> ShareChanges { get; init; } = ImmutableDictionary<string, string?>.Empty;
}

/// <summary>Reply to <see cref="ConfigureGroup"/>.</summary>
internal sealed record GroupConfigChanged([property: JsonPropertyName("Id")] RequestId Id) : IReply;

/// <summary>Applies <see cref="ConfigureGroup"/> on the metadata leader, so that concurrent changes are validated together.</summary>
internal static class GroupConfigCommands
{
    private const int GroupsMax = 10_000;

    public static void Execute(IMetadataLeader leader, ConfigureGroup command, CommandSender sender)
    {
        var before = leader.ProposedState.Image.GroupConfigs.GetValueOrDefault(command.Group);
        var after = new GroupConfigured(
            command.Group,
            command.Changes.GetValueOrDefault(GroupConfigured.SessionTimeout, before?.SessionTimeoutMs),
            command.Changes.GetValueOrDefault(GroupConfigured.HeartbeatInterval, before?.HeartbeatIntervalMs));
        var share = (before?.Share ?? []).Where(setting => !command.ShareChanges.ContainsKey(setting.Key))
            .Concat(command.ShareChanges.Where(each => each.Value is not null).Select(each => KeyValuePair.Create(each.Key, each.Value!)))
            .OrderBy(setting => setting.Key, StringComparer.Ordinal).ToDictionary();
        after = after with
        {
            AssignmentIntervalMs = command.Changes.GetValueOrDefault(GroupConfigured.AssignmentInterval, before?.AssignmentIntervalMs),
            Share = share.Count > 0 ? share : null,
        };
        if (!after.IsEmpty && ProblemOf(after, command, leader.ProposedState.Image) is { } problem)
        {
            leader.Reply(sender, new ControllerRefused(command.Id, ControllerError.InvalidConfig, problem));
        }
        else if (command.ValidateOnly)
        {
            leader.Reply(sender, new GroupConfigChanged(command.Id));
        }
        else
        {
            leader.Propose([after], isCommitted =>
                leader.Reply(sender, isCommitted ? new GroupConfigChanged(command.Id) : CommandOutcomes.Unknown(command)));
        }
    }

    private static string? ProblemOf(GroupConfigured config, ConfigureGroup command, ClusterImage image)
    {
        var session = config.SessionTimeoutMs ?? command.DefaultSessionMs;
        var interval = config.HeartbeatIntervalMs ?? command.DefaultIntervalMs;
        if (interval >= session)
        {
            return $"{GroupConfigured.HeartbeatInterval}={interval} must be below {GroupConfigured.SessionTimeout}={session}.";
        }

        return image.GroupConfigs.Count >= GroupsMax && !image.GroupConfigs.ContainsKey(config.Group)
            ? $"{GroupsMax} groups already have their own settings, the limit: delete those of unused groups."
            : null;
    }
}
