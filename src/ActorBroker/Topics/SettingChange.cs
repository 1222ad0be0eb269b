using System.Collections.Immutable;
using System.Text.Json.Serialization;

namespace ActorBroker.Topics;

/// <summary>What to do with one setting, as numbered by the protocol (KIP-339).</summary>
internal enum SettingOperation : sbyte
{
    Set = 0,

    /// <summary>Resets the setting to its default.</summary>
    Delete = 1,

    /// <summary>Appends the items that a list does not have yet.</summary>
    Append = 2,

    /// <summary>Removes items from a list.</summary>
    Subtract = 3,
}

/// <summary>A change of one setting of a topic.</summary>
/// <param name="Value">Lists are comma-separated. Null only for <see cref="SettingOperation.Delete"/>.</param>
internal sealed record SettingChange(
    [property: JsonPropertyName("Name")] string Name,
    [property: JsonPropertyName("Operation")] SettingOperation Operation,
    [property: JsonPropertyName("Value")] string? Value)
{
    /// <summary>Applies changes in order to a topic's overrides. Check the result with <see cref="TopicSettings.Validate"/>.</summary>
    /// <param name="defaults">Supplies the initial value of a list that has no override.</param>
    /// <returns>An error message, or null.</returns>
    public static string? Apply(
        ImmutableDictionary<string, string> before, IEnumerable<SettingChange> changes, TopicSettings defaults,
        out ImmutableDictionary<string, string> after)
    {
        ArgumentNullException.ThrowIfNull(before);
        ArgumentNullException.ThrowIfNull(changes);
        ArgumentNullException.ThrowIfNull(defaults);
        after = before;
        foreach (var (name, operation, value) in changes)
        {
            if (operation == SettingOperation.Delete)
            {
                after = after.Remove(name);
                continue;
            }

            if (value is null)
            {
                return $"{name} needs a value.";
            }

            if (operation == SettingOperation.Set || !TopicSetting.All.TryGetValue(name, out var setting))
            {
                after = after.SetItem(name, value);
                continue;
            }

            if (setting.Type != TopicSettingType.List)
            {
                return $"{name} is not a list: it can be set, and not be appended to or subtracted from.";
            }

            var items = Items(after.GetValueOrDefault(name) ?? setting.Show(defaults));
            after = after.SetItem(
                name, string.Join(',', operation == SettingOperation.Append ? items.Union(Items(value)) : items.Except(Items(value))));
        }

        after = TopicConfigValues.Normalize(after);
        return null;
    }

    private static string[] Items(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
