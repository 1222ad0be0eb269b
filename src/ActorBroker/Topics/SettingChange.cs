using System.Collections.Immutable;

namespace ActorBroker.Topics;

/// <summary>What to do with one setting, as numbered by the protocol (KIP-339).</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SettingOperation : sbyte
{
    Set = 0,

    /// <summary>Back to the default; nothing where it was never set.</summary>
    Delete = 1,

    /// <summary>Put what a list lacks at its end.</summary>
    Append = 2,

    /// <summary>Take out what a list has.</summary>
    Subtract = 3,
}

/// <summary>A change of one setting of a topic.</summary>
/// <param name="Value">Of lists, with commas between; null for <see cref="SettingOperation.Delete"/> alone.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record SettingChange(string Name, SettingOperation Operation, string? Value)
{
    /// <summary>What was given, after changes in their order. It may hold names and values that cannot be used: see <see cref="TopicSettings.Validate"/>.</summary>
    /// <param name="defaults">Lists that were never given begin with what is in force.</param>
    /// <returns>What is wrong; null when nothing is.</returns>
    public static string? Apply(
        ImmutableDictionary<string, string> before, IEnumerable<SettingChange> changes, TopicSettings defaults, out ImmutableDictionary<string, string> after)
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
            after = after.SetItem(name, string.Join(',', operation == SettingOperation.Append ? items.Union(Items(value)) : items.Except(Items(value))));
        }

        after = TopicConfigValues.Normalize(after);
        return null;
    }

    private static string[] Items(string list) => list.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
